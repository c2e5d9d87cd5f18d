package faultrun

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"raftrig/internal/cluster"
	"raftrig/internal/fault"
	"raftrig/internal/system/wait"
	"raftrig/loadgen"
	"raftrig/record"
)

// changeTools is all that a change uses of its run. Each is safe for concurrent use.
type changeTools struct {
	loop       *eventLoop
	status     *statusClient
	hosts      *hosts
	requests   *requester
	limits     *limits
	roster     *Roster
	membership loadgen.Membership
	isCutOff   func(node, leader int) bool // timeline.isCutOff
}

// changeReports are how a change tells its run of its progress.
type changeReports struct {
	event   func(record.Event)
	leaving func(node int) // before the node's removal is requested
	// polled is given each poll, because the change's last one may be the only one to show a snapshot.
	polled func(at time.Duration, nodes []loadgen.NodeStatus)
}

// change carries out one add, remove or replace step. A worker owns it until the step is over. It
// trusts only the leader's configuration, and not that a request has succeeded.
type change struct {
	changeTools
	report            changeReports
	exempt, corrupted []int // of dataLoss, when the step began
	exploratory       bool  // see timeline.isExploratory
	// unmeasured is set in an exploratory script that waits for its changes, but does not time them.
	unmeasured bool

	began        time.Duration
	result       record.Membership
	waitingFor   string   // why the step is not complete yet
	culprit      int      // the node to blame if the step fails; 0 is the new member
	mayBeRemoved bool     // the removal was requested, and its outcome is unknown
	releaseGuard undoFunc // of the new member

	stopping sync.WaitGroup // for retire
	stopErr  error          // valid after stopping.Wait
}

// condition returns what a poll with a leader shows to be lacking, or "" if the wait is over.
type condition func(nodes []loadgen.NodeStatus, leader loadgen.NodeStatus) (lacking string)

// trafficMeter returns what a new member has received since its start.
type trafficMeter = func(context.Context) (fault.Traffic, error)

