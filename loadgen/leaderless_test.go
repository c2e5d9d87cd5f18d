package loadgen

import (
	"testing"
	"time"
)

// electing is a client and its clock. It has no leader in the second of three seconds.
type electing struct {
	w      Wiring
	now    int64
	local  bool
	served [2]int64 // without a leader, by Kind
}

func (c *electing) Now() int64               { return c.now }
func (c *electing) Ready() bool              { return c.now/second != 1 }
func (c *electing) ReadsWithoutLeader() bool { return c.local }
func (c *electing) Flush()                   {}
func (c *electing) Poll() int                { return 0 }
func (c *electing) Wait(until int64) int     { c.now = until; return 0 }
func (c *electing) Close() error             { return nil }

func (c *electing) Submit(id uint32, op Operation) bool {
	if !c.Ready() {
		c.served[op.Kind]++
	}
	c.now += 1e5
	c.w.Complete(id, Completion{At: c.now})
	return true
}

func TestLocalReadsNeedNoLeader(t *testing.T) {
	open := Config{Mode: Open, Rate: 1000, Burst: 2, MaxInflight: 100, Reads: 0.5}
	for name, x := range map[string]struct {
		Config
		local       bool
		least, most int64 // reads without a leader
	}{
		"an open loop":         {open, true, 450, 550},
		"reads via the leader": {open, false, 0, 0},
		"a closed loop":        {Config{Mode: Closed, Threads: 1, Reads: 1}, true, 50, 1e4},
	} {
		x.Lanes, x.Size, x.Keys, x.Seed, x.Measure, x.DrainTimeout = 1, 64, 10, 1, 3*time.Second, time.Second
		c := &electing{local: x.local}
		rig, err := New(x.Config, func(w Wiring) (Client, error) {
			c.w = w
			return DeclareClient(c, ClientCapabilities{LeaderlessReader: c}), nil
		}, Options{Virtual: func(int) Clock { return c }})
		if err != nil {
			t.Fatal(err)
		}
		res, err := rig.Run()
		if err != nil {
			t.Fatal(err)
		}
		m, reads := res.Run.Measured, c.served[Read]
		if reads < x.least || reads > x.most || c.served[Write] > 0 || m.Offered != m.OK+m.DroppedNoLeader || x.Mode == Open && m.DroppedNoLeader+reads != 1000 {
			t.Errorf("%s: %v without a leader, and %+v", name, c.served, m)
		}
		// The dropped writes must not count against the reads.
		if kinds := res.Run.Kinds; x.Mode == Open && x.local && (kinds["reads"].Latency.Beyond != 0 || kinds["writes"].Latency.Beyond != m.DroppedNoLeader) {
			t.Errorf("%s: %+v", name, kinds)
		}
	}
}
