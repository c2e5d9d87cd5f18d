package safety

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"raftrig/internal/cluster"
	"raftrig/loadgen"
	"raftrig/record"
	"raftrig/record/history"
	"raftrig/record/requests"
)

// double answers for three nodes that have all of the writes 101 to 110, on key 0, but
// for what a test says.
type double struct {
	loadgen.System
	asked int
	// status changes what the nodes say when they are asked for the n-th time.
	status func(n int, nodes []loadgen.NodeStatus)
	// last is the highest write that a node has; an error is its answer.
	last func(node, asked int) (uint64, error)
	// reads: the history has one, and it is good.
	reads bool
}

func (c *double) Status(context.Context) []loadgen.NodeStatus {
	c.asked++
	nodes := make([]loadgen.NodeStatus, 3)
	for i := range nodes {
		nodes[i] = loadgen.NodeStatus{Node: i + 1, Leads: i == 0, Leader: 1, Term: 5, Applied: 10, Digest: "d"}
	}
	if c.status != nil {
		c.status(c.asked, nodes)
	}
	return nodes
}

func (c *double) has(node int) (uint64, error) {
	if c.last == nil {
		return 110, nil
	}
	return c.last(node, c.asked)
}

func (c *double) Writes(_ context.Context, node int, first, last uint64) (*requests.Set, uint64, error) {
	most, err := c.has(node)
	s := new(requests.Set)
	for n := first; n <= min(most, last); n++ {
		s.Add(n)
	}
	return s, 0, err
}

func (c *double) Values(_ context.Context, node int, keys []uint64) ([]uint64, uint64, error) {
	most, err := c.has(node)
	return []uint64{most}, most - 100, err
}

type inspectable interface {
	loadgen.System
	loadgen.Inspector
}

func declared(s inspectable) loadgen.System {
	return loadgen.Declare(s, loadgen.Capabilities{Safety: loadgen.Safety{Inspector: s}})
}

func TestCheck(t *testing.T) {
	newLeader := func(_ int, nodes []loadgen.NodeStatus) {
		for i := range nodes {
			nodes[i].Term = 6
		}
	}
	for name, tc := range map[string]struct {
		double
		state, text string
	}{
		"correct":       {double{}, record.Held, "3 of 3 nodes have each of 9 acknowledged writes once; 3 of 3 nodes have the same digest at index 10; 13 operations on 1 of 1 keys, linearizable"},
		"lacks a write": {double{last: func(node, _ int) (uint64, error) { return 111 - uint64(node), nil }}, record.Violated, "node 3 lacks 1 of 9 acknowledged writes, first write 9"},
		"never had it":  {double{last: func(int, int) (uint64, error) { return 108, nil }, status: newLeader}, record.Violated, "node 1 lacks 1 of 9"},
		"will have it":  {double{last: func(_, asked int) (uint64, error) { return min(106+uint64(asked), 110), nil }, status: newLeader}, record.Held, "3 of 3 nodes"},
		"elected late": {double{
			status: func(asked int, n []loadgen.NodeStatus) {
				newLeader(asked, n)
				n[0].Leads = asked > 210 // after more than 10 s
			},
			last: func(_, asked int) (uint64, error) { return 108 + uint64(min(max(asked-211, 0), 2)), nil },
		}, record.Held, "3 of 3 nodes"},
		"late, no answer": {double{last: func(node, _ int) (uint64, error) { return 108 + uint64(node)%2 + 1, nil }}, record.Held, "3 of 3 nodes"},
		"one is behind":   {double{status: func(_ int, n []loadgen.NodeStatus) { n[2].Applied = 7 }}, record.Unchecked, "2 of 3 nodes"},
		"two are behind": {double{status: func(_ int, n []loadgen.NodeStatus) { n[1].Applied, n[2].Err = 7, errors.New("down") }},
			record.Unchecked, "no majority reached the leader's index; node 2 is stuck at index 7 while the leader is at 10; node 3 did not respond"},
		"no leader":                 {double{status: func(_ int, n []loadgen.NodeStatus) { n[0].Leads = false }}, record.Unchecked, "no node leads"},
		"no leader, but good reads": {double{status: func(_ int, n []loadgen.NodeStatus) { n[0].Leads = false }, reads: true}, record.Unchecked, "no node leads"},
		"one ends meanwhile": {double{
			status: func(asked int, n []loadgen.NodeStatus) {
				if asked > 1 {
					n[1].Err = errors.New("down")
				}
			},
			last: func(node, _ int) (uint64, error) {
				if node == 2 {
					return 0, errors.New("it has gone")
				}
				return 110, nil
			},
		}, record.Held, "2 of 3 nodes"},
		"digests differ": {double{status: func(_ int, n []loadgen.NodeStatus) { n[1].Digest = "e" }}, record.Violated, "nodes 1 and 2 differ at index 10: digests d and e"},
		"digests differ for a moment": {double{status: func(asked int, n []loadgen.NodeStatus) {
			if asked == 1 {
				n[1].Digest = "e"
			}
		}}, record.Held, "3 of 3 nodes have the same digest"},
		"digests differ at different indexes": {double{status: func(_ int, n []loadgen.NodeStatus) { n[1].Applied, n[1].Digest = 9, "e" }}, record.Unchecked, "node 2 is at index 9, the leader at 10"},
		"no digests":                          {double{status: func(_ int, n []loadgen.NodeStatus) { n[0].Digest, n[1].Digest, n[2].Digest = "", "", "" }}, record.Unchecked, "report no digest"},
		"two catch up in turn": {double{status: func(asked int, n []loadgen.NodeStatus) {
			n[1].Applied, n[2].Applied = min(10, 9+uint64(asked)/40), min(10, uint64(asked)/80)
		}}, record.Held, "3 of 3 nodes have each"},
		"digests differ, and one poll is missed": {double{status: func(asked int, n []loadgen.NodeStatus) {
			if n[1].Digest = "e"; asked == 2 {
				n[1].Err = context.DeadlineExceeded
			}
		}}, record.Violated, "nodes 1 and 2 differ"},
		"catches up slowly": {double{status: func(asked int, n []loadgen.NodeStatus) { n[2].Applied = min(10, uint64(asked)/80) }}, record.Held, "3 of 3 nodes have each"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				h := writes()
				if tc.reads {
					h.Ops = append(h.Ops, history.Op{Kind: history.Read, Call: 120, Return: 121, Value: 109})
				}
				if p := Check(t.Context(), declared(&tc.double), h, newRun(), Options{}); p.State != tc.state || !strings.Contains(p.Text, tc.text) {
					t.Errorf("%+v, want %s: %s", p, tc.state, tc.text)
				}
			})
		})
	}
}

