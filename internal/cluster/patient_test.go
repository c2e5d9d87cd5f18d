package cluster

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"raftrig/loadgen"
)

// slowFollower is a system whose node 2 takes so long to reply, or refuses at once if that is negative.
type slowFollower struct {
	loadgen.System
	takes time.Duration
}

func (s slowFollower) Status(ctx context.Context) []loadgen.NodeStatus {
	nodes := []loadgen.NodeStatus{{Node: 1, Leads: true}, {Node: 2}}
	if s.takes < 0 {
		nodes[1].Err = errors.New("connection refused")
		return nodes
	}
	select {
	case <-time.After(s.takes):
	case <-ctx.Done():
		nodes[1].Err = ctx.Err()
	}
	return nodes
}

func TestALateReplyIsNoAbsence(t *testing.T) {
	for name, x := range map[string]struct {
		takes, waited              time.Duration
		expected, answers, retried bool
	}{
		"prompt":        {time.Second, time.Second, true, true, false},
		"late":          {3 * time.Second, AskTimeout + 3*time.Second, true, true, true},
		"paused":        {time.Hour, ChangeTimeout, true, false, false},
		"dead":          {-1, 0, true, false, false},
		"silent before": {time.Hour, AskTimeout, false, false, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			c, began := Cluster{System: slowFollower{takes: x.takes}}, time.Now()
			nodes, retried := c.AskPatiently(t.Context(), ChangeTimeout, func(int) bool { return x.expected })
			if AllAnswer(nodes) != x.answers || (len(retried) > 0) != x.retried || time.Since(began) != x.waited || !HasLeader(nodes) {
				t.Errorf("%s: %+v after %v, retried %v", name, nodes, time.Since(began), retried)
			}
		})
	}
}
