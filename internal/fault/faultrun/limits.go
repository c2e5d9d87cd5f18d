package faultrun

import (
	"cmp"
	"context"
	"sync/atomic"
	"time"

	"raftrig/internal/fault"
)

// These times are for a cluster without Delays and with a small state. Type limits extends them.
const (
	// Calm is how long a script waits for steady state: see Limit.
	Calm = time.Minute
	// Making is how long it may take to inject a fault, or to undo it.
	Making = 30 * time.Second

	// steadyPeriod is how long all must be well to count as steady state.
	steadyPeriod = 2 * time.Second
	// attemptTimeout bounds one request that may have to wait for an election.
	attemptTimeout = 10 * time.Second
	// startTime is how long nodes may take to start, before their election timeouts begin.
	startTime = 5 * time.Second
	// maxExtension bounds the further wait for nodes that are starved of CPU or still make progress.
	maxExtension = 3 * time.Minute
)

// probeRate is about the most writes per second that the probes add to one Raft group.
const probeRate = 100

// Limit is how long a script waits for steady state, for a node to return to service, or
// for a membership change, with a state of that size and without Delays.
func Limit(stateBytes int64) time.Duration { return Delays{}.Limit(stateBytes, 0, nil) }

// limits computes a run's time limits from the cluster's delays. It is safe for concurrent use.
type limits struct {
	declared        Delays
	stateBytes      int64
	rate            int64
	script          fault.Script
	electionTimeout time.Duration
	measuredStep    atomic.Int64 // a time.Duration; see baseline
}

// delays adds what the run has measured to the delays that it was given.
func (l *limits) delays() Delays {
	d := l.declared
	d.Step = max(d.Step, time.Duration(l.measuredStep.Load()))
	return d
}

// recovery is [Limit] for this cluster.
func (l *limits) recovery() time.Duration { return l.delays().Limit(l.stateBytes, l.rate, l.script) }

// operation is [Making] for this cluster. An operation may include a node's start and an election.
func (l *limits) operation() time.Duration { return Making + stepsPerRecovery*l.delays().Step/2 }

// operationContext bounds one operation on the hosts. The script's end does not cancel it, because
// a fault that is half injected could not be undone.
func (l *limits) operationContext() (context.Context, context.CancelFunc) {
	return context.WithTimeout(context.Background(), l.operation())
}

// coldStart is how long restarted nodes may take to have a leader, with a split vote or two.
func (l *limits) coldStart() time.Duration { return l.extend(startTime) + 3*l.electionTimeout }

// margin is how much later a healthy node or reply can be than without delays.
func (l *limits) margin() time.Duration { return stepsBehind * l.delays().Step }

// extend adapts a time limit that was written for a cluster without delays.
func (l *limits) extend(limit time.Duration) time.Duration { return limit + l.margin() }

// allowedLag is how many entries a healthy node can be behind the leader: those of the delays, and
// those of a tenth of a second, because the nodes do not answer at the same instant.
func (l *limits) allowedLag() uint64 {
	return uint64(l.rate/10+10) + uint64(float64(l.rate+probeRate)*l.margin().Seconds())
}

// baseline finds the quickest replies before the first step, and extends the limits by them. They show
// the delays that nobody declared, such as those of a real network, and are not inflated by a stall.
type baseline struct {
	timeline *timeline
	limits   *limits

	request, status time.Duration // 0 until one was measured
}

func (b *baseline) noteRequest(took time.Duration) { b.note(&b.request, took) }
func (b *baseline) noteStatus(took time.Duration)  { b.note(&b.status, took) }

func (b *baseline) note(quickest *time.Duration, took time.Duration) {
	// An exploratory run has too few replies to tell a delay from a stall.
	if b.timeline.hasBegun() || b.timeline.isExploratory() || took <= 0 {
		return
	}
	*quickest = min(cmp.Or(*quickest, took), took)
	b.limits.measuredStep.Store(int64(max(b.request, b.status)))
}
