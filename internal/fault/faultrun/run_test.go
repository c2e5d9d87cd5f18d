package faultrun

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"raftrig/internal/fault"
	"raftrig/loadgen"
	"raftrig/record"
)

// simulated of three, in virtual time. Another node leads an election timeout after the
// leader has gone.
type simulated struct {
	loadgen.System
	quietMaker
	mu     sync.Mutex
	began  time.Time
	leader int
	term   uint64
	gone   map[int]bool
	did    []string // and when
	// quarrels: node 3 follows nobody.
	quarrels bool
	// guarded nodes are started again when they end; dies is one that ends a second after
	// a pause.
	guarded []int
	dies    int
	// sickens is one that is of no use after a pause, until it is restarted.
	sickens int
	// blinks is when node 1 does not answer for a moment.
	blinks time.Duration
	// alter changes what a node says, once a fault has been undone.
	alter  func(n *loadgen.NodeStatus)
	undone bool
	// slow is how long answers take from slowFrom on; a node that is gone then never answers.
	slow, slowFrom time.Duration
}

const timeout = 1500 * time.Millisecond

func (c *simulated) tell(format string, args ...any) {
	c.did = append(c.did, fmt.Sprintf("%.1f ", time.Since(c.began).Seconds())+fmt.Sprintf(format, args...))
}

func (c *simulated) Status(ctx context.Context) []loadgen.NodeStatus {
	slow := c.slow > 0 && time.Since(c.began) >= c.slowFrom
	if deadline, _ := ctx.Deadline(); slow && time.Until(deadline) < c.slow {
		<-ctx.Done()
		return []loadgen.NodeStatus{{Node: 1, Err: ctx.Err()}, {Node: 2, Err: ctx.Err()}, {Node: 3, Err: ctx.Err()}}
	}
	if slow {
		defer func() {
			time.Sleep(c.slow)
			c.mu.Lock()
			hangs := len(c.gone) > 0
			c.mu.Unlock()
			if hangs {
				<-ctx.Done()
			}
		}()
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	all := make([]loadgen.NodeStatus, 3)
	for i := range all {
		all[i] = loadgen.NodeStatus{Node: i + 1, Leader: c.leader, Leads: c.leader == i+1, Term: c.term, Applied: uint64(time.Since(c.began).Milliseconds())}
		if c.quarrels && i == 2 {
			all[i].Leader = 0
		}
		if late := time.Since(c.began) - c.blinks; i == 0 && c.blinks > 0 && late > 0 && late < time.Second {
			all[i] = loadgen.NodeStatus{Node: 1, Err: errors.New("timeout")}
		}
		if c.gone[i+1] {
			all[i] = loadgen.NodeStatus{Node: i + 1, Err: fmt.Errorf("it is gone: %w", syscall.ECONNREFUSED)}
		}
		if c.alter != nil && c.undone {
			c.alter(&all[i])
		}
	}
	return all
}

// end of a node by itself. Who guards it starts it again.
func (c *simulated) end(n int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.gone[n] = true
	if slices.Contains(c.guarded, n) {
		time.AfterFunc(time.Second, func() {
			c.mu.Lock()
			defer c.mu.Unlock()
			c.tell("start %d", n)
			delete(c.gone, n)
		})
	}
}

func (c *simulated) TransferLeader(_ context.Context, to int) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.tell("transfer to %d", to)
	c.leader, c.term = to, c.term+1
	return nil
}

// quietMaker reports nothing of the nodes.
type quietMaker struct{ fault.Maker }

func (quietMaker) Damage(context.Context, int) string      { return "" }
func (quietMaker) Exits(context.Context, int) []fault.Exit { return nil }
func (quietMaker) LogTail(context.Context, int) []string   { return nil }

