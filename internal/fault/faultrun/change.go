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

// attemptTimeout bounds one request to join or remove a node, and the undoing of a step
// that has failed.
const attemptTimeout = 10 * time.Second

// change is one add, remove or replace step. It runs on a goroutine of its own, and trusts
// only the leader's configuration, not that a request has succeeded.
type change struct {
	*Run
	missesLeader bool // see record.Fault.LeaderNotHit
	record.Membership
	began time.Duration
	// down and lost are the Run's Down and corrupted nodes when the step began.
	down, lost []int
	// brisk is set in a hurried script that waits for its changes, but does not time them.
	brisk bool
	// waitsFor is why the step is not complete yet.
	waitsFor string
	culprit  int                         // the node to blame if the step fails; 0 is the new member
	removing bool                        // the removal was requested, and its outcome is unknown
	guard    func(context.Context) error // of the new member
	stopping sync.WaitGroup
	stopErr  error
}

// beginChange starts a step that changes the members.
func (r *Run) beginChange(m *made) {
	if r.changing != nil { // see awaitsHeal
		m.notInjected("another membership change is under way")
		m.since = r.now()
		m.BegunAtS = [2]float64{m.since.Seconds(), m.since.Seconds()}
		return
	}
	down, lost, patience := r.Down, r.corrupted, r.within(attemptTimeout)
	if r.dense() { // later steps wait for the plan
		patience = r.within(longTimeout + calmTimeout)
	}
	ctx, cancel := r.changeContext()
	r.changing, r.abort = m, cancel
	r.beside(func() func() {
		defer cancel()
		brisk := r.hurried() && r.Script.Has(fault.Wait)
		if !brisk {
			r.before()
		}
		r.news <- r.readExits(m)
		c := &change{Run: r, brisk: brisk, began: r.now(), down: down, lost: lost, Membership: record.Membership{LimitS: r.limit().Seconds()}}
		err := c.plan(ctx, m.step, patience)
		if err == nil {
			c.began = r.now()
			planned := c.Membership
			r.news <- func() {
				m.Nodes = slices.DeleteFunc([]int{planned.Removed, planned.Added}, func(id int) bool { return id == 0 })
				m.BegunAtS[0], m.Membership, m.LeaderNotHit = c.began.Seconds(), &planned, c.missesLeader
				r.installs.restarted(planned.Added)
				if planned.Added > 0 {
					r.service[planned.Added-1].joining = true
				}
				r.stir()
			}
			c.carryOut(ctx)
		}
		to := r.now()
		return func() {
			r.changing, m.since, m.culprit = nil, to, c.culprit
			m.BegunAtS = [2]float64{c.began.Seconds(), to.Seconds()}
			if r.stir(); c.guard != nil {
				r.unguard = append(r.unguard, c.guard)
			}
			if err != nil {
				m.notInjected(err.Error())
				return
			}
			if m.Membership = &c.Membership; c.Failure != "" {
				if m.SnapshotLoop != nil {
					c.Failure = m.SnapshotLoop.String() + "; " + c.Failure
				}
				r.stop(fmt.Sprintf("%q did not complete", m.Name()))
			}
		}
	})
}

// changeContext ends when a change has had its time. An untimed run does not count the time that
// the members lose to other processes.
func (r *Run) changeContext() (context.Context, context.CancelFunc) {
	if !r.Untimed {
		return context.WithTimeout(context.Background(), r.limit())
	}
	ctx, cancel := context.WithCancelCause(context.Background())
	began := r.now()
	go func() {
		defer cancel(context.DeadlineExceeded)
		for left := r.limit(); left > 0; {
			if !wait.Sleep(ctx, max(left, time.Second)) {
				return
			}
			left = began + r.limit() + min(r.starved(r.Roster.Members(), began), maxExtension) - r.now()
		}
	}()
	return ctx, func() { cancel(nil) }
}

// awaitsHeal reports whether a fault is in force that a later step ends. A change may be waiting
// for that, so a second change must not hold up the script.
func (r *Run) awaitsHeal() bool {
	return r.Script[r.next:].Has(fault.Heal) && slices.ContainsFunc(r.made, func(m *made) bool { return m.undo != nil && m.ends == never })
}

// returned reports whether a step has started a node again after its removal.
func (r *Run) returned(node int) bool {
	return slices.ContainsFunc(r.made, func(m *made) bool { return m.step.Fault.Kind == fault.Return && slices.Contains(m.Nodes, node) })
}

