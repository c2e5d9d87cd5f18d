package operations

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"raftrig/internal/analysis/ratesearch"
	"raftrig/internal/option"
	"raftrig/internal/option/spec"
	"raftrig/internal/report"
	"raftrig/internal/study"
	"raftrig/internal/text/textfile"
	"raftrig/record"
	"raftrig/rig"
)

// The defaults of STATE and SIZE.
const (
	defaultState = 256 << 20
	defaultSize  = 1 << 10
)

// throughput is the closed-loop run from which a product's rate is derived.
const throughput Operation = "throughput"

// strategy runs one operation on all products after another, each on a fresh cluster. A run that fails
// becomes a Result with an Error, and does not stop the others.
type strategy struct {
	*study.Grid
	command    *study.Command
	operations []Operation
	// state is preloaded as values of size, both in bytes.
	state, size int64
	// rate is the offered load in requests per second. If it is 0, each product gets half of
	// its sustained rate with that state.
	rate int64

	subjects []*study.Subject
	products []*product
}

type product struct {
	*study.Subject
	cold    time.Duration
	preload bool
	rate    int64
	// operations are the selected ones that it supports.
	operations []Operation
	results    map[Operation]Result
}

// add asks a product what it can do.
func (s *strategy) add(ctx context.Context, subject *study.Subject) {
	x := &product{Subject: subject, rate: s.rate, results: map[Operation]Result{}}
	s.products = append(s.products, x)
	var err error
	if x.cold, err = x.Cold(ctx); err != nil {
		x.Unfinished = true
		x.End(err)
		return
	}
	x.preload = x.Make(ctx, "known", option.PRELOAD.To(true)) == nil
	for _, o := range s.operations {
		if o.replaces() && x.FixedMembers(ctx) {
			x.results[o] = Result{Operation: o, Product: x.Name, Unsupported: "its members are fixed"}
			fmt.Fprintf(s.command.Progress, "SKIP %s %s: its members are fixed\n", x.Name, o)
		} else {
			x.operations = append(x.operations, o)
		}
	}
}

func (s *strategy) find(subject *study.Subject) *product {
	return s.products[slices.Index(s.subjects, subject)]
}

// cells returns a product's runs. Without RATE, a throughput run comes first, and the others wait for it.
func (s *strategy) cells(subject *study.Subject) (cells []study.Cell) {
	x := s.find(subject)
	operations := x.operations
	if s.rate == 0 && len(operations) > 0 {
		operations = append([]Operation{throughput}, operations...)
	}
	_, measured := x.results[throughput]
	for _, o := range operations {
		cells = append(cells, study.Cell{
			Job: s.job(x, o), Waiting: s.rate == 0 && !measured && o != throughput, Length: s.usualLength(x, o), OwnTime: true,
		})
	}
	return cells
}

func (s *strategy) job(x *product, o Operation) study.Job {
	job := study.Job{Kind: string(o), Order: []int{slices.Index(s.operations, o)}, Progress: fmt.Sprintf("%s %s ", x.Name, o)}
	if study.ChosenForRestarts(x.Subject) == "" {
		job.Servers.Durable.Set(record.Written)
	}
	// The throughput run has the spare too, so that a missing one is refused before any load.
	if o.replaces() || o == throughput && slices.ContainsFunc(x.operations, Operation.replaces) {
		job.Servers.Spares.Set(1)
	}
	window := 10 * time.Second
	job.Load = spec.ClosedLoop(study.ThroughputThreads)
	if o != throughput {
		job.Load, job.Script, window = spec.OpenLoop(x.rate), o.script, 5*time.Second
	}
	job.Load.Size.Set(s.size)
	job.Load.Warmup.Set(x.chosen(option.WARMUP, max(2*time.Second, x.cold)))
	job.Load.Measure.Set(x.chosen(option.MEASURE, window))
	if x.preload {
		job.Load.Preload.Set(true)
		job.Load.Keys.Set(max(1, s.state/s.size))
	}
	return job
}

// chosen returns the user's own window, which takes precedence over the usual one.
func (x *product) chosen(k option.DurationKey, usual time.Duration) time.Duration {
	if study.Chosen(x.Subject, k) == "" {
		return usual
	}
	return x.Subject.Options().Duration(k, usual)
}

