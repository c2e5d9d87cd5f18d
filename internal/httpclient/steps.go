package httpclient

import (
	"context"
	"fmt"
	"slices"
	"time"

	"raftrig/internal/httpclient/httpapi"
	"raftrig/internal/results/membership"
)

// Whether the nodes have old data is not known here, and servers refuse to repeat an init or a join
// in many ways. So a refused step is repeated until it is accepted or has proved needless.

const (
	// portWait bounds the wait for the nodes' ports, which some servers open only as members.
	portWait = 5 * time.Second
	// stepEvery separates two attempts of a step.
	stepEvery = 300 * time.Millisecond
)

// runSteps founds the cluster and joins the other nodes, as far as the description says how.
func (s *System) runSteps(ctx context.Context, did func(string)) error {
	if s.api.Init == nil && s.api.Join == nil {
		return nil
	}
	if err := s.CheckStarted("forming the cluster"); err != nil {
		return err
	}
	starting, cancel := context.WithTimeout(ctx, portWait)
	defer cancel()
	for _, n := range s.nodes {
		_ = retry(starting, func() error { return listens(starting, n) })
	}
	if s.api.Init != nil {
		if err := s.initialize(ctx, did); err != nil {
			return err
		}
	}
	if s.api.Join != nil {
		for _, n := range s.nodes {
			if err := s.join(ctx, n, did); err != nil {
				return err
			}
		}
	}
	return nil
}

// initHint continues the advice for nodes that have no leader.
func (s *System) initHint() string {
	switch {
	case !s.started():
		return ""
	case s.api.Init == nil && s.api.Join != nil:
		return "; also check the address in " + s.api.Join.Variable + ", and whether they require HTTP_INIT or INIT_CMD"
	case s.api.Init == nil:
		return "; if they wait for a request or a command, set HTTP_INIT or INIT_CMD"
	}
	return "; " + s.api.Init.Variable + " has to found the cluster, during up"
}

func (answers survey) leaders() survey {
	return slices.DeleteFunc(slices.Clone(answers), func(a *answer) bool { return a.Err != nil || !a.Leads })
}

// initialize returns once the step has led to a leader, or there is one without it.
func (s *System) initialize(ctx context.Context, did func(string)) error {
	var outcome string // of the accepted step
	return retry(ctx, func() (err error) {
		answers := s.survey(ctx)
		if leaders := len(answers.leaders()); leaders == 1 || leaders > 1 && outcome != "" {
			return nil
		}
		if outcome == "" {
			if outcome, err = s.perform(ctx, s.api.Init, httpapi.Scope{Node: s.nodes[0], All: s.nodes}); err != nil {
				time.Sleep(stepEvery)
				return err
			}
			did(outcome)
		}
		_, err = s.leaderIn(ctx, answers, false)
		return fmt.Errorf("%s, but then: %w", outcome, err)
	})
}

// join finds the leader for each attempt, because a join may cause an election. If each node
// begins as the leader of its own cluster, the others join the first.
func (s *System) join(ctx context.Context, n httpapi.Node, did func(string)) error {
	probe := &memberProbe{System: s}
	return retry(ctx, func() error {
		answers := s.survey(ctx)
		leaders := answers.leaders()
		if len(leaders) == 0 {
			_, err := s.leaderIn(ctx, answers, false)
			return err
		}
		if leaders[0].Node == n.ID || slices.Contains(leaders[0].Voters, n.ID) {
			return nil
		}
		outcome, err := s.perform(ctx, s.api.Join, httpapi.Scope{Node: n, Leader: s.nodes[leaders[0].Node-1], All: s.nodes})
		if err == nil {
			did(outcome)
			return nil
		}
		report, _ := probe.look(ctx)
		if slices.ContainsFunc(report.Findings, func(f membership.Finding) bool { return f.Node == n.ID && f.Standing == membership.Member }) {
			return nil
		}
		time.Sleep(stepEvery)
		return err
	})
}

// perform makes one attempt. The outcome omits an accepted reply, which may hold the new cluster's keys.
func (s *System) perform(ctx context.Context, step *httpapi.Step, in httpapi.Scope) (outcome string, err error) {
	name := fmt.Sprintf("%s for node %d", step.Variable, in.Node.ID)
	if step.IsCommand {
		line, err := step.Text(in)
		if err == nil {
			_, err = runCommand(ctx, name, line)
		}
		if err != nil {
			return "", fmt.Errorf("%w: correct the command, or see the servers' logs", err)
		}
		return name + " succeeded", nil
	}
	request, to, err := step.Request(in)
	if err != nil {
		return "", fmt.Errorf("%s: %w", name, err)
	}
	switch reply, err := send(ctx, request, &httpapi.Fill{Node: to}); {
	case err != nil:
		return "", fmt.Errorf("%s: node %d at %s: %w: see the servers' logs", name, to.ID, to.Addr, err)
	case !step.Accepts(reply):
		return "", fmt.Errorf("%s: node %d replied %s: correct the request, or accept that reply in %s_OK", name, to.ID, show(reply), step.Variable)
	default:
		return fmt.Sprintf("%s got the status %d", name, reply.Status), nil
	}
}
