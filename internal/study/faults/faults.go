// Package faults is the command faults on one product: it repeats a script and reports what each step
// cost, or with FAULTS=random prepares a search. Package rig has given it hosts of its own.
package faults

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"raftrig/internal/fault"
	"raftrig/internal/fault/faultcost"
	"raftrig/internal/option"
	"raftrig/internal/render"
	"raftrig/internal/report"
	"raftrig/internal/results/proof"
	"raftrig/internal/results/table"
	"raftrig/internal/run/safety"
	"raftrig/internal/study"
	"raftrig/internal/study/engine"
	"raftrig/internal/study/search"
	"raftrig/internal/system/exit"
	"raftrig/internal/text/plural"
	"raftrig/internal/text/textfile"
	"raftrig/internal/workload"
	"raftrig/record"
)

// Run implements [study.Func].
func Run(ctx context.Context, c *study.Command) (render.Result, error) {
	if option.IsSearch(c.Options.Text(option.FAULTS)) {
		return runSearch(ctx, c)
	}
	schedule := study.Schedule{
		Rates:   []int64{rate(c)},
		Repeats: c.Count(option.REPEATS, study.Default(c, fullFaultRuns, 1), 1, study.MaxRuns),
		Seed:    c.Seed(),
	}
	subject, properties, err := open(c)
	if err != nil {
		return nil, err
	}
	if k := firstSet(c.Options, option.SearchOptions...); k != nil { // it may be meant for another command of the line
		c.Notef("faults reads %s only with FAULTS=random", k)
	}
	c.Shorten(ctx, subject, quickFaultWarmup, study.ClientWindow)
	subject.Executor = logKeeper{subject.Executor, subject.Engine, c.Progress, subject.Options()}
	runs, err := c.Scheduled(subject, schedule)
	if err != nil {
		return nil, err
	}
	s := &faultRuns{Scheduled: runs, notes: c.Progress, quick: c.Quick(), untimed: subject.Options().On(option.UNTIMED)}
	if c.Options.Has(option.FAIL_ON) || s.untimed {
		s.failOn = properties
	}
	if c.Check {
		c.Estimate = s.forecast(ctx)
		return nil, nil
	}
	if err := checkable(c, properties, subject); err != nil {
		return nil, err
	}
	nodes, err := subject.Nodes(ctx)
	if err != nil {
		return nil, err
	}
	running := slices.ContainsFunc(nodes, func(n engine.Node) bool { return n.Err == nil })
	steps, err := s.script(ctx, nodes, running)
	if err != nil {
		return nil, err
	}
	if !c.Options.Has(option.FAIL_ON) && s.untimed && steps.OnlyWaits() { // liveness is checked only after a fault
		s.failOn, _ = search.ParseProperties("safety")
	}
	s.window = scriptWindow(subject, steps)
	s.SetFaults(steps, s.window)
	p := s.Plan(s)
	p.Tolerates, p.Invalid = s.tolerates, s.invalid
	switch {
	case running && steps.ChangesMembers() && s.Repeats > 1:
		return nil, option.About(option.FAULTS, exit.Usagef("FAULTS: the script changes the members, so each run needs a new cluster: stop this one, or use REPEATS=1"))
	case !running:
		p.Cluster = s.ownCluster(steps)
	}
	return c.Execute(ctx, p)
}

// rate returns that of the open loop.
func rate(c *study.Command) int64 {
	usual, _ := record.ParseRate(option.RATE.Row().DefaultFor("faults"))
	return c.Rate(option.RATE, usual)
}

// open returns the product, and the properties that FAIL_ON selects.
func open(c *study.Command) (*study.Subject, []string, error) {
	all, _ := search.ParseProperties("")
	properties := study.Read(c, option.FAIL_ON, search.ParseProperties, all)
	subject, err := c.Subject()
	return subject, properties, err
}

// firstSet returns the first of the options that has a value, or nil.
func firstSet(options option.Set, keys ...option.Key) option.Key {
	if i := slices.IndexFunc(keys, options.Has); i >= 0 {
		return keys[i]
	}
	return nil
}

