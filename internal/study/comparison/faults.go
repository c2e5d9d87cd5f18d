package comparison

import (
	"cmp"
	"flag"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"raftrig/fault"
	"raftrig/internal/load/safety"
	"raftrig/internal/option"
	"raftrig/internal/results/faultcost"
	"raftrig/internal/study"
	"raftrig/internal/study/search"
	"raftrig/internal/text/textfile"
	"raftrig/internal/text/typed"
	"raftrig/internal/workload"
	"raftrig/record"
	"raftrig/sweep/engine"
	"raftrig/sweep/report"
)

func init() { definitions["inject"] = defineFaults }

// What a step of a script typically takes beside its own time, for the estimate.
const (
	usualMaking = time.Second
	usualCalm   = 6 * time.Second
)

func defineFaults(f *flag.FlagSet) planner {
	sheet := &study.Sheet{NeedsRecords: true}
	sheet.Rates = []int64{500}
	RateFlag(f, &sheet.Rates[0], "rate", "`rate` of the open loop (default 500)")
	f.IntVar(&sheet.Repeats, "repeats", 5, "runs to make")
	f.Uint64Var(&sheet.Seed, "seed", 0, "seed of the runs; 0 draws one and prints it")
	failOn := f.String("fail-on", "", "`properties` whose violation ends the command, separated by commas")
	f.Bool("quick", false, "make one run of a short script, or a short search")
	searching := defineSearch(f)
	return func(c *command) (*study.Plan, error) {
		subject, err := c.subject()
		if err != nil {
			return nil, err
		}
		properties, err := search.ParseProperties(*failOn)
		if err != nil {
			return nil, study.Usagef("FAIL_ON: %v", err)
		}
		searches := option.IsSearch(subject.Knob("FAULTS"))
		if !c.Check && !checkable(properties, subject, searches && slices.Contains(typed.List(searching.varies), "WORKLOAD")) {
			return nil, study.Usagef("FAIL_ON=%s: only etcd's WORKLOAD=%s has watches and leases: use that, or select other properties", *failOn, workload.Kubernetes)
		}
		if searches {
			return nil, searching.prepare(c, subject, sheet, properties)
		}
		if name := searching.given(option.SearchOptions...); name != "" { // it may be meant for another command of the line
			fmt.Fprintf(c.Stderr, "note: faults reads %s only with FAULTS=random\n", name)
		}
		subject.Executor = logKeeper{subject.Executor, c.eng, c.Stderr}
		if err := sheet.Validate(); err != nil { // the default script is chosen on a cluster
			return nil, study.Usagef("%w", err)
		} else if c.Check {
			return nil, errChecked
		}
		nodes, err := subject.Nodes(c.ctx)
		if err != nil {
			return nil, err
		}
		running := slices.ContainsFunc(nodes, func(n engine.Node) bool { return n.Err == "" })
		s := &faultRuns{schedule: c.scheduled(sheet, subject), notes: c.Stderr}
		if *failOn != "" {
			s.failOn = properties
		}
		var steps fault.Script
		if text := subject.Knob("FAULTS"); text == "" {
			if steps, err = s.defaultScript(c, running); err != nil {
				return nil, err
			}
		} else if steps, err = fault.Read(text, nodes[len(nodes)-1].Node); err != nil {
			return nil, study.Usagef("FAULTS: %v", err)
		}
		var cluster fault.Cluster
		for _, n := range nodes {
			cluster.Members = append(cluster.Members, n.Node)
		}
		if err := steps.CheckEffect(cluster, sheet.Rates[0]); err != nil {
			return nil, study.Usagef("FAULTS: %v", err)
		}
		s.load = []string{"FAULTS=" + steps.String()}
		s.length = subject.Seconds("WARMUP", 10*time.Second) + steps.Longest(usualMaking, usualCalm)
		sheet.Knobs = append(slices.DeleteFunc(slices.Clone(sheet.Knobs), func(k string) bool { return strings.HasPrefix(k, "FAULTS=") }), s.load...)
		p := s.plan(s)
		switch {
		case running && steps.ChangesMembers() && sheet.Repeats > 1:
			return nil, study.Usagef("FAULTS: the script changes the members, so each run needs a new cluster: stop this one, or use REPEATS=1")
		case running:
		case steps.ChangesMembers(), steps.Has(fault.Corrupt), steps.Has(fault.PowerOff), s.failOn != nil:
			p.Cluster = study.PerRun
		default:
			p.Cluster = study.Shared
		}
		return p, nil
	}
}