// plan chooses the nodes to add and remove, and refuses the step if the cluster would have no quorum.
// missesLeader is record.Fault.LeaderNotHit.
func (c *change) plan(ctx context.Context, step fault.Step, timeout time.Duration) (missesLeader bool, err error) {
	if c.membership.Reconfigurer == nil {
		return false, errors.New("the cluster's members cannot be changed")
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	leader, down := 0, slices.Clone(c.corrupted)
	err = c.await(ctx, func(nodes []loadgen.NodeStatus, l loadgen.NodeStatus) string {
		leader = l.Node
		for _, n := range nodes {
			if n.Err != nil {
				down = append(down, n.Node)
			}
		}
		return ""
	})
	if err != nil {
		return false, cluster.ErrNoLeader
	}
	f, err := step.Resolve(c.roster.Members(), c.roster.NonVoters(), leader)
	if err != nil {
		return false, err
	}
	if f.Kind.Removes() {
		c.result.Removed = f.Nodes[0]
		missesLeader = step.ByPosition() && c.result.Removed != leader
	}
	if f.Kind.Adds() {
		spares := c.roster.Spares()
		if len(spares) == 0 {
			return false, errors.New("no spare is left")
		}
		if limit := c.membership.MaxVoters; limit > 0 && len(c.roster.Voters()) >= limit {
			return false, fmt.Errorf("the cluster still has %d voters, which is the product's limit", limit)
		}
		c.result.Added = spares[0]
	}
	return missesLeader, fault.KeepsQuorum(c.roster.Voters(), down, c.result.Added, f.Nodes)
}

// carryOut makes the planned change, and completes the result.
func (c *change) carryOut(ctx context.Context) {
	traffic, err := c.reconfigure(ctx)
	switch {
	case err == nil:
		c.result.RedundantS = new((c.loop.now() - c.began).Seconds())
	case errors.Is(context.Cause(ctx), context.DeadlineExceeded):
		c.result.Failure, c.result.TimedOut = fmt.Sprintf("after the limit of %.0f s, %s", c.result.LimitS, c.waitingFor), true
	case ctx.Err() != nil:
		c.result.Failure = fmt.Sprintf("when the run ended after %.0f s, %s", (c.loop.now() - c.began).Seconds(), c.waitingFor)
	default:
		c.result.Failure = err.Error()
	}

	// The rest has its own time, because ctx may have ended.
	ctx, cancel := context.WithTimeout(context.Background(), c.limits.extend(attemptTimeout))
	defer cancel()
	if traffic != nil {
		c.noteTraffic(ctx, traffic)
	}
	c.cleanUp(ctx)
}

// reconfigure adds before it removes, so that redundancy never drops. traffic is nil unless a node was started.
func (c *change) reconfigure(ctx context.Context) (traffic trafficMeter, err error) {
	if c.result.Added > 0 {
		if traffic, err = c.join(ctx); err != nil {
			return traffic, err
		}
		if err := c.promote(ctx); err != nil {
			return traffic, err
		}
	}
	if c.result.Removed > 0 {
		if err := c.remove(ctx); err != nil {
			return traffic, err
		}
	}
	return traffic, c.await(ctx, c.fullRedundancy)
}

func (c *change) noteTraffic(ctx context.Context, traffic trafficMeter) {
	received, err := traffic(ctx)
	if err != nil {
		return
	}
	c.result.ReceivedBytes, c.result.ReceivedBy = received.Bytes, record.ByInterface
	if received.Sampled {
		c.result.ReceivedBy = record.BySockets
	}
}

// cleanUp leaves the members in a known state. A new member that has not become a voter is taken out
// again, and a removal that may have been committed is completed.
func (c *change) cleanUp(ctx context.Context) {
	if added := c.result.Added; added > 0 && c.result.PromotedS == nil && c.request(ctx, loadgen.Remove, added) == nil {
		c.retire(added)
	}
	if c.mayBeRemoved && c.requestRemoval(ctx) == nil {
		c.result.Failure += "; the removal was confirmed afterwards"
	}
	c.stopping.Wait()
	if c.stopErr != nil && c.result.Failure == "" {
		c.result.Failure, c.result.RedundantS, c.culprit = c.stopErr.Error(), nil, c.result.Removed
	}
}

// join adds the spare to the configuration, as a learner where there are any, and starts it.
func (c *change) join(ctx context.Context) (trafficMeter, error) {
	node := c.result.Added
	if err := c.request(ctx, loadgen.Join, node); err != nil {
		return nil, err
	}
	c.setMember(node, true)
	ctx, cancel := c.limits.operationContext()
	defer cancel()
	traffic, err := c.hosts.maker.StartSpare(ctx, node)
	if err != nil {
		c.waitingFor = fmt.Sprintf("node %d could not be started: %v", node, err)
		return nil, errors.New(c.waitingFor)
	}
	c.milestone(node, "was started with an empty disk")
	c.releaseGuard = c.hosts.guard(ctx, []int{node})
	return traffic, nil
}

// promote waits for a learner to catch up, and makes the new member a voter.
func (c *change) promote(ctx context.Context) error {
	node := c.result.Added
	var target uint64 // what the leader had applied when the node was new
	caughtUp := func(nodes []loadgen.NodeStatus, leader loadgen.NodeStatus) string {
		switch n := loadgen.StatusOf(nodes, node); {
		case c.result.CaughtUpS != nil:
		case n.Err != nil:
			return fmt.Sprintf("node %d had not caught up: %v", node, n.Err)
		case cluster.Progress(n) < target || cluster.Progress(n)+c.limits.allowedLag() < cluster.Progress(leader):
			return fmt.Sprintf("node %d had not caught up: it had applied %d of the leader's %d", node, cluster.Progress(n), cluster.Progress(leader))
		default:
			c.result.CaughtUpS = c.milestone(node, "has caught up")
		}
		return ""
	}
	err := c.await(ctx, func(nodes []loadgen.NodeStatus, leader loadgen.NodeStatus) string {
		target = cmp.Or(target, cluster.Progress(leader))
		if !slices.Contains(leader.Learners, node) {
			return "" // a product without learners waits in Promote
		}
		return caughtUp(nodes, leader)
	})
	if err != nil {
		return err
	}
	if err := c.request(ctx, loadgen.Promote, node); err != nil {
		return err
	}
	return c.await(ctx, func(nodes []loadgen.NodeStatus, leader loadgen.NodeStatus) string {
		lacking := caughtUp(nodes, leader)
		if !slices.Contains(leader.Voters, node) {
			return fmt.Sprintf("node %d had not been promoted: the leader's voters were %v", node, leader.Voters)
		}
		if c.result.PromotedS == nil {
			c.result.PromotedS = c.milestone(node, "became a voter")
		}
		return lacking
	})
}

// remove takes the old member out of the configuration, and stops it.
func (c *change) remove(ctx context.Context) error {
	node := c.result.Removed
	c.culprit = node
	c.handOver(ctx)
	if ctx.Err() != nil {
		c.waitingFor = fmt.Sprintf("node %d had not been removed", node)
		return ctx.Err()
	}
	if err := c.requestRemoval(ctx); err != nil {
		return err
	}
	err := c.await(ctx, func(_ []loadgen.NodeStatus, leader loadgen.NodeStatus) string {
		if slices.Contains(slices.Concat(leader.Voters, leader.Learners), node) {
			return fmt.Sprintf("node %d was still in the leader's configuration", node)
		}
		return ""
	})
	if err != nil {
		c.result.RemovedS = nil
	}
	return err
}

// requestRemoval removes the old member, and retires it on success.
func (c *change) requestRemoval(ctx context.Context) error {
	node := c.result.Removed
	err := c.request(ctx, loadgen.Remove, node)
	c.mayBeRemoved = err != nil
	if err == nil {
		c.result.RemovedS = c.milestone(node, "was removed")
		c.retire(node)
	}
	return err
}

// handOver transfers the leadership away from the node that is to be removed, as an operator
// would. If that fails, the removal causes an election.
func (c *change) handOver(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, c.limits.extend(attemptTimeout))
	defer cancel()
	node, requested := c.result.Removed, false
	_ = c.await(ctx, func(nodes []loadgen.NodeStatus, leader loadgen.NodeStatus) string {
		successor := slices.IndexFunc(nodes, func(n loadgen.NodeStatus) bool {
			return n.Err == nil && n.Node != node && !slices.Contains(leader.Learners, n.Node) && !c.isCutOff(n.Node, leader.Node)
		})
		if leader.Node != node || successor < 0 {
			return ""
		}
		if !requested && c.requests.transfer(ctx, node, nodes[successor].Node, c.exploratory) != nil {
			return ""
		}
		requested = true
		return fmt.Sprintf("node %d was still the leader", node)
	})
}

