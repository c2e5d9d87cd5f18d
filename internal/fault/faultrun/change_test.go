package faultrun

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"raftrig/internal/fault"
	"raftrig/internal/fault/liveness"
	"raftrig/internal/report/summary"
	"raftrig/loadgen"
	"raftrig/record"
)

// elastic is a cluster of three and two spares, in virtual time. It applies 1000 entries
// per second.
type elastic struct {
	loadgen.System
	quietMaker
	mu               sync.Mutex
	began            time.Time
	leader           int
	term             uint64
	voters, learners []int
	started          map[int]time.Time // of the running nodes; zero for the first ones
	did              []string
	cut              int // the node that is partitioned

	transfer   time.Duration // how long a snapshot takes
	loops      bool          // a node needs another one as soon as it has installed one
	noLearners bool
	ignores    loadgen.Change // succeeds without any effect
	replays    bool           // a restarted leader has not applied its log either
	lingers    time.Duration  // from the commit of a removal until its reply
	// alter changes a node's status at a time.
	alter func(at time.Duration, n *loadgen.NodeStatus)
}

func (c *elastic) Status(context.Context) (all []loadgen.NodeStatus) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for id := 1; id <= 5; id++ {
		at, runs := c.started[id]
		n := loadgen.NodeStatus{Node: id, Leader: c.leader, Leads: id == c.leader, Term: c.term,
			Applied: 5000 + uint64(time.Since(c.began).Milliseconds()), Voters: slices.Clone(c.voters), Learners: slices.Clone(c.learners)}
		if !at.IsZero() {
			n.SnapshotsInstalled = uint64(time.Since(at) / c.transfer)
			if c.loops || n.SnapshotsInstalled == 0 {
				n.Applied = 1 + n.SnapshotsInstalled
			} else {
				n.SnapshotsInstalled = map[bool]uint64{false: 1}[c.replays]
			}
		}
		if id == c.cut {
			n.Leader, n.Applied = 0, 5000
		}
		if !runs {
			refuse(&n)
		}
		if c.alter != nil {
			c.alter(time.Since(c.began), &n)
		}
		all = append(all, n)
	}
	return all
}

func (c *elastic) do(text string, node int, f func()) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.did = append(c.did, fmt.Sprint(text, " ", node))
	f()
	return nil
}

func (c *elastic) ChangeMembers(ctx context.Context, what loadgen.Change, node int) (err error) {
	if what == loadgen.Remove && c.lingers > 0 {
		defer func() {
			select {
			case <-ctx.Done():
				err = ctx.Err()
			case <-time.After(c.lingers):
			}
		}()
	}
	if what == loadgen.Promote && c.noLearners {
		time.Sleep(c.transfer)
	}
	return c.do([]string{"", "join", "promote", "remove"}[what], node, func() {
		if what == c.ignores || what == loadgen.Join && c.noLearners {
			return
		}
		is := func(id int) bool { return id == node }
		c.voters, c.learners = slices.DeleteFunc(c.voters, is), slices.DeleteFunc(c.learners, is)
		if what == loadgen.Join {
			c.learners = append(c.learners, node)
		} else if what == loadgen.Promote {
			c.voters = append(c.voters, node)
		}
	})
}

func (c *elastic) TransferLeader(_ context.Context, node int) error {
	return c.do("transfer", node, func() { c.leader, c.term = node, c.term+1 })
}

func (c *elastic) StartSpare(_ context.Context, node int) (func(context.Context) (fault.Traffic, error), error) {
	return func(context.Context) (fault.Traffic, error) { return fault.Traffic{Bytes: 42}, nil },
		c.do("start", node, func() { c.started[node] = time.Now() })
}

func (c *elastic) Retire(_ context.Context, node int) error {
	return c.do("stop", node, func() { delete(c.started, node) })
}

func (c *elastic) Begin(_ context.Context, f fault.Fault) (func(context.Context) error, error) {
	if f.Kind == fault.Guard {
		return func(context.Context) error { return nil }, nil
	}
	if f.Kind == fault.Cut { // from the leader
		node := slices.DeleteFunc(slices.Concat(f.Nodes, f.Others), func(id int) bool { return id == c.leader })[0]
		heal := func(context.Context) error { return c.do("heal", node, func() { c.cut = 0 }) }
		return heal, c.do("cut", node, func() { c.cut = node })
	}
	for _, id := range f.Nodes {
		_ = c.do(string(f.Kind), id, func() { delete(c.started, id) })
	}
	return func(context.Context) error {
		c.mu.Lock()
		defer c.mu.Unlock()
		for _, id := range f.Nodes {
			if slices.Contains(c.voters, id) {
				c.started[id] = time.Now()
			}
		}
		return nil
	}, nil
}

