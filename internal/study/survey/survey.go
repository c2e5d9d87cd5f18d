// Package survey is the strategy of raftrig compare: for each product, the latency at a light
// and at a moderate load, and the throughput ceiling.
package survey

import (
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"

	"raftrig/internal/study"
	"raftrig/record"
)

// Kinds of runs. A ceiling run's kind ends in its number of outstanding requests.
const (
	light    = "light"
	moderate = "moderate"
	ceiling  = "ceiling"
)

// Parts are what a Strategy can measure.
var Parts = []string{light, moderate, ceiling}

// Defaults of a Strategy. Every product sustains the moderate rate on two cores.
const (
	DefaultRate   = 2000
	DefaultWindow = 10 * time.Second
)

// outstanding are the closed-loop loads that look for the ceiling. At a distance, throughput
// grows with them until the product's window or the CPU is full.
var outstanding = []int{256, 1024, 4096, 16384}

// plateau is the gain in throughput below which four times the load has found the ceiling.
const plateau = 1.1

// queued is the median latency, in floors, from which requests count as queued.
const queued = 3

// Strategy measures each product on one fresh cluster.
type Strategy struct {
	// Rate is the moderate load. The light load is a tenth of it.
	Rate int64
	// Only selects Parts; nil selects all.
	Only []string
	// Window is that of the latency runs. A ceiling run has half of it.
	Window time.Duration
	Format string
	Out    io.Writer

	subjects []*study.Subject
}

// Plan returns the plan for the subjects, which resumes from a journal at path.
func (y *Strategy) Plan(subjects []*study.Subject, path string) *study.Plan {
	y.subjects = subjects
	return &study.Plan{
		Strategy: y, Subjects: subjects, Cluster: study.Shared, Log: &study.Journal{Path: path},
		Settings: study.Settings("PRODUCTS", study.Names(subjects), "ONLY", strings.Join(y.Only, ","), "RATE", y.Rate, "WINDOW", y.Window),
	}
}

// Next implements study.Strategy.
func (y *Strategy) Next(s *study.Subject) (study.Job, bool) {
	job, ok := y.next(s.Results)
	job.Name, job.Progress = job.Kind, s.Name+" "+job.Kind+" "
	return job, ok
}

func (y *Strategy) next(done []study.Result) (study.Job, bool) {
	open := func(kind string, rate int64) (study.Job, bool) {
		// Uniform arrivals could lock phase with the product's batches.
		return study.Job{Kind: kind, Load: append(study.OpenLoop(rate), "ARRIVAL=poisson", "WARMUP=1s", "MEASURE="+y.Window.String())}, true
	}
	ceilings := done
	for i, kind := range []string{light, moderate} {
		if !y.measures(kind) {
			continue
		}
		if len(ceilings) == 0 {
			return open(kind, []int64{max(1, y.Rate/10), y.Rate}[i])
		}
		ceilings = ceilings[1:]
	}
	if !y.measures(ceiling) || len(ceilings) == len(outstanding) || limitOf(ceilings) != "" {
		return study.Job{}, false
	}
	threads := strconv.Itoa(outstanding[len(ceilings)])
	return study.Job{Kind: ceiling + "-" + threads, Load: []string{"MODE=closed", "THREADS=" + threads, "WARMUP=1s", "MEASURE=" + (y.Window / 2).String()}}, true
}

func (y *Strategy) measures(part string) bool { return y.Only == nil || slices.Contains(y.Only, part) }

// What has limited a ceiling.
const (
	byProduct = "product"
	byCPU     = "host CPU"
	// byNetwork means that an emulated link was full.
	byNetwork = "bandwidth"
	// byUnknown means that throughput still grew with the largest load that gave a VALID run.
	byUnknown = "unknown"
)

// limitOf returns what has limited these closed-loop runs, or "" if more load may reach more.
func limitOf(runs []study.Result) string {
	if len(runs) == 0 {
		return ""
	}
	last := runs[len(runs)-1]
	limited, known := last.CPULimited()
	grows := len(runs) == 1 || last.Throughput() > plateau*runs[len(runs)-2].Throughput()
	// Threads that poll fill the CPU at any load, so a busy host ends the search only once
	// requests queue.
	queues := measurementOf(last).P50US >= queued*float64(last.Floor().Microseconds())
	switch {
	case limited && (!grows || queues):
		return byCPU
	case grows:
		return ""
	case last.Emulation != nil && last.Emulation.Congested > 0:
		return byNetwork
	case !known || !productsDoing(last.Run) || !productsDoing(runs[len(runs)-2].Run):
		return byUnknown
	}
	return byProduct
}

// productsDoing reports whether nothing but the load speaks against a run.
func productsDoing(run *record.Run) bool {
	return !slices.ContainsFunc(run.Verdict.Reasons, func(r record.Reason) bool { return !record.ByLoad(r.Code) })
}

// Add implements study.Strategy.
func (y *Strategy) Add(r study.Result) bool {
	job, ok := y.next(r.Subject.Results)
	return ok && job.Kind == r.Kind
}

// RunsLeft implements study.Counter. A ceiling may take fewer runs.
func (y *Strategy) RunsLeft() (n int) {
	most := 0
	for i, runs := range []int{1, 1, len(outstanding)} {
		if y.measures(Parts[i]) {
			most += runs
		}
	}
	for _, s := range y.subjects {
		if _, pending := y.next(s.Results); pending && !s.Ended() {
			n += most - len(s.Results)
		}
	}
	return n
}

// Progress implements study.Strategy.
func (y *Strategy) Progress(last *study.Result) string {
	if last == nil && y.Only != nil {
		return fmt.Sprintf("products: %d\n", len(y.subjects))
	} else if last == nil {
		return fmt.Sprintf("products: %d, about %v each\n", len(y.subjects), (4*y.Window + 15*time.Second).Round(time.Second))
	}
	m := measurementOf(*last)
	load := strings.Replace(last.Kind, ceiling+"-", "closed loop of ", 1)
	return fmt.Sprintf("%s %s: %s req/s, p50 %s, %s\n", last.Subject.Name, load, rate(m.Throughput), milliseconds(m.P50US), last.Row.Verdict)
}