// checkable reports whether the subject's runs can check any of the properties.
func checkable(properties []string, subject *study.Subject, workloadVaries bool) bool {
	if workloadVaries || slices.ContainsFunc(properties, func(p string) bool { return p != "watches" && p != "leases" }) {
		return true
	}
	settings := subject.Settings(true)
	return valueOf(settings, "WORKLOAD") == workload.Kubernetes || strings.Contains(valueOf(settings, "FLAGS"), "-workload")
}

// faultRuns repeats a fault script, and reports what each step cost.
type faultRuns struct {
	schedule
	notes     io.Writer
	timelines string
	// failOn are the properties that end the plan, as safety violations always do.
	failOn []string
}

func (s *faultRuns) Add(r study.Result) bool {
	if err := search.Violation(r.Run, s.failOn); err != nil && !r.Subject.Ended() {
		r.Subject.End(fmt.Errorf("%w (%s)", err, r.Row.Record))
	}
	return true
}

// defaultScript returns the default faults that can be made here, and names the others.
func (s *faultRuns) defaultScript(c *command, running bool) (fault.Script, error) {
	steps, err := fault.Parse(fault.DefaultScript, fault.AnyNode)
	if err != nil {
		return nil, err
	}
	var kinds []string
	for _, step := range steps {
		if kind := string(step.Fault.Kind); !slices.Contains(kinds, kind) {
			kinds = append(kinds, kind)
		}
	}
	var lacks map[string]string
	ask := func() (err error) {
		if lacks, err = s.subject.Lacks(c.ctx, kinds); err == nil && c.eng.Uses("SERVER_ELECTION_TIMEOUT") {
			var nodes []engine.Node
			nodes, err = s.subject.Nodes(c.ctx)
			steps = steps.Stretched(electionTimeout(nodes))
		}
		return err
	}
	if running {
		err = ask()
	} else {
		err = s.subject.Fresh(c.ctx, ask) // the disk faults depend on the nodes' files
	}
	if err != nil {
		return nil, err
	}
	steps = slices.DeleteFunc(steps, func(step fault.Step) bool {
		why := lacks[string(step.Fault.Kind)]
		if why != "" {
			fmt.Fprintf(s.out, "skipped: %s: requires %s\n", step.Text, why)
		}
		return why != ""
	})
	// The default script grows at its end, and a plan of an older version keeps its own.
	stored := s.Begun()
	for n := 1; n < len(steps); n++ {
		if slices.Contains(stored.Knobs, "FAULTS="+steps[:n].String()) && (stored.Settings == nil || steps[:n].IsDefault()) {
			fmt.Fprintf(s.notes, "note: %s was planned with a shorter script; another NAME runs the current one\n", s.CSV())
			return steps[:n], nil
		}
	}
	return steps, nil
}

func (s *faultRuns) Next(subject *study.Subject) (study.Job, bool) {
	// After a node has not recovered, further runs would wait for it in vain.
	if n := len(subject.Results); n > 0 && !subject.Results[n-1].Stored && subject.Results[n-1].Unrecovered() != nil {
		return study.Job{}, false
	}
	return s.schedule.Next(subject)
}

func (s *faultRuns) Progress(last *study.Result) string {
	if last == nil {
		ends := ""
		if n := len(s.Left()); n > 0 {
			ends = ", " + s.subject.Ends(n, s.length)
		}
		return fmt.Sprintf("%s: %d runs of about %v, %d done, seed %d%s\n", s.CSV(), s.Repeats, s.length.Round(10*time.Second), len(s.subject.Results), s.Seed, ends)
	}
	path := textfile.Stem(last.Row.Record) + ".svg"
	if err := record.WriteFile(path, report.TimelineSVG(last.Run)); err != nil {
		return fmt.Sprintf("%s  %v\n", s.status(), err)
	}
	s.timelines += "\n  " + path
	return fmt.Sprintf("%s  %s\n", s.status(), faultcost.Worst(last.Run))
}

func (s *faultRuns) Report() error {
	var runs []*record.Run
	for _, r := range s.subject.Results {
		runs = append(runs, r.Run)
	}
	if runs == nil || slices.Contains(runs, nil) || s.subject.Changed() {
		return nil
	}
	if s.timelines != "" {
		fmt.Fprintf(s.out, "timelines:%s\n", s.timelines)
	}
	all, err := faultcost.Read([]string{s.CSV()})
	if err != nil {
		return err
	}
	fmt.Fprintln(s.out)
	err = cmp.Or(faultcost.Print(s.out, "text", all), s.writeResult(all))
	if note := safety.Unreached(runs...); note != "" && s.subject.Knob("FAULTS") == "" {
		fmt.Fprintln(s.notes, note)
	}
	if s.subject.Problems != nil { // the error would repeat them
		return nil
	}
	if err == nil && s.failOn != nil {
		err = search.Undecided(runs, s.failOn)
	}
	return cmp.Or(err, MissedSLO(s.subject.Results))
}