// reshape runs a script to its end, and returns the faults and the unscripted changes.
func reshape(t *testing.T, c *elastic, text string, change func(o *Options, stop func())) (run *record.Run) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		script, err := fault.Parse(text, 5)
		if err != nil {
			t.Fatal(err)
		}
		c.began, c.leader, c.term, c.voters, c.started = time.Now(), 1, 1, []int{1, 2, 3}, map[int]time.Time{1: {}, 2: {}, 3: {}}
		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		system := loadgen.Declare(c, loadgen.Capabilities{Membership: loadgen.Membership{Reconfigurer: c}})
		o := Options{Script: script, Maker: c, System: system, Nodes: 5, Roster: NewRoster([]int{1, 2, 3}, []int{4, 5}), Rate: 1000}
		o.Watch = (*Roster)(nil).Watch(c.Status(ctx)[:3], 5)
		if change != nil {
			change(&o, stop)
		}
		r := New(o)
		r.Start(ctx, c.began, 0, func() {})
		run = &record.Run{Started: c.began, Faults: r.Check(t.Context())}
		run.Cluster.Unscripted = o.Watch.Unscripted(run, false)
		if !slices.Equal(o.Roster.Members(), slices.Sorted(slices.Values(slices.Concat(c.voters, c.learners)))) && c.ignores != loadgen.Remove {
			t.Errorf("the roster has %v, the cluster %v and %v", o.Roster.Members(), c.voters, c.learners)
		}
	})
	return run
}

func TestChangeMembers(t *testing.T) {
	for name, tc := range map[string]struct {
		c            *elastic
		script       string
		state        int64
		did, failure string
	}{
		"follower": {&elastic{}, "1s replace follower", 0, "join 4, start 4, promote 4, remove 2, stop 2", ""},
		"leader, then the next follower": {&elastic{}, "calm replace leader; calm replace follower", 0,
			"join 4, start 4, promote 4, transfer 2, remove 1, stop 1, join 5, start 5, promote 5, remove 3, stop 3", ""},
		"no learners":    {&elastic{noLearners: true}, "1s add; 2s remove 3", 0, "join 4, start 4, promote 4, remove 3, stop 3", ""},
		"a dead node":    {&elastic{}, "1s kill 3; +1s replace 3", 0, "kill 3, join 4, start 4, promote 4, remove 3, stop 3", ""},
		"a fault within": {&elastic{}, "1s replace 2; 2s kill 3 for 1s", 0, "join 4, start 4, kill 3, promote 4, remove 2, stop 2", ""},
		"a large state":  {&elastic{transfer: 100 * time.Second}, "1s add", 256 << 20, "join 4, start 4, promote 4", ""},

		"too slow": {&elastic{transfer: 100 * time.Second}, "1s replace 2; calm add", 0, "join 4, start 4, remove 4, stop 4",
			`"replace 2" did not complete: after the limit of 60 s, node 4 had not caught up: it had applied 1 of`},
		"never promoted": {&elastic{ignores: loadgen.Promote}, "1s replace 2", 0, "join 4, start 4, promote 4, remove 4, stop 4",
			"node 4 had not been promoted: the leader's voters were [1 2 3]"},
		"never removed": {&elastic{ignores: loadgen.Remove}, "1s replace 2", 0, "join 4, start 4, promote 4, remove 2, stop 2",
			"node 2 was still in the leader's configuration"},
		"snapshot loop": {&elastic{loops: true}, "1s replace 2", 0, "join 4, start 4, remove 4, stop 4", "snapshot loop: node 4 installed 8 snapshots in 49.0 s"},
		"voter in a loop": {&elastic{loops: true, noLearners: true}, "1s replace 2", 0, "join 4, start 4, promote 4",
			"snapshot loop: node 4"},
		"restarted follower in a loop": {&elastic{loops: true}, "1s restart 2", 0, "restart 2", `node 2 did not return to service after "restart 2": snapshot loop: node 2`},
	} {
		t.Run(name, func(t *testing.T) {
			if tc.c.transfer == 0 {
				tc.c.transfer = 7 * time.Second
			}
			run := reshape(t, tc.c, tc.script, func(o *Options, _ func()) { o.StateBytes = tc.state })
			if got := strings.Join(tc.c.did, ", "); got != tc.did || run.Cluster.Unscripted != nil {
				t.Errorf("did %s\nnot %s; unscripted: %v", got, tc.did, run.Cluster.Unscripted)
			}
			err := run.Unrecovered()
			if (err == nil) != (tc.failure == "") || !strings.Contains(fmt.Sprint(err), tc.failure) {
				t.Errorf("got %v, expected %q", err, tc.failure)
			}
			expectStoredKinds(t, run.Faults)
			for _, f := range run.Faults {
				m := f.Membership
				if m != nil && ((m.RedundantS == nil) != (err != nil) || m.TimedOut != strings.Contains(m.Failure, "after the limit of")) {
					t.Errorf("%s: %+v", f.Line, m)
				}
				if m != nil && m.Added > 0 && err == nil &&
					(*m.CaughtUpS < tc.c.transfer.Seconds() || *m.RedundantS < *m.PromotedS || m.ReceivedBytes != 42 || f.SnapshotsInstalled != 1 || f.SnapshotLoop != nil) {
					t.Errorf("%+v: %+v", f, m)
				}
			}
		})
	}
}

