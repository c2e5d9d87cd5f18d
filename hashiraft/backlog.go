package hashiraft

import (
	"errors"
	"slices"
	"sync"

	"raftrig/gateway"
	"raftrig/gateway/serve"
)

// A backlog rejects further proposals once it holds so many, or so many bytes.
const maxBacklog, maxBacklogBytes = 1 << 15, 64 << 20

var errBacklog = errors.New("too many proposals wait for this group")

// backlog is a submitter that never waits, because one goroutine proposes to all groups, and Apply
// blocks while a group's disk does. It has a goroutine only while proposals wait.
type backlog struct {
	submitter
	feeder sync.WaitGroup

	mu               sync.Mutex
	waiting          serve.Ring[waiting] // the feeder runs unless it is empty, and is at its head
	proposals, bytes int
}

type waiting struct {
	batch []gateway.Proposal
	sink  gateway.Sink
	bytes int
}

// submit implements submitter.
func (b *backlog) submit(batch []gateway.Proposal, sink gateway.Sink, apply applyFunc) {
	w := waiting{batch: slices.Clone(batch), sink: sink}
	for _, p := range batch {
		w.bytes += len(p.Command)
	}
	b.mu.Lock()
	if b.proposals >= maxBacklog || b.bytes >= maxBacklogBytes {
		b.mu.Unlock()
		serve.Reject(batch, sink, errBacklog)
		return
	}
	defer b.mu.Unlock()
	if b.waiting.Empty() {
		b.feeder.Go(func() { b.feed(apply) })
	}
	b.waiting.Push(w)
	b.proposals, b.bytes = b.proposals+len(batch), b.bytes+w.bytes
}

func (b *backlog) feed(apply applyFunc) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for !b.waiting.Empty() {
		w := *b.waiting.At(b.waiting.Head)
		b.mu.Unlock()
		b.submitter.submit(w.batch, w.sink, apply)
		b.mu.Lock()
		b.waiting.Pop()
		b.proposals, b.bytes = b.proposals-len(w.batch), b.bytes-w.bytes
	}
}

// drain implements submitter. It rejects what the library has not seen.
func (b *backlog) drain(err error) {
	var unseen []waiting
	b.mu.Lock()
	for n := b.waiting.Head + 1; n < b.waiting.Tail; n++ {
		unseen = append(unseen, *b.waiting.At(n))
		b.waiting.At(n).batch = nil
	}
	b.mu.Unlock()
	for _, w := range unseen {
		serve.Reject(w.batch, w.sink, err)
	}
	b.feeder.Wait()
	b.submitter.drain(err)
}

// empty implements submitter.
func (b *backlog) empty() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.waiting.Empty() && b.submitter.empty()
}
