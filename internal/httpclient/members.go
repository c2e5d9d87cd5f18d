package httpclient

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"raftrig/internal/cluster"
	"raftrig/internal/httpclient/httpapi"
	"raftrig/internal/results/membership"
	"raftrig/loadgen"
)

// memberProbe writes to the leader, and looks for the write on the other nodes.
type memberProbe struct {
	*System
	leader  int
	before  survey     // the statuses before the first write to this leader
	written []uint64   // the numbers of all writes to it
	shown   []Exchange // by node: the request that gave the evidence
}

// ProbeMembers implements loadgen.Membership.ProbeMembers.
func (s *System) ProbeMembers(ctx context.Context, limit time.Duration) (membership.Report, error) {
	return (&memberProbe{System: s}).await(ctx, limit)
}

func (p *memberProbe) await(ctx context.Context, limit time.Duration) (membership.Report, error) {
	return membership.Await(ctx, limit, func() (membership.Report, error) { return p.look(ctx) })
}

// look writes each time, because a follower may learn of a commit only with the next entry.
func (p *memberProbe) look(ctx context.Context) (membership.Report, error) {
	answers := p.survey(ctx)
	leader, err := p.leaderIn(ctx, answers, false)
	if err != nil {
		return membership.Report{}, err
	}
	if leader.Node != p.leader {
		p.leader, p.before, p.written = leader.Node, answers, nil
	}
	report := membership.Report{Leader: p.leader, Remedy: p.joinRemedy(), Missing: "describe HTTP_READ.local, STATUS_APPLIED or STATUS_VOTERS"}
	if numbers, err := (&tester{System: p.System, leader: p.nodes[p.leader-1], size: testSize}).write(ctx, "write", otherKey); err == nil {
		p.written = append(p.written, numbers...)
	} else { // the self-test fails on it, and shows the exchange
		report.Missing = err.Error()
	}
	if p.api.Applied != nil {
		answers = p.survey(ctx)
	}
	findings := make([]membership.Finding, len(p.nodes))
	p.shown = make([]Exchange, len(p.nodes))
	var wg sync.WaitGroup
	for i, n := range p.nodes {
		if findings[i].Node = n.ID; n.ID != p.leader {
			wg.Go(func() { findings[i].Standing, findings[i].Evidence = p.judge(ctx, n, answers) })
		}
	}
	wg.Wait()
	report.Findings = slices.Delete(findings, p.leader-1, p.leader)
	return report, nil
}

func (s *System) joinRemedy() string {
	switch {
	case !s.started():
		return "list only the members of one cluster, and check that they replicate"
	case s.api.Join != nil:
		return "form the cluster with up; if that fails, check " + s.api.Join.Variable + " and the servers' logs"
	}
	return "describe how a node joins in HTTP_JOIN or JOIN_CMD, or see the servers' logs"
}

func (s *System) started() bool { return s.CheckStarted("") == nil }

// judge prefers a node's own copy to its status, and that to a read which it may have forwarded
// or refused.
func (p *memberProbe) judge(ctx context.Context, n httpapi.Node, answers survey) (membership.Standing, string) {
	own, leader := answers[n.ID-1], answers[p.leader-1]
	if own.Err != nil {
		return membership.Down, "does not answer"
	}
	// An existing cluster may have read replicas, and servers may remove a node that is down.
	complete := p.started() && !slices.ContainsFunc(answers, func(a *answer) bool { return a.Err != nil })
	if complete && tooFewVoters(leader, len(answers)) && !slices.Contains(leader.Voters, n.ID) {
		p.showStatus(&p.shown[n.ID-1], p.nodes[p.leader-1], leader)
		return membership.Outsider, "is not among STATUS_VOTERS"
	}
	if before := p.before[n.ID-1]; before.Err == nil && slices.Contains(leader.Voters, n.ID) && before.Applied < own.Applied && own.Applied <= p.before[p.leader-1].Applied {
		p.showStatus(&p.shown[n.ID-1], n, own)
		return membership.Member, "is among the leader's voters, and is catching up"
	}
	standing, evidence := p.byRead(ctx, n, loadgen.Local)
	if standing == membership.Unknown {
		standing, evidence = p.byStatus(n, own, leader)
	}
	for _, level := range slices.Backward(p.api.Levels()) {
		if standing == membership.Unknown && level != loadgen.Local {
			standing, evidence = p.byRead(ctx, n, level)
		}
	}
	if standing == membership.Unknown && own.unread == nil && own.Term != leader.Term {
		return membership.Outsider, "is in another term"
	}
	return standing, evidence
}

const noEvidence = "does not show whether it has the leader's writes"

func (p *memberProbe) byRead(ctx context.Context, n httpapi.Node, level loadgen.Consistency) (membership.Standing, string) {
	if p.api.Reads[level] == nil || p.written == nil {
		return membership.Unknown, noEvidence
	}
	ctx, cancel := context.WithTimeout(ctx, cluster.AskTimeout)
	defer cancel()
	read := func(from httpapi.Node, x *Exchange) (found, answered bool) {
		x.Reply = "none"
		_, number, ok, _ := (&tester{System: p.System, leader: from}).read(ctx, x, level, otherKey)
		return ok && slices.Contains(p.written, number), ok
	}
	if found, answered := read(n, &p.shown[n.ID-1]); found {
		return membership.Member, "returns the leader's write"
	} else if answered {
		if found, _ := read(p.nodes[p.leader-1], new(Exchange)); found { // otherwise the read's description is wrong
			return membership.Outsider, "does not get the leader's writes"
		}
	}
	return membership.Unknown, noEvidence
}

// byStatus requires that the applied index moves, because separate logs may be equally long.
func (p *memberProbe) byStatus(n httpapi.Node, own, leader *answer) (membership.Standing, string) {
	p.showStatus(&p.shown[n.ID-1], n, own)
	before, floor := p.before[n.ID-1], p.before[p.leader-1].Applied
	switch reported := p.api.Applied != nil && (own.Applied > 0 || own.unread == nil); {
	case before.Err != nil:
		p.before[n.ID-1] = own
	case reported && own.Applied > max(floor, before.Applied):
		return membership.Member, "advances its applied index with the leader's writes"
	case reported && leader.Applied > floor:
		return membership.Outsider, "does not apply the leader's writes"
	}
	if slices.Contains(leader.Voters, n.ID) && (p.api.Applied == nil || own.unread != nil) {
		p.showStatus(&p.shown[n.ID-1], p.nodes[p.leader-1], leader)
		return membership.Member, "is among the leader's voters"
	}
	return membership.Unknown, noEvidence
}

// memberWait is how long a self-test waits for a node to get a write.
var memberWait = cluster.ChangeTimeout

// members reports the evidence for each node.
func (t *tester) members(ctx context.Context) error {
	if len(t.nodes) == 1 {
		return nil
	}
	p := &memberProbe{System: t.System}
	report, err := p.await(ctx, memberWait)
	if err != nil {
		return err
	}
	_, err = report.Verdict(false)
	for _, f := range report.Findings {
		x := p.shown[f.Node-1]
		x.Step, x.Node, x.Class = "same cluster", f.Node, f.Evidence
		switch f.Standing {
		case membership.Outsider:
			x.Err = err
		case membership.Unknown, membership.Down:
			x.Unchecked, x.Class = true, fmt.Sprintf("not checked, because it %s: %s", f.Evidence, report.Missing)
		}
		t.report(x)
	}
	return err
}
