package study

import (
	"fmt"
	"time"

	"raftrig/internal/fault"
	"raftrig/internal/option"
	"raftrig/internal/option/spec"
)

// Scheduled is the part of a strategy that fills a [Sheet] with the runs of one subject.
type Scheduled struct {
	*Grid
	*Sheet
	Subject *Subject

	cells []Cell
}

// Scheduled returns the runs of a schedule for the command's subject.
func (c *Command) Scheduled(s *Subject, schedule Schedule) (*Scheduled, error) {
	sheet, err := c.newSheet(s, schedule)
	if err != nil {
		return nil, err
	}
	cells := sheet.Cells(s)
	return &Scheduled{Grid: FixedGrid(cells...), Sheet: sheet, Subject: s, cells: cells}, nil
}

// SetFaults gives every run a script, which usually takes that long.
func (s *Scheduled) SetFaults(script fault.Script, length time.Duration) {
	load := spec.Load{Faults: spec.Is(script)}
	s.Knobs = append(Without(s.Knobs, option.FAULTS), spec.Run{Load: load}.Options()...)
	for i := range s.cells {
		s.cells[i].Load.Faults, s.cells[i].Length = load.Faults, length
	}
}

// Plan returns that of a strategy which embeds s. It uses the running cluster.
func (s *Scheduled) Plan(strategy Strategy) *Plan {
	return &Plan{Strategy: strategy, Subjects: []*Subject{s.Subject}, Journal: s.journal, Sheet: s.Sheet}
}

// Status counts the runs, and says when the plan ends.
func (s *Scheduled) Status() string {
	text := fmt.Sprintf("%d done", len(s.Subject.Results))
	if n := len(s.Left(s.Subject)); n > 0 {
		text += fmt.Sprintf(", %d left, %s", n, s.Subject.PlanEnds())
	}
	return text
}
