package commands

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"raftrig/internal/analysis/figures"
	"raftrig/internal/fault"
	"raftrig/internal/option"
	"raftrig/internal/option/spec"
	"raftrig/internal/study"
	"raftrig/internal/study/engine"
	"raftrig/record"
	"raftrig/rig"
	"raftrig/sweep/ladder"
)

// lab runs command lines in this process, on products that exist only in their records.
// "slow" sustains 1,000 req/s and "fast" 20,000; "none" cannot be built.
type lab struct {
	*testing.T
	root string
	// before may fail a run, and edit changes its record.
	before func(product string, job study.Job) error
	edit   func(job study.Job, run *record.Run)
	// program is the servers' build, and running makes a cluster of the user's exist.
	program string
	running bool
	// fixed gives every product fixed members, and stopped is the error of stopping a cluster.
	fixed   bool
	stopped error
	// cold and faultsRate are what the Makefiles declare.
	cold       time.Duration
	faultsRate int64
	// varies are further options that a search may set.
	varies []string
	// given are further options of every example.
	given []string
	// further are the nodes that a status lists after the first two.
	further []engine.Node

	interrupt context.CancelFunc
	// made lists the runs of all commands, as product and kind, and records their files.
	made, records []string
	starts        int
}

func newLab(t *testing.T) *lab {
	l := &lab{T: t, root: t.TempDir(), program: "a", cold: time.Second}
	for _, product := range []string{"slow", "fast", "none"} {
		l.write(product+"/Makefile", "# The executor is a fake.\nPROFILE ?=\n")
	}
	published, _ := filepath.Abs("../../../sweep")
	if err := os.Symlink(published, l.path("sweep")); err != nil {
		t.Fatal(err)
	}
	return l
}

func (l *lab) path(name string) string { return filepath.Join(l.root, name) }

func (l *lab) write(name, text string) {
	l.Helper()
	mkdir(l.T, filepath.Dir(l.path(name)))
	if err := os.WriteFile(l.path(name), []byte(text), 0o644); err != nil {
		l.Fatal(err)
	}
}

func (l *lab) exists(name string) bool {
	_, err := os.Stat(l.path(name))
	return err == nil
}

// count returns the number of runs whose product and kind match.
func (l *lab) count(pattern string) (n int) {
	for _, run := range l.made {
		if regexp.MustCompile(pattern).MatchString(run) {
			n++
		}
	}
	return n
}

// outcome is that of one command, with ROOT for the lab's folder.
type outcome struct {
	*testing.T
	status         int
	stdout, stderr string
}

// raftrig runs a command line, in which ROOT is the lab's folder.
func (l *lab) raftrig(line string) outcome {
	var ctx context.Context
	ctx, l.interrupt = context.WithCancel(l.Context())
	defer l.interrupt()
	var stdout, stderr strings.Builder
	status := runLine(ctx, l.root, strings.Fields(strings.ReplaceAll(line, "ROOT", l.root)), &stdout, &stderr, l.executor)
	return outcome{l.T, status, strings.ReplaceAll(stdout.String(), l.root, "ROOT"), strings.ReplaceAll(stderr.String(), l.root, "ROOT")}
}

// measured returns the tables that docs/results.md would have of the lab's figures.
func (l *lab) measured() outcome {
	l.Helper()
	all, err := figures.ReadAll(l.path("figures"))
	if err != nil {
		l.Fatal(err)
	}
	return outcome{T: l.T, stdout: figures.Measured(all).Markdown()}
}

func (l *lab) executor(eng *engine.Engine) study.Executor { return &fakeExecutor{Engine: eng, lab: l} }

// expect checks the exit status, and patterns for either output. One that begins with !
// must not match.
func (o outcome) expect(status int, patterns ...string) outcome {
	o.Helper()
	text := o.stdout + o.stderr
	if o.status != status {
		o.Errorf("exit status %d, want %d:\n%s", o.status, status, text)
	}
	for _, pattern := range patterns {
		if re, absent := strings.CutPrefix(pattern, "!"); regexp.MustCompile("(?m)"+re).MatchString(text) == absent {
			o.Errorf("expected %s in:\n%s", pattern, text)
		}
	}
	return o
}

// fakeExecutor reads options as the real one does, and runs no program.
type fakeExecutor struct {
	*engine.Engine
	lab *lab
	// servers are the options of the fresh cluster, which is nil while there is none.
	servers []string
	// planted are options that only the fake client reads.
	planted []string
}

