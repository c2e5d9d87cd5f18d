package faultrun

import (
	"errors"
	"fmt"
	"slices"
	"syscall"
	"time"

	"raftrig/internal/cluster"
	"raftrig/internal/fault/groupprobe"
	"raftrig/loadgen"
)

const (
	// clientStall is how late a poll must be to show that the client itself did not run.
	clientStall = time.Second - pollPeriod
	// groupStall is how long a Raft group's writes may wait in steady state.
	groupStall = time.Second
)

// tracker draws the conclusions from each poll of the script. It updates what is known of the cluster,
// and times the recovery from the last fault: the election, the catch-up and the return of steady state.
type tracker struct {
	timeline   *timeline
	limits     *limits
	roster     *Roster
	view       *clusterView
	steady     *steadyState
	loss       *dataLoss
	exits      *exitLog
	snapshots  *snapshotLog
	supervisor *supervisor
	probe      *groupprobe.Probe // nil with one Raft group
}

// notePoll takes the answers to a poll that began at a time.
func (t *tracker) notePoll(at time.Duration, nodes []loadgen.NodeStatus) {
	last, leader := t.timeline.lastFault(), loadgen.Leading(nodes)
	if t.probe != nil {
		t.view.groups.note(nodes)
		if last != nil && last.CalmAtS == nil && last.groups.before != nil {
			last.groups.after = t.view.groups.leaders
		}
	}
	clientStalled := at-t.view.polledAt > t.limits.extend(t.view.groups.pollPeriod()+clientStall)
	t.steady.problem = t.problemWith(nodes, leader)
	if t.steady.problem != "" || clientStalled {
		t.steady.disturbedAt = at
	}
	t.view.noteScriptPoll(at, nodes, clientStalled)
	t.view.noteService(at, nodes, last)
	t.snapshots.notePoll(at, nodes)
	if last == nil {
		return
	}
	for e := range t.timeline.electionCauses {
		e.adaptPollTimeout(nodes, t.limits.extend(longPollTimeout))
		e.noteElection(at, nodes)
	}
	if last.UndoneAtS != nil || last.kind().ChangesMembers() {
		t.noteExits(last, nodes)
	}
	if leader != nil && last.CalmAtS == nil {
		t.noteCatchUp(last, at, nodes, *leader)
		t.noteSteadyState(last, at)
	}
}

// problemWith returns what in a poll rules out steady state, or "".
func (t *tracker) problemWith(nodes []loadgen.NodeStatus, leader *loadgen.NodeStatus) string {
	required := slices.DeleteFunc(slices.Clone(nodes), func(n loadgen.NodeStatus) bool { return slices.Contains(t.loss.damaged, n.Node) })
	if err := cluster.SteadyState(required, leader, t.limits.allowedLag()); err != nil {
		return err.Error()
	}
	if t.timeline.change != nil {
		return "a membership change is under way"
	}
	if t.probe != nil {
		// A group that is not served counts, however little of the load it gets.
		if group, stalled := t.probe.Stalled(t.limits.extend(groupStall)); stalled {
			return fmt.Sprintf("group %d acknowledges no writes", group)
		}
	}
	return ""
}

// noteExits finds the nodes that have exited by themselves after a fault, and those that are back.
func (t *tracker) noteExits(e *execution, nodes []loadgen.NodeStatus) {
	startsNodes := e.kind().Kills() || e.kind().ChangesMembers()
	for _, n := range nodes {
		switch history := t.view.node(n.Node); {
		case history.joining || history.leaving:
		case n.Err == nil && history.exited:
			history.exited = false
			t.supervisor.form()
		case startsNodes && !slices.Contains(e.responded, n.Node):
			if n.Err == nil { // until then it is starting, or an earlier fault keeps it down
				e.responded = append(e.responded, n.Node)
			}
		case t.view.restarting || history.restarted: // the run itself has stopped it
		case errors.Is(n.Err, syscall.ECONNREFUSED) && !t.timeline.heldByOther(e, n.Node):
			t.exits.attribute(n.Node, e)
		}
	}
}

// noteCatchUp times how long the nodes of an undone fault take to catch up for good.
func (t *tracker) noteCatchUp(e *execution, at time.Duration, nodes []loadgen.NodeStatus, leader loadgen.NodeStatus) {
	if e.UndoneAtS == nil || cluster.Progress(leader) == 0 {
		return
	}
	if e.appliedAtUndo == 0 {
		e.appliedAtUndo, e.groups.appliedAtUndo = cluster.Progress(leader), t.view.groups.applied
	}
	// After a cold start the leader is still replaying its own log, so what it has now is not enough.
	target := max(e.appliedAtUndo, e.appliedBefore)
	isBehind := func(id int) bool {
		n := loadgen.StatusOf(nodes, id)
		// A sum over groups says nothing of the lag, because each node is ahead in those that it leads.
		lags := n.Groups == nil && cluster.Progress(n)+t.limits.allowedLag() < cluster.Progress(leader)
		return t.roster.Has(id) && (n.Err != nil || e.groups.isBehind(n) || cluster.Progress(n) < target || lags)
	}
	if slices.ContainsFunc(e.Nodes, isBehind) {
		e.CaughtUpS = nil
	} else if e.CaughtUpS == nil {
		e.CaughtUpS = new(at.Seconds() - e.UndoneAtS[0])
	}
}

// noteSteadyState records when steady state has returned after a fault.
func (t *tracker) noteSteadyState(e *execution, at time.Duration) {
	stillHeld := e.step.Held && e.UndoneAtS == nil
	if e.overAt == 0 || stillHeld || !t.steady.holds() {
		return
	}
	e.CalmAtS = new(at.Seconds())
	if t.probe != nil && !t.timeline.faultInEffect() {
		t.probe.Rest()
	}
}
