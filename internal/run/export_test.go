package run

import (
	"cmp"
	"flag"
	"io"
	"testing"
	"time"

	"raftrig/internal/dev/sim"
	"raftrig/internal/option/knobs"
	"raftrig/internal/report/summary"
	"raftrig/internal/run/slo"
	"raftrig/internal/run/target"
	"raftrig/loadgen"
	"raftrig/record"
)

// parsed returns the options of a run that has only parsed its flags.
func parsed(t *testing.T, p loadgen.Product, args []string) Options {
	f := flag.NewFlagSet("", flag.ContinueOnError)
	batch := f.String("batch", "1", "a flag of the product")
	o := Options{Target: target.Register(f, p, nil), Knobs: knobs.Register(f, p), Clients: []string{""}, Stderr: io.Discard}
	o.ProductFlags = func() map[string]string { return map[string]string{"batch": *batch} }
	if err := o.Knobs.Parse(args); err != nil {
		t.Fatal(args, err)
	}
	return o
}

// Simulate returns the record of a client with these arguments. Doubles stand in for the cluster
// and the host, and the load runs in virtual time.
func Simulate(t *testing.T, args []string, clients int) *record.Run {
	p := knobs.AnyProduct
	p.Workloads = []string{"kubernetes"}
	o := parsed(t, p, args)
	k := o.Knobs
	if err := resolveKnobs(t.Context(), k, o.Target, clients); err != nil {
		t.Fatal(args, err)
	}
	hosts, err := o.Target.Hosts(t.Context())
	if err := cmp.Or(err, o.Target.CheckNonVoters(k.Leader)); err != nil {
		t.Fatal(args, err)
	}
	emulation, err := openEmulation()
	if err != nil {
		t.Fatal(args, err)
	}
	script, err := readScript(k, len(hosts), emulation.zones(len(hosts), o.Target.Zones()))
	if err != nil {
		t.Fatal(args, err)
	}
	nodes := []loadgen.NodeStatus{{Node: cmp.Or(k.Leader, 3), Leads: true}}
	compilers := new(compilers)
	if k.Settle {
		compilers.members, compilers.result = []loadgen.NodeStatus{{JIT: new(loadgen.JITStatus)}}, record.JIT{WarmupS: 1}
	}
	description, err := describe(o.Target, len(hosts), nodes, k, o.ProductFlags(), script, emulation.conditions)
	if err != nil {
		t.Fatal(err)
	}
	description.base.Knobs.Idle = k.WantIdle
	tracker := slo.NewTracker(k.SLO, k.Config, false)

	result := playInVirtualTime(t, k, script)
	run := new(result.Run)
	description.annotate(run)
	compilers.judge(run, windowStatus{}, k.Warmup)
	judgeSLO(run, tracker, result)
	judgeValidity(run, k.Limits, summary.Window(k.Window))
	run.Cluster.Nodes = nil // the caller knows the cluster's size
	return run
}

// playInVirtualTime leaves out what is slow or impossible to simulate, but reports it as the rig would.
func playInVirtualTime(t *testing.T, k *knobs.Knobs, s *script) *loadgen.Result {
	c := k.Config
	c.Clients, c.Pace, c.Readers, c.History, c.KeyDist = 0, loadgen.Park, loadgen.Readers{2}, loadgen.NoHistory, loadgen.UniformKeys
	if s != nil {
		c.Measure, c.Endings = s.minWindow, false
	}
	system := sim.New(sim.Script{Latency: func(int, int64) int64 { return 50e6 }})
	rig, err := loadgen.New(c, system.Dial, loadgen.Options{Virtual: system.Clock, Started: time.Unix(0, 0)})
	if err != nil {
		t.Fatal(err)
	}
	res, err := rig.Run()
	if err != nil {
		t.Fatal(err)
	}
	reported := &res.Run.Knobs
	reported.Clients, reported.Pace, reported.History, reported.KeyDist = k.Clients, k.WantPace, k.History.String(), k.KeyDist.String()
	return res
}
