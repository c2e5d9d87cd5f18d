package serve

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"raftrig/gateway"
	"raftrig/loadgen"
)

// Founders are the nodes of the first configuration, all voters: Peers without the spares.
func (o Options) Founders() map[int]string {
	founders := maps.Clone(o.Peers)
	maps.DeleteFunc(founders, func(id int, _ string) bool { return o.Voters > 0 && id > o.Voters })
	return founders
}

// IsSpare reports whether this node must wait to be added instead of bootstrapping.
func (o Options) IsSpare() bool { return o.Voters > 0 && o.ID > o.Voters }

// ClusterName identifies the cluster by its founders. It does not depend on the spares, so
// existing data opens with more of them.
func (o Options) ClusterName() string { return Options{Peers: o.Founders()}.List() }

// checkMembers refuses data whose configuration has a node without an address.
func (o Options) checkMembers(node gateway.Replica) error {
	r, ok := node.(gateway.Reconfigurable)
	if !ok {
		return nil
	}
	members := r.Members()
	for _, id := range slices.Concat(members.Voters, members.Learners) {
		if o.Peers[id] == "" {
			return fmt.Errorf("data directory %s: node %d was added to this cluster but is not in -peers: start with its spares (SPARES), or remove the directory", o.DataDir, id)
		}
	}
	return nil
}

// CheckVoter returns an error unless node is a voter, as the target of a leadership
// transfer must be.
func CheckVoter(members gateway.Members, node int) error {
	if !slices.Contains(members.Voters, node) {
		return fmt.Errorf("node %d is not a voter", node)
	}
	return nil
}

// changeTimeouts bounds one attempt at a membership change, in election timeouts. A
// library may drop the request without notice, and the caller then retries.
const changeTimeouts = 3

// Change validates a membership change and has the library make it, by request. This node
// must be the leader. Changes run one at a time. done tells request that members already
// reflects the change; a Join never demotes a voter.
func (l *Leader) Change(ctx context.Context, change loadgen.Change, node int, members func() gateway.Members, request func(ctx context.Context, done bool) error) error {
	if _, ok := l.options.Peers[node]; !ok {
		return fmt.Errorf("there is no node %d in -peers", node)
	}
	ctx, cancel := context.WithTimeoutCause(ctx, changeTimeouts*l.options.ElectionTimeout, errors.New("the change was not committed in time"))
	defer cancel()
	select {
	case l.changing <- struct{}{}:
		defer func() { <-l.changing }()
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	if err := l.mustLead(); err != nil {
		return err
	}
	switch now := members(); {
	case change == loadgen.Join:
		return request(ctx, now.Has(node))
	case change == loadgen.Promote && !now.Has(node):
		return errors.New("it is not a learner: add it first")
	case change == loadgen.Promote:
		return request(ctx, slices.Contains(now.Voters, node))
	case slices.Equal(now.Voters, []int{node}):
		return errors.New("it is the last voter")
	default:
		return request(ctx, !now.Has(node))
	}
}
