package loadgen

import (
	"math/rand/v2"
	"slices"
	"testing"
)

func TestDequeAgreesWithASlice(t *testing.T) {
	for _, capacity := range []int{1, 2, 5} {
		d, rng := newDeque(capacity), rand.New(rand.NewPCG(1, 2))
		var model []uint32
		for id := range uint32(1000) {
			var got, want uint32
			switch op := rng.IntN(4); {
			case op == 0 && len(model) < capacity:
				d.pushBack(id)
				model = append(model, id)
			case op == 1 && len(model) < capacity:
				d.pushFront(id)
				model = slices.Insert(model, 0, id)
			case op == 2 && len(model) > 0:
				got, want, model = d.popFront(), model[0], model[1:]
			case op == 3 && len(model) > 0:
				got, want, model = d.popBack(), model[len(model)-1], model[:len(model)-1]
			}
			if got != want || d.len() != len(model) {
				t.Fatalf("capacity %d, step %d: got id %d and length %d, want %d and %d", capacity, id, got, d.len(), want, len(model))
			}
		}
	}
}

// Reusing the last id would leave all connections but one idle under a light load.
func TestIDsRotateOnlyOverSharedConnections(t *testing.T) {
	for conns, want := range map[int]int{1: 1, 2: 4, 4: 1} {
		o := newOutstanding(Config{Mode: Open, Lanes: 1, MaxInflight: 4, Conns: conns}, 0)
		used := map[uint32]bool{}
		for range 8 {
			id := o.add(0, measure)
			used[id] = true
			o.release(id)
		}
		if len(used) != want {
			t.Errorf("CONNS=%d: got %d different ids, want %d", conns, len(used), want)
		}
	}
}

func TestOnlyAnAcceptedRequestIsInFlight(t *testing.T) {
	o := newOutstanding(Config{Mode: Open, Lanes: 1, MaxInflight: 3}, 0)
	unsent, accepted := o.add(0, measure), o.add(0, measure)
	o.slot(accepted).state = slotInFlight
	const free, unknown = 2, 3
	for id, want := range map[uint32]bool{unsent: false, accepted: true, free: false, unknown: false} {
		if got := o.inFlight(id) != nil; got != want {
			t.Errorf("id %d in flight: got %t, want %t", id, got, want)
		}
	}
}
