package loadgen

import (
	"strings"
	"sync"
	"testing"
	"time"

	"raftrig/record/history"
)

// register is a system of one map, which all lanes share, and which can be made
// faulty.
type register struct {
	mu     sync.Mutex
	values map[uint64]uint64
	writes int
	// loses every so-manieth write, and answers every so-manieth read from before.
	loses, stale int
	before       map[uint64]uint64
}

func (r *register) do(op Operation) (value uint64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.writes++
	if op.Kind == Read {
		if r.stale > 0 && r.writes%r.stale == 0 {
			return r.before[op.Key]
		}
		return r.values[op.Key]
	}
	if r.loses == 0 || r.writes%r.loses != 0 {
		r.before[op.Key] = r.values[op.Key]
		r.values[op.Key] = op.Number
	}
	return 0
}

type registerClient struct {
	null
	system *register
}

func (c *registerClient) Submit(id uint32, op Operation) bool {
	value := c.system.do(op)
	// Lanes have to see time pass, or all that they do is side by side.
	c.w.Complete(id, Completion{At: c.w.Clock.Now(), Value: value})
	return true
}

func TestHistoryTellsAFaultySystem(t *testing.T) {
	for _, c := range []struct {
		name         string
		loses, stale int
		want         string
	}{
		{"correct", 0, 0, ", linearizable"},
		{"loses writes", 1000, 0, "reappeared after"},
		{"stale reads", 0, 1000, "reappeared after"},
	} {
		t.Run(c.name, func(t *testing.T) {
			cfg := short(Closed, 2)
			cfg.Keys, cfg.Reads, cfg.Size, cfg.First = 100, 0.5, 8, 9<<34
			system := &register{values: map[uint64]uint64{}, before: map[uint64]uint64{}, loses: c.loses, stale: c.stale}
			rig, err := New(cfg, func(w Wiring) (Client, error) {
				return &registerClient{null{w: w}, system}, nil
			}, Options{})
			if err != nil {
				t.Fatal(err)
			}
			res, err := rig.Run()
			if err != nil {
				t.Fatal(err)
			}
			h := res.History
			keys, v := h.Check()
			if got := h.Verdict(keys, v); !strings.Contains(got, c.want) {
				t.Errorf("%s, want %s", got, c.want)
			}
			if int64(h.Acked.Len()) > res.Run.AckedTotal || h.Acked.Len() == 0 || h.Unknown.Len() > 0 {
				t.Errorf("%d writes acknowledged, %d unknown, %d requests", h.Acked.Len(), h.Unknown.Len(), res.Run.AckedTotal)
			}
		})
	}
}

// disorderly tells the order of writes, and once a place that was long taken.
type disorderly struct {
	null
	writes, wrong uint64
}

func (c *disorderly) Submit(id uint32, op Operation) bool {
	c.writes++
	place := c.writes
	if place == c.wrong {
		place /= 2
	}
	c.w.Complete(id, Completion{At: c.w.Clock.Now(), Order: place})
	return true
}

func TestHistoryTellsDisorder(t *testing.T) {
	for wrong, want := range map[uint64]string{0: "", 100: "a write was committed at position 50, but was sent after position 99 had been acknowledged"} {
		cfg := short(Closed, 1)
		rig, err := New(cfg, func(w Wiring) (Client, error) { return &disorderly{null: null{w: w}, wrong: wrong}, nil }, Options{})
		if err != nil {
			t.Fatal(err)
		}
		res, err := rig.Run()
		if err != nil {
			t.Fatal(err)
		}
		if res.History.Disorder != want {
			t.Errorf("%q, want %q", res.History.Disorder, want)
		}
	}
}

// A run that does more than there is room for keeps all of fewer keys, and uses the
// room.
func TestWitnessFits(t *testing.T) {
	for _, rate := range []int64{1000, 30_000, 400_000} {
		cfg := Config{Lanes: 1, Measure: 30 * time.Second, Keys: 10_000}
		w := newWitness(cfg)
		gap := second / rate
		perKey := map[uint32]int{}
		for i := range rate * 30 {
			s := slot{number: uint64(i) + 1, key: uint32(i*7919) % 10_000}
			perKey[s.key]++
			w.note(&s, &Completion{}, i*gap, i*gap+1)
		}
		noted := map[uint32]int{}
		for _, op := range w.ops {
			if history.Sampled(uint64(op.Key), w.thin) {
				noted[op.Key]++
			}
		}
		total := 0
		for key, n := range noted {
			if total += n; n != perKey[key] {
				t.Fatalf("%d/s: key %d has %d operations of %d", rate, key, n, perKey[key])
			}
		}
		if total < min(int(rate)*30, historyOps/8) {
			t.Errorf("%d/s: %d operations on %d keys, though there is room for %d", rate, total, len(noted), historyOps)
		}
	}
}