// What the nodes report together counts for each of them. If that fails, a node's failure does not hide another's loss.
func TestNodesAreReadTogether(t *testing.T) {
	for name, tc := range map[string]struct {
		has  map[int]uint64
		text string
		read []string
	}{
		"a loss":           {map[int]uint64{1: 110, 2: 108, 3: 110}, "node 2 lacks 1 of 9", []string{"[1 2 3]"}},
		"and then a fault": {map[int]uint64{1: 110, 2: 108}, "node 2 lacks 1 of 9", []string{"[1 2 3]", "1", "2", "3"}},
	} {
		synctest.Test(t, func(t *testing.T) {
			c := &tracedWrites{double: &double{last: func(node, _ int) (uint64, error) {
				if tc.has[node] == 0 {
					return 0, errors.New("it has gone")
				}
				return tc.has[node], nil
			}}}
			sys := loadgen.Declare(c, loadgen.Capabilities{Safety: loadgen.Safety{Inspector: c, WritesOfNodes: c.WritesOfNodes}})
			r := Check(t.Context(), sys, writes(), newRun(), Options{})
			if r.State != record.Violated || !strings.Contains(r.Text, tc.text) || !slices.Equal(c.read, tc.read) {
				t.Errorf("%s: %s, after reading %q", name, r.Text, c.read)
			}
		})
	}
}

type tracedWrites struct {
	*double
	read []string
}

func (c *tracedWrites) Writes(ctx context.Context, node int, first, last uint64) (*requests.Set, uint64, error) {
	c.read = append(c.read, fmt.Sprint(node))
	return c.double.Writes(ctx, node, first, last)
}

func (c *tracedWrites) WritesOfNodes(ctx context.Context, nodes []int, first, last uint64) (all []loadgen.AppliedWrites, _ error) {
	c.read = append(c.read, fmt.Sprint(nodes))
	for _, node := range nodes {
		numbers, twice, err := c.double.Writes(ctx, node, first, last)
		if err != nil {
			return nil, err
		}
		all = append(all, loadgen.AppliedWrites{Numbers: numbers, Twice: twice})
	}
	return all, nil
}

// After node 3 has replaced node 2, it is checked, and node 2 is not missed.
func TestCheckAfterReplacement(t *testing.T) {
	for want, has := range map[string]uint64{"^2 of 2 nodes have each of 9 acknowledged writes once; 2 of 2 nodes have the same digest at index 10; 1": 110, "^node 3 lacks 4 of 9": 105} {
		synctest.Test(t, func(t *testing.T) {
			c := &double{
				status: func(_ int, n []loadgen.NodeStatus) { n[1].Err = context.DeadlineExceeded },
				last:   func(node, _ int) (uint64, error) { return map[int]uint64{1: 110, 3: has}[node], nil },
			}
			run := newRun()
			run.Cluster.Nodes, run.Cluster.Joined = []record.Node{{ID: 1}, {ID: 2}}, []record.Node{{ID: 3}}
			r := Check(t.Context(), declared(c), writes(), run, Options{Members: []int{1, 3}})
			if !strings.Contains("^"+r.Text, want) || len(r.Behind) > 0 || (r.State == record.Held) != (has == 110) {
				t.Errorf("%+v", r)
			}
		})
	}
}

