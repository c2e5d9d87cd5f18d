package observe

import (
	"context"
	"slices"
	"sync"
	"time"

	"raftrig/internal/results/signals"
)

const (
	// pingEvery is prime, like pauseEvery.
	pingEvery = 173 * time.Millisecond
	// pingTimeout is the longest pause that is measured. It must exceed any election timeout.
	pingTimeout = time.Minute
	// maxReplies bounds those that are kept of one node between readings.
	maxReplies = 64
	// delayStep is the least time between two checks of the observer's own delay.
	delayStep = 2 * time.Millisecond
)

// Replies reports the longest and the median reply time of several requests per second. That reveals
// the pauses of nodes whose processes cannot be seen. Node 0 has the observer's own share of them.
func Replies(send func(ctx context.Context, node int) time.Duration, nodes []int) signals.Source {
	return &replies{send: send, nodes: nodes, took: map[int][]time.Duration{}}
}

type replies struct {
	send    func(ctx context.Context, node int) time.Duration // one ping
	nodes   []int
	stop    context.CancelFunc
	pinging sync.WaitGroup
	out     batch

	mu    sync.Mutex
	took  map[int][]time.Duration
	delay time.Duration // the observer's longest
}

func (r *replies) Observe(ctx context.Context) ([]signals.Sample, []string) {
	r.mu.Lock() // before the first pings, so that the first reading has none of them
	defer r.mu.Unlock()
	if r.stop == nil {
		ctx, r.stop = context.WithCancel(context.WithoutCancel(ctx))
		for _, node := range r.nodes {
			r.pinging.Go(func() { r.ping(ctx, node) })
		}
	}
	r.out = r.out[:0]
	for node, took := range r.took {
		if len(took) > 0 {
			slices.Sort(took)
			r.out.add(signals.ReplyTime, node, took[len(took)-1].Seconds())
			r.out.add(signals.UsualReplyTime, node, took[(len(took)-1)/2].Seconds())
			r.took[node] = took[:0]
		}
	}
	if len(r.out) > 0 {
		r.out.add(signals.ReplyTime, 0, r.delay.Seconds())
	}
	r.delay = 0
	return r.out, nil
}

func (r *replies) ping(ctx context.Context, node int) {
	var own delayMeter
	var fastest time.Duration
	for next := time.Now(); !finished(ctx.Done(), next); {
		next = time.Now().Add(pingEvery)
		bounded, cancel := context.WithTimeout(ctx, pingTimeout)
		own.start(fastest)
		took := r.send(bounded, node)
		delay := own.stop()
		if cancel(); took <= 0 {
			continue
		}
		if fastest == 0 || took < fastest {
			fastest = took
		}
		r.mu.Lock()
		if len(r.took[node]) < maxReplies {
			r.took[node] = append(r.took[node], took)
		}
		r.delay = max(r.delay, min(delay, took))
		r.mu.Unlock()
	}
}

func (r *replies) close() {
	if r.stop != nil {
		r.stop()
		r.pinging.Wait()
	}
}

// delayMeter measures how late this process's timers fire while it waits for a reply. It wakes
// nothing unless the reply is late.
type delayMeter struct {
	mu         sync.Mutex
	timer      *time.Timer
	began, due time.Time // due is zero while it is stopped
	longest    time.Duration
}

func (m *delayMeter) start(expected time.Duration) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.began, m.longest = time.Now(), 0
	m.arm(expected + delayStep)
}

func (m *delayMeter) arm(after time.Duration) {
	if m.due = time.Now().Add(after); m.timer == nil {
		m.timer = time.AfterFunc(after, m.check)
	} else {
		m.timer.Reset(after)
	}
}

func (m *delayMeter) check() {
	m.mu.Lock()
	defer m.mu.Unlock()
	if !m.due.IsZero() {
		m.longest = max(m.longest, time.Since(m.due))
		m.arm(max(delayStep, time.Since(m.began)/8))
	}
}

func (m *delayMeter) stop() time.Duration {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.timer.Stop()
	m.longest, m.due = max(m.longest, time.Since(m.due)), time.Time{}
	return m.longest
}