// usualLength is the time of a typical run on a host with two cores.
func (s *strategy) usualLength(x *product, o Operation) time.Duration {
	const bytesPerSecond = 15 << 20
	var preload time.Duration
	if x.preload {
		preload = time.Duration(s.state/bytesPerSecond) * time.Second
	}
	lengths := map[Operation]time.Duration{
		throughput: x.Subject.Options().Duration(option.MEASURE, 10*time.Second), ReplaceFollower: 20*time.Second + preload, ReplaceLeader: 20*time.Second + preload,
		RollingRestart: 40*time.Second + preload, ColdStart: 20*time.Second + preload/2, Spike: 35 * time.Second,
	}
	return preload + lengths[o]
}

// Recover gives up only that operation. Without the throughput, no other run can be made.
func (s *strategy) Recover(subject *study.Subject, job study.Job, err error) bool {
	r := Result{Operation: Operation(job.Kind), Product: subject.Name, Error: study.OneLine(err)}
	if unsupported, ok := errors.AsType[rig.UnsupportedError](err); ok {
		r.Error, r.Unsupported = "", unsupported.Reason
	}
	if r.Operation != throughput {
		s.find(subject).results[r.Operation] = r
		s.GiveUp(subject, job.Kind)
	}
	return r.Operation != throughput
}

// Add summarizes a run and draws its timeline.
func (s *strategy) Add(run study.Result) bool {
	if !s.Grid.Add(run) {
		return false
	}
	x, o := s.find(run.Subject), Operation(run.Kind)
	r := Summarize(o, run.Run)
	r.Product, r.Record = x.Name, run.Row.Record
	if o == throughput {
		x.rate = ratesearch.RoundDown(sustained(run.Run) / 2)
	} else {
		r.Timeline = textfile.Stem(r.Record) + ".svg"
		if err := record.WriteFile(r.Timeline, report.TimelineSVG(run.Run)); err != nil {
			r.Timeline, r.Notes = "", append(r.Notes, "no timeline: "+err.Error())
		}
		if r.Error != "" {
			x.Fail(fmt.Errorf("%s: %s", o, r.Error))
		}
	}
	x.results[o] = r
	return true
}

func (s *strategy) Progress(last *study.Result) string {
	runs, left := 0, s.subjects[0].TimeLeft().Round(10*time.Second)
	for _, x := range s.products {
		runs += len(s.Left(x.Subject))
	}
	if last == nil {
		return fmt.Sprintf("products: %d; runs left: %d, about %v\n", len(s.products), runs, left)
	}
	return fmt.Sprintf("%s %s: %s; about %v left\n", last.Subject.Name, last.Kind, last.Row.Verdict, left)
}

// sustained returns the throughput of the slowest three seconds of a closed-loop run. The mean
// overstates what an open loop can be offered, because a snapshot of a large state takes seconds.
func sustained(run *record.Run) float64 {
	const span = 3
	seconds := slices.DeleteFunc(slices.Clone(run.Series), func(s record.Second) bool { return s.Phase != "measure" })
	rate := run.Throughput()
	for i := span; i <= min(len(seconds), int(run.MeasuredS)); i++ {
		var acknowledged int64
		for _, s := range seconds[i-span : i] {
			acknowledged += s.OK
		}
		rate = min(rate, float64(acknowledged)/span)
	}
	return max(rate, run.Throughput()/10) // after a full stall, too
}

// results returns what is known, by operation and then in the order of the products.
func (s *strategy) results() Report {
	all := Report{}
	for _, o := range s.operations {
		for _, x := range s.products {
			r, ok := x.results[o]
			switch first := x.results[throughput]; {
			case first.Verdict == "VIOLATED":
				r, ok = Result{Operation: o, Product: x.Name, Verdict: first.Verdict, Error: first.Error, Record: first.Record}, true
			case !ok && x.Violated():
				r, ok = Result{Operation: o, Product: x.Name, Error: "not run after a safety violation"}, true
			case !ok && x.Ended():
				r, ok = Result{Operation: o, Product: x.Name, Error: study.OneLine(x.Cause())}, true
			case first.Verdict == "INVALID" && r.Record != "":
				r.Notes = append(slices.Clone(r.Notes), "the rate comes from an INVALID run and may be too low; set RATE")
			}
			if ok {
				all = append(all, r)
			}
		}
	}
	return all
}
