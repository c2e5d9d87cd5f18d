package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"raftrig/loadgen"
)

// sharded has three level nodes.
type sharded struct {
	loadgen.System
	mu       sync.Mutex
	leaders  []int // by group
	transfer func(context.Context) error
}

func (s *sharded) Status(context.Context) (nodes []loadgen.NodeStatus) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for node := 1; node <= 3; node++ {
		n := loadgen.NodeStatus{Node: node}
		for _, leader := range s.leaders {
			n.Groups = append(n.Groups, loadgen.GroupStatus{Leader: leader, Term: 2, Applied: 10, Digest: "d"})
		}
		nodes = append(nodes, n)
	}
	return nodes
}

func (s *sharded) TransferGroup(ctx context.Context, group, leader, to int) error {
	if err := s.transfer(ctx); err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.leaders[group] != leader {
		return errors.New("not the leader")
	}
	s.leaders[group] = to
	return nil
}

func TestEqualSumsAreNotLevel(t *testing.T) {
	for _, level := range []bool{true, false} {
		nodes := (&sharded{leaders: []int{1, 2, 3}}).Status(t.Context())
		if !level {
			nodes[2].Groups[1].Applied--
			nodes[2].Groups[2].Applied++
		}
		sumGroups(nodes)
		leader := loadgen.Leading(nodes)
		if leader == nil || nodes[2].Applied != nodes[0].Applied {
			t.Fatalf("%+v", nodes)
		}
		_, _, converged := Converged(nodes, *leader, 0, false)
		ready, steady := ReadyForLoad(nodes, leader.Node, false), SteadyState(nodes, leader, 0)
		if converged != level || SameIndex(nodes) != level || (ready == nil) != level || (steady == nil) != level {
			t.Errorf("level %t: converged %t, same index %t, ready: %v, steady: %v", level, converged, SameIndex(nodes), ready, steady)
		}
		if !level && !strings.HasPrefix(fmt.Sprint(ready), "group 1: ") {
			t.Errorf("the group is not named: %v", ready)
		}
	}
}

func TestOneLeaderlessGroupLeavesNoLeader(t *testing.T) {
	nodes := (&Cluster{System: &sharded{leaders: []int{1, 2, 0, 3}}}).Ask(t.Context())
	if got := Leaderless(nodes); HasLeader(nodes) || LeaderAgreed(nodes) || got != "1 of 4 groups have no leader, first group 2" {
		t.Errorf("%q of %+v", got, nodes)
	}
}

func TestBalance(t *testing.T) {
	for name, c := range map[string]struct {
		transfer func(context.Context) error
		want     string
	}{
		"moves":       {func(context.Context) error { time.Sleep(time.Second); return nil }, "<nil>"},
		"unsupported": {func(context.Context) error { return errors.ErrUnsupported }, errors.ErrUnsupported.Error()},
		"fails":       {func(context.Context) error { return errors.New("busy") }, "666 groups did not move to their nodes, first group 1: busy"},
		"hangs":       {func(ctx context.Context) error { <-ctx.Done(); return ctx.Err() }, "666 groups did not move"},
	} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			s := &sharded{leaders: slices.Repeat([]int{1}, 999), transfer: c.transfer}
			system := loadgen.Declare(s, loadgen.Capabilities{Leadership: loadgen.Leadership{GroupTransferrer: s}})
			nodes, err := (&Cluster{System: system}).Balance(t.Context())
			if !strings.HasPrefix(fmt.Sprint(err), c.want) || time.Since(began) > 3*ChangeTimeout {
				t.Errorf("%s: %v after %v", name, err, time.Since(began))
			}
			for group, r := range Reigns(nodes) {
				if err == nil && r.Leader != group%3+1 {
					t.Fatalf("%s: node %d leads group %d", name, r.Leader, group)
				}
			}
		})
	}
}

// Among many groups, one is often between leaders. A fault must still find its node.
func TestLeadingMostIgnoresLeaderlessGroups(t *testing.T) {
	groups := []loadgen.GroupStatus{{Leader: 2, Term: 1}, {Term: 2}, {Leader: 1, Term: 1}, {Leader: 2, Term: 1}}
	nodes := []loadgen.NodeStatus{{Node: 1, Groups: groups}, {Node: 2, Groups: groups}}
	if got := LeadingMost(nodes); got == nil || got.Node != 2 {
		t.Errorf("got %+v, want node 2", got)
	}
	clear(groups)
	if got := LeadingMost(nodes); got != nil {
		t.Errorf("got %+v without any leader", got)
	}
}