// checkable returns an error if the subject's runs can check none of the properties.
func checkable(c *study.Command, properties []string, subject *study.Subject) error {
	options := subject.Options()
	if study.Workload(options) == workload.Kubernetes || strings.Contains(options.Text(option.FLAGS), "-workload") ||
		slices.ContainsFunc(search.PropertiesOf(properties), func(p string) bool { return p != "watches" && p != "leases" }) {
		return nil
	}
	return option.About(option.FAIL_ON, exit.Usagef("%s: only etcd's WORKLOAD=%s has watches and leases: use that, or select other properties", c.Options.Get(option.FAIL_ON).Var, workload.Kubernetes))
}

// faultRuns repeats a fault script, and reports what each step cost.
type faultRuns struct {
	*study.Scheduled
	// window is the usual length of a run's script.
	window    time.Duration
	notes     io.Writer
	timelines string
	answer    string
	// failOn are the properties that end the plan, as lost writes always do. Without any, each safety violation does.
	failOn  []string
	untimed bool
	quick   bool
}

// ownCluster says whether a run of the steps leaves a cluster that the next one can use.
func (s *faultRuns) ownCluster(steps fault.Script) study.Cluster {
	if steps.ChangesMembers() || steps.Has(fault.Corrupt) || steps.Has(fault.PowerOff) || s.failOn != nil {
		return study.PerRun
	}
	return study.Shared
}

func (s *faultRuns) Next(subject *study.Subject) (study.Job, bool) {
	// After a node has not recovered, further runs would wait for it in vain.
	if n := len(subject.Results); n > 0 && !subject.Results[n-1].Stored && subject.Results[n-1].Unrecovered() != nil {
		return study.Job{}, false
	}
	return s.Scheduled.Next(subject)
}

func (s *faultRuns) Progress(last *study.Result) string {
	if last == nil {
		ends := ""
		if len(s.Left(s.Subject)) > 0 {
			ends = ", " + s.Subject.PlanEnds()
		}
		length := s.Subject.Options().Duration(option.WARMUP, 10*time.Second) + s.window
		return fmt.Sprintf("%s: %s of about %v, %d done, seed %d%s\n", s.CSV(), plural.Count(s.Repeats, "run"), length.Round(10*time.Second), len(s.Subject.Results), s.Seed, ends)
	}
	path := textfile.Stem(last.Row.Record) + ".svg"
	if err := record.WriteFile(path, report.TimelineSVG(last.Run)); err != nil {
		return fmt.Sprintf("%s  %v\n", s.Status(), err)
	}
	s.timelines += "\n  " + path
	return fmt.Sprintf("%s  %s\n", s.Status(), faultcost.Worst(last.Run))
}

func (s *faultRuns) SoFar() table.Table {
	runs := study.Records(s.Subject.Results)
	if slices.Contains(runs, nil) {
		return table.Table{}
	}
	return faultcost.SoFar(runs)
}

// Answer implements [study.Answerer].
func (s *faultRuns) Answer() string { return s.answer }

func (s *faultRuns) Report() (render.Result, error) {
	runs := study.Records(s.Subject.Results)
	if runs == nil || slices.Contains(runs, nil) || s.Subject.Changed() {
		return nil, nil
	}
	if s.timelines != "" {
		fmt.Fprintf(s.notes, "timelines:%s\n", s.timelines)
	}
	all, err := faultcost.Read([]string{s.CSV()})
	if err != nil {
		return nil, err
	}
	s.answer = all[0].Answer()
	if s.quick {
		MarkQuick(all)
	}
	var notes render.Lines
	if note := safety.Unreached(runs...); note != "" && !s.Subject.Options().Has(option.FAULTS) {
		notes = append(notes, note)
	}
	if o := all[0].SLO; o != nil {
		notes = append(notes, fmt.Sprintf("SLO %s: %s", runs[0].SLO.SLO, o))
	}
	s.failOnLiveness()
	if s.Subject.Problems != nil { // the error would repeat them
		return render.Append(faultcost.Report(all), notes), nil
	}
	if slices.ContainsFunc(runs, proof.Violated) {
		notes = append(notes, "note: FAIL_ON omits the safety violations above, so they do not affect the exit status")
	}
	return render.Append(faultcost.Report(all), notes), cmp.Or(s.undecided(runs), study.MissedSLO(s.Subject.Results))
}
