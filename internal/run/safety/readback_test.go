package safety

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"raftrig/internal/results/proof"
	"raftrig/loadgen"
	"raftrig/record"
	"raftrig/record/history"
)

// unmodified is three servers whose status has the leader and perhaps an index. Each poll
// takes a millisecond.
type unmodified struct {
	loadgen.System
	began time.Time
	index func(node int, at time.Duration) uint64
	// read answers for a node, or for the leader if that is 0. Without it, values does.
	read   func(node int, at time.Duration) (uint64, error)
	values map[uint64]uint64
	noPin  bool
}

func (s *unmodified) Status(context.Context) []loadgen.NodeStatus {
	nodes := make([]loadgen.NodeStatus, 3)
	for i := range nodes {
		if nodes[i] = (loadgen.NodeStatus{Node: i + 1, Leads: i == 0, Leader: 1}); s.index != nil {
			nodes[i].Applied = s.index(i+1, time.Since(s.began))
		}
	}
	return nodes
}

func (s *unmodified) Dial(w loadgen.Wiring) (loadgen.Client, error) {
	c := &plainClient{s: s, w: w}
	if s.noPin {
		return loadgen.DeclareClient(c, loadgen.ClientCapabilities{}), nil
	}
	return loadgen.DeclareClient(c, loadgen.ClientCapabilities{Pinner: c}), nil
}

type plainClient struct {
	s       *unmodified
	w       loadgen.Wiring
	node    int
	replies []func()
}

func (c *plainClient) Pin(node int)   { c.node = node }
func (c *plainClient) Ready() bool    { return true }
func (c *plainClient) Flush()         {}
func (c *plainClient) Close() error   { return nil }
func (c *plainClient) Wait(int64) int { return c.Poll() }

func (c *plainClient) Poll() (n int) {
	for _, reply := range c.replies {
		reply()
	}
	time.Sleep(time.Millisecond)
	n, c.replies = len(c.replies), nil
	return n
}

func (c *plainClient) Submit(id uint32, op loadgen.Operation) bool {
	var err error
	how := loadgen.Completion{Value: c.s.values[op.Key]}
	if op.Kind == loadgen.Write {
		c.s.values[op.Key] = op.Number
	} else if c.s.read != nil {
		how.Value, err = c.s.read(c.node, time.Since(c.s.began))
	}
	if misconfigured(err) {
		c.w.Fail(err)
	} else if err != nil {
		how.Outcome = loadgen.Failed
	}
	c.replies = append(c.replies, func() { c.w.Complete(id, how) })
	return true
}

var bothLevels = []loadgen.Consistency{loadgen.Linearizable, loadgen.Local}