func (c *simulated) Begin(_ context.Context, f fault.Fault) (func(context.Context) error, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	switch f.Kind {
	case fault.Guard:
		c.guarded = f.Nodes
		return func(context.Context) error { c.guarded = nil; return nil }, nil
	case fault.FillDisk:
		return nil, errors.New("the disk is full already")
	}
	c.tell("%s %v", f.Kind, f.Nodes)
	for _, n := range f.Nodes {
		c.gone[n] = true
		if n == c.leader {
			time.AfterFunc(timeout, func() {
				c.mu.Lock()
				defer c.mu.Unlock()
				c.leader, c.term = n%3+1, c.term+1
			})
		}
	}
	return func(context.Context) error {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.tell("undo %s", f.Kind)
		c.undone = true
		for _, n := range f.Nodes {
			delete(c.gone, n)
			if n == c.sickens && f.Kind != fault.Restart {
				c.gone[n] = true
			}
			if n == c.dies {
				time.AfterFunc(time.Second, func() { c.end(n) })
			}
		}
		return nil
	}, nil
}

// carry out a script; the window opens at 2 s, and lasts 30 s at least. bad are seconds
// in which requests fail. It returns when the script was over.
func carry(t *testing.T, text string, change func(o *Options, stop func()), bad ...int) (c *simulated, all []record.Fault, over time.Duration) {
	t.Helper()
	return carryAfter(t, 2*time.Second, text, change, bad...)
}

func carryAfter(t *testing.T, warmup time.Duration, text string, change func(o *Options, stop func()), bad ...int) (c *simulated, all []record.Fault, over time.Duration) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		script, err := fault.Parse(text, 3)
		if err != nil {
			t.Fatal(err)
		}
		c = &simulated{began: time.Now(), leader: 1, term: 5, gone: map[int]bool{}}
		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		o := Options{Script: script, Maker: c, System: c, Nodes: 3, Rate: 1000, Least: 30 * time.Second}
		if change != nil {
			change(&o, stop)
		}
		r := New(o)
		r.Start(ctx, c.began, warmup, func() { over = time.Since(c.began) })
		go func() {
			for i := 0; ; i++ {
				row := record.Second{Second: i, OK: 1000}
				for _, b := range bad {
					if b == i {
						row.Lost = 1
					}
				}
				select {
				case <-time.After(time.Until(c.began.Add(time.Duration(i+1) * time.Second))):
					r.Second(row)
				case <-r.loop.ended:
					return
				}
			}
		}()
		all = r.Check(ctx)
		expectStoredKinds(t, all)
		if len(c.gone) > 0 || c.guarded != nil {
			t.Errorf("%q leaves %v behind", text, c.gone)
		}
		synctest.Wait()
	})
	return c, all, over
}

// expectStoredKinds checks that no step leaves its kind or status to be derived from its text, and
// that earlier releases, which have only the text, read the same.
func expectStoredKinds(t *testing.T, all []record.Fault) {
	t.Helper()
	for _, f := range all {
		text := record.Fault{Line: f.Line, Err: f.Err}
		if f.StoredKind == "" || f.StoredKind != cmp.Or(text.Kind(), f.StoredKind) || cmp.Or(f.StoredStatus, record.FaultInjected) != text.Status() {
			t.Errorf("%q, %q is stored as %q, %q", f.Line, f.Err, f.StoredKind, f.StoredStatus)
		}
	}
}

func (c *simulated) expect(t *testing.T, want ...string) {
	t.Helper()
	slices.Sort(c.did) // what is undone at one time is so in any order
	slices.Sort(want)
	if got := strings.Join(c.did, ", "); got != strings.Join(want, ", ") {
		t.Errorf("did %s\nwant %s", got, strings.Join(want, ", "))
	}
}

func TestRun(t *testing.T) {
	c, all, over := carry(t, "10s kill leader for 5s; +3s pause follower for 1s; calm transfer to 1; calm fill-disk 1; +1s restart 3", nil, 21, 22)
	// Calm is 2 s after the pause is over at 21 s, and after second 22, which had errors.
	c.expect(t, "12.0 kill [1]", "17.0 undo kill", "20.0 pause [3]", "21.0 undo pause", "25.0 transfer to 1", "28.0 restart [3]", "28.0 undo restart")
	if len(all) != 5 || over != 32*time.Second {
		t.Fatalf("%d faults, over after %v", len(all), over)
	}
	f := all[0]
	near(t, "begun", f.BegunAtS[0], 12)
	near(t, "undone", f.UndoneAtS[0], 17)
	if f.ElectedS == nil || f.CaughtUpS == nil || f.CalmAtS == nil {
		t.Fatalf("%+v", f)
	}
	if e := *f.ElectedS; e < timeout.Seconds() || e > timeout.Seconds()+electionPollPeriod.Seconds()+0.001 {
		t.Errorf("elected after %v", e)
	}
	if calm := *f.CalmAtS; calm < 19 || calm > 19.2 {
		t.Errorf("calm at %v", calm)
	}
	if f := all[1]; f.ElectedS != nil || len(f.Nodes) != 1 || f.Nodes[0] != 3 {
		t.Errorf("a follower was paused: %+v", f)
	}
	if f := all[2]; f.ElectedS == nil || f.UndoneAtS != nil {
		t.Errorf("a transfer: %+v", f)
	}
	if all[3].Err != "not made: the disk is full already" {
		t.Errorf("%+v", all[3])
	}
}

