package run

import (
	"cmp"
	"context"
	"flag"
	"io"
	"testing"
	"time"

	"raftrig/internal/dev/sim"
	"raftrig/internal/option/knobs"
	"raftrig/internal/run/placement"
	"raftrig/internal/run/target"
	"raftrig/loadgen"
	"raftrig/record"
)

// parsed returns a run that has only parsed its flags.
func parsed(t *testing.T, p loadgen.Product, args []string) *Run {
	f := flag.NewFlagSet("", flag.ContinueOnError)
	batch := f.String("batch", "1", "a flag of the product")
	o := Options{Target: target.Register(f, p, nil), Knobs: knobs.Register(f, p), Clients: []string{""}, Stderr: io.Discard}
	o.ProductFlags = func() map[string]string { return map[string]string{"batch": *batch} }
	if err := o.Knobs.Parse(args); err != nil {
		t.Fatal(args, err)
	}
	return New(o)
}

// Simulate returns the record of a client with these arguments. Doubles stand in for the cluster
// and the host, and the load runs in virtual time.
func Simulate(t *testing.T, args []string, clients int) *record.Run {
	p := knobs.AnyProduct
	p.Workloads = []string{"kubernetes"}
	r, ctx := parsed(t, p, args), t.Context()
	defer r.Close()
	r.options.Clients = make([]string, clients)
	for _, step := range []func(context.Context) error{r.resolveKnobs, r.findHosts, r.findEmulation, r.readScript} {
		if err := step(ctx); err != nil {
			t.Fatal(args, err)
		}
	}
	k := r.knobs
	r.nodes = []loadgen.NodeStatus{{Node: cmp.Or(k.Leader, 3), Leads: true}}
	if r.jit = new(compilers); k.Settle {
		r.jit.members, r.jit.result = []loadgen.NodeStatus{{JIT: new(loadgen.JITStatus)}}, record.JIT{WarmupS: 1}
	}
	if err := r.beginRecord(ctx); err != nil {
		t.Fatal(err)
	}
	r.placement, r.base.Knobs.Idle = new(placement.Placement), k.WantIdle
	if _, err := r.trackSLO(ctx); err != nil {
		t.Fatal(err)
	}
	r.result = playInVirtualTime(t, r)
	run := r.assemble(r.result)
	r.judgeCompilers(ctx, run)
	r.judgeSLO(ctx, run)
	r.judgeValidity(ctx, run)
	run.Cluster.Nodes = nil // the caller knows the cluster's size
	return run
}

// playInVirtualTime leaves out what is slow or impossible to simulate, but reports it as the rig would.
func playInVirtualTime(t *testing.T, r *Run) *loadgen.Result {
	k := r.knobs
	c := k.Config
	c.Clients, c.Pace, c.Readers, c.History, c.KeyDist = 0, loadgen.Park, loadgen.Readers{2}, loadgen.NoHistory, loadgen.UniformKeys
	if r.script != nil {
		c.Measure, c.Endings = r.script.minWindow, false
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
