package calls_test

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"raftrig/loadgen"
	"raftrig/loadgen/calls"
	"raftrig/record"
)

// Node 1 loses its leadership during a write that it never answers, and node 3 refuses its first connection.
func TestPerNode(t *testing.T) {
	var leader atomic.Int64
	var made, dialed [4]atomic.Int64
	leader.Store(1)
	status := func(context.Context) []loadgen.NodeStatus {
		return []loadgen.NodeStatus{{Node: int(leader.Load()), Leads: true}}
	}
	dial := func(_ context.Context, node int) (calls.Call, error) {
		if dialed[node].Add(1) == 1 && node == 3 {
			return nil, errors.New("refused")
		}
		return func(ctx context.Context, _ loadgen.Operation, _ []byte) ([]byte, error) {
			if made[node].Add(1); node == 1 {
				leader.Store(2)
				<-ctx.Done()
			}
			return nil, ctx.Err()
		}, nil
	}
	for pin, outcomes := range map[int][]loadgen.Outcome{0: {loadgen.Unknown, loadgen.OK}, 3: {loadgen.Failed, loadgen.OK}} {
		var got *loadgen.Completion
		clock := loadgen.NewSystemClock()
		c, err := calls.PerNode(loadgen.Wiring{
			Slots: 1, Size: 8, Clock: clock, Event: func(record.Event) {}, Complete: func(_ uint32, how loadgen.Completion) { got = &how },
		}, status, dial)
		if err != nil {
			t.Fatal(err)
		}
		if pin > 0 {
			loadgen.Pinner(c).Pin(pin)
		}
		for i, want := range outcomes {
			got = nil
			for sent, end := false, clock.Now()+int64(time.Minute); got == nil && clock.Now() < end; c.Wait(clock.Now() + 1e7) {
				sent = sent || c.Submit(0, loadgen.Operation{Number: 1})
			}
			if got == nil || got.Outcome != want {
				t.Fatalf("pinned to %d, write %d: %+v, want %v", pin, i, got, want)
			}
		}
		c.Close()
	}
	for node := 1; node <= 3; node++ {
		if n := made[node].Load(); n != 1 {
			t.Errorf("node %d got %d writes, want 1", node, n)
		}
	}
}
