package braft

import (
	"strings"
	"testing"

	"raftrig/loadgen"
	"raftrig/loadgen/clienttest"
	"raftrig/loadgen/clustertest"
	"raftrig/loadgen/follow"
)

func TestChain(t *testing.T) {
	for name, x := range map[string]struct {
		before chain
		sent   []int64
		reply  counter
		want   string
	}{
		"match":                  {chain{value: 5, known: true}, []int64{9}, counter{success: true, old: 5, new: 9}, ""},
		"an earlier run's value": {chain{}, []int64{9}, counter{old: 3, new: 3}, ""},
		"unknown, applied":       {chain{value: 5, known: true}, []int64{7, 8, 9}, counter{old: 8, new: 8}, ""},
		"unknown, not applied":   {chain{value: 5, known: true}, []int64{7, 9}, counter{success: true, old: 5, new: 9}, ""},
		"lost write":             {chain{value: 5, known: true}, []int64{9}, counter{old: 4, new: 4}, "broken"},
		"lost write, unknown":    {chain{value: 5, known: true}, []int64{7, 9}, counter{old: 4, new: 4}, "broken"},
		"applied twice":          {chain{value: 5, known: true}, []int64{9}, counter{old: 9, new: 9}, "broken"},
		"refused a match":        {chain{value: 5, known: true}, []int64{9}, counter{old: 5, new: 5}, "wrong reply"},
		"accepted a mismatch":    {chain{}, []int64{9}, counter{success: true, old: 3, new: 9}, "wrong reply"},
		"set another value":      {chain{value: 5, known: true}, []int64{9}, counter{success: true, old: 5, new: 6}, "wrong reply"},
	} {
		c := x.before
		for _, number := range x.sent {
			c.sent(number)
		}
		err := c.advance(&x.reply)
		if (err == nil) != (x.want == "") || err != nil && !strings.Contains(err.Error(), x.want) {
			t.Errorf("%s: %v, want %q", name, err, x.want)
		}
		if c != (chain{value: x.reply.new, known: true}) {
			t.Errorf("%s: continues from %+v", name, c)
		}
	}
}

// Chains run on the wire, and a lost write fails the run.
func TestChainsDetectLostWrite(t *testing.T) {
	g := newGroup(t, 1)
	s := &system{addrs: g.addrs(), group: defaultGroup}
	r := clienttest.NewRig(t, loadgen.Wiring{Slots: 4}, func(w loadgen.Wiring) (*follow.Client, error) {
		c, err := chained{s, s}.Dial(w)
		return loadgen.Underlying(c).(*follow.Client), err
	})
	r.Ready()
	for range 3 {
		r.All()
		r.Idle()
	}
	r.WantEnds(12, 0, 0)
	g.do(func() {
		if len(g.counters) != 4 || g.counters[counterOf(2)] != 11 {
			t.Errorf("counters %v", g.counters)
		}
		g.counters[counterOf(2)] = 7
	})
	r.MayFail = true
	r.All()
	r.Idle()
	r.WantFailure("node 1", "the chain is broken: expected 11, found 7")
}

func TestRealChains(t *testing.T) {
	c := clustertest.Start(t, realGroup(realServer(t, "")))
	plain, _, _ := load(t, c, "-workload", "exchange")
	if name, has := plain.Identity()["client.workload"]; has {
		t.Errorf("the default workload changes the identity: %q", name)
	}
	for range 2 { // each finds the values of the run before
		before := c.Agreed().Count
		r, path, stderr := load(t, c, "-workload", "compare-exchange", "-lanes", "2")
		if r.Rig.Fault != "" || r.Measured.OK == 0 || r.Identity()["client.workload"] != "compare-exchange" {
			t.Fatalf("%+v, %v: %s", r.Measured, r.Identity(), stderr)
		}
		if applied := c.Agreed().Count - before; int64(applied) < r.AckedTotal || int64(applied) > r.AckedTotal+r.Measured.Unanswered {
			t.Errorf("%d applied, %d acknowledged", applied, r.AckedTotal)
		}
		if status, stdout, stderr := c.Client("verify", "-record", path); status != 0 {
			t.Errorf("verify: %s%s", stdout, stderr)
		}
	}
	if status, _, stderr := c.Client("", "-workload", "compare-exchange", "-reads", "0.5"); status != 2 || !strings.Contains(stderr, "READS=0") {
		t.Errorf("exit status %d: %s", status, stderr)
	}
}
