package loadgen

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"raftrig/record"
)

const shardedLatency = int64(time.Millisecond)

// sharded is a cluster of groups in virtual time, and its clock. Its dead groups have no leader, or
// else never answer.
type sharded struct {
	w          Wiring
	now        int64
	groups     int
	dead       func(group int) bool
	leaderless bool
	replies    []shardedReply
	stalled    []uint32
	sent       []int // by group
}

type shardedReply struct {
	id uint32
	at int64
}

func (c *sharded) Now() int64  { return c.now }
func (c *sharded) Ready() bool { return true }
func (c *sharded) Flush()      {}

func (c *sharded) LeaderFor(key uint64) int {
	if c.leaderless && c.dead(GroupOf(key, c.groups)) {
		return 0
	}
	return 1
}

func (c *sharded) Submit(id uint32, op Operation) bool {
	group := GroupOf(op.Key, c.groups)
	if c.sent[group]++; c.dead(group) {
		c.stalled = append(c.stalled, id)
	} else {
		c.replies = append(c.replies, shardedReply{id, c.now + shardedLatency})
	}
	return true
}

func (c *sharded) Poll() (n int) {
	for c.now += 1000; len(c.replies) > 0 && c.replies[0].at <= c.now; c.replies = c.replies[1:] {
		c.w.Complete(c.replies[0].id, Completion{Outcome: OK, At: c.now})
		n++
	}
	return n
}

func (c *sharded) Wait(until int64) int {
	if len(c.replies) > 0 {
		until = min(until, c.replies[0].at)
	}
	c.now = max(c.now, until)
	return c.Poll()
}

func (c *sharded) Close() error {
	for _, id := range c.stalled {
		c.w.Complete(id, Completion{Outcome: Unknown, At: c.now})
	}
	return nil
}

func (c *sharded) run(t *testing.T, cfg Config) record.Run {
	t.Helper()
	c.groups, c.sent = cfg.Groups, make([]int, cfg.Groups)
	rig, err := New(cfg, func(w Wiring) (Client, error) {
		c.w = w
		return DeclareClient(c, ClientCapabilities{GroupRouter: c}), nil
	}, Options{Virtual: func(int) Clock { return c }})
	if err != nil {
		t.Fatal(err)
	}
	res, err := rig.Run()
	if err != nil {
		t.Fatal(err)
	}
	if run := res.Run; !run.Measured.Balanced() || run.Rig.Violations > 0 {
		t.Errorf("%d violations in %+v", run.Rig.Violations, run.Measured)
	}
	return res.Run
}

func grouped(mode Mode, groups int) Config {
	return Config{
		Mode: mode, Threads: 60, Rate: 10_000, Burst: 1, MaxInflight: 2000, Lanes: 1, Size: 64, Keys: 100_000, Groups: groups, Seed: 1,
		Warmup: 500 * time.Millisecond, Measure: time.Second, DrainTimeout: 100 * time.Millisecond, History: NoHistory,
	}
}

func noGroup(int) bool { return false }

func TestDeadGroupsDelayNoOthers(t *testing.T) {
	const groups = 12
	for name, dead := range map[string]func(int) bool{"one": func(g int) bool { return g == 7 }, "a third": func(g int) bool { return g%3 == 0 }} {
		for _, leaderless := range []bool{false, true} {
			for _, mode := range []Mode{Open, Closed} {
				t.Run(fmt.Sprintf("%s/leaderless=%t/%v", name, leaderless, mode), func(t *testing.T) {
					cfg, healthy, c := grouped(mode, groups), &sharded{dead: noGroup}, &sharded{dead: dead, leaderless: leaderless}
					healthy.run(t, cfg)
					run := c.run(t, cfg)
					// The stalled third of a closed loop holds two thirds of its chains.
					least := map[Mode]float64{Open: 0.85, Closed: 0.4}[mode]
					for group, sent := range c.sent {
						if !dead(group) && float64(sent) < least*float64(healthy.sent[group]) {
							t.Errorf("group %d got %d requests, and %d while all were healthy", group, sent, healthy.sent[group])
						}
					}
					if slowest := run.Latency.MaxUS; slowest > 1.1*float64(shardedLatency)/1e3 {
						t.Errorf("a request to a healthy group took %v us", slowest)
					}
					if w := run.Groups.Worst; w == nil || !dead(w.Group) || w.Share() != 1 {
						t.Errorf("the worst group is %+v", w)
					}
				})
			}
		}
	}
}

func TestOneDeadGroupOfManyIsInvalid(t *testing.T) {
	for _, mode := range []Mode{Open, Closed} {
		cfg, limits := grouped(mode, 1000), DefaultLimits()
		limits.Errors, limits.Dropped, limits.Achieved = 0.01, 0.01, 0.02 // above the dead group's share
		if run := (&sharded{dead: noGroup}).run(t, cfg); !Judge(&run, limits).Valid {
			t.Errorf("%v, healthy: %+v", mode, Judge(&run, limits))
		}
		for _, leaderless := range []bool{false, true} {
			run := (&sharded{dead: func(g int) bool { return g == 777 }, leaderless: leaderless}).run(t, cfg)
			v := Judge(&run, limits)
			if v.Valid || !strings.Contains(fmt.Sprint(v.Reasons), "group 777 did not acknowledge") {
				t.Errorf("%v, leaderless %t: %+v", mode, leaderless, v)
			}
		}
	}
}

func TestOnlyActiveGroupsGetRequests(t *testing.T) {
	const groups, active = 10, 3
	for _, dist := range []KeyDist{UniformKeys, Zipf} {
		for _, keys := range []int64{0, groups, 42, 100_000} {
			o := newOperations(Config{Lanes: 1, Keys: keys, KeyDist: dist, Groups: groups, ActiveGroups: active}, 0)
			got := make([]int, groups)
			for i := range 10_000 {
				if o.next.Key >= uint64(max(keys, groups)) {
					t.Fatalf("key %d of %d", o.next.Key, keys)
				}
				if got[GroupOf(o.next.Key, groups)]++; i%2 == 0 {
					o.advance()
				} else {
					o.redraw()
				}
			}
			if slices.Min(got[:active]) < 1000 || slices.Max(got[active:]) > 0 {
				t.Errorf("distribution %v, %d keys: requests by group %v", dist, keys, got)
			}
		}
	}
}

func TestGroupTallyOfSeveralClients(t *testing.T) {
	c := grouped(Open, 10)
	var tallies []tally
	for _, groups := range []groupTally{{1, 900, 2, 100, 10}, {3, 500, 4, 10, 5}} {
		p := &Part{Histograms: newHistograms(c.longest()), tally: tally{groups: groups}}
		back, err := c.Part(p.Append(nil))
		if err != nil {
			t.Fatal(err)
		}
		tallies = append(tallies, back.tally)
	}
	if got, want := sum(tallies).groups, (groupTally{1, 900, 4, 10, 5}); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
}
