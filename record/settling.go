package record

// Settling describes how the warm-up of a run ended.
type Settling struct {
	// Awaited means that the warm-up was to last until the cluster had settled, and at least
	// for LeastS. Knobs.WarmupS is how long it took.
	Awaited bool    `json:"awaited,omitempty"`
	LeastS  float64 `json:"least_s,omitempty"`
	// Unsettled is what was still changing when such a warm-up reached its limit.
	Unsettled string `json:"unsettled,omitempty"`
	// GrownBytes is the largest growth of a node's anonymous memory within the measured window, and
	// Node is that node. Both are 0 if none grew, or if the servers' processes are not known.
	GrownBytes int64 `json:"grown_bytes,omitempty"`
	Node       int   `json:"node,omitempty"`
	// Filling means that a fixed warm-up ended while memory was growing, and that Node compacts its
	// log, so that it does not grow by design.
	Filling bool `json:"filling,omitempty"`
}

func (r *Run) awaited() bool { return r.Settling != nil && r.Settling.Awaited }

// askedWarmupS is the run's WARMUP. How much longer its cluster took to settle is a result, in which
// runs with equal settings differ.
func (r *Run) askedWarmupS() float64 {
	if r.awaited() {
		return r.Settling.LeastS
	}
	return r.Knobs.WarmupS
}
