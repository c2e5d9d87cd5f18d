package comparison

import (
	"fmt"
	"io"
	"time"

	"raftrig/internal/study"
)

// schedule is the part of a strategy that makes the runs of a sheet in order.
type schedule struct {
	*study.Sheet
	subject *study.Subject
	out     io.Writer
	// writeResult prints the result if it is wanted as JSON.
	writeResult func(any) error
	// load is added to every run, and length is its window, or 0 for MEASURE.
	load   []string
	length time.Duration
}

func (c *command) scheduled(sheet *study.Sheet, subject *study.Subject) schedule {
	sheet.Dir, sheet.Name, sheet.Product, sheet.Knobs = c.eng.Out, c.name, subject.Product, subject.Knobs
	return schedule{Sheet: sheet, subject: subject, out: c.text(), writeResult: c.writeResult}
}

func (s *schedule) plan(strategy study.Strategy) *study.Plan {
	return &study.Plan{Strategy: strategy, Subjects: []*study.Subject{s.subject}, Log: s.Sheet, Progress: s.out}
}

func (s *schedule) Next(*study.Subject) (study.Job, bool) {
	if len(s.Left()) == 0 {
		return study.Job{}, false
	}
	slot := s.Left()[0]
	done := len(s.subject.Results)
	progress := fmt.Sprintf("%s run %d of %d  ", s.subject.Name, done+1, done+len(s.Left()))
	load := append(study.OpenLoop(slot.Rate), fmt.Sprint("SEED=", slot.Seed))
	return study.Job{Kind: slot.Kind(), Name: slot.Kind(), Load: append(load, s.load...), Progress: progress}, true
}

func (s *schedule) Add(study.Result) bool { return true }

func (s *schedule) Ahead(*study.Subject) []study.Work {
	return []study.Work{{Runs: len(s.Left()), Length: s.length}}
}

func (s *schedule) status() string {
	text := fmt.Sprintf("%d done", len(s.subject.Results))
	if n := len(s.Left()); n > 0 {
		text += fmt.Sprintf(", %d left, %s", n, s.subject.PlanEnds())
	}
	return text
}