func TestInterruptedChangeIsUndone(t *testing.T) {
	c := &elastic{transfer: time.Minute}
	run := reshape(t, c, "1s replace 2", func(_ *Options, stop func()) { time.AfterFunc(5*time.Second, stop) })
	if got := strings.Join(c.did, ", "); got != "join 4, start 4, remove 4, stop 4" || !strings.HasPrefix(run.Faults[0].Membership.Failure, "when the run ended after 4 s") {
		t.Errorf("did %s: %+v", got, run.Faults[0].Membership)
	}
}

func TestChangeWithoutQuorumIsNotMade(t *testing.T) {
	c := &elastic{transfer: time.Second}
	run := reshape(t, c, "1s kill 2 for 9s; 3s remove 3", nil)
	if got := strings.Join(c.did, ", "); got != "kill 2" || !strings.Contains(run.Faults[1].Err, "not made: it would lose the quorum") {
		t.Errorf("did %s: %+v", got, run.Faults[1])
	}
}

// While all nodes replay their logs, they are equal and have not caught up.
func TestColdStartCatchesUpWithTheOldState(t *testing.T) {
	c := &elastic{transfer: 1500 * time.Millisecond, replays: true}
	f := reshape(t, c, "calm restart nodes", func(o *Options, _ func()) { o.Durable = true }).Faults[0]
	if f.CaughtUpS == nil || *f.CaughtUpS < c.transfer.Seconds() {
		t.Errorf("%+v", f)
	}
}

func TestUnscriptedChange(t *testing.T) {
	c := &elastic{transfer: 7 * time.Second}
	run := reshape(t, c, "1s add", func(*Options, func()) {
		for i, what := range []loadgen.Change{loadgen.Join, loadgen.Remove} { // gone again before the end
			time.AfterFunc(time.Duration(2+i)*time.Second, func() { _ = c.ChangeMembers(context.Background(), what, 9) })
		}
	})
	got := run.Cluster.Unscripted
	if len(got) != 2 || got[0].Node != 9 || got[0].To != record.Learner || got[1].To != record.NonMember {
		t.Errorf("%v", got)
	}
	if v := loadgen.Judge(run, loadgen.DefaultLimits()); v.Valid {
		t.Errorf("%+v", v)
	}
}

func TestMemberWatch(t *testing.T) {
	leader := func(term uint64, voters ...int) []loadgen.NodeStatus {
		return []loadgen.NodeStatus{{Node: 1, Leads: true, Term: term, Voters: voters}, {Node: 2}, {Node: 3}}
	}
	w := (*Roster)(nil).Watch(leader(2, 1, 2, 3), 4)
	early, late := time.Now(), time.Now().Add(time.Hour)
	w.Note(late, leader(1, 1, 2)) // deposed
	w.Note(late, leader(2))       // a poll without members
	w.Note(late, leader(2, 1, 2, 3, 4))
	w.Note(early, leader(2, 1, 2, 3))
	if got := w.Unscripted(&record.Run{Started: early}, false); len(got) != 1 || got[0].Node != 4 {
		t.Errorf("%v", got)
	}
	if got := fmt.Sprint((*Roster)(nil).Watch(leader(2, 1, 2), 3).Unscripted(new(record.Run), false)); got != "[node 3 changed from voter to non-member before the run]" {
		t.Error(got)
	}
}

// refuses makes a node refuse connections between two times, in seconds.
func refuses(node int, from, to float64) func(time.Duration, *loadgen.NodeStatus) {
	return func(at time.Duration, n *loadgen.NodeStatus) {
		if n.Node == node && at.Seconds() >= from && at.Seconds() < to {
			refuse(n)
		}
	}
}

