package calls_test

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"raftrig/loadgen"
	"raftrig/loadgen/calls"
	"raftrig/record"
)

func TestPerNodeFollowsEachGroup(t *testing.T) {
	const groups = 3
	var leaders, servedBy [groups]atomic.Int64
	for group := range leaders {
		leaders[group].Store(int64(group + 1))
	}
	status := func(context.Context) (nodes []loadgen.NodeStatus) {
		var all []loadgen.GroupStatus
		for group := range leaders {
			all = append(all, loadgen.GroupStatus{Leader: int(leaders[group].Load()), Term: 1})
		}
		return []loadgen.NodeStatus{{Node: 1, Groups: all}, {Node: 2, Groups: all}, {Node: 3, Groups: all}}
	}
	dial := func(_ context.Context, node int) (calls.Call, error) {
		return func(_ context.Context, op loadgen.Operation, _ []byte) ([]byte, error) {
			if leaders[op.Key%groups].Load() != int64(node) {
				return nil, calls.ErrNotApplied
			}
			servedBy[op.Key%groups].Store(int64(node))
			return nil, nil
		}, nil
	}
	var got *loadgen.Completion
	clock := loadgen.NewSystemClock()
	c, err := calls.PerNode(loadgen.Wiring{
		Slots: 1, Size: 8, Clock: clock, Event: func(record.Event) {}, Complete: func(_ uint32, how loadgen.Completion) { got = &how },
	}, status, dial)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	until := func(what string, done func() bool) {
		t.Helper()
		for end := time.Now().Add(time.Minute); !done(); c.Wait(clock.Now() + 1e6) {
			if time.Now().After(end) {
				t.Fatalf("timed out waiting for %s", what)
			}
		}
	}
	write := func(key uint64) bool {
		got = nil
		if !c.Submit(0, loadgen.Operation{Key: key, Number: 1}) {
			t.Fatalf("key %d was refused", key)
		}
		until("a reply", func() bool { return got != nil })
		return got.Outcome == loadgen.OK
	}
	until("the leaders", c.Ready)
	for key := range uint64(2 * groups) {
		if !write(key) {
			t.Errorf("key %d did not reach its leader", key)
		}
	}
	leaders[1].Store(0)
	until("the loss of a leader", func() bool { return !write(1) && c.LeaderFor(1) == 0 })
	if !c.Ready() || !write(0) || !write(2) {
		t.Error("a group without a leader has stopped the others")
	}
	leaders[1].Store(3)
	until("the next leader", func() bool { return write(1) && servedBy[1].Load() == 3 })
}
