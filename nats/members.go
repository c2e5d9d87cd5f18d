package nats

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"raftrig/internal/system/wait"
	"raftrig/loadgen"
)

// A server belongs to two Raft groups: the stream's, and the meta group of all servers,
// which it joins by itself when it starts. Both must lose a removed server, or one more
// failure would leave JetStream without a meta leader.

// admin is the user of the system account in server/common.conf.
var admin = login{User: "raftrig-admin"}

const (
	// requestTimeout bounds an API request, which gets no answer without a meta leader.
	requestTimeout = 2 * time.Second
	pollEvery      = 50 * time.Millisecond
	// maxLag is how far a new replica may be behind the leader and count as caught up.
	maxLag = time.Second
)

// serverName is the name that raftrig gives a node.
func serverName(node int) string { return "n" + strconv.Itoa(node) }

// peerID returns the Raft ID of a node, which NATS derives from the server's name. The
// name itself is not reported for a peer that has been down since the server started.
func peerID(node int) string {
	const digits = "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"
	sum := sha256.Sum256([]byte(serverName(node)))
	id := sum[:8]
	for i, b := range id {
		id[i] = digits[int(b)%len(digits)]
	}
	return string(id)
}

// nodesOf maps Raft IDs to node numbers. Those that are not among the hosts follow them.
func nodesOf(ids []string, hosts int) (nodes []int) {
	for node := 1; node <= hosts; node++ {
		if slices.Contains(ids, peerID(node)) {
			nodes = append(nodes, node)
		}
	}
	for stranger := hosts + 1; len(nodes) < len(ids); stranger++ {
		nodes = append(nodes, stranger)
	}
	return nodes
}

// SetMembers implements loadgen.MemberSetter.
func (s *system) SetMembers(nodes []int) {
	nodes = slices.Clone(nodes)
	s.members.Store(&nodes)
}

// current returns the status of the members, without that of spares.
func (s *system) current(nodes []loadgen.NodeStatus) []loadgen.NodeStatus {
	if members := s.members.Load(); members != nil {
		return loadgen.Among(nodes, *members)
	}
	return nodes
}

// view is the cluster at one moment of a change.
type view struct {
	nodes   []loadgen.NodeStatus
	servers []server
	leader  *loadgen.NodeStatus
	stream  replica // as the leader has it
}

// ChangeMembers implements loadgen.Reconfigurer. NATS has no learners, so Join only checks
// that the stream can take another replica.
func (s *system) ChangeMembers(ctx context.Context, change loadgen.Change, node int) error {
	if node < 1 || node > len(s.addrs) {
		return fmt.Errorf("node %d: the cluster has nodes 1 to %d (%w)", node, len(s.addrs), errors.ErrUnsupported)
	}
	existing := fmt.Errorf("raftrig never changes the members of an existing cluster (%w)", errors.ErrUnsupported)
	if s.pages == nil {
		return existing
	}
	if s.streams().grouped() {
		return fmt.Errorf("with RAFT_GROUPS, the members do not change (%w)", errors.ErrUnsupported)
	}
	var target uint64 // the leader's last message, at most maxLag ago
	var targetAt time.Time
	for {
		var v view
		v.nodes, v.servers = s.look(ctx)
		if slices.ContainsFunc(v.servers, func(x server) bool { return x.Name != "" && !slices.Contains(x.Tags, tag) }) {
			return existing
		}
		err := errors.New("no node leads")
		if v.leader = loadgen.Leading(v.nodes); v.leader != nil {
			v.stream = v.servers[v.leader.Node-1].stream
			if time.Since(targetAt) > maxLag {
				target, targetAt = v.leader.Applied, time.Now()
			}
			if change == loadgen.Remove {
				err = s.remove(ctx, v, node)
			} else {
				err = s.add(ctx, v, change, node, target)
			}
		}
		if err == nil || errors.Is(err, errors.ErrUnsupported) {
			return err
		}
		if !wait.Sleep(ctx, pollEvery) {
			return err
		}
	}
}

// add takes the next step toward a replica on node. It returns nil when none is left.
func (s *system) add(ctx context.Context, v view, change loadgen.Change, node int, target uint64) error {
	n, voters := v.nodes[node-1], v.leader.Voters
	switch member := slices.Contains(voters, node); {
	case !member && len(voters) >= maxReplicas:
		return fmt.Errorf("a stream has at most %d replicas: remove a node before adding one (%w)", maxReplicas, errors.ErrUnsupported)
	case change == loadgen.Join:
		return nil
	case !member && v.servers[node-1].Name == "":
		return n.Err // it is not running
	case !member:
		return s.scale(ctx, v, len(voters)+1)
	case n.Err != nil:
		return n.Err
	case n.Applied < target || v.servers[node-1].fetching:
		return fmt.Errorf("node %d has %d of %d messages", node, n.Applied, target)
	}
	return v.settled()
}

// remove takes the next step toward a cluster without node. It returns nil when none is left.
func (s *system) remove(ctx context.Context, v view, node int) error {
	others := slices.DeleteFunc(slices.Clone(v.leader.Voters), func(n int) bool { return n == node })
	at := v.leader.Node
	meta := slices.IndexFunc(v.servers, func(x server) bool { return x.Name != "" && x.Name == x.first }) + 1
	switch {
	case len(others) == 0:
		return fmt.Errorf("node %d has the only replica (%w)", node, errors.ErrUnsupported)
	// Leaders hand over first, as in NATS's own migrations, so that no election is needed.
	case at == node:
		return s.step(ctx, at, s.login, "STREAM.LEADER.STEPDOWN."+stream, nil)
	case meta == 0:
		return errNobody
	case meta == node:
		return s.step(ctx, at, admin, "META.LEADER.STEPDOWN", nil)
	case slices.Contains(v.servers[meta-1].peers, peerID(node)):
		return s.step(ctx, meta, admin, "SERVER.REMOVE", map[string]string{"peer_id": peerID(node)})
	case len(others) < len(v.leader.Voters):
		return fmt.Errorf("node %d is still in the stream's group", node)
	case v.stream.Config.Replicas != len(others):
		return s.scale(ctx, v, len(others))
	}
	return v.settled()
}

// settled returns an error while the stream migrates.
func (v view) settled() error {
	if d := v.stream.Cluster.Desired; d != nil {
		return fmt.Errorf("the stream is still migrating: %.200s", d.Status.Description)
	}
	return nil
}

// scale sets the stream's number of replicas and keeps its other settings. Like step, it
// always returns an error.
func (s *system) scale(ctx context.Context, v view, replicas int) error {
	bounded, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	var info struct{ Config map[string]json.RawMessage }
	if err := s.ask(bounded, s.addrs[v.leader.Node-1], "$JS.API.STREAM.INFO."+stream, nil, &info); err != nil {
		return err
	}
	want := strconv.Itoa(replicas)
	if info.Config == nil || string(info.Config["num_replicas"]) == want {
		return fmt.Errorf("the stream does not have its %d replicas yet", replicas)
	}
	info.Config["num_replicas"] = json.RawMessage(want)
	return s.step(ctx, v.leader.Node, s.login, "STREAM.UPDATE."+stream, info.Config)
}

// step sends one API request. It always returns an error, because only the next view shows
// whether the change is complete.
func (s *system) step(ctx context.Context, node int, as login, api string, body any) error {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	t, err := s.dialAs(ctx, s.addrs[node-1], as)
	if err == nil {
		defer t.close()
		err = t.ask("$JS.API."+api, body, new(struct{}))
	}
	if err == nil {
		err = errors.New("it has not taken effect yet")
	}
	return fmt.Errorf("%s: %w", api, err)
}
