package faultrun

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"raftrig/internal/fault"
	"raftrig/internal/fault/liveness"
	"raftrig/loadgen"
	"raftrig/record"
)

func (c *simulated) LogTail(_ context.Context, node int) []string {
	return []string{fmt.Sprintf("panic in node %d", node)}
}

func refuse(n *loadgen.NodeStatus) {
	*n = loadgen.NodeStatus{Node: n.Node, Err: syscall.ECONNREFUSED}
}

// Each way in which node 1 can stay out of service is a failure, however the script ends.
func TestUnrecovered(t *testing.T) {
	const kill = "1s kill leader for 3s"
	crashes := func(_ time.Duration, n *loadgen.NodeStatus) { refuse(n) }
	for name, x := range map[string]struct {
		script string
		node1  func(at time.Duration, n *loadgen.NodeStatus)
		reason string // empty: it recovers
	}{
		"crashes on every restart":   {kill, crashes, "connection refused"},
		"before another fault":       {kill + "; calm pause 3 for 1s", crashes, "connection refused"},
		"after a timed second fault": {kill + "; +5s pause 3 for 1s", crashes, "connection refused"},
		"undone at the end":          {"1s kill leader", crashes, "connection refused"},
		"after a pause":              {"1s pause leader for 3s", crashes, "connection refused"},
		"crashes only under load": {kill, func(at time.Duration, n *loadgen.NodeStatus) {
			if at%(2*time.Second) < time.Second && at < 66*time.Second {
				refuse(n)
			}
		}, "connection refused"},
		"crashes after recovering": {kill, func(at time.Duration, n *loadgen.NodeStatus) {
			if at > 20*time.Second {
				refuse(n)
			}
		}, "connection refused"},
		"never rejoins":    {kill, func(_ time.Duration, n *loadgen.NodeStatus) { n.Leader = 0 }, "does not follow the leader, node 2"},
		"never catches up": {kill, func(_ time.Duration, n *loadgen.NodeStatus) { n.Applied = 7 }, "it has applied 7 of"},
		"starts slowly": {kill, func(at time.Duration, n *loadgen.NodeStatus) {
			if at < 25*time.Second {
				refuse(n)
			}
		}, ""},
		"starts slowly at the end": {"1s kill leader", func(at time.Duration, n *loadgen.NodeStatus) {
			if at < 50*time.Second {
				refuse(n)
			}
		}, ""},
		"always a little behind": {kill, func(_ time.Duration, n *loadgen.NodeStatus) { n.Applied -= 1000 }, ""},
	} {
		t.Run(name, func(t *testing.T) {
			_, all, _ := carry(t, x.script, func(o *Options, _ func()) {
				c := o.System.(*simulated)
				c.alter = func(n *loadgen.NodeStatus) {
					if n.Node == 1 {
						x.node1(time.Since(c.began), n)
					}
				}
			})
			err := (&record.Run{Faults: all}).Unrecovered()
			if x.reason == "" {
				if err != nil {
					t.Error(err)
				}
				return
			}
			got := all[0].Unrecovered
			if len(got) != 1 || got[0].Node != 1 || !strings.Contains(got[0].Reason, x.reason) || !slices.Equal(got[0].Log, []string{"panic in node 1"}) {
				t.Fatalf("%+v", all)
			}
			if strings.Count(err.Error(), "did not return") != 1 {
				t.Error(err)
			}
		})
	}
}

// A node that was down before the run, or that only lacks a quorum, is not blamed.
func TestUnrecoveredSparesOthers(t *testing.T) {
	_, all, _ := carry(t, "1s kill 2 for 1s", func(o *Options, _ func()) {
		o.Down = []int{3}
		o.System.(*simulated).alter = func(n *loadgen.NodeStatus) {
			if n.Leads, n.Leader = false, 0; n.Node > 1 {
				refuse(n)
			}
		}
	})
	if got := all[0].Unrecovered; len(got) != 1 || got[0].Node != 2 {
		t.Errorf("%+v", all)
	}
}

