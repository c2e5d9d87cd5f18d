package guarantees

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
)

// generate returns the events of each revision of a correct store. Each has two keys.
func generate(rng *rand.Rand, revisions int) [][]Event {
	log, live := make([][]Event, revisions+1), map[string]Change{}
	for r := 1; r <= revisions; r++ {
		for _, k := range rng.Perm(5)[:2] {
			key := fmt.Sprint("/", k+r/50)
			prev, exists := live[key]
			x := Change{Key: key, Revision: int64(r), Value: rng.Uint64(), Version: prev.Version + 1, Created: int64(r)}
			if exists {
				x.Created = prev.Created
			}
			if live[key] = x; exists && rng.IntN(3) == 0 {
				x = Change{Key: key, Revision: int64(r), Deleted: true}
				delete(live, key)
			}
			log[r] = append(log[r], Event{x, prev})
		}
	}
	return log
}

// observe interleaves at random some steps, correct watches, and the acknowledgements of most
// writes in any order. One watch covers the whole log.
func observe(c *Checker, rng *rand.Rand, log [][]Event, watches int, steps ...func()) {
	var acks []func()
	for _, r := range rng.Perm(len(log) - 1)[len(log)/5:] {
		acks = append(acks, func() { c.Wrote(1, Mark{}, log[r+1][0].Change, log[r+1][1].Change) })
	}
	clients := [][]func(){steps, acks}
	for i := range watches {
		start := 1 + min(i, 1)*rng.IntN(len(log)-1)
		w := c.Watch(1+i%3, "/", int64(start))
		var responses []func()
		for next := start; next < len(log); {
			from, to := next, min(len(log), next+rng.IntN(4))
			if next = to; from == to {
				responses = append(responses, func() { w.Progress(int64(to - 1)) })
			} else {
				responses = append(responses, func() { w.Events(slices.Concat(log[from:to]...)) })
			}
		}
		clients = append(clients, append(responses, w.Close))
	}
	for len(clients) > 0 {
		if i := rng.IntN(len(clients)); len(clients[i]) == 0 {
			clients = slices.Delete(clients, i, i+1)
		} else {
			clients[i][0]()
			clients[i] = clients[i][1:]
		}
	}
}

func TestCorrectStorePassesInBoundedMemory(t *testing.T) {
	for seed := range uint64(40) {
		rng, c := rand.New(rand.NewPCG(seed, 0)), newChecker()
		c.limit = 4 << (seed % 10)
		observe(c, rng, generate(rng, 300), 1+int(seed%8*10))
		if n, got := c.Result(func(int64) bool { return true }); len(got) > 0 || n.Events < 600 {
			t.Fatalf("seed %d: %+v, %+v", seed, n, got)
		}
		if len(c.entries) > c.limit || len(c.newest) > len(c.entries) || len(c.open) > 0 || len(c.closed) > keptClosed {
			t.Fatalf("seed %d: it keeps %d changes of %d keys, and %d watches", seed, len(c.entries), len(c.newest), len(c.open)+len(c.closed))
		}
	}
}

func TestPlantedFaults(t *testing.T) {
	send := func(w *Watch, revisions ...[]Event) { w.Events(slices.Concat(revisions...)) }
	// The watch starts at the revision of log[1].
	for want, plant := range map[Guarantee]func(w *Watch, log [][]Event){
		Ordered:       func(w *Watch, log [][]Event) { send(w, log[2], log[1]) },
		Unique:        func(w *Watch, log [][]Event) { send(w, log[1:3]...); send(w, log[2]) },
		Reliable:      func(w *Watch, log [][]Event) { send(w, log[1]); send(w, log[3]) },
		Atomic:        func(w *Watch, log [][]Event) { send(w, log[1], log[2][1:]) },
		Resumable:     func(w *Watch, log [][]Event) { send(w, log[2]) },
		Bookmarkable:  func(w *Watch, log [][]Event) { send(w, log[1]); w.Progress(w.start + 1) },
		StartRevision: func(w *Watch, log [][]Event) { send(w, log[:2]...) },
		StartProgress: func(w *Watch, _ [][]Event) { w.Progress(w.start - 2) },
		SameEvent: func(w *Watch, log [][]Event) {
			events := slices.Clone(log[1])
			events[0].Value++
			send(w, events)
		},
		PrevKV: func(w *Watch, log [][]Event) {
			events := slices.Concat(log[1:]...)
			events[slices.IndexFunc(events, func(e Event) bool { return e.Prev.Revision >= w.start })].Prev.Value++
			send(w, events)
		},
		Revisions: func(w *Watch, _ [][]Event) { w.c.Wrote(3, Mark{}, put("other", w.start)) },
	} {
		for seed := range uint64(25) {
			rng, c := rand.New(rand.NewPCG(seed, 1)), newChecker()
			log, start := generate(rng, 60), 2+rng.IntN(40)
			wait := slices.Repeat([]func(){func() {}}, rng.IntN(60))
			observe(c, rng, log, 2, append(wait, func() { plant(c.Watch(3, "/", int64(start)), log[start-1:]) })...)
			if got := broken(c, 0); !slices.Contains(got, want) {
				t.Errorf("seed %d: got %q, want %q", seed, got, want)
			}
		}
	}
}
