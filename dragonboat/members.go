package dragonboat

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/lni/dragonboat/v4"

	"raftrig/gateway"
	"raftrig/loadgen"
)

// founders returns the initial members for the library; nil on a spare, which joins.
func (n *node) founders() map[uint64]string {
	if n.options.IsSpare() {
		return nil
	}
	founders := make(map[uint64]string)
	for id := range n.options.Founders() {
		founders[uint64(id)] = n.transport.members[uint64(id)]
	}
	return founders
}

// Members implements gateway.Reconfigurable. The library reports the voters locally, but
// the learners only through a linearizable read, whose last result is used for them. A
// removed node reports no members, because the library stops its replica.
func (n *node) Members() (m gateway.Members) {
	host := n.host.GetNodeHostInfo(dragonboat.NodeHostInfoOption{SkipLogInfo: true})
	if host == nil || len(host.ShardInfoList) == 0 {
		return m
	}
	shard := host.ShardInfoList[0]
	for id := range shard.Replicas {
		m.Voters = append(m.Voters, int(id))
	}
	if shard.IsNonVoting {
		m.Learners = append(m.Learners, n.options.ID)
	}
	if read := n.membership.Load(); read != nil {
		for id := range read.NonVotings {
			if !m.Has(int(id)) {
				m.Learners = append(m.Learners, int(id))
			}
		}
	}
	slices.Sort(m.Voters)
	slices.Sort(m.Learners)
	return m
}

// readMembers updates n.membership, unless a concurrent read has stored a newer one.
func (n *node) readMembers(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, n.options.ElectionTimeout)
	defer cancel()
	read, err := n.host.SyncGetShardMembership(ctx, n.shardID)
	if err != nil {
		return err
	}
	for {
		old := n.membership.Load()
		if old != nil && old.ConfigChangeID >= read.ConfigChangeID || n.membership.CompareAndSwap(old, read) {
			return nil
		}
	}
}

// watchMembers reads the membership after each change, until the node closes.
func (n *node) watchMembers() {
	ctx, cancel := context.WithCancel(context.Background())
	go func() {
		<-n.stop
		cancel()
	}()
	var retry <-chan time.Time
	for {
		select {
		case <-n.reconfigured:
		case <-retry:
		case <-ctx.Done():
			return
		}
		retry = nil
		if err := n.readMembers(ctx); err != nil && !errors.Is(err, dragonboat.ErrShardNotFound) {
			retry = time.After(askInterval)
		}
	}
}

// ChangeMembers implements gateway.Reconfigurable.
func (n *node) ChangeMembers(ctx context.Context, change loadgen.Change, node int) error {
	var unread error
	members := func() gateway.Members {
		unread = n.readMembers(ctx)
		return n.Members()
	}
	return n.Change(ctx, change, node, members, func(ctx context.Context, done bool) (err error) {
		if unread != nil || done { // the library rejects a repeated change
			return unread
		}
		id, addr := uint64(node), n.transport.members[uint64(node)]
		switch change {
		case loadgen.Join:
			err = n.host.SyncRequestAddNonVoting(ctx, n.shardID, id, addr, 0)
		case loadgen.Promote:
			err = n.host.SyncRequestAddReplica(ctx, n.shardID, id, addr, 0)
		case loadgen.Remove:
			err = n.host.SyncRequestDeleteReplica(ctx, n.shardID, id, 0)
		}
		if errors.Is(err, dragonboat.ErrRejected) && change == loadgen.Join {
			return errors.New("the library rejected it: a removed node cannot rejoin")
		}
		if err != nil || change == loadgen.Remove && node == n.options.ID {
			return err
		}
		return n.readMembers(ctx) // so that the next status reflects the change
	})
}

// SnapshotsInstalled implements gateway.SnapshotCounter.
func (n *node) SnapshotsInstalled() uint64 {
	restored := n.machine.restored.Load()
	if n.resumed && restored > 0 {
		restored--
	}
	return restored
}
