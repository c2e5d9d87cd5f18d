package observe

import (
	"context"
	"sync"
	"time"

	"raftrig/internal/load/optional"
	"raftrig/internal/results/signals"
)

const (
	// pingEvery is prime, like pauseEvery.
	pingEvery = 173 * time.Millisecond
	// pingTimeout is the longest pause that is measured. It must exceed any election timeout.
	pingTimeout = time.Minute
)

// Replies reports the longest reply time of several requests per second. That reveals the pauses
// of nodes whose processes cannot be seen.
func Replies(p optional.Pinger, nodes []int) signals.Source {
	return &replies{pinger: p, nodes: nodes, longest: map[int]time.Duration{}}
}

type replies struct {
	pinger  optional.Pinger
	nodes   []int
	stop    context.CancelFunc
	pinging sync.WaitGroup
	out     batch

	mu      sync.Mutex
	longest map[int]time.Duration
}

func (r *replies) Observe(ctx context.Context) ([]signals.Sample, []string) {
	if r.stop == nil {
		ctx, r.stop = context.WithCancel(context.WithoutCancel(ctx))
		for _, node := range r.nodes {
			r.pinging.Go(func() { r.ping(ctx, node) })
		}
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.out = r.out[:0]
	for node, took := range r.longest {
		r.out.add(signals.ReplyTime, node, took.Seconds())
	}
	clear(r.longest)
	return r.out, nil
}

func (r *replies) ping(ctx context.Context, node int) {
	for next := time.Now(); !finished(ctx.Done(), next); {
		next = time.Now().Add(pingEvery)
		bounded, cancel := context.WithTimeout(ctx, pingTimeout)
		took := r.pinger.Ping(bounded, node)
		if cancel(); took > 0 {
			r.mu.Lock()
			r.longest[node] = max(r.longest[node], took)
			r.mu.Unlock()
		}
	}
}

func (r *replies) close() {
	if r.stop != nil {
		r.stop()
		r.pinging.Wait()
	}
}