// writes is a history of the writes 101 to 110 on key 0. The last had no answer.
func writes() *history.History {
	h := &history.History{Header: history.Header{First: 100, Last: 110, Keys: 1}}
	for n := uint64(101); n <= 110; n++ {
		op := history.Op{Call: int64(n), Return: int64(n), Value: n}
		if n == 110 {
			op.Return = history.Never
			h.Unknown.Add(n)
		} else {
			h.Acked.Add(n)
		}
		h.Ops = append(h.Ops, op)
	}
	return h
}

func newRun() *record.Run { return &record.Run{Cluster: record.Cluster{TermBefore: 5}} }

func TestDisorderIsAViolation(t *testing.T) {
	h := writes()
	h.Disorder = "place 50 after place 99"
	if p := Check(t.Context(), declared(new(double)), h, newRun(), Options{}); p.State != record.Violated || p.Text != h.Disorder || p.Writes.Result != record.Passed {
		t.Errorf("%+v", p)
	}
}

// A node that stopped applying is named with what it lacks, and nothing passes for it.
func TestLaggingNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &double{
			status: func(_ int, n []loadgen.NodeStatus) { n[2].Applied = 4 },
			last:   func(node, _ int) (uint64, error) { return map[int]uint64{1: 110, 2: 110, 3: 104}[node], nil },
		}
		run := newRun()
		r := Check(t.Context(), declared(c), writes(), run, Options{})
		const want = "node 3 is stuck at index 4 while the leader is at 10, and has not applied 5 of 9 acknowledged writes"
		if len(r.Behind) != 1 || r.Behind[3] != want || r.Writes.Result != record.NotChecked || r.Replicas.Result != record.NotChecked {
			t.Errorf("%+v", r)
		}
		run.Script, run.Measured = "1s transfer", record.Counters{Offered: 1, OK: 1}
		run.Cluster.Nodes = []record.Node{{ID: 3, Behind: r.Behind[3]}}
		if v := loadgen.Judge(run, loadgen.DefaultLimits()); v.Valid || !strings.Contains(fmt.Sprint(v.Reasons), want) {
			t.Errorf("%+v", v)
		}
	})
}

// A check that cannot be made, or has found a violation that cannot go away, does not wait.
// The times are virtual.
func TestCheckDoesNotWaitInVain(t *testing.T) {
	refuses := func(err error) func(int, int) (uint64, error) {
		return func(int, int) (uint64, error) { return 0, err }
	}
	elected := func(_ int, n []loadgen.NodeStatus) { n[0].Term = 6 }
	for name, tc := range map[string]struct {
		double
		existing, stale bool
		state, text     string
		limit           time.Duration
	}{
		"correct":     {state: record.Held},
		"unsupported": {double: double{last: refuses(fmt.Errorf("compacted (%w)", errors.ErrUnsupported))}, state: record.Unchecked, text: "node 1: compacted; by count alone"},
		"error":       {double: double{last: refuses(errors.New("too large"))}, state: record.Unchecked, text: "node 1: too large", limit: time.Second},
		"existing":    {double: double{last: refuses(errors.New("downloaded"))}, existing: true, state: record.Unchecked, text: "only with INSPECT=1"},
		"stale read":  {double: double{status: elected}, stale: true, state: record.Violated, text: "in a read on node 2 (lease reads can be stale"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				h, run, began := writes(), newRun(), time.Now()
				if run.Cluster.Foreign = tc.existing; tc.stale {
					h.Ops = append(h.Ops, history.Op{Kind: history.Read, Call: 120, Return: 121, Value: 103, Node: 2})
					h.Probe.Consistency = "lease"
				}
				p := Check(t.Context(), declared(&tc.double), h, run, Options{})
				if p.State != tc.state || !strings.Contains(p.Text, tc.text) || time.Since(began) > tc.limit {
					t.Errorf("after %v: %+v", time.Since(began), p)
				}
			})
		})
	}
}

// Other clients keep an existing cluster's nodes from ever showing one index.
func TestBusyExistingCluster(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &double{status: func(asked int, nodes []loadgen.NodeStatus) {
			for i := range nodes {
				nodes[i].Applied = uint64(100*asked - i)
			}
		}}
		run := newRun()
		run.Cluster.Foreign = true
		if r := Check(t.Context(), declared(c), writes(), run, Options{Inspect: true}); r.Writes.Result != record.Passed || len(r.Behind) > 0 || c.asked != 2 {
			t.Errorf("%+v after %d polls", r, c.asked)
		}
	})
}

