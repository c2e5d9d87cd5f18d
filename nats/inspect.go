package nats

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/cespare/xxhash/v2"

	"raftrig/internal/cluster"
	"raftrig/internal/system/wait"
	"raftrig/loadgen"
	"raftrig/record/requests"
)

// Values implements loadgen.Inspector: a stream has no keys.
func (s *system) Values(context.Context, int, []uint64) ([]uint64, uint64, error) {
	return nil, 0, fmt.Errorf("a stream has no keys (%w)", errors.ErrUnsupported)
}

// Writes implements loadgen.Inspector.
func (s *system) Writes(ctx context.Context, node int, first, last uint64) (*requests.Set, uint64, error) {
	applied, err := s.WritesOfNodes(ctx, []int{node}, first, last)
	if err != nil {
		return nil, 0, err
	}
	return applied[0].Numbers, applied[0].Twice, nil
}

// WritesOfNodes implements loadgen.Safety.WritesOfNodes: it reads the nodes' replicas of each stream.
func (s *system) WritesOfNodes(ctx context.Context, nodes []int, first, last uint64) ([]loadgen.AppliedWrites, error) {
	for _, node := range nodes {
		s.hashes[node-1] = replicaHash{}
	}
	status, servers, err := s.awaitMetaLeader(ctx, nodes)
	if err != nil {
		return nil, err
	}
	all := s.streams()
	in := &inspection{access: s.access, streams: all, first: first, led: s.ledReplicas(status, servers)}
	for _, node := range nodes {
		in.replicas = append(in.replicas, &nodeReplicas{
			addr: s.addrs[node-1], server: servers[node-1].Name, found: foundWrites{first: first, last: last}, hashes: make([]replicaHash, all),
		})
	}
	if err := in.run(ctx); err != nil {
		return nil, err
	}
	applied := make([]loadgen.AppliedWrites, len(nodes))
	for i, r := range in.replicas {
		s.hashes[nodes[i]-1] = combine(r.hashes)
		applied[i] = loadgen.AppliedWrites{Numbers: &r.found.numbers, Twice: r.found.twice}
	}
	return applied, nil
}

// awaitMetaLeader looks at all servers until those of the nodes know a meta leader. Until then, a request has no answer.
func (s *system) awaitMetaLeader(ctx context.Context, nodes []int) ([]loadgen.NodeStatus, []server, error) {
	for {
		status, servers := s.look(loadgen.Polling(ctx))
		if err := cluster.FirstError(loadgen.Among(status, nodes)); err != nil {
			return nil, nil, err
		}
		if !slices.ContainsFunc(nodes, func(node int) bool { return servers[node-1].first == "" }) {
			return status, servers, nil
		}
		if !wait.Sleep(ctx, 50*time.Millisecond) {
			return nil, nil, errNobody
		}
	}
}

// ledReplicas returns, by group, the replicas of several streams that the servers have just reported as their leaders.
func (s *system) ledReplicas(status []loadgen.NodeStatus, servers []server) map[int]*replica {
	led := map[int]*replica{}
	for i, x := range servers {
		if reading := s.readings[i].Load().of(x.ID); reading != nil && status[i].Err == nil {
			for group, r := range reading.replicas {
				if r.Cluster.Leader == x.Name {
					led[group] = r
				}
			}
		}
	}
	return led
}

// foundWrites collects the writes from first to last that a node's streams hold.
type foundWrites struct {
	first, last uint64
	mu          sync.Mutex
	numbers     requests.Set
	twice       uint64
}

func (w *foundWrites) add(number uint64) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if number >= w.first && number <= w.last && !w.numbers.Add(number) {
		w.twice++
	}
}

// combine covers all of a node's streams. Sequence numbers only grow, so two nodes that were
// level in each stream still are if their sums are equal.
func combine(streams []replicaHash) replicaHash {
	all := streams[0]
	for _, h := range streams[1:] {
		all.hash = xxhash.Sum64(binary.LittleEndian.AppendUint64(binary.LittleEndian.AppendUint64(nil, all.hash), h.hash))
		all.last += h.last
	}
	return all
}

// replicaHash covers the messages that Writes read from a node, up to sequence number last.
type replicaHash struct{ hash, last uint64 }

// Hash implements loadgen.Hasher. The servers' own state reports only sizes and times.
func (s *system) Hash(node int) (hash, position uint64) {
	return s.hashes[node-1].hash, s.hashes[node-1].last
}