// The last acknowledged write is 109, and 110 had no reply.
func TestReadBack(t *testing.T) {
	// odd makes one node return something else than 109 for some time.
	odd := func(which int, value uint64, err error, until time.Duration) func(int, time.Duration) (uint64, error) {
		return func(node int, at time.Duration) (uint64, error) {
			if node == which && at < until {
				return value, err
			}
			return 109, nil
		}
	}
	holds := func(value uint64) unmodified { return unmodified{read: odd(0, value, nil, time.Hour)} }
	same := func(int, time.Duration) uint64 { return 7 }
	moving := func(node int, at time.Duration) uint64 { return uint64(at.Milliseconds()) + 9 - uint64(node) }
	falls := func(node int, at time.Duration) uint64 { return 7 + uint64(min(int(at), 3-node)) }
	down, wrong := errors.New("down"), loadgen.Usagef("HTTP_READ")
	for name, tc := range map[string]struct {
		sys    unmodified
		want   string // writes, replicas and history: passed, failed, not checked or unobservable
		levels []loadgen.Consistency
		strict string
	}{
		"correct":                 {sys: holds(109), want: "ppp"},
		"late unknown write":      {sys: holds(110), want: "ppp"},
		"emptied":                 {sys: holds(0), want: "fpf"},
		"last write lost":         {sys: holds(108), want: "fpf"},
		"damaged":                 {sys: holds(history.Damaged), want: "fpf"},
		"an earlier run's value":  {sys: holds(50), want: "npp"},
		"a later run's value":     {sys: holds(500), want: "npn"},
		"stale but not lost":      {sys: unmodified{read: odd(0, 108, nil, time.Second)}, want: "ppf"},
		"reads fail":              {sys: unmodified{read: odd(0, 0, down, time.Hour)}, want: "npn"},
		"reads fail at first":     {sys: unmodified{read: odd(0, 0, down, time.Second)}, want: "ppp"},
		"local reads fail":        {sys: unmodified{read: odd(3, 0, down, time.Hour), index: same}, want: "pnp"},
		"wrong description":       {sys: unmodified{read: odd(0, 0, wrong, time.Hour)}, want: "nnn"},
		"wrong local description": {sys: unmodified{read: odd(3, 0, wrong, time.Hour)}, want: "nnn"},
		"lag":                     {sys: unmodified{read: odd(3, 105, nil, 5*time.Second), index: same}, want: "ppp"},
		"divergence":              {sys: unmodified{read: odd(3, 105, nil, time.Hour), index: same}, want: "pfp"},
		"stuck after settling":    {sys: unmodified{read: odd(3, 105, nil, time.Hour), index: falls}, want: "pnp"},
		"differs without index":   {sys: unmodified{read: odd(3, 105, nil, time.Hour)}, want: "pnp"},
		"index moves by itself":   {sys: unmodified{read: holds(109).read, index: moving}, want: "ppp"},
		"no Pinner":               {sys: unmodified{read: holds(109).read, noPin: true}, want: "pup"},
		"no local reads":          {sys: holds(109), levels: bothLevels[:1], want: "pup"},
		"only local reads":        {sys: holds(109), levels: bothLevels[1:], want: "ppu"},
		"only local, and stale":   {sys: holds(108), levels: bothLevels[1:], want: "npu"},
		"only local, but strict":  {sys: holds(108), levels: bothLevels[1:], strict: "linearizable", want: "fpf"},
	} {
		synctest.Test(t, func(t *testing.T) {
			tc.sys.values = map[uint64]uint64{}
			if tc.sys.began = time.Now(); tc.levels == nil {
				tc.levels = bothLevels
			}
			r := Check(t.Context(), &tc.sys, writes(), &record.Run{AckedTotal: 9, Knobs: record.Knobs{CheckReads: tc.strict}}, Options{Levels: tc.levels})
			got := ""
			for _, p := range []record.Property{r.Writes, r.Replicas, r.History} {
				if p.Code == proof.Unobservable {
					p.Result = p.Code
				}
				got += p.Result[:1]
			}
			if got != tc.want || (r.Lost > 0) != (got[0] == 'f') || (r.Err != nil) != strings.HasPrefix(name, "wrong") || len(r.Behind) > 0 {
				t.Errorf("%s: %s, want %s: %+v", name, got, tc.want, r)
			}
		})
	}
}

// A read-back that runs out of time says so, and has begun with the latest writes.
func TestReadBackIsBounded(t *testing.T) {
	const keys = 1000
	for lost, want := range map[uint64]string{0: "not reached in 3s", keys - 1: "are lost"} {
		synctest.Test(t, func(t *testing.T) {
			s, h := &unmodified{values: map[uint64]uint64{}}, &history.History{Header: history.Header{First: 1, Last: keys + 1, Keys: keys}}
			for key := range uint64(keys) {
				s.values[key], h.Ops = key+2, append(h.Ops, history.Op{Call: int64(key), Return: int64(key), Key: uint32(key), Value: key + 2})
			}
			delete(s.values, lost)
			if r := Check(t.Context(), slowSystem{s}, h, newRun(), Options{Levels: bothLevels}); !strings.Contains(r.Writes.Text, want) {
				t.Errorf("%+v", r)
			}
		})
	}
}

type slowSystem struct{ *unmodified }

func (s slowSystem) Dial(w loadgen.Wiring) (loadgen.Client, error) {
	complete := w.Complete
	w.Complete = func(id uint32, how loadgen.Completion) { time.Sleep(10 * time.Millisecond); complete(id, how) }
	return s.unmodified.Dial(w)
}

