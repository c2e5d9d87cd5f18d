package safety

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"raftrig/loadgen"
	"raftrig/record"
)

func TestFollowerThatAdvancesIsNotStuck(t *testing.T) {
	const leader = 100_000
	for name, x := range map[string]struct {
		rate        float64
		stops       time.Duration
		interrupted bool
		want        string // empty: it catches up
	}{
		"catches up in 100 s": {1000, time.Hour, false, ""},
		"too slow":            {100, time.Hour, false, "node 3 is still catching up at 100.0 entries/s, and is at index 300"},
		"interrupted":         {1000, time.Hour, true, "node 3 is still catching up at 1000.0 entries/s, and is at index 300"},
		"stops on the way":    {1000, 50 * time.Second, false, "node 3 is stuck at index 50000 while the leader is at 100000"},
	} {
		synctest.Test(t, func(t *testing.T) {
			began, run := time.Now(), newRun()
			c := &double{status: func(_ int, n []loadgen.NodeStatus) {
				n[0].Applied, n[1].Applied = leader, leader
				n[2].Applied = min(leader, uint64(x.rate*min(time.Since(began), x.stops).Seconds()+0.5))
			}}
			run.Rig.Interrupted = x.interrupted
			r := Check(t.Context(), declared(c), writes(), run, Options{})
			if caughtUp := x.want == ""; !strings.HasPrefix(r.Behind[3], x.want) || (r.Writes.Result == record.Passed) != caughtUp {
				t.Errorf("%s: %+v", name, r)
			}
		})
	}
}
