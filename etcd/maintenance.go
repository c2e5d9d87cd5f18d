package etcd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/encoding/protowire"

	"raftrig/loadgen"
)

const (
	compactMethod    = "/etcdserverpb.KV/Compact"
	defragmentMethod = "/etcdserverpb.Maintenance/Defragment"
	// quorumTimeout bounds the wait for any node to confirm the current revision.
	quorumTimeout = 10 * time.Second
)

// Compact discards the history before a recent revision. It returns when the compaction is
// committed, while the nodes may still be deleting.
func (s *system) Compact(ctx context.Context) error {
	// Only the probe has deletes and transactions, at which a compaction has its edge cases.
	var probed int64
	if p := s.audit.running(); p != nil {
		probed = p.CompactionPoint()
	}
	node, revision, err := s.compactor(ctx)
	if err != nil {
		return err
	}
	if probed > 0 {
		revision = min(revision, uint64(probed))
	}
	if err := s.archiveUpTo(ctx, node, revision); err != nil {
		return err
	}
	return s.compactAt(ctx, node, revision)
}

// compactTo compacts without archiving, because a download would disturb the measurement.
func (s *system) compactTo(ctx context.Context, revision int64) error {
	node, _, err := s.compactor(ctx)
	if err != nil {
		return err
	}
	return s.compactAt(ctx, node, uint64(revision))
}

// compactor is currentNode for a cluster that may be compacted.
func (s *system) compactor(ctx context.Context) (node int, revision uint64, err error) {
	if node, revision, err = s.currentNode(ctx); err == nil {
		err = s.requireOwn(ctx, node, "compacts")
	}
	return node, revision, err
}

func (s *system) compactAt(ctx context.Context, node int, revision uint64) error {
	_, err := s.ask(ctx, node, compactMethod, protowire.AppendVarint([]byte{1 << 3}, revision))
	if err != nil && !strings.Contains(err.Error(), "has been compacted") {
		return fmt.Errorf("node %d: %w", node, err)
	}
	if p := s.audit.running(); p != nil {
		p.Compacted(int64(revision))
	}
	return nil
}

// Defragment rewrites a node's database, and returns when that is done.
func (s *system) Defragment(ctx context.Context, node int) error {
	if node < 1 || node > len(s.addrs) {
		return fmt.Errorf("node %d: the cluster has nodes 1 to %d", node, len(s.addrs))
	}
	if err := s.requireOwn(ctx, node, "defragments"); err != nil {
		return err
	}
	if _, err := s.ask(ctx, node, defragmentMethod, nil); err != nil {
		return fmt.Errorf("node %d: %w", node, err)
	}
	return nil
}

// requireOwn returns an error unless raftrig has started node.
func (s *system) requireOwn(ctx context.Context, node int, verb string) error {
	var d description
	m, err := s.member(ctx, node)
	if err == nil {
		d, err = s.description(ctx, node, &m)
	}
	switch {
	case err != nil:
		return fmt.Errorf("node %d: %w", node, err)
	case s.discovered || d.status.Foreign:
		return fmt.Errorf("raftrig never %s an existing cluster (%w)", verb, errors.ErrUnsupported)
	}
	return nil
}

// currentRevision returns the cluster's revision, by a linearizable read at node.
func (s *system) currentRevision(ctx context.Context, node int) (uint64, error) {
	answer, err := s.ask(ctx, node, rangeMethod, appendBytes(nil, 1, loadgen.KeyPrefix))
	if err != nil {
		return 0, err
	}
	h, _, err := decodeAnswer(answer)
	return h.revision, err
}

// currentNode returns the first node to report the cluster's revision. Unlike a search for
// the leader, it does not wait for nodes that are paused or partitioned.
func (s *system) currentNode(ctx context.Context) (node int, revision uint64, err error) {
	ctx, cancel := context.WithTimeout(ctx, quorumTimeout)
	defer cancel()
	revisions := make([]uint64, len(s.addrs))
	nodes := s.askNodes(func(node int) (_ loadgen.NodeStatus, err error) {
		if revisions[node-1], err = s.currentRevision(ctx, node); err == nil {
			cancel()
		}
		return loadgen.NodeStatus{Node: node}, err
	})
	i := slices.IndexFunc(nodes, func(n loadgen.NodeStatus) bool { return n.Err == nil })
	if i < 0 {
		return 0, 0, fmt.Errorf("no node reaches a majority: %w", nodes[0].Err)
	}
	return i + 1, revisions[i], nil
}
