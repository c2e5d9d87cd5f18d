package reproduce

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"path/filepath"
	"strconv"
	"strings"

	"raftrig/internal/option"
	"raftrig/internal/render"
	"raftrig/internal/results/quick"
	"raftrig/internal/study"
	"raftrig/internal/system/exit"
	"raftrig/internal/text/typed"
	"raftrig/record"
)

// Run implements [study.Func].
func Run(ctx context.Context, c *study.Command) (render.Result, error) {
	s := &Study{Settings: study.Default(c, Full(), Quick()), Published: filepath.Join(cmp.Or(c.Workspace.Home, c.Workspace.Root), "sweep/published")}
	s.Points = study.Read(c, option.POINTS, strconv.Atoi, s.Points)
	s.Scale = study.Read(c, option.SCALE, typed.Share, s.Scale)
	s.Parts = study.Only(c, s.Parts, s.Parts)
	if err := cmp.Or(studyKnobs(s, c.Knobs), s.Validate()); err != nil {
		return nil, exit.Usagef("%w", err)
	}
	subjects, _, err := c.Subjects(ctx, Products...)
	if err != nil {
		return nil, err
	}
	for _, subject := range subjects {
		if err := s.Enter(subject); err != nil {
			return nil, exit.Usagef("%w", err)
		}
	}
	s.notes, s.prefix = c.Progress, filepath.Join(c.Workspace.Root, "results/reproduce", c.FullName())
	if c.Quick() {
		s.note = s.quickNote()
	}
	journal := &study.Journal{Path: s.prefix + study.Default(c, "", option.QuickSuffix) + ".journal"}
	plan := &study.Plan{
		Strategy: s, Subjects: subjects, Cluster: study.Shared, Journal: journal,
		Settings: study.Settings(option.PRODUCTS, study.Names(subjects), option.ONLY, strings.Join(s.Parts, ","), option.SCALE, s.Scale, option.POINTS, s.Points,
			option.WARMUP, s.Warmup, option.MEASURE, s.Measure),
	}
	return c.Execute(ctx, plan)
}

func (s Settings) quickNote() *quick.Note {
	leftOut := []string{fmt.Sprintf("all but %d rates of each sweep", s.Points), quick.Fewer(int(s.Measure.Seconds()), int(Full().Measure.Seconds()), "seconds of each run")}
	if s.Scale < 1 {
		leftOut = append(leftOut, fmt.Sprintf("rates above %.3g%% of the reference's", 100*s.Scale))
	}
	return quick.New("single runs of a scaled study neither confirm nor refute the published figures", leftOut...)
}

// Report implements study.Strategy.
func (s *Study) Report() (render.Result, error) {
	fmt.Fprint(s.notes, s.Incomplete())
	return s.result(), s.Save()
}

// Save writes the report and the sweeps. Their names include the time of the first run,
// so that a resumed study replaces its own files and a new one does not.
func (s *Study) Save() error {
	if s.Began().IsZero() {
		return nil
	}
	prefix := s.prefix + s.Began().UTC().Format("-20060102-150405")
	var text bytes.Buffer
	if err := cmp.Or(render.Write(&text, "md", s.result()), record.WriteFile(prefix+".md", text.Bytes())); err != nil {
		return err
	}
	fmt.Fprintf(s.notes, "report: %s.md\n", prefix)
	return s.WriteSweeps(prefix)
}

// studyKnobs takes the windows from the knobs, and notes the other ones that affect results.
func studyKnobs(s *Study, knobs []string) (err error) {
	for _, knob := range knobs {
		name, value, _ := strings.Cut(knob, "=")
		switch o := option.Lookup(name); {
		case value == "", o != nil && o.Group == option.Control:
		case name == option.WARMUP.String():
			s.Warmup, err = typed.Duration(value)
		case name == option.MEASURE.String():
			s.Measure, err = typed.Duration(value)
		case o == nil || o.Group != option.Build: // a resumed study may add a product's build
			s.Given = append(s.Given, knob)
		}
		if err != nil {
			return fmt.Errorf("%s: %w", knob, err)
		}
	}
	return nil
}
