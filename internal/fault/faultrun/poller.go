package faultrun

import (
	"context"
	"errors"
	"time"

	"raftrig/internal/cluster"
	"raftrig/internal/fault"
	"raftrig/loadgen"
)

const (
	// The time between polls is the resolution of an election's time. Otherwise it is long enough not
	// to keep the nodes busy, and grows with the number of Raft groups.
	electionPollPeriod = 5 * time.Millisecond
	pollPeriod         = 100 * time.Millisecond
	pollPeriodPerGroup = 250 * time.Microsecond

	// How long a poll waits for nodes that do not answer: at least, during an election; normally; and
	// where a wrong "no answer" would cost more than the wait.
	electionPollTimeout = 25 * time.Millisecond
	pollTimeout         = 500 * time.Millisecond
	longPollTimeout     = 2 * time.Second

	// maxOverlappingPolls bounds those that are under way during an election.
	maxOverlappingPolls = 16
)

// statusClient asks the current members for their status. It is safe for concurrent use, and blocks.
type statusClient struct {
	system loadgen.System
	roster *Roster
	watch  *MemberWatch
}

func (s *statusClient) poll(ctx context.Context) []loadgen.NodeStatus {
	c := cluster.Cluster{System: s.system, Members: s.roster.Members, OnStatus: s.watch.Note}
	return c.Status(loadgen.Polling(ctx))
}

func (s *statusClient) pollWithin(ctx context.Context, timeout time.Duration) []loadgen.NodeStatus {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	return s.poll(ctx)
}

// poller decides when the nodes are polled during the script, and with which timeout.
type poller struct {
	loop     *eventLoop
	status   *statusClient
	timeline *timeline
	limits   *limits
	roster   *Roster
	view     *clusterView
	steady   *steadyState
	baseline *baseline
	// deliver is given each answer, with the time at which its poll began.
	deliver          func(at time.Duration, nodes []loadgen.NodeStatus)
	grouped, untimed bool

	cancel    context.CancelFunc // of the regular poll that is under way; nil if none is
	startedAt time.Duration      // when the last poll of either kind began
}

// pollIfDue starts the polls that are due.
func (p *poller) pollIfDue() {
	period, timeout := p.view.groups.pollPeriod(), p.limits.extend(pollTimeout)
	awaiting, overlap := p.timeline.awaitingElection(), false
	switch {
	case p.grouped: // the status of many groups is costly, and the probe times their outages
		timeout = p.limits.extend(longPollTimeout)
	case awaiting == nil || !p.timesElections():
	case awaiting.election.expected && awaiting.UndoneAtS == nil:
		period, timeout = electionPollPeriod, awaiting.election.pollTimeout
		overlap = timeout > electionPollTimeout
	case p.view.leaderless:
		period = electionPollPeriod
	}
	if p.cancel == nil && p.loop.due(p.view.polledAt+period) {
		p.startPoll(timeout)
	}
	// This also follows a new poll, because due sets the next wake-up.
	if overlap && p.cancel != nil && p.loop.due(p.startedAt+overlapPeriod(timeout)) {
		p.startOverlappingPoll(awaiting)
	}
}

// timesElections reports whether an election is worth frequent polls. Without a quorum, none can succeed.
func (p *poller) timesElections() bool {
	voters := p.roster.Voters()
	up := voters
	for _, e := range p.timeline.executions {
		if e.inEffect() && (e.kind().Kills() || e.kind() == fault.Pause) {
			up = fault.Without(up, e.Nodes)
		}
	}
	return 2*len(up) > len(voters) && !p.timeline.isDense() && !p.untimed
}

func (p *poller) startPoll(timeout time.Duration) {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	p.cancel, p.startedAt = cancel, p.loop.now()
	p.loop.spawn(func() func() {
		at := p.loop.now()
		nodes := p.status.poll(ctx)
		took := p.loop.now() - at
		return func() {
			if cluster.AllAnswer(nodes) {
				p.baseline.noteStatus(took)
			}
			if !errors.Is(ctx.Err(), context.Canceled) {
				p.deliver(at, nodes)
			}
			cancel()
			p.cancel = nil
		}
	})
}

// startOverlappingPoll looks only for the new leader while the regular poll still waits for the old
// one, so that a long timeout does not inflate the election's time.
func (p *poller) startOverlappingPoll(e *execution) {
	at, timeout := p.loop.now(), e.election.pollTimeout
	p.startedAt = at
	p.loop.due(at + overlapPeriod(timeout)) // wake for the next one
	p.loop.spawn(func() func() {
		nodes := p.status.pollWithin(context.Background(), timeout)
		return func() { e.noteElection(at, nodes) }
	})
}

// overlapPeriod is the time between overlapping polls with that timeout.
func overlapPeriod(timeout time.Duration) time.Duration {
	return max(electionPollTimeout, timeout/maxOverlappingPolls)
}

// disturb notes that something has been done to the nodes. Steady state has to be established anew,
// and the poll that is under way is discarded, because its answers may predate the change.
func (p *poller) disturb() {
	p.steady.disturbedAt = p.loop.now()
	if p.cancel != nil {
		p.cancel()
	}
}
