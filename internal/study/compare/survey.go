// Package compare is the strategy of raftrig compare: for each product, the latency at a light
// and at a moderate load, and the throughput ceiling.
//
// The search for the ceiling, which package results implements, raises the number of outstanding
// requests until a step gains less than 10%, or saturates the CPU, the client or a link with a p50
// of three times the floor. With DISK, it ends only when two steps together gain less than 10%,
// because larger batches can use the disk better. If 256 requests already overwhelm the cluster or
// a link, it steps down through 64, 16, 4 and 1 until two loads are served and the lower gains less
// than 10%.
package compare

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"raftrig/internal/analysis/figures"
	"raftrig/internal/option/spec"
	"raftrig/internal/results"
	"raftrig/internal/results/quick"
	"raftrig/internal/study"
	"raftrig/loadgen"
)

// Kinds of runs. A ceiling run's kind ends in its number of outstanding requests.
const (
	light    = "light"
	moderate = "moderate"
	ceiling  = "ceiling"
)

// Parts are what a Strategy can measure.
var Parts = []string{light, moderate, ceiling}

// DefaultRate is that of the moderate load.
const DefaultRate = figures.ModerateRate

// Strategy measures each product on one fresh cluster.
type Strategy struct {
	// Rate is the moderate load. The light load is a tenth of it.
	Rate int64
	// Only selects Parts; nil selects all.
	Only []string
	// Window is that of the latency runs. A ceiling run has half of it.
	Window time.Duration
	// Repeats is the number of latency runs at each load.
	Repeats int

	quick    *quick.Note
	subjects []*study.Subject
}

// Next implements study.Strategy.
func (y *Strategy) Next(s *study.Subject) (study.Job, bool) {
	job, ok := y.next(s.Results)
	job.Name, job.Progress = job.Kind, s.Name+" "+job.Kind+" "
	return job, ok
}

func (y *Strategy) next(done []study.Result) (study.Job, bool) {
	ceilings := done
	for i, kind := range []string{light, moderate} {
		if !y.measures(kind) {
			continue
		}
		if len(ceilings) < y.Repeats {
			// Uniform arrivals could lock phase with the product's batches.
			load := spec.OpenLoop([]int64{max(1, y.Rate/10), y.Rate}[i])
			load.Arrival.Set(loadgen.Poisson)
			load.Warmup.Set(time.Second)
			load.Measure.Set(y.Window)
			return study.Job{Kind: kind, Load: load, Repeat: len(ceilings) > 0}, true
		}
		ceilings = ceilings[y.Repeats:]
	}
	next := searchOf(ceilings).Next()
	if !y.measures(ceiling) || next == 0 {
		return study.Job{}, false
	}
	load := spec.ClosedLoop(next)
	load.Warmup.Set(time.Second)
	load.Measure.Set(y.Window / 2)
	return study.Job{Kind: fmt.Sprint(ceiling, "-", next), Load: load}, true
}

func (y *Strategy) measures(part string) bool { return y.Only == nil || slices.Contains(y.Only, part) }

// searchOf returns the steps of a subject's closed-loop runs.
func searchOf(runs []study.Result) results.Search {
	return results.Map(study.Records(runs), results.StepOf)
}

// Add implements study.Strategy.
func (y *Strategy) Add(r study.Result) bool {
	job, ok := y.next(r.Subject.Results)
	return ok && job.Kind == r.Kind
}

// Ahead implements study.Strategy. A ceiling may take fewer runs.
func (y *Strategy) Ahead(s *study.Subject) (work []study.Work) {
	ceilings := len(s.Results)
	for _, kind := range []string{light, moderate} {
		if ceilings -= s.Count(kind); y.measures(kind) {
			runs := y.Repeats - s.Count(kind)
			work = append(work, study.Work{Kind: kind, Runs: runs, Repeats: min(runs, y.Repeats-1), Warmup: time.Second, Length: y.Window})
		}
	}
	if y.measures(ceiling) {
		work = append(work, study.Work{Runs: max(1, len(results.Loads)-ceilings), Warmup: time.Second, Length: y.Window / 2})
	}
	return work
}

// Progress implements study.Strategy.
func (y *Strategy) Progress(last *study.Result) string {
	if last == nil {
		n, left := len(y.subjects), y.subjects[0].TimeLeft()
		return fmt.Sprintf("products: %d, about %v each, %v in all\n", n, (left / time.Duration(n)).Round(time.Second), left)
	}
	m := measurementOf(*last)
	load := strings.Replace(last.Kind, ceiling+"-", "closed loop of ", 1)
	return fmt.Sprintf("%s %s: %s req/s, p50 %s, %s\n", last.Subject.Name, load, figures.Rate(m.Throughput), milliseconds(m.P50US), last.Row.Verdict)
}
