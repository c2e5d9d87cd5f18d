// Package preload fills a cluster's state before a run by writing every key once.
package preload

import (
	"context"
	"fmt"
	"time"

	"raftrig/loadgen"
	"raftrig/record"
)

const (
	// Pipelined is how many writes are outstanding where they share a connection, which fills
	// the libraries' batches. More would add little speed and could leave a follower behind the
	// compacted log.
	Pipelined = 2000
	// Gentle is for a connection per write, and for a cluster that others use.
	Gentle = 256
	// At most about maxBytes are outstanding.
	maxBytes = 8 << 20
	// patience is how long the cluster may acknowledge nothing.
	patience = 30 * time.Second
	// retryAfter is the pause after a write that was not acknowledged.
	retryAfter = 50 * time.Millisecond
)

// Run writes a value to each of c.Keys keys, numbering the writes from c.First+1. It
// has at most maxSlots outstanding, repeats a write until it is acknowledged, and calls
// progress about once a second.
func Run(ctx context.Context, dial func(loadgen.Wiring) (loadgen.Client, error), c loadgen.Config, maxSlots int, progress func(written int64)) error {
	slots := max(1, min(maxSlots, maxBytes/(c.MeanSize()+1), int(c.Keys)))
	w := &writer{clock: loadgen.NewSystemClock(), number: c.First, keys: make([]uint64, slots)}
	for id := range uint32(slots) {
		w.keys[id] = w.next
		w.next++
		w.pending = append(w.pending, id)
	}
	var failure error
	var event string
	client, err := dial(loadgen.Wiring{
		Lanes: 1, Slots: slots, Size: c.Size, Sizes: c.Sizes, Keys: c.Keys, Consistency: c.Consistency, Foreign: c.Foreign, Clock: w.clock,
		Workload: c.Workload,
		Complete: func(id uint32, how loadgen.Completion) { w.completed(id, how, uint64(c.Keys)) },
		Event:    func(e record.Event) { event = "; last event: " + e.String() },
		Fail:     func(err error) { failure = err },
	})
	if err != nil {
		return fmt.Errorf("preload: %w", err)
	}
	defer client.Close()
	for reportAt := int64(time.Second); w.written < c.Keys; {
		now := w.clock.Now()
		switch {
		case ctx.Err() != nil:
			return ctx.Err()
		case failure != nil:
			return fmt.Errorf("preload: %w", failure)
		case now-w.ackedAt > int64(patience):
			return fmt.Errorf("preload: no write was acknowledged for %v, after %d of %d keys%s: see the servers' logs, or lower KEYS or SIZE", patience, w.written, c.Keys, event)
		case now >= reportAt:
			progress(w.written)
			reportAt = now + int64(time.Second)
		}
		if now >= w.resumeAt {
			w.submit(client)
		}
		client.Wait(now + int64(10*time.Millisecond))
	}
	return nil
}

// writer tracks which key each slot writes.
type writer struct {
	clock   loadgen.Clock
	keys    []uint64 // by slot
	pending []uint32 // slots whose write is yet to be submitted
	next    uint64   // the first key that no slot has had
	number  uint64   // of the last write
	written int64

	ackedAt, resumeAt int64
}

func (w *writer) submit(client loadgen.Client) {
	defer client.Flush()
	for n := len(w.pending); n > 0 && client.Ready(); n-- {
		id := w.pending[0]
		if !client.Submit(id, loadgen.Operation{Kind: loadgen.Write, Key: w.keys[id], Number: w.number + 1}) {
			return
		}
		w.pending, w.number = w.pending[1:], w.number+1
	}
}

func (w *writer) completed(id uint32, how loadgen.Completion, keys uint64) {
	if how.Outcome != loadgen.OK {
		w.pending, w.resumeAt = append(w.pending, id), w.clock.Now()+int64(retryAfter)
		return
	}
	w.written, w.ackedAt = w.written+1, w.clock.Now()
	if w.next < keys {
		w.keys[id], w.pending = w.next, append(w.pending, id)
		w.next++
	}
}