// retire stops a node in the background, because redundancy does not wait for its shutdown. A change
// retires at most one: the old member is only removed after the new one has become a voter.
func (c *change) retire(node int) {
	c.setMember(node, false)
	c.stopping.Go(func() {
		c.hosts.prepareFault()
		ctx, cancel := c.limits.operationContext()
		defer cancel()
		if err := c.hosts.maker.Retire(ctx, node); err != nil {
			c.stopErr = fmt.Errorf("node %d could not be stopped: %w", node, err)
		}
	})
}

// fullRedundancy is the condition that the voters are the intended ones, and that each is in service
// unless it has a reason not to be.
func (c *change) fullRedundancy(nodes []loadgen.NodeStatus, leader loadgen.NodeStatus) string {
	if voters, want := slices.Sorted(slices.Values(leader.Voters)), c.roster.Voters(); !slices.Equal(voters, want) {
		return fmt.Sprintf("the leader's voters were %v instead of %v", voters, want)
	}
	var exempt []int
	for _, n := range nodes {
		switch err := cluster.SteadyState([]loadgen.NodeStatus{n}, &leader, c.limits.allowedLag()); {
		case err == nil:
		// An unmeasured change leaves a stuck node to the liveness check, which requires a completed change.
		case c.unmeasured || slices.Contains(c.exempt, n.Node) || c.isCutOff(n.Node, leader.Node):
			exempt = append(exempt, n.Node)
		default:
			c.culprit = n.Node
			return err.Error()
		}
	}
	c.result.Exempt, c.result.Applied = exempt, leader.Applied
	return ""
}

func (c *change) setMember(node int, member bool) {
	c.roster.set(node, member)
	if c.membership.MemberSetter != nil {
		c.membership.MemberSetter.SetMembers(c.roster.Members())
	}
}

// request repeats a request to the product until it succeeds.
func (c *change) request(ctx context.Context, what loadgen.Change, node int) error {
	retryTimeout := c.limits.extend(attemptTimeout)
	timeout := retryTimeout
	if c.unmeasured { // a deposed leader may never answer
		timeout = min(timeout, c.limits.extend(time.Second)+3*c.limits.electionTimeout)
	}
	var lacking string
	switch what {
	case loadgen.Join:
		lacking = fmt.Sprintf("node %d had not been added", node)
	case loadgen.Promote:
		lacking = fmt.Sprintf("node %d had not been promoted", node)
		if c.result.CaughtUpS == nil {
			lacking = fmt.Sprintf("node %d had not caught up and been promoted", node)
		}
		timeout, retryTimeout = c.limits.recovery(), c.limits.recovery() // it may include the catch-up
	case loadgen.Remove:
		lacking = fmt.Sprintf("node %d had not been removed", node)
		c.report.leaving(node)
	}
	c.waitingFor = lacking
	for {
		attempt, cancel := context.WithTimeout(ctx, timeout)
		err := c.membership.Reconfigurer.ChangeMembers(attempt, what, node)
		cancel()
		if err == nil || errors.Is(err, errors.ErrUnsupported) {
			return err
		}
		if ctx.Err() == nil {
			c.waitingFor = fmt.Sprintf("%s: %v", lacking, err)
		}
		if !wait.Sleep(ctx, pollPeriod) {
			return ctx.Err()
		}
		timeout = retryTimeout
	}
}

// await polls the members until there is a leader and the condition holds.
func (c *change) await(ctx context.Context, condition condition) error {
	c.waitingFor = cmp.Or(c.waitingFor, "the members had not reported their status")
	for {
		nodes := c.status.pollWithin(ctx, c.limits.extend(longPollTimeout))
		if ctx.Err() != nil {
			return ctx.Err()
		}
		c.report.polled(c.loop.now(), slices.Clone(nodes))
		c.waitingFor = cluster.ErrNoLeader.Error()
		if leader := loadgen.Leading(nodes); leader != nil {
			c.waitingFor = condition(nodes, *leader)
		}
		if c.waitingFor == "" {
			return nil
		}
		wait.Sleep(ctx, pollPeriod)
	}
}

// milestone reports an event of a node, and returns the seconds since the step began.
func (c *change) milestone(node int, text string) *float64 {
	now := c.loop.now()
	c.report.event(record.Event{AtS: now.Seconds(), Kind: record.Member, Node: node, Text: text})
	return new((now - c.began).Seconds())
}