// hashing is a cluster whose third node holds the same writes in another order. It has no declaration,
// so its test also shows that methods alone get a system its checks.
type hashing struct{ double }

func (*hashing) Hash(node int) (hash, position uint64) { return uint64(node / 3), 10 }

func TestHashesAreCompared(t *testing.T) {
	if p := Check(t.Context(), new(hashing), writes(), newRun(), Options{}); p.State != record.Violated || !strings.HasPrefix(p.Replicas.Text, "nodes 1 and 3 differ") {
		t.Errorf("%+v", p)
	}
}

// wrongValue is a cluster whose first node has all writes, but an old final value.
type wrongValue struct{ double }

func (*wrongValue) Values(context.Context, int, []uint64) ([]uint64, uint64, error) {
	return []uint64{103}, 10, nil
}

func TestViolationSurvivesALaterError(t *testing.T) {
	then := func(first uint64, err error) double {
		return double{last: func(node, _ int) (uint64, error) {
			if node == 1 {
				return first, nil
			}
			return 0, err
		}}
	}
	for name, tc := range map[string]struct {
		sys  inspectable
		text string
	}{
		"error":       {new(then(105, errors.New("too large"))), "node 1 lacks 4 of 9"},
		"unsupported": {new(then(105, errors.ErrUnsupported)), "node 1 lacks 4 of 9"},
		"final value": {&wrongValue{then(110, errors.New("too large"))}, "key 0"},
	} {
		synctest.Test(t, func(t *testing.T) {
			if r := Check(t.Context(), declared(tc.sys), writes(), newRun(), Options{}); r.State != record.Violated || !strings.Contains(r.Text, tc.text) {
				t.Errorf("%s: %+v", name, r)
			}
		})
	}
}

// A node that does not respond is asked again, unless something explains it. The times
// are virtual.
func TestSilentNode(t *testing.T) {
	for name, tc := range map[string]struct {
		was     record.Node
		err     error
		polls   int // that it misses
		result  string
		invalid bool
	}{
		"slow":            {err: context.DeadlineExceeded, polls: 3, result: record.Passed},
		"silent":          {err: context.DeadlineExceeded, polls: 1e6, result: record.NotChecked, invalid: true},
		"refuses":         {err: syscall.ECONNREFUSED, polls: 1e6, result: record.Passed},
		"down beforehand": {was: record.Node{Err: "timeout"}, err: context.DeadlineExceeded, polls: 1e6, result: record.Passed},
	} {
		synctest.Test(t, func(t *testing.T) {
			c := &double{status: func(asked int, n []loadgen.NodeStatus) {
				if asked <= tc.polls {
					time.Sleep(cluster.AskTimeout)
					n[2].Err = tc.err
				}
			}}
			run := newRun()
			tc.was.ID = 3
			run.Cluster.Nodes = []record.Node{{ID: 1}, {ID: 2}, tc.was}
			r := Check(t.Context(), declared(c), writes(), run, Options{})
			for _, p := range []record.Property{r.Writes, r.Replicas} {
				if p.Result != tc.result || strings.Contains(p.Text, "node 3 did not respond") != (name != "slow") || (r.Behind[3] != "") != tc.invalid {
					t.Errorf("%s: %+v", name, r)
				}
			}
			if explained := name != "slow" && !tc.invalid; explained && c.asked > 1 {
				t.Errorf("%s: %d polls", name, c.asked)
			}
		})
	}
}

// The loss of the logs excuses a stale read only if that had not returned before it.
func TestExcuse(t *testing.T) {
	for from, want := range map[time.Duration]string{105: record.Unchecked, 121: record.Unchecked, 130: record.Violated} {
		h := writes()
		h.Ops = append(h.Ops, history.Op{Kind: history.Read, Call: 120, Return: 125, Value: 103})
		p := Check(t.Context(), declared(new(double)), h, newRun(), Options{}).Proof
		if Excuse(&p, h, from, "logs lost"); p.State != want || (p.History.Result == record.Failed) != (want == record.Violated) {
			t.Errorf("from %v: %+v", from, p)
		}
	}
}

// Every node has all writes of a cluster that acknowledged none.
func TestNoAcknowledgedWriteIsNoPass(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := writes()
		h.Ops, h.Acked = nil, requests.Set{}
		empty := &double{last: func(int, int) (uint64, error) { return 0, nil }}
		if p := Check(t.Context(), declared(empty), h, newRun(), Options{}); p.Writes != notChecked("no write was acknowledged") {
			t.Errorf("%+v", p)
		}
	})
}
