package httpclient

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"raftrig/internal/load/cluster"
	"raftrig/loadgen"
)

// survey is the answer of each node.
type survey []*answer

func (s *System) survey(ctx context.Context) survey {
	ctx, cancel := context.WithTimeout(ctx, cluster.AskTimeout)
	defer cancel()
	answers := make(survey, len(s.nodes))
	var wg sync.WaitGroup
	for i, n := range s.nodes {
		wg.Go(func() { answers[i] = s.status(ctx, n) })
	}
	wg.Wait()
	return answers
}

// leaderIn returns the only node that leads, or else what may be wrong. That is a usage error
// if the nodes' replies point to the description. all requires that every node has answered.
func (s *System) leaderIn(answers survey, all bool) (*answer, error) {
	var leaders []int
	var seen []string
	var silent error
	for i, a := range slices.Backward(answers) {
		switch {
		case a.reply.Status/100 == 4 && a.Err != nil || errors.As(a.Err, new(commandError)):
			silent = loadgen.Usagef("%v, on node %d: correct that variable", a.Err, i+1)
		case errors.As(a.Err, new(protocolError)):
			silent = loadgen.Usagef("HTTP_STATUS: node %d at %s: %v: check that PORT is that of the HTTP API", i+1, s.addrs[i], a.Err)
		case a.Err != nil:
			silent = fmt.Errorf("node %d at %s: %w", i+1, s.addrs[i], a.Err)
		case a.Leads:
			leaders = slices.Insert(leaders, 0, a.Node)
		default:
			seen = append(seen, s.api.LeadsSees(a.reply))
		}
	}
	switch slices.Sort(seen); {
	case silent != nil && (all || leaders == nil):
		return nil, silent
	case leaders == nil:
		return nil, noLeader{fmt.Errorf("STATUS_LEADS: no node matches %v (%s): correct it, or see in the logs why the nodes elect no leader", s.api.Leads, shorten(strings.Join(slices.Compact(seen), ", ")))}
	case len(leaders) > 1:
		return nil, loadgen.Usagef("STATUS_LEADS: nodes %v all match %v: make it true on the leader alone, and check that SERVER_CMD joins the nodes into one cluster", leaders, s.api.Leads)
	}
	leader := answers[leaders[0]-1]
	if all && leader.Voters != nil && len(leader.Voters) < min(len(answers), 3) && len(answers) != 2 { // servers may limit their voters, and keep the number odd
		return nil, fmt.Errorf("STATUS_VOTERS: the voters are only nodes %v: correct it, or see in the logs why the others do not join", leader.Voters)
	}
	return leader, leader.unread
}

// noLeader may be a mistake or an election in progress.
type noLeader struct{ error }

// form waits for a leader and sends HTTP_SETUP. Members of an existing cluster may be down.
func (s *System) form(ctx context.Context, existing bool, did func(string)) (string, error) {
	var leader *answer
	began, noted := time.Now(), false
	err := retry(ctx, func() (err error) {
		leader, err = s.leaderIn(s.survey(ctx), !existing)
		if errors.As(err, new(noLeader)) && !noted && time.Since(began) > 2*mistakeAfter {
			noted = true
			did(fmt.Sprint("still waiting: ", err))
		}
		return err
	})
	if err == nil && !existing && s.api.Setup != nil {
		err = s.CheckStarted("HTTP_SETUP")
	}
	if err == nil {
		err = (&tester{System: s, leader: s.nodes[leader.Node-1]}).setUp(ctx)
	}
	if err != nil {
		return "", err
	}
	return fmt.Sprintf("node %d leads", leader.Node), nil
}

// mistakeAfter is how long a usage error must last. Servers send odd replies while they start.
var mistakeAfter = 3 * time.Second

// retry calls try until it succeeds, ctx ends, or it has only returned usage errors for mistakeAfter.
func retry(ctx context.Context, try func() error) (last error) {
	for since := time.Now(); ; {
		err := try()
		switch {
		case err != nil && last != nil && ctx.Err() != nil: // this attempt was cut short
			return last
		case err == nil || ctx.Err() != nil:
			return err
		case !errors.As(err, new(*loadgen.UsageError)):
			since = time.Now()
		case time.Since(since) > mistakeAfter:
			return err
		}
		last = err
		time.Sleep(cluster.RetryEvery)
	}
}
