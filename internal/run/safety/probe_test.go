package safety

import (
	"maps"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"raftrig/loadgen"
	"raftrig/record/history"
)

// store is a three-node register store in virtual time. Node 1 leads for a second, is then
// paused for six, and node 2 leads from the third second on.
type store struct {
	loadgen.System
	began  time.Time
	values map[uint64]uint64
	frozen map[uint64]uint64 // node 1's state when it was paused
	stale  bool              // on waking, node 1 answers the waiting reads from frozen
}

type storeClient struct {
	loadgen.Client
	*store
	w       loadgen.Wiring
	node    int
	waiting map[uint32]loadgen.Operation
}

func (s *store) Dial(w loadgen.Wiring) (loadgen.Client, error) {
	c := &storeClient{store: s, w: w, waiting: map[uint32]loadgen.Operation{}}
	return loadgen.DeclareClient(c, loadgen.ClientCapabilities{Pinner: c}), nil
}

func (c *storeClient) Pin(node int) { c.node = node }
func (c *storeClient) Ready() bool  { return true }
func (c *storeClient) Flush()       {}

func (c *storeClient) Submit(id uint32, op loadgen.Operation) bool {
	c.waiting[id] = op
	return true
}

func (c *storeClient) Poll() int {
	at := time.Since(c.began)
	if c.node == 1 && at >= time.Second && at < 7*time.Second {
		return 0
	}
	for id, op := range c.waiting {
		how := loadgen.Completion{Outcome: loadgen.Failed}
		switch leads := c.node == 1 && at < time.Second || c.node == 2 && at >= 3*time.Second; {
		case leads && op.Kind == loadgen.Write:
			c.values[op.Key], how.Outcome = op.Number, loadgen.OK
			if c.node == 1 {
				c.frozen = maps.Clone(c.values)
			}
		case leads:
			how = loadgen.Completion{Value: c.values[op.Key]}
		case c.node == 3 && op.Kind == loadgen.Write:
			how.Outcome = loadgen.Unknown
		case c.node == 1 && c.stale && op.Kind == loadgen.Read:
			how = loadgen.Completion{Value: c.frozen[op.Key]}
		}
		c.w.Complete(id, how)
	}
	clear(c.waiting)
	c.stale = c.stale && (c.node != 1 || at < time.Second)
	return 0
}

func (c *storeClient) Close() error {
	for id := range c.waiting {
		c.w.Complete(id, loadgen.Completion{Outcome: loadgen.Unknown})
	}
	return nil
}

// The probe finds a paused leader that answers stale reads for one instant only, even when
// no key of the run is sampled. It accuses no correct store, and adds few unknown writes
// although node 3 never gives a definite answer.
func TestProbe(t *testing.T) {
	for seed := range uint64(20) {
		for _, stale := range []bool{false, true} {
			synctest.Test(t, func(t *testing.T) {
				s := &store{began: time.Now(), values: map[uint64]uint64{}, stale: stale}
				p, err := NewProbe(s, 3, loadgen.Config{Keys: 1000, Size: 64, First: 1 << 24, Seed: seed})
				if err != nil {
					t.Fatal(err)
				}
				p.Start(s.began)
				time.Sleep(10 * time.Second)
				h := &history.History{Header: history.Header{First: 1 << 24, Keys: 1000, Thin: history.None}}
				p.Finish(h)
				keys, v := h.Check()
				if (v != nil) != stale || stale && !strings.HasSuffix(v.Why, "in a read on node 1") {
					t.Errorf("seed %d, stale %t: %v", seed, stale, v)
				}
				if keys != ProbeKeys || !h.Has(1001) || h.Has(1002) || h.Acked.Len() < 100 || h.Acked.Len() != h.Probe.Acked || h.Unknown.Len() > 10 || h.Probe.Reads+h.Probe.Writes != len(h.Ops) {
					t.Errorf("seed %d: %d keys, %d acknowledged, %d unknown, %+v", seed, keys, h.Acked.Len(), h.Unknown.Len(), h.Probe)
				}
			})
		}
	}
}
