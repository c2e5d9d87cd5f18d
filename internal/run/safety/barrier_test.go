package safety

import (
	"cmp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"raftrig/internal/results/proof"
	"raftrig/loadgen"
	"raftrig/record"
	"raftrig/record/history"
)

// view is a node's state at one read: its value of key 0, and whether it has the writes after the load.
type view struct {
	value   uint64
	current bool
}

// localStore is three servers with only local reads.
type localStore struct {
	unmodified
	view    func(s *localStore, node int, key uint64) view
	drops   int             // so many writes are acknowledged and lost
	outcome loadgen.Outcome // of each write
	barrier uint64
	reads   int // of key 0 since the barrier was first written
}

func (s *localStore) Dial(w loadgen.Wiring) (loadgen.Client, error) {
	c := &localClient{plainClient{w: w}, s}
	if s.noPin {
		return loadgen.DeclareClient(c, loadgen.ClientCapabilities{}), nil
	}
	return loadgen.DeclareClient(c, loadgen.ClientCapabilities{Pinner: c}), nil
}

type localClient struct {
	plainClient
	store *localStore
}

func (c *localClient) Submit(id uint32, op loadgen.Operation) bool {
	s, how := c.store, loadgen.Completion{}
	switch v := s.view(s, cmp.Or(c.node, 1), op.Key); {
	case op.Key >= uint64(c.w.Keys) || op.Kind == loadgen.Write && op.Key == 0:
		panic("the barrier has a wrong key")
	case op.Kind == loadgen.Write:
		how.Outcome = s.outcome
		if s.drops--; s.drops < 0 && s.outcome != loadgen.Failed {
			s.barrier = op.Number
		}
	case op.Key == 0:
		if how.Value = v.value; s.barrier > 0 {
			s.reads++
		}
	case v.current:
		how.Value = s.barrier
	default:
		how.Value = 60 // an earlier run's barrier
	}
	c.replies = append(c.replies, func() { c.w.Complete(id, how) })
	return true
}

// The last acknowledged write is 109, and 110 had no reply.
func TestBarrierTellsLossFromLag(t *testing.T) {
	type views = func(*localStore, int, uint64) view
	right := view{109, true}
	all := func(v view) views { return func(*localStore, int, uint64) view { return v } }
	one := func(which int, v view, until time.Duration) views {
		return func(s *localStore, node int, _ uint64) view {
			if node == which && time.Since(s.began) < until {
				return v
			}
			return right
		}
	}
	// replays shows the barrier, restarts before each of some reads of the key, and catches up at once.
	replays := func(values ...uint64) views {
		return func(s *localStore, _ int, _ uint64) view {
			if round := s.reads / 3; round < len(values) {
				return view{values[round], true}
			}
			return right
		}
	}
	const lost, passes, suspect = proof.Lost, proof.ReadBack, proof.Suspected
	for name, tc := range map[string]struct {
		store         localStore
		foreign       bool
		seen          uint64 // by a local read before the writes
		writes, text  string
		replicas      string
		writesNothing bool
	}{
		"correct":                  {store: localStore{view: all(right)}, writes: passes, replicas: passes, writesNothing: true},
		"late unknown write":       {store: localStore{view: all(view{110, true})}, writes: passes, writesNothing: true},
		"all data is gone":         {store: localStore{view: all(view{0, true})}, writes: lost, text: "at least 9 writes"},
		"replaced value":           {store: localStore{view: all(view{108, true})}, writes: lost, text: "at least 1 writes"},
		"one follower lost it":     {store: localStore{view: one(3, view{108, true}, time.Hour)}, writes: lost, text: "node 3 shows"},
		"barriers are lost too":    {store: localStore{view: all(view{0, true}), drops: 3}, writes: lost},
		"barrier without a reply":  {store: localStore{view: all(view{0, true}), outcome: loadgen.Unknown}, writes: lost},
		"no Pinner":                {store: localStore{view: all(view{0, true}), unmodified: unmodified{noPin: true}}, writes: lost, text: "the leader shows"},
		"back to an earlier run":   {store: localStore{view: all(view{50, true})}, seen: 50, writes: lost},
		"perhaps a late write":     {store: localStore{view: all(view{50, true})}, writes: suspect},
		"barrier is refused":       {store: localStore{view: all(view{0, true}), outcome: loadgen.Failed}, writes: suspect},
		"existing cluster":         {store: localStore{view: all(view{0, true})}, foreign: true, writes: suspect, writesNothing: true},
		"all lag":                  {store: localStore{view: all(view{105, false})}, writes: suspect},
		"follower lags":            {store: localStore{view: one(3, view{105, false}, time.Hour)}, writes: passes, replicas: suspect},
		"follower catches up late": {store: localStore{view: one(3, view{0, false}, 35*time.Second)}, writes: passes, replicas: passes},
		"leader catches up late":   {store: localStore{view: one(1, view{0, false}, 35*time.Second)}, writes: passes, replicas: passes},
		"restarts twice":           {store: localStore{view: replays(0, 0)}, writes: passes},
		"restarts and advances":    {store: localStore{view: replays(101, 102, 103, 104, 105)}, writes: passes},
		"only an unknown differs":  {store: localStore{view: one(3, view{110, true}, time.Hour)}, writes: passes, replicas: suspect},
	} {
		synctest.Test(t, func(t *testing.T) {
			h, run := writes(), &record.Run{Cluster: record.Cluster{Foreign: tc.foreign}}
			if tc.store.began = time.Now(); tc.seen > 0 {
				h.Ops = append(h.Ops, history.Op{Kind: history.StaleRead, Value: tc.seen})
			}
			r := Check(t.Context(), &tc.store, h, run, Options{Levels: bothLevels[1:], Thorough: true, Inspect: true})
			if r.Writes.Code != tc.writes || (r.State == record.Violated) != (tc.writes == lost) || !strings.Contains(r.Writes.Text, tc.text) ||
				tc.replicas != "" && r.Replicas.Code != tc.replicas || tc.writesNothing && tc.store.barrier > 0 || strings.Contains(r.Text, "CHECK_READS") {
				t.Errorf("%s: %+v", name, r)
			}
			if Excuse(&r.Proof, h, 0, "in memory"); r.State == record.Violated {
				t.Errorf("%s: not excused: %+v", name, r)
			}
		})
	}
}

// A node that is behind at either read of the barrier has lost nothing, however often that happens.
func TestBarrierIsReadBeforeAndAfter(t *testing.T) {
	for _, after := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			afterKey := map[int]bool{}
			s := &localStore{view: func(_ *localStore, node int, key uint64) view {
				defer func() { afterKey[node] = key == 0 }()
				return view{105, afterKey[node] == after}
			}}
			if r := Check(t.Context(), s, writes(), newRun(), Options{Levels: bothLevels[1:]}); r.Writes.Code != proof.Suspected || s.barrier == 0 {
				t.Errorf("shown only after the key: %t: %+v", after, r)
			}
		})
	}
}