// What has no end of its own is there until heal, or until the window closes.
func TestHeld(t *testing.T) {
	c, all, over := carry(t, "1s kill 2; 2s slow 20% 3; 5s heal; calm pause leader", nil)
	c.expect(t, "3.0 kill [2]", "4.0 slow [3]", "7.0 undo kill", "7.0 undo slow", "9.0 pause [1]", "32.0 undo pause")
	if len(all) != 3 || all[0].CalmAtS != nil || all[2].ElectedS == nil || over != 32*time.Second {
		t.Errorf("%+v, over after %v", all, over)
	}
}

// Whatever ends the run undoes its faults, and says what was not made.
func TestInterrupted(t *testing.T) {
	c, all, over := carry(t, "1s kill leader for 20s; +1s kill 2 for 1s", func(_ *Options, stop func()) { time.AfterFunc(5*time.Second, stop) })
	c.expect(t, "3.0 kill [1]", "5.0 undo kill")
	if len(all) != 2 || all[1].Err != "not made: the run ended first" || over != 0 {
		t.Errorf("%+v, over after %v", all, over)
	}
}

// A node that ends itself after a fault is started again, and told of.
func TestNodeEndsAfterwards(t *testing.T) {
	formed := 0
	c, all, _ := carry(t, "1s pause 2 for 1s; +5s pause 3 for 1s", func(o *Options, _ func()) {
		o.System.(*simulated).dies = 2
		o.Form = func(context.Context) error { formed++; return nil }
	})
	c.expect(t, "3.0 pause [2]", "4.0 undo pause", "6.0 start 2", "9.0 pause [3]", "10.0 undo pause")
	if len(all) != 2 || !slices.Equal(all[0].Ended, []int{2}) || all[1].Ended != nil || formed != 1 {
		t.Errorf("%+v, formed %d times", all, formed)
	}
}

// A node that runs on and is of no use is restarted, so that the other faults can be made.
func TestNodeStaysSick(t *testing.T) {
	c, all, _ := carry(t, "1s pause 2 for 1s; calm pause 3 for 1s", func(o *Options, _ func()) { o.System.(*simulated).sickens = 2 })
	c.expect(t, "3.0 pause [2]", "34.0 restart [2]", "34.0 undo restart", "4.0 undo pause", "36.0 pause [3]", "37.0 undo pause")
	if len(all) != 2 || !slices.Equal(all[0].Restarted, []int{2}) || all[1].Restarted != nil || all[1].Err != "" {
		t.Errorf("%+v", all)
	}
}

// One that does not answer for a moment, long after a fault, is left alone.
func TestNodeIsBusy(t *testing.T) {
	c, _, _ := carry(t, "1s pause 2 for 1s; 50s pause 3 for 1s", func(o *Options, _ func()) { o.System.(*simulated).blinks = 45 * time.Second })
	c.expect(t, "3.0 pause [2]", "4.0 undo pause", "52.0 pause [3]", "53.0 undo pause")
}

// A cluster that does not come to rest gets no further fault, and is named.
func TestNeverCalm(t *testing.T) {
	_, all, over := carry(t, "1s kill 2 for 1s; calm kill 1 for 1s", func(o *Options, _ func()) { o.System.(*simulated).quarrels = true })
	if len(all) != 2 || all[1].Err != "not made: no steady state within 1m0s: node 3 does not follow node 1" || over != 7*time.Second+Calm {
		t.Errorf("%+v, over after %v", all, over)
	}
}
