package faultrun

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"raftrig/internal/fault"
	"raftrig/internal/fault/liveness"
	"raftrig/loadgen"
	"raftrig/record"
)

// hanging is a cluster whose node 3 accepts connections after a fault, but answers none until
// it is restarted or resumes by itself. It refuses connections during a restart.
type hanging struct {
	*simulated
	resumes   time.Duration
	restarted atomic.Bool
}

func (c *hanging) Begin(ctx context.Context, f fault.Fault) (func(context.Context) error, error) {
	undo, err := c.simulated.Begin(ctx, f)
	if f.Kind == fault.Restart {
		c.restarted.Store(true)
		time.Sleep(time.Second)
	}
	return undo, err
}

func (c *hanging) report(n *loadgen.NodeStatus) {
	n.Voters, n.Settings = []int{1, 2, 3}, map[string]string{record.ElectionTimeout: "2s"}
	if n.Node == 3 && !c.restarted.Load() && time.Since(c.began) < c.resumes {
		*n = loadgen.NodeStatus{Node: 3, Err: context.DeadlineExceeded}
	}
}

// halfStarved is a busy host, on which the other nodes wait for a core for half of the time.
func (c *hanging) halfStarved() liveness.CPU {
	cpu := liveness.CPU{}
	for at := time.Second; at <= time.Since(c.began); at += time.Second {
		span := liveness.Span{From: at - time.Second, To: at}
		cpu[3] = append(cpu[3], liveness.Usage{Span: span})
		for id := range 3 {
			cpu[id] = append(cpu[id], liveness.Usage{Span: span, Ran: time.Second / 4, Starved: time.Second / 2})
		}
	}
	return cpu
}

func (c *hanging) run(t *testing.T, text string, untimed, busy bool) (*record.Run, record.Property) {
	run := &record.Run{Cluster: record.Cluster{Durable: record.Written, Nodes: []record.Node{{ID: 1}, {ID: 2}, {ID: 3}}}}
	synctest.Test(t, func(t *testing.T) {
		script, err := fault.Parse(text, 3)
		if err != nil {
			t.Fatal(err)
		}
		c.simulated = &simulated{began: time.Now(), leader: 1, term: 5, gone: map[int]bool{}, alter: c.report}
		o := Options{Script: script, Maker: c, System: c, Nodes: 3, Rate: 1000, Durable: true, Untimed: untimed}
		if busy {
			o.CPU = c.halfStarved
		}
		r := New(o)
		r.Start(t.Context(), c.began, 2*time.Second, func() { run.MeasuredS = time.Since(c.began).Seconds() })
		run.Faults = r.Check(t.Context())
		e := r.evidence.complete(run, &loadgen.Result{})
		e.Writes = slices.Values([]liveness.Write{{Acknowledged: true}})
		liveness.Check(e, &run.Proof)
	})
	return run, run.Proof.Recovers
}

func TestHangViolatesRecovers(t *testing.T) {
	for _, script := range []string{
		"1s pause 3 for 1s; calm pause 2 for 1s", "1s pause 3 for 15s; calm pause 2 for 1s", "1s pause 3 for 40s; calm pause 2 for 1s", "1s pause 3 for 15s",
	} {
		for _, x := range []struct{ untimed, busy bool }{{false, false}, {true, false}, {false, true}, {true, true}} {
			t.Run(fmt.Sprintf("%s %+v", script, x), func(t *testing.T) {
				run, recovers := (&hanging{resumes: time.Hour}).run(t, script, x.untimed, x.busy)
				if recovers.Result != record.Failed || !strings.Contains(recovers.Text, "node 3") || !strings.Contains(recovers.Text, "hung") {
					t.Errorf("%+v", recovers)
				}
				for _, f := range run.Faults {
					if f.Ended != nil || f.Err != "" {
						t.Errorf("%s: exits %v, error %q", f.Line, f.Ended, f.Err)
					}
				}
			})
		}
	}
}

// The allowance for retries that have backed off protects a node that returns late.
func TestLateAnswerIsNoHang(t *testing.T) {
	run, recovers := (&hanging{resumes: 75 * time.Second}).run(t, "1s pause 3 for 30s; calm pause 2 for 1s", false, false)
	if recovers.Result != record.Passed || run.Faults[0].Died() != "" {
		t.Errorf("%+v; %s", recovers, run.Faults[0].Died())
	}
}
