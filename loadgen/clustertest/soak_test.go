package clustertest

import (
	"context"
	"fmt"
	"runtime"
	"sync"
	"testing"

	"raftrig/fault"
	"raftrig/loadgen"
)

// progressing is a system whose nodes all advance between two polls.
type progressing struct {
	loadgen.System
	count uint64
}

func (s *progressing) Status(context.Context) (nodes []loadgen.NodeStatus) {
	s.count += 1000
	for id := 1; id <= Nodes; id++ {
		nodes = append(nodes, loadgen.NodeStatus{Node: id, Leader: 1, Leads: id == 1, Term: 1, Count: s.count})
	}
	return nodes
}

// stubMaker injects nothing, and its undo returns err.
type stubMaker struct {
	fault.Maker
	err error
}

func (m stubMaker) Begin(context.Context, fault.Fault) (func(context.Context) error, error) {
	return func(context.Context) error { return m.err }, nil
}

type fatalRecorder struct {
	testing.TB
	message string
}

func (r *fatalRecorder) Fatalf(format string, args ...any) {
	r.message = fmt.Sprintf(format, args...)
	runtime.Goexit()
}

func TestPartitionWithoutEffectFails(t *testing.T) {
	ended := make(chan struct{})
	close(ended)
	for name, tc := range map[string]struct {
		undo    error
		over    chan struct{}
		counts  bool
		failure string
	}{
		"dropped packets": {counts: true},
		"dropped none":    {undo: fault.ErrUnmet, failure: "cut 2: " + fault.ErrUnmet.Error()},
		"after the load":  {undo: fault.ErrUnmet, over: ended},
	} {
		tb, counts := &fatalRecorder{TB: t}, false
		c := &Cluster{TB: tb, Sys: &progressing{}}
		var test sync.WaitGroup
		test.Go(func() { counts = c.hurt(stubMaker{err: tc.undo}, fault.Cut, 2, 200, tc.over, nil) })
		test.Wait()
		if counts != tc.counts || tb.message != tc.failure {
			t.Errorf("%s: counts %t, failure %q; want %t, %q", name, counts, tb.message, tc.counts, tc.failure)
		}
	}
}