// plan resolves the step's nodes, and refuses it if the cluster would have no quorum.
func (c *change) plan(ctx context.Context, step fault.Step, patience time.Duration) error {
	if loadgen.CapabilitiesOf(c.System).Membership.Reconfigurer == nil {
		return errors.New("the cluster's members cannot be changed")
	}
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	var leads int
	down := slices.Clone(c.lost)
	if c.await(ctx, func(nodes []loadgen.NodeStatus, leader loadgen.NodeStatus) string {
		leads = leader.Node
		for _, n := range nodes {
			if n.Err != nil {
				down = append(down, n.Node)
			}
		}
		return ""
	}) != nil {
		return cluster.ErrNoLeader
	}
	f, err := step.Resolve(c.Roster.Members(), c.Roster.NonVoters(), leads)
	if err != nil {
		return err
	}
	if f.Kind.Removes() {
		c.Removed, c.missesLeader = f.Nodes[0], step.ByPosition() && f.Nodes[0] != leads
	}
	if spares := c.Roster.Spares(); f.Kind.Adds() && len(spares) == 0 {
		return errors.New("no spare is left")
	} else if f.Kind.Adds() {
		c.Added = spares[0]
	}
	if limit := loadgen.CapabilitiesOf(c.System).Membership.MaxVoters; limit > 0 && c.Added > 0 && len(c.Roster.Voters()) >= limit {
		return fmt.Errorf("the cluster still has %d voters, which is the product's limit", limit)
	}
	return fault.KeepsQuorum(c.Roster.Voters(), down, c.Added, f.Nodes)
}

// carryOut makes the change, and takes a new member that has not become a voter out again.
func (c *change) carryOut(ctx context.Context) {
	var received func(context.Context) (fault.Traffic, error)
	var err error
	if c.Added > 0 {
		if received, err = c.join(ctx); err == nil {
			err = c.promote(ctx)
		}
	}
	if err == nil && c.Removed > 0 {
		err = c.remove(ctx)
	}
	if err == nil {
		err = c.await(ctx, c.redundant)
	}
	switch {
	case err == nil:
		c.RedundantS = c.reached(cmp.Or(c.Added, c.Removed), "")
	case errors.Is(context.Cause(ctx), context.DeadlineExceeded):
		c.Failure, c.TimedOut = fmt.Sprintf("after the limit of %.0f s, %s", c.LimitS, c.waitsFor), true
	case ctx.Err() != nil:
		c.Failure = fmt.Sprintf("when the run ended after %.0f s, %s", (c.now() - c.began).Seconds(), c.waitsFor)
	default:
		c.Failure = err.Error()
	}
	ctx, cancel := context.WithTimeout(context.Background(), c.within(attemptTimeout))
	defer cancel()
	if received != nil {
		if t, err := received(ctx); err == nil {
			c.ReceivedBytes, c.ReceivedBy = t.Bytes, map[bool]string{true: record.BySockets, false: record.ByInterface}[t.Sampled]
		}
	}
	if c.Added > 0 && c.PromotedS == nil && c.request(ctx, loadgen.Remove, c.Added) == nil {
		c.retire(c.Added)
	}
	if c.removing && c.requestRemoval(ctx) == nil { // it may have been committed already
		c.Failure += "; the removal was confirmed afterwards"
	}
	if c.stopping.Wait(); c.stopErr != nil && c.Failure == "" {
		c.Failure, c.RedundantS, c.culprit = c.stopErr.Error(), nil, c.Removed
	}
}

// join adds the spare to the configuration, as a learner where there are any, and starts it.
func (c *change) join(ctx context.Context) (received func(context.Context) (fault.Traffic, error), err error) {
	if err := c.request(ctx, loadgen.Join, c.Added); err != nil {
		return nil, err
	}
	c.setMember(c.Added, true)
	ctx, cancel := context.WithTimeout(context.Background(), c.making())
	defer cancel()
	if received, err = c.Maker.StartSpare(ctx, c.Added); err != nil {
		c.waitsFor = fmt.Sprintf("node %d could not be started: %v", c.Added, err)
		return nil, errors.New(c.waitsFor)
	}
	c.reached(c.Added, "was started with an empty disk")
	c.guard, _ = c.Maker.Begin(ctx, fault.Fault{Kind: fault.Guard, Nodes: []int{c.Added}})
	return received, nil
}

