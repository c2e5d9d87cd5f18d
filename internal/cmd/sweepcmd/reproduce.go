package sweepcmd

import (
	"bytes"
	"cmp"
	"errors"
	"flag"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"

	"raftrig/internal/cell"
	"raftrig/internal/option"
	"raftrig/internal/reproduce"
	"raftrig/internal/typed"
	"raftrig/record"
	"raftrig/sweep/engine"
)

func reproduceVerb(e env, f *flag.FlagSet, args []string) error {
	products := f.String("products", strings.Join(reproduce.Products, " "), "product `names`, separated by spaces")
	quick := f.Bool("quick", false, "scale down for a small host: -scale 0.01 -points 3 WARMUP=1s MEASURE=3s")
	scale := f.String("scale", "", "`fraction` of the reference's rates (default 1)")
	points := f.Int("points", 0, "rates per sweep (default all)")
	only := f.String("only", "", "measure only these `parts`, separated by commas: closed, agree, stall, burst, sweep")
	name := f.String("name", "reproduce", "`name` of the report, and of the journal from which the same command resumes")
	format := f.String("format", "text", "text or md")
	published := f.String("published", "", "`folder` of the published sweeps (default sweep/published in -root)")
	eng := &engine.Engine{Screen: e.stderr, Again: e.again}
	eng.Flags(f)
	knobs, err := parse(f, args)
	switch {
	case err != nil:
		return err
	case *format != "text" && *format != "md":
		return usagef("-format %q: use text or md", *format)
	case !planRE.MatchString(*name):
		return usagef("-name %q: expected letters, digits, dots and dashes", *name)
	}
	root, err := filepath.Abs(eng.Root())
	if err != nil {
		return err
	}
	s := &reproduce.Study{Settings: reproduce.Full(), Published: cmp.Or(*published, filepath.Join(root, "sweep/published")), Progress: record.Printable(e.stderr)}
	if *quick {
		s.Settings = reproduce.Quick()
	}
	if s.Points = cmp.Or(*points, s.Points); *only != "" {
		s.Parts = typed.List(*only)
	}
	if *scale != "" {
		if s.Scale, err = typed.Share(*scale); err != nil {
			return usagef("SCALE=%s: %v", *scale, err)
		}
	}
	if err := cmp.Or(studyKnobs(s, knobs), s.Validate()); err != nil {
		return usageError{err}
	}
	for _, product := range strings.Fields(*products) {
		one, err := eng.Of(product, knobs)
		if err == nil {
			err = s.Add(one.Product, func(options []string) reproduce.Bench { return reproduce.OnFleet(one, options) })
		}
		if err != nil {
			return usageError{err}
		}
	}
	prefix := filepath.Join(root, "results/reproduce", *name)
	if err := s.Open(prefix+".journal", eng.Place()); err != nil {
		return usageError{err}
	}
	interrupted := s.Run(e.ctx)
	if interrupted == nil {
		err = writeStudy(e.stdout, *format, s)
	}
	err = cmp.Or(err, saveStudy(e, prefix, s))
	if err = cmp.Or(err, s.Close(interrupted == nil && err == nil)); interrupted != nil {
		return errors.Join(fmt.Errorf("%w: run the same command to resume", interrupted), err)
	}
	return cmp.Or(err, s.Problems())
}

// studyKnobs takes the windows from the knobs, and notes the other ones that affect results.
func studyKnobs(s *reproduce.Study, knobs []string) (err error) {
	for _, knob := range knobs {
		name, value, _ := strings.Cut(knob, "=")
		switch o := option.Lookup(name); {
		case value == "":
		case name == "WARMUP":
			s.Warmup, err = typed.Duration(value)
		case name == "MEASURE":
			s.Measure, err = typed.Duration(value)
		case slices.Contains([]string{"BURST", "FAULTS"}, name):
			err = errors.New("the study does not allow this option")
		case o == nil || o.Group != option.Build: // a resumed study may add a product's build
			s.Given = append(s.Given, knob)
		}
		if err != nil {
			return fmt.Errorf("%s: %w", knob, err)
		}
	}
	return nil
}

// saveStudy writes the report and the sweeps. Their names include the time of the first run,
// so that a resumed study replaces its own files and a new one does not.
func saveStudy(e env, prefix string, s *reproduce.Study) error {
	if s.Began().IsZero() {
		return nil
	}
	prefix += s.Began().UTC().Format("-20060102-150405")
	var text bytes.Buffer
	if err := cmp.Or(writeStudy(&text, "md", s), record.WriteFile(prefix+".md", text.Bytes())); err != nil {
		return err
	}
	fmt.Fprintf(e.stderr, "report: %s.md\n", prefix)
	return s.WriteSweeps(prefix)
}

func writeStudy(w io.Writer, format string, s *reproduce.Study) error {
	heading, item, escape := "\n%s\n", "  %s\n", func(text string) string { return text }
	if format == "md" {
		heading, item, escape = "\n## %s\n\n", "- %s\n", cell.Markdown
	}
	var b bytes.Buffer
	if !s.Began().IsZero() {
		fmt.Fprintln(&b, reproduce.Legend)
	}
	for _, t := range s.Report() {
		fmt.Fprintf(&b, heading, t.Title)
		if err := table(&b, format, t.Rows); err != nil {
			return err
		}
		if format == "md" && t.Rows != nil && t.Notes != nil {
			b.WriteByte('\n')
		}
		for _, note := range t.Notes {
			fmt.Fprintf(&b, item, escape(note))
		}
	}
	_, err := b.WriteTo(w)
	return err
}
