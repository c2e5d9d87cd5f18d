package comparison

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

	"raftrig/internal/option"
	"raftrig/internal/results/quick"
	"raftrig/internal/study"
	"raftrig/internal/study/reproduce"
	"raftrig/internal/text/typed"
	"raftrig/record"
	"raftrig/rig"
)

func init() { definitions["reproduce"] = defineReproduce }

func defineReproduce(f *flag.FlagSet) planner {
	products := f.Lookup("products")
	products.DefValue = strings.Join(reproduce.Products, " ")
	_ = products.Value.Set(products.DefValue) // any text is valid
	scaled := f.Bool("quick", false, "scale down for a small host: -scale 0.01 -points 3 WARMUP=1s MEASURE=3s")
	scale := f.String("scale", "", "`fraction` of the reference's rates (default 1)")
	points := f.Int("points", 0, "rates per sweep (default all)")
	only := f.String("only", "", "measure only these `parts`, separated by commas: closed, agree, stall, burst, sweep")
	published := f.String("published", "", "`folder` of the published sweeps (default raftrig's sweep/published)")
	return func(c *command) (*study.Plan, error) {
		w, err := rig.At(c.eng.Root())
		if err != nil {
			return nil, err
		}
		s := &reproduce.Study{Settings: reproduce.Full(), Published: cmp.Or(*published, filepath.Join(cmp.Or(w.Home, w.Root), "sweep/published"))}
		if *scaled {
			s.Settings = reproduce.Quick()
		}
		if s.Points = cmp.Or(*points, s.Points); *only != "" {
			s.Parts = typed.List(*only)
		}
		if *scale != "" {
			if s.Scale, err = typed.Share(*scale); err != nil {
				return nil, study.Usagef("SCALE=%s: %v", *scale, err)
			}
		}
		if err := cmp.Or(studyKnobs(s, c.knobs), s.Validate()); err != nil {
			return nil, study.Usagef("%w", err)
		}
		subjects, _, err := c.subjects()
		if err != nil {
			return nil, err
		}
		for _, subject := range subjects {
			if err := s.Enter(subject); err != nil {
				return nil, study.Usagef("%w", err)
			}
		}
		prefix := filepath.Join(w.Root, "results/reproduce", c.name)
		r := reproduction{Study: s, c: c, prefix: prefix, subjects: subjects}
		if *scaled {
			r.note = reproductionNote(s.Settings)
		}
		legacy := append([]string{fmt.Sprintf("%+v", s.Settings), subjects[0].Place(), study.Names(subjects)}, slices.Sorted(slices.Values(s.Given))...)
		journal := &study.Journal{Path: prefix + ".journal", Legacy: strings.Join(legacy, " ")}
		plan := &study.Plan{
			Strategy: r, Subjects: subjects, Cluster: study.Shared, Log: journal,
			Settings: study.Settings(option.PRODUCTS, study.Names(subjects), option.ONLY, strings.Join(s.Parts, ","), option.SCALE, s.Scale, option.POINTS, s.Points,
				option.WARMUP, s.Warmup, option.MEASURE, s.Measure),
		}
		if *scaled && !study.Resumes(plan) { // up to release aefe450, it had the full plan's name
			journal.Path = prefix + option.QuickSuffix + ".journal"
		}
		return plan, nil
	}
}

// reproduction adds the output to the study.
type reproduction struct {
	*reproduce.Study
	c        *command
	prefix   string
	subjects []*study.Subject
	note     *quick.Note
}

func reproductionNote(s reproduce.Settings) *quick.Note {
	leftOut := []string{fmt.Sprintf("all but %d rates of each sweep", s.Points), quick.Fewer(int(s.Measure.Seconds()), int(reproduce.Full().Measure.Seconds()), "seconds of each run")}
	if s.Scale < 1 {
		leftOut = append(leftOut, fmt.Sprintf("rates above %.3g%% of the reference's", 100*s.Scale))
	}
	return quick.New("single runs of a scaled study neither confirm nor refute the published figures", leftOut...)
}

// Write adds the servers' versions to the report.
func (r reproduction) Write(w io.Writer, format string) error {
	err := r.note.Attach(w, format, func(w io.Writer) error { return r.Study.Write(w, format) })
	writeFooter(w, format, study.ServersLine(r.subjects...))
	return err
}

func (r reproduction) Report() error {
	err := cmp.Or(r.Write(r.c.Stdout, r.c.format), r.Save())
	fmt.Fprint(r.c.Stderr, r.Incomplete())
	return err
}

// Save writes the report and the sweeps. Their names include the time of the first run,
// so that a resumed study replaces its own files and a new one does not.
func (r reproduction) Save() error {
	if r.Began().IsZero() {
		return nil
	}
	prefix := r.prefix + r.Began().UTC().Format("-20060102-150405")
	var text bytes.Buffer
	if err := cmp.Or(r.Write(&text, "md"), record.WriteFile(prefix+".md", text.Bytes())); err != nil {
		return err
	}
	fmt.Fprintf(r.c.Stderr, "report: %s.md\n", prefix)
	return r.WriteSweeps(prefix)
}

// studyKnobs takes the windows from the knobs, and notes the other ones that affect results.
func studyKnobs(s *reproduce.Study, knobs []string) (err error) {
	for _, knob := range knobs {
		name, value, _ := strings.Cut(knob, "=")
		switch o := option.Lookup(name); {
		case value == "":
		case name == option.WARMUP.String():
			s.Warmup, err = typed.Duration(value)
		case name == option.MEASURE.String():
			s.Measure, err = typed.Duration(value)
		case slices.Contains(option.ComparisonNamed("reproduce").Refuses, name):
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
