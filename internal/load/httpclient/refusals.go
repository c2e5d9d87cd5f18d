package httpclient

import (
	"sync"
	"sync/atomic"

	"raftrig/loadgen"
)

// maxRefusals bounds the writes that count as not applied. Further ones are unknown.
const maxRefusals = 1 << 20

// refusals holds HTTP_NOT_APPLIED against what is read. The safety check would blame the server
// for a value whose write had failed, but only the description says that it had.
type refusals struct {
	any     atomic.Bool // reads take no lock until a write is refused
	mu      sync.Mutex
	numbers map[uint64]bool
	// read has recent values, by their low bits, because a read may overtake the write's reply.
	read [1 << 16]atomic.Uint64
}

func errApplied() error {
	return loadgen.Usagef("HTTP_NOT_APPLIED: a write got such a reply, but its value was read: remove that reply from the variable")
}

// add returns the outcome of a write whose reply matches HTTP_NOT_APPLIED.
func (r *refusals) add(number uint64) (loadgen.Outcome, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.any.Store(true)
	switch {
	case r.read[uint16(number)].Load() == number:
		return loadgen.Unknown, errApplied()
	case len(r.numbers) >= maxRefusals:
		return loadgen.Unknown, nil
	}
	r.numbers[number] = true
	return loadgen.Failed, nil
}

// checkRead fails for the value of a refused write. r may be nil.
func (r *refusals) checkRead(number uint64) error {
	if r == nil || number == 0 {
		return nil
	}
	if r.read[uint16(number)].Store(number); !r.any.Load() {
		return nil
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.numbers[number] {
		return errApplied()
	}
	return nil
}
