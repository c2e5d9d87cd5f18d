package faults

import (
	"context"
	"io"
	"time"

	"raftrig/internal/catalog"
	"raftrig/internal/fault"
	"raftrig/internal/option"
	"raftrig/internal/study"
)

// scriptWindow is the usual measured window of a run with these steps.
func scriptWindow(subject *study.Subject, steps fault.Script) time.Duration {
	return max(subject.Options().Duration(option.MEASURE, study.ClientWindow), study.ScriptTime(steps, catalog.Find(subject.Product).JITWarmup))
}

// forecast estimates the runs that are left, without a build or a cluster. It is 0 for a bad script.
func (s *faultRuns) forecast(ctx context.Context) time.Duration {
	steps := promised(s.allSteps(), s.durability(nil), io.Discard).Stretched(s.Subject.Engine.DeclaredTimeout(ctx))
	if text := s.Subject.Options().Text(option.FAULTS); text != "" {
		var err error
		if steps, err = fault.Read(text, fault.AnyNode); err != nil {
			return 0
		}
	}
	timing := s.Subject.Timing(ctx, s.ownCluster(steps))
	return timing.Of(study.Work{Runs: s.Repeats - s.RunsDone(), Length: scriptWindow(s.Subject, steps)})
}
