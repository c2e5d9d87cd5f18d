package faultrun

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"raftrig/internal/fault"
	"raftrig/loadgen"
	"raftrig/record"
)

// sluggish is a cluster whose requests take long, and fail.
type sluggish struct{ *simulated }

func (sluggish) TransferLeader(ctx context.Context, _ int) error {
	<-ctx.Done()
	return ctx.Err()
}

func (sluggish) Defragment(context.Context, int) error {
	time.Sleep(3 * time.Second)
	return errors.New("connection reset")
}

func makeSluggish(o *Options, _ func()) {
	c := sluggish{o.System.(*simulated)}
	o.System = loadgen.Declare(c, loadgen.Capabilities{Storage: loadgen.Storage{Defragment: c.Defragment}})
}

func errorsOf(all []record.Fault) (text string) {
	for _, f := range all {
		text += strings.TrimPrefix(f.Err, "not made: ") + "|"
	}
	return text
}

func TestRequestsDoNotHoldUpTheScript(t *testing.T) {
	c, all, _ := carryAfter(t, 0, "3s transfer; 5s defragment 3; +0s defragment 2; +100ms kill 2 for 1s; +0s compact; calm pause 3 for 1s",
		makeSluggish)
	if got := errorsOf(all); got != "context deadline exceeded|connection reset|||the product cannot compact: unsupported operation||" {
		t.Error(got)
	}
	if c.did[0] != "5.1 kill [2]" || all[5].BegunAtS[0] < all[0].BegunAtS[1] {
		t.Errorf("%q: only a calm step waits for requests", c.did)
	}
}

func TestMeasuredTransferHoldsUpTheScript(t *testing.T) {
	for script, waits := range map[string]bool{"1s pause 3 for 1s; 3s transfer; +0s pause 2 for 1s": true, "1s pause 3; 3s transfer; +0s pause 2 for 1s; +0s heal": false} {
		_, all, _ := carry(t, script, makeSluggish)
		if (all[2].BegunAtS[0] >= all[1].BegunAtS[1]) != waits {
			t.Errorf("%q: %+v", script, all)
		}
	}
}

func TestRolesWithoutALeader(t *testing.T) {
	c, all, _ := carry(t, "1s pause leader for 5s; 1100ms kill leader for 5s; 1200ms kill follower for 1s; 1300ms transfer", nil)
	if got := fmt.Sprint(c.did[:3], errorsOf(all)); got != "[3.0 pause [1] 3.1 kill [1] 3.2 kill [2]]|||there is no leader|" {
		t.Error(got)
	}
}

func TestCorruptedNodeMayStayDown(t *testing.T) {
	_, all, over := carry(t, "1s corrupt 3; calm corrupt 2; calm pause 2 for 1s", func(o *Options, _ func()) {
		o.System.(*simulated).alter = func(n *loadgen.NodeStatus) {
			if n.Node == 3 {
				n.Err = errors.New("checksum mismatch")
			}
		}
	})
	if got := errorsOf(all); !strings.HasPrefix(got, "|only a minority") || !strings.HasSuffix(got, "||") || over != 32*time.Second {
		t.Errorf("over at %v: %s", over, got)
	}
	for _, f := range all {
		if f.Unrecovered != nil || f.Restarted != nil {
			t.Errorf("%+v", f)
		}
	}
}

// recorder is a Maker that notes which nodes each power failure stalls.
type recorder struct {
	*simulated
	stalled [][]int
}

func (r *recorder) Begin(ctx context.Context, f fault.Fault) (func(context.Context) error, error) {
	if f.Kind == fault.PowerOff {
		r.stalled = append(r.stalled, f.Stalled)
	}
	return r.simulated.Begin(ctx, f)
}

// A leader that returned with the stalled followers would hide what they have lost.
func TestStalledMajorityReturnsFirst(t *testing.T) {
	r := new(recorder)
	c, _, _ := carry(t, "1s power-off nodes for 2s; 10s power-off 3 for 1s", func(o *Options, _ func()) { r.simulated, o.Maker = o.Maker.(*simulated), r })
	if got := fmt.Sprint(r.stalled, c.did[:4]); got != "[[2 3] [3]] [3.0 power-off [1 2 3] 3.0 kill [1] 5.0 undo power-off 5.1 undo kill]" {
		t.Error(got)
	}
}

// Only a dense script without a warm-up ends while some requests still fail.
func TestDenseScriptEndsPromptly(t *testing.T) {
	var bad []int
	for s := 3; s < 100; s++ {
		bad = append(bad, s)
	}
	for script, prompt := range map[string]bool{
		"1s pause 2 for 3s; 2s pause 3 for 2s; 3s kill 3 for 1s": true,
		"1s pause 2 for 1s; 3s pause 3 for 1s; 5s kill 3 for 1s": false,
	} {
		if _, _, over := carry(t, script, nil, bad...); over < Calm {
			t.Errorf("%q was over at %v after a warm-up", script, over)
		}
		if _, _, over := carryAfter(t, 0, script, nil, bad...); (over < Calm) != prompt {
			t.Errorf("%q was over at %v", script, over)
		}
	}
}

func TestSaturatedClusterCountsAsServing(t *testing.T) {
	for ok, want := range map[int64]time.Duration{500: 0, 1000: 2 * time.Second} {
		r := New(Options{})
		r.load.note(record.Second{Offered: 1000, OK: ok, Dropped: 1000 - ok})
		r.timeline.executions = []*execution{{}}
		r.load.note(record.Second{Second: 1, Offered: 1000, OK: 500, Dropped: 500})
		if r.load.degraded != want {
			t.Errorf("%d of 1000 before the fault: degraded until %v, want %v", ok, r.load.degraded, want)
		}
	}
}
