package cli

import (
	"cmp"
	"flag"
	"io"
	"strings"
	"testing"

	"raftrig/fault"
	"raftrig/internal/testutil/simtest"
	"raftrig/loadgen"
	"raftrig/loadgen/sim"
	"raftrig/record"
)

// Simulate parses a client's arguments as a run does, and makes that run in virtual time.
func Simulate(t *testing.T, args []string, clients int) *record.Run {
	c := &command{flags: flag.NewFlagSet("", flag.ContinueOnError), product: anyProduct, own: []string{"batch"}}
	c.product.Workloads = []string{"kubernetes"}
	c.flags.SetOutput(io.Discard)
	c.flags.Int("batch", 1, "")
	var k knobs
	c.register(&k)
	err := c.parse(args)
	_, errClients := k.splitClients(strings.Repeat(",", clients-1))
	if err := cmp.Or(err, errClients, k.resolve(c.flags, c.product)); err != nil {
		t.Fatal(args, err)
	}
	cfg := k.Config
	cfg.Clients, cfg.Pace, cfg.Readers = 0, loadgen.Park, loadgen.Readers{2}
	cfg.History, cfg.KeyDist = loadgen.NoHistory, loadgen.UniformKeys // the others are slow to set up
	r := simtest.Play(t, cfg, sim.Script{Latency: func(int, int64) int64 { return 50e6 }})
	r.Knobs.History, r.Knobs.KeyDist = k.History.String(), k.KeyDist.String()
	// load adds these.
	r.Knobs.Clients, r.Knobs.Pace, r.Knobs.Idle, r.Knobs.Preload, r.Knobs.Product = k.Clients, k.pace, k.idle, k.preload, c.productKnobs()
	r.Verdict.Limits, r.Cluster.LeaderBefore = k.limits.Map(), cmp.Or(k.leader, 3)
	if k.leader > 1 {
		r.Knobs.Leader = k.leader
	}
	if k.warmJIT.on {
		r.JIT = &record.JIT{WarmupS: 1}
	}
	if k.slo != nil {
		r.SLO = &record.Objective{SLO: k.slo.String()}
	}
	if k.faults != "" {
		script, err := fault.Read(k.faults, 3)
		if r.Script = script.String(); err != nil {
			t.Fatal(err)
		}
	}
	return r
}
