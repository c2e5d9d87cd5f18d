package cluster

import (
	"context"
	"errors"
	"sync"
	"time"

	"raftrig/loadgen"
)

const (
	// PollTimeout is how long a node may take to report its status during a run.
	PollTimeout = time.Second
	// sourcePause is how long a Poller leaves the polling to a source that has just polled.
	sourcePause = 1500 * time.Millisecond
)

// Cheapest returns the cheapest status request of a system, and whether its answers are brief
// in the sense of [loadgen.Poller]. The request covers all hosts, members or not.
func Cheapest(sys loadgen.System) (request func(context.Context) []loadgen.NodeStatus, brief bool) {
	if p := loadgen.CapabilitiesOf(sys).Observation.Poller; p != nil {
		return withDeclared(p.Poll), true
	}
	return withDeclared(sys.Status), false
}

// Poller delivers the status of all hosts once per period, throughout a run.
//
// A source of signals needs the status too, at times of its own. So that the nodes are not asked
// twice, the Poller pauses while a source polls, and delivers that source's answers instead.
type Poller struct {
	period  time.Duration
	deliver func(began time.Time, nodes []loadgen.NodeStatus)
	// due is the request for a poll that is delivered, and extra for any other.
	due, extra func(context.Context) []loadgen.NodeStatus

	stop    context.CancelFunc
	stopped sync.WaitGroup

	mu         sync.Mutex
	lastDue    time.Time // when the last poll that was due began
	lastSource time.Time // when a source last polled
}

// NewPoller returns a Poller that does not poll by itself until Start is called. With complete,
// the delivered answers are never brief. deliver is given the time at which a request began, and
// may be called from several goroutines.
func NewPoller(sys loadgen.System, period time.Duration, complete bool, deliver func(began time.Time, nodes []loadgen.NodeStatus)) *Poller {
	p := &Poller{period: period, deliver: deliver, stop: func() {}}
	p.extra, _ = Cheapest(sys)
	if p.due = p.extra; complete {
		p.due = withDeclared(sys.Status)
	}
	return p
}

// Start polls in the background until Stop is called.
func (p *Poller) Start() {
	var ctx context.Context
	ctx, p.stop = context.WithCancel(context.Background())
	p.stopped.Go(func() {
		tick := time.NewTicker(p.period)
		defer tick.Stop()
		for {
			select {
			case <-ctx.Done():
				return
			case <-tick.C:
			}
			if p.claim(false) {
				p.poll(ctx, true)
			}
		}
	})
}

// Stop ends what Start began, and waits for it. It may be called again.
func (p *Poller) Stop() {
	p.stop()
	p.stopped.Wait()
}

// PollForSource asks the nodes now, and also delivers the answer if a poll is due.
func (p *Poller) PollForSource(ctx context.Context) []loadgen.NodeStatus {
	return p.poll(ctx, p.claim(true))
}

// Substitute is for a source that is about to read the status by its own means. If a poll is due,
// it returns the function to which the source must pass that status, and otherwise nil.
func (p *Poller) Substitute(ctx context.Context) func([]loadgen.NodeStatus) {
	began := time.Now()
	if !p.claim(true) {
		return nil
	}
	return func(nodes []loadgen.NodeStatus) { p.deliverUnlessCanceled(ctx, began, nodes) }
}

// claim reports whether a poll that begins now is due, and if so counts it. Two in quick
// succession would show no progress, which looks like a stall.
func (p *Poller) claim(bySource bool) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	now := time.Now()
	if bySource {
		p.lastSource = now
	}
	if !bySource && now.Sub(p.lastSource) < sourcePause || now.Sub(p.lastDue) < p.period-time.Second/4 {
		return false
	}
	p.lastDue = now
	return true
}

func (p *Poller) poll(ctx context.Context, isDue bool) []loadgen.NodeStatus {
	began := time.Now()
	bounded, cancel := context.WithTimeout(ctx, PollTimeout)
	defer cancel()
	if !isDue {
		return p.extra(loadgen.Polling(bounded))
	}
	nodes := p.due(loadgen.Polling(bounded))
	p.deliverUnlessCanceled(ctx, began, nodes)
	return nodes
}

// deliverUnlessCanceled drops an answer that the end of the run has cut short, because every node
// would seem to be down.
func (p *Poller) deliverUnlessCanceled(ctx context.Context, began time.Time, nodes []loadgen.NodeStatus) {
	if !errors.Is(ctx.Err(), context.Canceled) {
		p.deliver(began, nodes)
	}
}
