package study

import (
	"fmt"

	"raftrig/internal/option"
	"raftrig/internal/render"
	"raftrig/internal/system/exit"
	"raftrig/internal/text/typed"
	"raftrig/internal/workload"
	"raftrig/record"
)

// Floor is the throughput that an SLO requires of a search for a rate. It is held against the
// rate that the search finds, not against its runs: each run below it would miss the SLO, and
// send the search further down.
type Floor struct {
	// Bounds are those of throughput. Without any, nothing is required.
	Bounds record.SLO
	// Rate is what they amount to for all requests together.
	Rate float64
}

// FloorOf returns the floor of a subject's SLO, or a usage error if its load lacks the reads or
// writes that some bound names.
func FloorOf(slo record.SLO, s *Subject) (Floor, error) {
	if slo.Plain() {
		return Floor{}, nil
	}
	reads := s.Reads()
	if err := slo.AppliesTo(Workload(s.Options()), reads); err != nil {
		return Floor{}, option.About(option.SLO, exit.Usagef("SLO: %w", err))
	}
	return Floor{slo.Rates(), slo.Floor(reads)}, nil
}

// Reads returns the share of reads in the subject's runs, wherever READS was set.
func (s *Subject) Reads() (share float64) {
	options := s.Options()
	if Workload(options) == workload.Kubernetes {
		return workload.Reads
	}
	share, _ = typed.Share(options.Text(option.READS)) // the client reports a bad value
	return share
}

// Reachable returns a usage error if the highest rate that an option allows is too low.
func (f Floor) Reachable(limit option.Key, highest int64) error {
	if len(f.Bounds) > 0 && float64(highest) <= f.Rate {
		return option.About(option.SLO, exit.Usagef("SLO: %s requires more than %.0f req/s, but %s ends at %d: raise it, or lower that bound", f.Bounds, f.Rate, limit, highest))
	}
	return nil
}

// Judge returns nil without bounds. sustained is the rate that the search has found, or 0.
// limited means that the system itself has failed at a higher rate; otherwise it may sustain more.
func (f Floor) Judge(sustained float64, limited bool) *record.Objective {
	if len(f.Bounds) == 0 {
		return nil
	}
	o := &record.Objective{SLO: f.Bounds.String(), Met: sustained > f.Rate}
	if o.Undecided = !o.Met && !limited; !o.Met && limited {
		o.Missed = o.SLO
	}
	return o
}

// FloorError returns the error for the results of Judge, unless one of them is met.
func FloorError(results ...*record.Objective) (err error) {
	for _, o := range results {
		switch {
		case o == nil:
		case o.Met:
			return nil
		case o.Undecided:
			err = Unproven(fmt.Sprintf("%s is not decided: no higher rate was shown to hold or to fail", o.SLO))
		case err == nil:
			err = Negative(fmt.Sprintf("%s is missed: no rate above it was sustained", o.SLO))
		}
	}
	return err
}

// RefutedBy reports whether a miss at a rate, or 0 for none, rules the floor out. A quick search
// requires that, because the rate that it confirms may be far below the limit.
func (f Floor) RefutedBy(missed int64) bool { return missed > 0 && float64(missed) <= f.Rate }

// FloorLines states the result of [Floor.Judge], which may be nil.
func FloorLines(o *record.Objective) render.Lines {
	if o == nil {
		return nil
	}
	return render.Lines{fmt.Sprintf("SLO %s: %s", o.SLO, o.Word())}
}
