package faultrun

import (
	"context"
	"math"
	"testing"
	"time"

	"raftrig/internal/dev/sim"
	"raftrig/internal/fault"
	"raftrig/record"
)

func TestCostOfOverlappingSteps(t *testing.T) {
	for name, x := range map[string]struct {
		first, second  string
		begins, undone float64 // the second step, and the first
		down           int64   // from then until 16 s
		outage         float64 // of the first step
		open           bool
	}{
		"same time":                  {"6s cut 1 from 2,3 for 6s", "6s cut 2 from 3 for 6s", 8.07, 14, 8 * s, 8, false},
		"harmless until the second":  {"6s pause 2", "+0s pause 3", 8.5, 14, 8*s + 500*ms, 7.5, false},
		"during the outage":          {"6s kill 1 for 6s", "7s kill 2 for 5s", 9, 14, 8 * s, 8, false},
		"in force beyond the second": {"6s slow 50% 2 for 13s", "6s kill 1 for 6s", 8.07, 21, 8 * s, 8, true},
		"outage of the second":       {"6s slow 50% 2 for 6s", "8s kill 1 for 4s", 10, 14, 10 * s, 0, true},
		"undone before the second":   {"6s kill 1 for 1s", "+1s kill 2 for 4s", 10, 9, 8 * s, 2, true},
	} {
		all, _ := play(t, 1, sim.Script{NoLeader: []sim.Span{{From: x.down, To: 16 * s}}},
			record.Fault{Line: x.first, BegunAtS: [2]float64{8, 8}, UndoneAtS: &[2]float64{x.undone, x.undone}},
			record.Fault{Line: x.second, BegunAtS: [2]float64{x.begins, x.begins}, UndoneAtS: &[2]float64{14, 14}, CalmAtS: p(19)})
		f := all[0]
		near(t, name+": outage", f.OutageS, x.outage)
		near(t, name+": lost", f.LostS, x.outage)
		if f.OutageOpen != x.open || f.Err != "" || !x.open && f.BackS == nil {
			t.Fatalf("%s: %+v", name, f)
		}
		if !x.open {
			near(t, name+": back", *f.BackS, 2)
		}
		near(t, name+": lost in the second", all[1].LostS, 16-x.begins)
	}
}

// inert faults leave the elections to the test.
type inert struct{ fault.Maker }

func (inert) Begin(context.Context, fault.Fault) (func(context.Context) error, error) {
	return func(context.Context) error { return nil }, nil
}

// Node 1 steps down 6 s into the window, and is elected again at 20 s.
func TestElectionOfOverlappingSteps(t *testing.T) {
	for script, want := range map[string][]float64{
		"3s cut nodes from nodes for 15s":                                {17},
		"3s cut 1 from 2,3 for 15s; 3s cut 2 from 3 for 15s":             {17, 0},
		"3s cut 1 from 2; +0s cut 1 from 3; +0s cut 2 from 3; +15s heal": {17, 17, 0},
		"3s cut 1 from 2,3 for 15s; 9s slow 50% 2 for 1s":                {17, 0},
		"3s cut 1 from 2 for 15s; 5s kill 1 for 13s":                     {0, 15},
		"3s pause 1 for 1s; 5s kill 2,3 for 13s":                         {0, 0},
	} {
		_, all, _ := carry(t, script, func(o *Options, _ func()) {
			c := o.System.(*simulated)
			o.Maker = inert{c}
			for at, leader := range map[time.Duration]int{8 * time.Second: 0, 22 * time.Second: 1} {
				time.AfterFunc(at, func() {
					c.mu.Lock()
					defer c.mu.Unlock()
					c.leader, c.term = leader, c.term+1
				})
			}
		})
		if len(all) != len(want) {
			t.Fatalf("%s: %+v", script, all)
		}
		for i, f := range all {
			got := 0.0
			if f.ElectedS != nil {
				got = *f.ElectedS
			}
			if f.Err != "" || math.Abs(got-want[i]) > 2*electionPollPeriod.Seconds() {
				t.Errorf("%s: step %d: elected after %v s, want %v; %s", script, i+1, got, want[i], f.Err)
			}
		}
	}
}
