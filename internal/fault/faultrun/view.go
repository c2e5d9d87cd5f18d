package faultrun

import (
	"cmp"
	"errors"
	"net"
	"strings"
	"syscall"
	"time"

	"raftrig/internal/cluster"
	"raftrig/internal/fault/liveness"
	"raftrig/loadgen"
	"raftrig/record"
)

// clusterView is what the status polls have shown of the cluster and of each node.
type clusterView struct {
	loop   *eventLoop
	limits *limits

	nodes  []nodeHistory // node i is at i-1
	groups groupView

	// The last poll of the script, which those after the load do not change.
	polledAt   time.Duration // when it began
	leaderless bool

	lastLeader    int    // the last that was seen
	leaderApplied uint64 // what it had applied then
	synced        bool   // the nodes sync their logs
	restarting    bool   // the restarter is at work, so a node that is down has not exited
	// finalApplied is the leader's index after an untimed load, which every node must reach.
	finalApplied uint64
}

// nodeHistory is what the polls have shown of one node.
type nodeHistory struct {
	// The last poll.
	inService bool
	refusing  bool // it refused the connection
	hanging   bool // it neither answered nor refused

	respondedAt    time.Duration // during the script; a restart counts as a response
	inServiceAt    time.Duration // when it was last in service
	stableAt       time.Duration // when it had last been in service for steadyPeriod
	outOfServiceAt time.Duration // when it was last out of service
	problem        string        // the reason then
	lackedLeader   bool          // that reason was only that no node led

	// Why it may be silent.
	restarted bool // the restarter has restarted it, and it has not answered since
	exited    bool // it has exited, and has not answered since
	joining   bool // it is a new member that has not answered yet
	leaving   bool // its removal has been requested, after which it may exit

	// For the liveness check.
	polls             liveness.Polls
	groups            groupPolls
	electionTimeout   time.Duration // as it reports it
	firstRestartAt    time.Duration
	hungBeforeRestart bool
}

func (v *clusterView) node(id int) *nodeHistory { return &v.nodes[id-1] }

// noteScriptPoll takes a poll that began at a time during the script. After a stall of the client,
// no node's silence is held against it.
func (v *clusterView) noteScriptPoll(at time.Duration, nodes []loadgen.NodeStatus, clientStalled bool) {
	leader := loadgen.Leading(nodes)
	v.polledAt, v.leaderless = at, leader == nil
	if leader != nil {
		v.lastLeader, v.leaderApplied = leader.Node, cluster.Progress(*leader)
	}
	for _, n := range nodes {
		v.synced = v.synced || n.Durable == record.Synced
		if n.Err == nil || clientStalled {
			v.node(n.Node).respondedAt = at
		}
	}
}

// noteFinalState takes the first leader's state after an untimed load as the one to reach.
func (v *clusterView) noteFinalState(nodes []loadgen.NodeStatus) {
	leader := loadgen.Leading(nodes)
	if leader == nil || v.finalApplied != 0 {
		return
	}
	v.finalApplied = leader.Applied
	if cluster.Grouped(nodes) {
		v.groups.finalApplied = cluster.Furthest(nodes)
	}
}

// noteService updates each node's history with any poll that began at a time. lastFault, which may be
// nil, says how far the nodes have to catch up.
func (v *clusterView) noteService(at time.Duration, nodes []loadgen.NodeStatus, lastFault *execution) {
	leader := loadgen.Leading(nodes)
	for _, n := range nodes {
		history := v.node(n.Node)
		history.notePoll(liveness.Span{From: at, To: v.loop.now()}, n)
		history.noteService(at, v.checkService(n, leader, lastFault))
	}
}

// checkService returns why a node is out of service, or nil. After an untimed load it allows no lag.
// A node that stopped late is then judged like any other, and the safety check need not wait for a slow one.
func (v *clusterView) checkService(n loadgen.NodeStatus, leader *loadgen.NodeStatus, lastFault *execution) error {
	var target uint64
	var groupTargets []uint64
	if lastFault != nil {
		target, groupTargets = lastFault.appliedAtUndo, lastFault.groups.appliedAtUndo
	}
	switch {
	case leader != nil && n.Groups != nil:
		return cmp.Or(cluster.InService(n, leader, 0, 0), cluster.Reached(n, groupTargets), cluster.Reached(n, v.groups.finalApplied))
	case leader != nil && n.Applied < min(v.finalApplied, leader.Applied):
		return cluster.InService(n, leader, cluster.Progress(*leader), 0)
	}
	return cluster.InService(n, leader, target, v.limits.allowedLag())
}

// lastAnswerAt returns when the last poll ended.
func (v *clusterView) lastAnswerAt() (at time.Duration) {
	for _, h := range v.nodes {
		if len(h.polls) > 0 {
			at = max(at, h.polls[len(h.polls)-1].To)
		}
	}
	return at
}

// notePoll takes the node's answer to a poll.
func (h *nodeHistory) notePoll(span liveness.Span, n loadgen.NodeStatus) {
	if h.restarted && h.firstRestartAt == 0 {
		h.firstRestartAt, h.hungBeforeRestart = span.From, h.hanging
	}
	if n.Err == nil {
		h.restarted, h.joining = false, false
	}
	netErr, isNetErr := errors.AsType[net.Error](n.Err)
	h.hanging = isNetErr && netErr.Timeout()
	// Not every client library wraps the errno.
	h.refusing = n.Err != nil && strings.Contains(n.Err.Error(), syscall.ECONNREFUSED.Error())
	if setting := n.Settings[record.ElectionTimeout]; setting != "" && h.electionTimeout == 0 {
		h.electionTimeout = liveness.ElectionTimeout(setting)
	}
	state := liveness.State{Responds: n.Err == nil, Empty: errors.Is(n.Err, liveness.ErrVanished), Leads: n.Leads, Term: n.Term, Voters: liveness.SetOf(n.Voters)}
	h.polls.Add(liveness.Poll{Span: span, State: state, Applied: cluster.Progress(n)})
	if n.Groups != nil {
		h.groups.note(h.polls, n)
	}
}

// noteService takes the reason for which the node was out of service at a time, or nil.
func (h *nodeHistory) noteService(at time.Duration, problem error) {
	h.inService = problem == nil
	if h.inService {
		h.inServiceAt = at
		if at-h.outOfServiceAt >= steadyPeriod {
			h.stableAt = at
		}
		return
	}
	h.outOfServiceAt, h.problem, h.lackedLeader = at, problem.Error(), errors.Is(problem, cluster.ErrNoLeader)
	if h.hanging {
		h.problem = "it hung, and neither answered nor refused connections: " + h.problem
	}
}
