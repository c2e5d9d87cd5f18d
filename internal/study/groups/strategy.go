package groups

import (
	"fmt"
	"strings"
	"time"

	"raftrig/internal/analysis/figures"
	"raftrig/internal/fault"
	"raftrig/internal/option"
	"raftrig/internal/option/spec"
	"raftrig/internal/results"
	"raftrig/internal/study"
	"raftrig/loadgen"
	"raftrig/record"
)

// strategy measures all products with one number of groups before the next, so that drift of the
// host favors none of them.
type strategy struct {
	*study.Grid
	command *study.Command
	counts  []int
	parts   []Part
	rate    int64
	window  time.Duration

	subjects []*study.Subject
	designs  []Cell // by subject; only Class and Design are set
	failures map[cluster]map[Part]string
}

// cluster is a product with a number of groups.
type cluster struct {
	*study.Subject
	groups int
}

// kind names a run as "GROUPS PART", and that of a ceiling as "GROUPS ceiling THREADS".
func (c cluster) kind(p Part) string { return fmt.Sprintf("%d %s", c.groups, p) }

func (c cluster) resultsOf(p Part) []study.Result {
	return results.Where(c.Results, func(r study.Result) bool { return strings.HasPrefix(r.Kind, c.kind(p)) })
}

// threads is the next closed loop of the search for the ceiling; 0 at its end.
func (c cluster) threads() int {
	return results.Search(results.Map(study.Records(c.resultsOf(Ceiling)), results.StepOf)).NextInGroups()
}

// usualFaultTime is that of a typical run with a fault on two cores.
const usualFaultTime = 10 * time.Second

// runs lists those of a product. Of a search for the ceiling it has only the next step. A cluster has
// none after the failure of its first part, which is usually that of its start.
func (y *strategy) runs(s *study.Subject) (cells []study.Cell) {
	for i, groups := range y.counts {
		c := cluster{s, groups}
		for _, p := range y.parts {
			if y.failures[c][y.parts[0]] != "" || p == Ceiling && c.threads() == 0 {
				continue
			}
			cell := study.Cell{Job: y.job(c, p), OwnTime: p != Ceiling}
			cell.Order = []int{i}
			switch p {
			case Failover, Restart:
				cell.Length = usualFaultTime
			case Ceiling:
				cell.Further = max(0, len(results.Loads)-len(c.resultsOf(p))-1)
			}
			cells = append(cells, cell)
		}
	}
	return cells
}

// faultRate is low, so that an outage is that of elections and not of a backlog.
func (y *strategy) faultRate() int64 { return min(y.rate, 100) }

func (y *strategy) job(c cluster, p Part) study.Job {
	job := study.Job{Kind: c.kind(p), Servers: spec.Servers{Groups: spec.Is(c.groups)}, Optional: true}
	if study.ChosenForRestarts(c.Subject) == "" {
		job.Servers.Durable.Set(record.Synced)
	}
	active, window := c.groups, y.window
	if given := c.Options().Int(option.ACTIVE_GROUPS); given > 0 {
		active = min(given, active)
	}
	switch p {
	case Idle:
		job.Load, active = spec.OpenLoop(option.RateForApply(c.Options(), IdleRate)), 1
	case Active:
		job.Load = spec.OpenLoop(y.rate)
		job.Load.Arrival.Set(loadgen.Poisson)
	case Failover:
		job.Load, window = spec.OpenLoop(y.faultRate()), time.Second
		job.Load.Faults.Set(fault.MustParse("1s kill leader until served"))
	case Restart:
		job.Load, window = spec.OpenLoop(y.faultRate()), time.Second
		job.Load.Faults.Set(fault.MustParse("1s restart nodes"))
	case Ceiling:
		job.Kind, job.Load, window = fmt.Sprint(job.Kind, " ", c.threads()), spec.ClosedLoop(c.threads()), window/2
	}
	job.Load.ActiveGroups.Set(active)
	job.Load.Warmup.Set(time.Second)
	job.Load.Measure.Set(window)
	job.ExactWarmup = !job.Load.Faults.Inherited()
	job.Name, job.Progress = string(p), fmt.Sprintf("%s, %s ", Name(c.Name, c.groups), p)
	return job
}

// Add implements study.Strategy.
func (y *strategy) Add(r study.Result) bool {
	if !y.Grid.Add(r) {
		return false
	}
	if c, part := y.partOf(r); r.Failure != "" {
		if y.failures[c] == nil {
			y.failures[c] = map[Part]string{}
		}
		y.failures[c][part] = strings.TrimPrefix(r.Failure, string(part)+": ")
	}
	return true
}

// partOf returns the cluster and the part of a run that the grid has accepted.
func (y *strategy) partOf(r study.Result) (cluster, Part) {
	for _, groups := range y.counts {
		c := cluster{r.Subject, groups}
		for _, p := range y.parts {
			if strings.HasPrefix(r.Kind, c.kind(p)) {
				return c, p
			}
		}
	}
	panic("no part has runs of the kind " + r.Kind)
}

// Progress implements study.Strategy.
func (y *strategy) Progress(last *study.Result) string {
	if last == nil {
		return fmt.Sprintf("products: %d, with %d counts of groups each; about %v in all\n", len(y.subjects), len(y.counts), y.subjects[0].TimeLeft())
	}
	c, part := y.partOf(*last)
	outcome := last.Failure
	if outcome == "" {
		outcome = fmt.Sprintf("%s req/s, %s", figures.Rate(last.Throughput()), last.Row.Verdict)
	}
	return fmt.Sprintf("%s, %s: %s\n", Name(c.Name, c.groups), part, outcome)
}