// Every fault that deposes the leader has an election time.
func TestElectionTime(t *testing.T) {
	for fault, within := range map[string]time.Duration{
		"stall-disk leader for 5s": electionPollPeriod, "kill leader for 1s": pollPeriod, "pause leader for 1s": pollPeriod,
		"cut leader out for 5s": electionPollPeriod, "slow 1% leader for 5s": electionPollPeriod, "lose 90% leader for 5s": electionPollPeriod,
	} {
		_, all, _ := carry(t, "1s "+fault, nil)
		if e := all[0].ElectedS; e == nil || *e < timeout.Seconds() || *e > (timeout+within).Seconds()+0.001 {
			t.Errorf("%s: %+v", fault, all[0])
		}
	}
}

// Slow answers, and a node that never answers, do not delay the election time.
func TestElectionTimeOnSlowNetwork(t *testing.T) {
	_, all, _ := carry(t, "1s pause leader for 5s", func(o *Options, _ func()) { o.System.(*simulated).slow = 200 * time.Millisecond })
	if e := all[0].ElectedS; e == nil || *e < timeout.Seconds() || *e > (timeout+electionPollTimeout).Seconds()+0.001 {
		t.Errorf("%+v", all[0])
	}
}

// A cluster that is only slow to report its status gets its fault, and no node is blamed.
func TestSlowStatus(t *testing.T) {
	_, all, _ := carry(t, "1s pause leader for 5s", func(o *Options, _ func()) { o.System.(*simulated).slow = 700 * time.Millisecond })
	if all[0].Err != "" || all[0].Unrecovered != nil {
		t.Errorf("%+v", all[0])
	}
}

// Nodes that become slow to answer during the fault still yield an election time.
func TestElectionTimeWhenAnswersSlowDown(t *testing.T) {
	_, all, _ := carry(t, "1s pause leader for 8s", func(o *Options, _ func()) {
		c := o.System.(*simulated)
		c.slow, c.slowFrom = 150*time.Millisecond, 3100*time.Millisecond
	})
	if e := all[0].ElectedS; e == nil || *e < timeout.Seconds() || *e > (timeout+electionPollTimeout).Seconds()+0.001 {
		t.Errorf("%+v", all[0])
	}
}

// With NATS's election timeout, the check needs 40 s plus the fault's length, which can exceed Limit.
func TestStuckNodeIsWatchedUntilItCanBeJudged(t *testing.T) {
	for stuckUntil, want := range map[time.Duration]string{time.Hour: record.Failed, 100 * time.Second: record.NotChecked} {
		synctest.Test(t, func(t *testing.T) {
			script, _ := fault.Parse("1s pause 3 for 28s", 3)
			c := &simulated{began: time.Now(), leader: 1, term: 5, gone: map[int]bool{}}
			c.alter = func(n *loadgen.NodeStatus) {
				n.Voters = []int{1, 2, 3}
				if n.Settings = map[string]string{record.ElectionTimeout: "4s to 9s"}; n.Node == 3 && time.Since(c.began) < stuckUntil {
					n.Applied = 7
				}
			}
			run := &record.Run{Cluster: record.Cluster{Durable: record.Written, Nodes: []record.Node{{ID: 1}, {ID: 2}, {ID: 3}}}}
			r := New(Options{Script: script, Maker: c, System: c, Nodes: 3, Rate: 1000})
			r.Start(t.Context(), c.began, 2*time.Second, func() { run.MeasuredS = time.Since(c.began).Seconds() })
			r.Check(t.Context())
			e := r.evidence.complete(run, &loadgen.Result{})
			e.Writes = slices.Values([]liveness.Write{{Acknowledged: true}})
			if liveness.Check(e, &run.Proof); run.Proof.Recovers.Result != want {
				t.Errorf("stuck until %v: %+v, want %s", stuckUntil, run.Proof.Recovers, want)
			}
		})
	}
}

// A node that fails every start is not blamed on the last of several steps, unless it served until then.
func TestBlameGoesToTheFirstStepWithoutAReturn(t *testing.T) {
	for broken, step := range map[time.Duration]int{time.Second: 0, 11 * time.Second: 1} {
		_, all, _ := carry(t, "1s kill 2 for 1s; 11s kill 2 for 1s; 21s kill 2 for 1s", func(o *Options, _ func()) {
			c := o.System.(*simulated)
			c.alter = func(n *loadgen.NodeStatus) {
				if n.Node == 2 && time.Since(c.began) > broken {
					refuse(n)
				}
			}
		})
		if got := slices.IndexFunc(all, func(f record.Fault) bool { return f.Unrecovered != nil }); got != step {
			t.Errorf("broken from %v: step %d is blamed, want %d", broken, got, step)
		}
	}
}
