package study

import (
	"fmt"
	"time"

	"raftrig/internal/fault"
	"raftrig/internal/option"
	"raftrig/internal/option/spec"
)

// Scheduled is the part of a strategy that makes the runs of a sheet in order.
type Scheduled struct {
	*Sheet
	Subject *Subject
	// Faults is the script of every run, and Length is its window, or 0 for MEASURE.
	Faults spec.Value[fault.Script]
	Length time.Duration
}

// Scheduled completes a sheet for the command's subject.
func (c *Command) Scheduled(sheet *Sheet, s *Subject) Scheduled {
	sheet.Dir, sheet.Name, sheet.Product, sheet.Knobs = s.Engine.Out, c.Name(), s.Product, s.Knobs
	sheet.Replay = c.Options.On(option.RAFTRIG_REPLAY)
	return Scheduled{Sheet: sheet, Subject: s}
}

// Plan returns that of a strategy which embeds s.
func (s *Scheduled) Plan(strategy Strategy) *Plan {
	return &Plan{Strategy: strategy, Subjects: []*Subject{s.Subject}, Log: s.Sheet}
}

// Next implements Strategy.
func (s *Scheduled) Next(*Subject) (Job, bool) {
	if len(s.Left()) == 0 {
		return Job{}, false
	}
	job := s.Left()[0].Job(s.Subject, len(s.Subject.Results)+len(s.Left()))
	job.Load.Faults = s.Faults
	return job, true
}

// Add implements Strategy.
func (s *Scheduled) Add(Result) bool { return true }

// Ahead implements Strategy.
func (s *Scheduled) Ahead(*Subject) []Work {
	return []Work{{Runs: len(s.Left()), Length: s.Length}}
}

// Status counts the runs, and says when the plan ends.
func (s *Scheduled) Status() string {
	text := fmt.Sprintf("%d done", len(s.Subject.Results))
	if n := len(s.Left()); n > 0 {
		text += fmt.Sprintf(", %d left, %s", n, s.Subject.PlanEnds())
	}
	return text
}
