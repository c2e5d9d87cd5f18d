package loadgen

import "sync/atomic"

// halt is how other goroutines cut a run short. All lanes share it, and poll it without a lock.
// Its times are those of the lanes' clock, and never until they are set.
type halt struct {
	stop  atomic.Int64          // nothing is scheduled from here on
	abort atomic.Int64          // the drain ends here
	fault atomic.Pointer[error] // why a client ended the run
	// warmupSaved is by how many nanoseconds the window opens before Config.Warmup is over.
	warmupSaved atomic.Int64

	others []Other // the run's other clients, which end with this one
}

func newHalt(others []Other) *halt {
	h := &halt{others: others}
	h.stop.Store(never)
	h.abort.Store(never)
	return h
}

// end stops the sending at now, and with abort the drain too. It reports whether it was the first to stop it.
func (h *halt) end(now int64, abort bool) bool {
	first := h.stop.CompareAndSwap(never, now)
	if abort {
		h.abort.CompareAndSwap(never, now)
	}
	if first || abort {
		for _, o := range h.others {
			go o.Stop(abort) // the caller may be a lane, which must not block
		}
	}
	return first
}

// fail aborts the run. Only the first error counts.
func (h *halt) fail(now int64, err error) {
	if h.fault.CompareAndSwap(nil, &err) {
		h.end(now, true)
	}
}
