package hashiraft

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"

	"github.com/hashicorp/go-msgpack/v2/codec"
	"github.com/hashicorp/raft"

	"raftrig/gateway"
	"raftrig/loadgen"
)

func serverID(id int) raft.ServerID { return raft.ServerID(strconv.Itoa(id)) }

// nodeNumber is the inverse of serverID. It returns 0 for an empty or foreign id.
func nodeNumber(id raft.ServerID) int {
	n, _ := strconv.Atoi(string(id))
	return n
}

func configuration(voters map[int]string) (conf raft.Configuration) {
	for _, id := range slices.Sorted(maps.Keys(voters)) {
		conf.Servers = append(conf.Servers, raft.Server{ID: serverID(id), Address: raft.ServerAddress(voters[id])})
	}
	return conf
}

// checkConfiguration validates an encoded configuration from a peer. The library panics
// if it cannot decode one.
func checkConfiguration(encoded []byte) error {
	var conf raft.Configuration
	if err := codec.NewDecoder(bytes.NewReader(encoded), &codec.MsgpackHandle{}).Decode(&conf); err != nil {
		return fmt.Errorf("malformed configuration: %w", err)
	}
	if !slices.ContainsFunc(conf.Servers, func(s raft.Server) bool { return s.Suffrage == raft.Voter }) {
		return errors.New("a configuration without voters")
	}
	return nil
}

// Members implements gateway.Reconfigurable.
func (n *node) Members() (m gateway.Members) {
	for _, s := range n.raft.GetConfiguration().Configuration().Servers {
		if s.Suffrage == raft.Voter {
			m.Voters = append(m.Voters, nodeNumber(s.ID))
		} else {
			m.Learners = append(m.Learners, nodeNumber(s.ID))
		}
	}
	slices.Sort(m.Voters)
	slices.Sort(m.Learners)
	return m
}

// ChangeMembers implements gateway.Reconfigurable. A repeated change goes to the library
// too, because Members reflects a change before it is committed.
func (n *node) ChangeMembers(ctx context.Context, change loadgen.Change, node int) error {
	return n.Change(ctx, change, node, n.Members, func(ctx context.Context, _ bool) error {
		id, addr := serverID(node), raft.ServerAddress(n.options.Peers[node])
		timeout := n.options.ElectionTimeout // for the wait in the library's queue
		return await(ctx, func() raft.Future {
			switch change {
			case loadgen.Join:
				return n.raft.AddNonvoter(id, addr, 0, timeout)
			case loadgen.Promote:
				return n.raft.AddVoter(id, addr, 0, timeout)
			}
			return n.raft.RemoveServer(id, 0, timeout)
		})
	})
}

// await makes a call and waits for its future, which may never complete on a closed node.
func await(ctx context.Context, call func() raft.Future) error {
	ended := make(chan error, 1)
	go func() { ended <- call().Error() }()
	select {
	case err := <-ended:
		return err
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// SnapshotsInstalled implements gateway.SnapshotCounter.
func (n *node) SnapshotsInstalled() uint64 { return n.fsm.restored.Load() }