// The servers return to an earlier run's data in the middle of a run, and the load hides that.
func TestMarkersShowAnOverwrittenLoss(t *testing.T) {
	for loses, want := range map[bool]string{false: record.Passed, true: record.Failed} {
		synctest.Test(t, func(t *testing.T) {
			s, c := &unmodified{values: map[uint64]uint64{0: 109, 3: 50}, noPin: true}, loadgen.Config{Keys: 1, First: 100}
			p, _ := NewProbe(s, 3, c)
			if err := p.AddMarkers(s, c, loadgen.Linearizable); err != nil || p.PerNode() {
				t.Fatal(err, p.PerNode())
			}
			p.Start(time.Now())
			time.Sleep(5 * time.Second)
			h := writes()
			if p.Finish(h); loses {
				s.values[3] = 50
			}
			if r := Check(t.Context(), s, h, newRun(), Options{Levels: bothLevels}); r.Writes.Result != want || h.Acked.Len()-h.Probe.Acked != 9 {
				t.Errorf("%+v, %+v", r, h.Probe)
			}
		})
	}
}

func TestProbeAbortsOnAUsageError(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &unmodified{values: map[uint64]uint64{}, read: func(int, time.Duration) (uint64, error) { return 0, loadgen.Usagef("HTTP_READ") }}
		p, _ := NewProbe(s, 3, loadgen.Config{Keys: 1})
		aborts := 0
		p.Abort = func() { aborts++ }
		p.Start(time.Now())
		time.Sleep(time.Second)
		if p.Close(); aborts != 1 || p.Err() == nil {
			t.Errorf("%d aborts, %v", aborts, p.Err())
		}
	})
}

func declaresRefusals(s *unmodified) loadgen.System {
	blameUser := func() error { return loadgen.Usagef("HTTP_NOT_APPLIED") }
	return loadgen.Declare(s, loadgen.Capabilities{Safety: loadgen.Safety{FailedWriteRead: blameUser}})
}

// A wrong claim that a write was refused is the user's mistake, but excuses no loss.
func TestWrongRefusalIsNoViolation(t *testing.T) {
	for value, mistake := range map[uint64]bool{150: true, 108: false, 0: false} {
		synctest.Test(t, func(t *testing.T) {
			h := writes()
			h.Last = 150
			r := Check(t.Context(), declaresRefusals(&unmodified{values: map[uint64]uint64{0: value}}), h, newRun(), Options{Levels: bothLevels})
			if (r.Err != nil) != mistake || (r.State == record.Violated) == mistake {
				t.Errorf("value %d: %+v", value, r)
			}
		})
	}
}

// A probe that gets no connection must not leave the result of one that has seen nothing wrong.
func TestProbeThatSentNothing(t *testing.T) {
	for _, runs := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			s, c := &unmodified{values: map[uint64]uint64{}}, loadgen.Config{Keys: 1}
			p, _ := NewProbe(s, 3, c)
			if _ = p.AddMarkers(s, c, loadgen.Linearizable); runs {
				p.Start(time.Now())
				time.Sleep(time.Second)
			}
			p.Close()
			passed := record.Property{Result: record.Passed}
			result := combine(passed, passed, passed)
			if p.Qualify(&result, []int{1, 2}); (result.Writes == passed) != runs || strings.Contains(result.History.Text, "nodes [1 2]") == runs {
				t.Errorf("%+v", result)
			}
		})
	}
}

func TestDifferenceStaysSuspectedIfReadsThenFail(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &unmodified{began: time.Now(), values: map[uint64]uint64{}, read: func(node int, at time.Duration) (uint64, error) {
			switch {
			case node != 3:
				return 109, nil
			case at < 5*time.Second:
				return 105, nil
			}
			return 0, errors.New("down")
		}}
		if r := Check(t.Context(), s, writes(), newRun(), Options{Levels: bothLevels}); r.Replicas.Code != proof.Suspected {
			t.Errorf("%+v", r)
		}
	})
}