// optionsOf returns what the client of a job gets in addition to the knobs.
func (x *fakeExecutor) optionsOf(job study.Job) []string {
	return append(option.Strings(spec.Run{Load: job.Load}.Vars(x.Options())), x.servers...)
}

func (x *fakeExecutor) Missing(context.Context) string {
	return map[string]string{"none": "rust is missing"}[x.Name]
}
func (x *fakeExecutor) Unknown(context.Context) string                    { return "" }
func (x *fakeExecutor) Cold(context.Context) (time.Duration, error)       { return x.lab.cold, nil }
func (x *fakeExecutor) FaultsRate(context.Context) (int64, error)         { return x.lab.faultsRate, nil }
func (x *fakeExecutor) FixedMembers(context.Context) bool                 { return x.lab.fixed }
func (x *fakeExecutor) Make(context.Context, string, ...option.Var) error { return nil }
func (x *fakeExecutor) Free(context.Context) error                        { return nil }
func (x *fakeExecutor) Build(context.Context) error                       { return nil }

func (x *fakeExecutor) Lacks(context.Context, []fault.Kind) (map[fault.Kind]string, error) {
	return nil, nil
}

func (x *fakeExecutor) Durabilities(context.Context) []string { return nil }

func (x *fakeExecutor) SearchSpace(context.Context) (rig.SearchSpace, error) {
	return rig.SearchSpace{Varies: append([]string{"RATE"}, x.lab.varies...), Shared: "the hosts", MinNodes: 1}, nil
}

// Variant takes a side, without its dash, for an option of the fake client.
func (x *fakeExecutor) Variant(_ context.Context, side, _ string) ([]option.Var, error) {
	return option.ParseVars([]string{strings.TrimPrefix(side, "-")}), nil
}

func (x *fakeExecutor) Fresh(_ context.Context, servers spec.Servers, use func() error) error {
	x.lab.starts++
	x.servers = append([]string{}, option.Strings(servers.Vars())...)
	defer func() { x.servers = nil }()
	return errors.Join(use(), x.lab.stopped)
}

func (x *fakeExecutor) Nodes(context.Context) ([]engine.Node, error) {
	if x.servers == nil && !x.lab.running {
		return []engine.Node{{Node: 1, Err: errors.New("down")}, {Node: 2, Err: errors.New("down")}}, nil
	}
	settings := map[string]string{"max-append": "512", "election-timeout": "2s"}
	return append([]engine.Node{{Node: 1, Settings: settings, Build: map[string]string{"program": x.lab.program}}, {Node: 2, Err: errors.New("not asked")}}, x.lab.further...), nil
}

func (x *fakeExecutor) Measure(ctx context.Context, job study.Job, ready func([]engine.Node) error) (r study.Result, err error) {
	l := x.lab
	nodes, _ := x.Nodes(ctx)
	if nodes[0].Err != nil {
		return r, fmt.Errorf("no cluster is running")
	}
	if err = ready(nodes); err == nil && l.before != nil {
		err = l.before(x.Name, job)
	}
	if err != nil {
		return r, err
	}
	limit := map[string]string{"slow": "1000", "fast": "20000"}[x.Name]
	knobs := knobsOf(slices.Concat([]string{"LIMIT=" + limit, "PROGRAM=" + l.program}, x.Knobs, x.planted, x.optionsOf(job)))
	if knobs["RATE"] = cmp.Or(knobs["RATE"], knobs["LIMIT"]); job.Script != nil {
		knobs["FAULTS"] = job.Script(len(nodes)).String()
	}
	r.Run = fakeRun(knobs)
	r.Product, r.Started = x.Name, time.Unix(1e9+60*int64(len(l.made)), 0)
	r.Cluster.Nodes[0].Settings = nodes[0].Settings
	if strings.HasPrefix(job.Kind, "crash ") { // tune requires a safety check that has passed
		passed := record.Property{Result: record.Passed}
		r.Proof = record.Proof{State: record.Held, Writes: passed, Replicas: passed, History: passed}
	}
	if r.Paused = int(job.Pause.Seconds() * 6); l.edit != nil {
		l.edit(job, r.Run)
	}
	r.Row = ladder.FromRun(r.Run)
	r.Row.Record, err = record.Create(x.Out, r.Run)
	l.made, l.records = append(l.made, x.Name+" "+job.Kind), append(l.records, r.Row.Record)
	return r, err
}

func invalidate(run *record.Run, code string) {
	run.Verdict = record.Verdict{Reasons: []record.Reason{{Code: code}}}
}

func violate(run *record.Run) {
	invalidate(run, record.Violated)
	run.Proof = record.Proof{State: record.Violated, Text: "node 2 lost a write"}
}
