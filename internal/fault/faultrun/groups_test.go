package faultrun

import (
	"context"
	"math"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"raftrig/internal/fault"
	"raftrig/internal/fault/groupprobe"
	"raftrig/loadgen"
	"raftrig/record"
)

const (
	shards = 30
	// slowShard needs slowElection for a new leader, and node 1's other groups need timeout.
	slowShard, slowElection = 12, 6 * time.Second
)

// sharded is three nodes in virtual time, which lead the groups in turn until node 1 is killed.
type sharded struct {
	loadgen.System
	quietMaker
	began  time.Time
	killed atomic.Pointer[time.Time]
	down   atomic.Bool
	// writes has the times of each group's requests. Only the probe adds to it.
	writes [shards][]time.Duration
}

func (c *sharded) group(group int) loadgen.GroupStatus {
	g := loadgen.GroupStatus{Leader: group%3 + 1, Term: 1, Applied: 1 + uint64(time.Since(c.began).Milliseconds())}
	if killed := c.killed.Load(); killed != nil && g.Leader == 1 {
		g.Leader, g.Term = 2, 2
		if since := time.Since(*killed); since < timeout || group == slowShard && since < slowElection {
			g.Leader = 0
		}
	}
	return g
}

func (c *sharded) Status(context.Context) []loadgen.NodeStatus {
	var groups []loadgen.GroupStatus
	for group := range shards {
		groups = append(groups, c.group(group))
	}
	nodes := []loadgen.NodeStatus{{Node: 1, Groups: groups}, {Node: 2, Groups: groups}, {Node: 3, Groups: groups}}
	if c.down.Load() {
		nodes[0] = loadgen.NodeStatus{Node: 1, Err: syscall.ECONNREFUSED}
	}
	return nodes
}

func (c *sharded) Begin(_ context.Context, f fault.Fault) (func(context.Context) error, error) {
	if f.Kind == fault.Kill {
		c.killed.Store(new(time.Now()))
		c.down.Store(true)
	}
	return func(context.Context) error { c.down.Store(false); return nil }, nil
}

func (c *sharded) Dial(w loadgen.Wiring) (loadgen.Client, error) {
	return &shardedClient{cluster: c, w: w}, nil
}

// shardedClient answers at the next poll.
type shardedClient struct {
	loadgen.Client
	cluster *sharded
	w       loadgen.Wiring
	taken   []uint32
}

func (*shardedClient) Ready() bool  { return true }
func (*shardedClient) Flush()       {}
func (*shardedClient) Close() error { return nil }

func (c *shardedClient) Poll() (n int) {
	for _, id := range c.taken {
		c.w.Complete(id, loadgen.Completion{Outcome: loadgen.OK})
	}
	n, c.taken = len(c.taken), nil
	return n
}

func (c *shardedClient) Submit(id uint32, op loadgen.Operation) bool {
	group := loadgen.GroupOf(op.Key, shards)
	c.cluster.writes[group] = append(c.cluster.writes[group], time.Since(c.cluster.began))
	led := c.cluster.group(group).Leader != 0
	if led {
		c.taken = append(c.taken, id)
	}
	return led
}

// The load has no error, and two thirds of the groups answer throughout.
func TestOutageIsTheWorstGroups(t *testing.T) { killOneOfSharded(t, shards) }

// Idle groups have the same outages, and get no write that would keep them from quiescing.
func TestIdleGroupsAreLeftAlone(t *testing.T) { killOneOfSharded(t, 1) }

func killOneOfSharded(t *testing.T, active int) {
	synctest.Test(t, func(t *testing.T) {
		c := &sharded{began: time.Now()}
		script, err := fault.Parse("1s kill 1 for 3s", 3)
		if err != nil {
			t.Fatal(err)
		}
		probe, err := groupprobe.New(c, loadgen.Config{Groups: shards, ActiveGroups: active, Keys: 1000, Size: 64})
		if err != nil {
			t.Fatal(err)
		}
		probe.Start(c.began)
		r := New(Options{Script: script, Maker: c, System: c, Nodes: 3, Rate: 1000, Least: 20 * time.Second, Probe: probe, Initial: c.Status(t.Context())})
		r.Start(t.Context(), c.began, 2*time.Second, func() {})
		go func() {
			for i := 0; ; i++ {
				select {
				case <-time.After(time.Second):
					r.Second(record.Second{Second: i, OK: 1000})
				case <-r.loop.ended:
					return
				}
			}
		}()
		faults := r.Check(t.Context())
		probe.Close()
		r.GroupCosts(faults, time.Since(c.began))

		near := func(got float64, want time.Duration) bool {
			return math.Abs(got-want.Seconds()) <= 2*groupprobe.Retry.Seconds()
		}
		f, g := faults[0], faults[0].Groups
		if g == nil || g.Led != shards/3 || g.Worst != slowShard || g.OthersS >= groupprobe.Retry.Seconds() || g.OtherElections != 0 || g.Unserved != 0 {
			t.Fatalf("%+v of %+v", g, f)
		}
		if !near(f.OutageS, slowElection) || !near(g.LongestS, slowElection) || !near(g.MedianS, timeout) {
			t.Errorf("an outage of %v s: %+v", f.OutageS, g)
		}
		if f.CalmAtS == nil || *f.CalmAtS < f.BegunAtS[0]+slowElection.Seconds() {
			t.Errorf("steady state before the last group's election: %+v", f)
		}
		if g.OthersAtMostS < groupprobe.Retry.Seconds() || !near(g.OthersAtMostS, groupprobe.Retry) {
			t.Errorf("the bound must include the time between two visits: %+v", g)
		}
		for group, at := range c.writes {
			first, last := at[0].Seconds(), at[len(at)-1].Seconds()
			if alone := first >= f.BegunAtS[1] && last < *f.CalmAtS+1; alone != (group >= active) {
				t.Errorf("group %d got writes from %v s to %v s: %+v", group, first, last, f)
			}
		}
	})
}