// promote waits for a learner to catch up, and makes the new member a voter.
func (c *change) promote(ctx context.Context) error {
	var target uint64 // what the leader had when the node was new
	caughtUp := func(nodes []loadgen.NodeStatus, leader loadgen.NodeStatus) string {
		switch n := loadgen.StatusOf(nodes, c.Added); {
		case c.CaughtUpS != nil:
		case n.Err != nil:
			return fmt.Sprintf("node %d had not caught up: %v", c.Added, n.Err)
		case cluster.Progress(n) < target || cluster.Progress(n)+c.slack() < cluster.Progress(leader):
			return fmt.Sprintf("node %d had not caught up: it had applied %d of the leader's %d", c.Added, cluster.Progress(n), cluster.Progress(leader))
		default:
			c.CaughtUpS = c.reached(c.Added, "has caught up")
		}
		return ""
	}
	err := c.await(ctx, func(nodes []loadgen.NodeStatus, leader loadgen.NodeStatus) string {
		if target = cmp.Or(target, cluster.Progress(leader)); !slices.Contains(leader.Learners, c.Added) {
			return "" // Promote does the waiting
		}
		return caughtUp(nodes, leader)
	})
	if err == nil {
		err = c.request(ctx, loadgen.Promote, c.Added)
	}
	if err != nil {
		return err
	}
	return c.await(ctx, func(nodes []loadgen.NodeStatus, leader loadgen.NodeStatus) string {
		why := caughtUp(nodes, leader)
		if !slices.Contains(leader.Voters, c.Added) {
			return fmt.Sprintf("node %d had not been promoted: the leader's voters were %v", c.Added, leader.Voters)
		}
		if c.PromotedS == nil {
			c.PromotedS = c.reached(c.Added, "became a voter")
		}
		return why
	})
}

// remove takes the old member out of the configuration, and stops it.
func (c *change) remove(ctx context.Context) error {
	c.culprit = c.Removed
	if c.handOver(ctx); ctx.Err() != nil {
		c.waitsFor = fmt.Sprintf("node %d had not been removed", c.Removed)
		return ctx.Err()
	}
	if err := c.requestRemoval(ctx); err != nil {
		return err
	}
	err := c.await(ctx, func(_ []loadgen.NodeStatus, leader loadgen.NodeStatus) string {
		if slices.Contains(slices.Concat(leader.Voters, leader.Learners), c.Removed) {
			return fmt.Sprintf("node %d was still in the leader's configuration", c.Removed)
		}
		return ""
	})
	if err != nil {
		c.RemovedS = nil
	}
	return err
}

// requestRemoval removes the old member, and retires it on success.
func (c *change) requestRemoval(ctx context.Context) error {
	err := c.request(ctx, loadgen.Remove, c.Removed)
	if c.removing = err != nil; err == nil {
		c.RemovedS = c.reached(c.Removed, "was removed")
		c.retire(c.Removed)
	}
	return err
}

// handOver transfers the leadership away from the node that is to be removed, as an operator
// would. If that fails, the removal causes an election.
func (c *change) handOver(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, c.within(attemptTimeout))
	defer cancel()
	asked := false
	_ = c.await(ctx, func(nodes []loadgen.NodeStatus, leader loadgen.NodeStatus) string {
		i := slices.IndexFunc(nodes, func(n loadgen.NodeStatus) bool {
			return n.Err == nil && n.Node != c.Removed && !slices.Contains(leader.Learners, n.Node) && !c.held(n.Node, leader.Node)
		})
		if leader.Node != c.Removed || i < 0 || !asked && c.transfer(ctx, leader.Node, nodes[i].Node, c.hurried()) != nil {
			return ""
		}
		asked = true
		return fmt.Sprintf("node %d was still the leader", c.Removed)
	})
}

// retire stops a node in the background, because redundancy does not wait for its shutdown.
func (c *change) retire(node int) {
	c.setMember(node, false)
	c.stopping.Go(func() {
		c.before()
		ctx, cancel := context.WithTimeout(context.Background(), c.making())
		defer cancel()
		if err := c.Maker.Retire(ctx, node); err != nil {
			c.stopErr = fmt.Errorf("node %d could not be stopped: %w", node, err)
		}
	})
}

