package braft

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"raftrig/loadgen"
	"raftrig/loadgen/nodehttp"
)

var changePaths = map[loadgen.Change]string{
	loadgen.Promote: "/braft.CliService/add_peer",
	loadgen.Remove:  "/braft.CliService/remove_peer",
}

// ChangeMembers implements loadgen.Reconfigurer through braft's administration service.
// braft has no learners: Join does nothing, and add_peer waits for the node to catch up.
func (s *system) ChangeMembers(ctx context.Context, change loadgen.Change, node int) error {
	if node < 1 || node > len(s.addrs) {
		return fmt.Errorf("there is no node %d: the hosts are nodes 1 to %d", node, len(s.addrs))
	}
	if change == loadgen.Join {
		return nil
	}
	path, ok := changePaths[change]
	if !ok {
		return fmt.Errorf("unknown membership change %d", change)
	}
	// A paused node must not use up the time that the change has.
	search, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	leader := loadgen.Leading(s.Status(search))
	if leader == nil {
		return errors.New("no leader")
	}
	if change == loadgen.Remove && slices.Equal(leader.Voters, []int{node}) {
		return fmt.Errorf("node %d is the last voter and cannot be removed", node)
	}
	addr := s.addrs[leader.Node-1]
	request := map[string]string{"group_id": s.group, "leader_id": peerID(addr), "peer_id": peerID(s.addrs[node-1])}
	if err := nodehttp.Post(ctx, addr, path, request, nil); err != nil {
		return fmt.Errorf("node %d, the leader: %w", leader.Node, err)
	}
	return nil
}