func TestNodeStaysDownAfterChange(t *testing.T) {
	for _, script := range []string{"1s replace 2", "1s add; +1s remove 2"} {
		run := reshape(t, &elastic{transfer: 7 * time.Second, alter: refuses(4, 9.5, 1000)}, script, nil)
		if got := run.Faults[0].Unrecovered; len(got) != 1 || got[0].Node != 4 || run.Faults[0].Membership.RedundantS == nil {
			t.Errorf("%s: %+v", script, run.Faults)
		}
	}
}

// A node that exits is reported, unless it is starting, being removed, or killed by the script.
func TestNodeExitsAroundChange(t *testing.T) {
	for name, tc := range map[string]struct {
		script string
		alter  func(time.Duration, *loadgen.NodeStatus)
		want   []int
	}{
		"during":                {"1s replace 2", refuses(3, 3, 4), []int{3}},
		"after":                 {"1s replace 2", refuses(4, 9, 10), []int{4}},
		"before its removal":    {"1s replace 2", refuses(2, 3, 4), []int{2}},
		"starting":              {"1s replace 2", refuses(4, 0, 5), nil},
		"starting, other fault": {"1s replace 2; 2s pause 3 for 1s", refuses(4, 0, 5), nil},
		"being removed":         {"1s replace 2", refuses(2, 8.5, 1000), nil},
		"killed":                {"1s kill 3 for 3s; 2s replace 2", nil, nil},
	} {
		var got []int
		for _, f := range reshape(t, &elastic{transfer: 7 * time.Second, lingers: 2 * time.Second, alter: tc.alter}, tc.script, nil).Faults {
			got = append(got, f.Ended...)
		}
		if !slices.Equal(got, tc.want) {
			t.Errorf("%s: nodes %v exited, expected %v", name, got, tc.want)
		}
	}
}

func TestInterruptedRemovalIsCompleted(t *testing.T) {
	c := &elastic{lingers: 5 * time.Second}
	run := reshape(t, c, "1s remove 2", func(_ *Options, stop func()) { time.AfterFunc(3*time.Second, stop) })
	if got, m := strings.Join(c.did, ", "), run.Faults[0].Membership; got != "remove 2, remove 2, stop 2" || m.RemovedS == nil || m.RedundantS != nil {
		t.Errorf("did %s: %+v", got, m)
	}
}

// A change does not wait for a node that a fault keeps out of service.
func TestChangeBesideHeldFault(t *testing.T) {
	for _, script := range []string{"1s replace 2; 2s kill 3", "1s cut 3 from nodes; +2s replace 2", "1s cut 1 from 3; +2s replace 2", "1s kill 3 for 90s; 2s replace 2"} {
		run := reshape(t, &elastic{transfer: 7 * time.Second}, script, nil)
		m := run.Faults[slices.IndexFunc(run.Faults, func(f record.Fault) bool { return f.Membership != nil })].Membership
		if err := run.Unrecovered(); err != nil || m.RedundantS == nil || !slices.Equal(m.Exempt, []int{3}) {
			t.Errorf("%s: %v: %+v", script, err, m)
		}
	}
}

func TestChangeBlamesTheNodeThatIsDown(t *testing.T) {
	for _, from := range []float64{0.5, 3} { // before and after the step is planned
		f := reshape(t, &elastic{transfer: 7 * time.Second, alter: refuses(3, from, 1000)}, "1s replace 2", nil).Faults[0]
		if len(f.Unrecovered) != 1 || f.Unrecovered[0].Node != 3 || f.Membership.RedundantS != nil {
			t.Errorf("down from %v s: %+v: %+v", from, f.Unrecovered, f.Membership)
		}
	}
}

func TestChangeNamesExemptNode(t *testing.T) {
	run := reshape(t, &elastic{transfer: 7 * time.Second, alter: refuses(3, 0, 1000)}, "1s replace 2", func(o *Options, _ func()) { o.Down = []int{3} })
	if text := summary.CatchUp(run.Faults[0]); run.Unrecovered() != nil || !strings.Contains(text, "except node 3") {
		t.Errorf("%s: %v", text, run.Unrecovered())
	}
}

func TestStarvedTimeDoesNotCountTowardAChange(t *testing.T) {
	for starved, timesOut := range map[time.Duration]bool{0: true, 50 * time.Second: false} {
		all := reshape(t, &elastic{transfer: 90 * time.Second}, "1s add", func(o *Options, _ func()) {
			o.Untimed, o.CPU = true, func() liveness.CPU {
				return liveness.CPU{4: {{Span: liveness.Span{To: time.Minute}, Starved: starved}}}
			}
		}).Faults
		if m := all[0].Membership; m.TimedOut != timesOut || (m.Failure != "") != timesOut {
			t.Errorf("starved for %v: %+v", starved, m)
		}
	}
}