// redundant returns what is lacking for full redundancy.
func (c *change) redundant(nodes []loadgen.NodeStatus, leader loadgen.NodeStatus) string {
	if voters, want := slices.Sorted(slices.Values(leader.Voters)), c.Roster.Voters(); !slices.Equal(voters, want) {
		return fmt.Sprintf("the leader's voters were %v instead of %v", voters, want)
	}
	var exempt []int
	for _, n := range nodes {
		switch err := cluster.SteadyState([]loadgen.NodeStatus{n}, &leader, c.slack()); {
		case err == nil:
		// The liveness check can only judge a stuck node if the change has completed.
		case c.brisk || slices.Contains(c.down, n.Node) || c.held(n.Node, leader.Node):
			exempt = append(exempt, n.Node)
		default:
			c.culprit = n.Node
			return err.Error()
		}
	}
	c.Exempt, c.Applied = exempt, leader.Applied
	return ""
}

// held reports whether a fault that is in force hits a node, or its link to the leader.
func (c *change) held(node, leader int) bool {
	return slices.ContainsFunc(*c.inForce.Load(), func(f fault.Fault) bool {
		return slices.Contains(f.Nodes, node) || slices.Contains(f.Nodes, leader) && slices.Contains(f.Others, node)
	})
}

func (c *change) setMember(node int, member bool) {
	c.Roster.set(node, member)
	if s := loadgen.CapabilitiesOf(c.System).Membership.MemberSetter; s != nil {
		s.SetMembers(c.Roster.Members())
	}
}

// request repeats a change until it succeeds.
func (c *change) request(ctx context.Context, what loadgen.Change, node int) error {
	timeout := c.within(attemptTimeout)
	if what == loadgen.Promote { // it may include the catch-up
		timeout = c.limit()
	}
	next := timeout
	if c.brisk && what != loadgen.Promote { // a deposed leader may never answer
		next = min(timeout, c.within(time.Second)+3*c.Phase)
	}
	lacks := fmt.Sprintf("node %d had not been %s", node, map[loadgen.Change]string{loadgen.Join: "added", loadgen.Promote: "promoted", loadgen.Remove: "removed"}[what])
	if what == loadgen.Promote && c.CaughtUpS == nil {
		lacks = fmt.Sprintf("node %d had not caught up and been promoted", node)
	}
	if what == loadgen.Remove {
		c.news <- func() { c.service[node-1].leaving = true }
	}
	for c.waitsFor = lacks; ; next = timeout {
		attempt, cancel := context.WithTimeout(ctx, next)
		err := loadgen.CapabilitiesOf(c.System).Membership.Reconfigurer.ChangeMembers(attempt, what, node)
		cancel()
		if err == nil || errors.Is(err, errors.ErrUnsupported) {
			return err
		}
		if ctx.Err() == nil {
			c.waitsFor = fmt.Sprintf("%s: %v", lacks, err)
		}
		if !wait.Sleep(ctx, askForCalm) {
			return ctx.Err()
		}
	}
}

// await polls the members until there is a leader and lacks returns nothing.
func (c *change) await(ctx context.Context, lacks func(nodes []loadgen.NodeStatus, leader loadgen.NodeStatus) string) error {
	c.waitsFor = cmp.Or(c.waitsFor, "the members had not reported their status")
	for {
		short, cancel := context.WithTimeout(ctx, c.within(longTimeout))
		nodes := c.status(short)
		if cancel(); ctx.Err() != nil {
			return ctx.Err()
		}
		at, seen := c.now(), slices.Clone(nodes) // this may be the step's last poll
		c.news <- func() { c.countSnapshots(at, seen, loadgen.Leading(seen)) }
		if c.waitsFor = cluster.ErrNoLeader.Error(); loadgen.Leading(nodes) != nil {
			c.waitsFor = lacks(nodes, *loadgen.Leading(nodes))
		}
		if c.waitsFor == "" {
			return nil
		}
		wait.Sleep(ctx, askForCalm)
	}
}

// reached returns the time since the start of the step, and notes an event if there is a text.
func (c *change) reached(node int, text string) *float64 {
	now := c.now()
	if text != "" {
		c.news <- func() {
			c.events = append(c.events, record.Event{AtS: now.Seconds(), Kind: record.Member, Node: node, Text: text})
		}
	}
	return new((now - c.began).Seconds())
}
