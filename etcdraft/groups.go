package etcdraft

import (
	"context"
	"errors"
	"fmt"

	pb "go.etcd.io/raft/v3/raftpb"

	"raftrig/gateway"
	"raftrig/gateway/serve"
	"raftrig/internal/disklog"
	"raftrig/loadgen"
	"raftrig/record"
)

// mux runs several Raft groups on one host. Its loop is in grouploop.go, and its writes are
// in groupcommit.go.
type mux struct {
	*host
	groups    []*group
	disk      *sharedLog     // nil in memory
	snapshots *snapshotFiles // nil in memory
	committer

	// The loop visits only the groups to which something has happened.
	touched []*group
	holding []*group // those with held append requests
}

// group is a node with what the mux's loop knows of it.
type group struct {
	*node
	touched, holding bool // it is in the mux's list of that name
	queued           bool // it is in the committer's queue
	rewrite          bool // its next record is to be a base
	receiving        bool // a leader's snapshot is being saved
	proposed         []proposal
}

// startGroups runs a node of each group until one of them is closed.
func startGroups(o serve.Options, groups []serve.Options, s settings) (serve.Groups, error) {
	peers, err := o.ListenRaft()
	if err != nil {
		return serve.Groups{}, err
	}
	m := newMux(o, groups, s, peers)
	if err := m.open(); err != nil {
		peers.Close()
		return serve.Groups{}, errors.Join(err, m.closeDisk())
	}
	m.transport.start()
	go m.run(m.runUntilStopped)
	started := serve.Groups{DiskLog: "one raft-wal for all groups"}
	for _, g := range m.groups {
		started.Replicas = append(started.Replicas, replica{g.node, g.node})
	}
	return started, nil
}

// newMux is a mux without its disk and its libraries, that does not run.
func newMux(o serve.Options, groups []serve.Options, s settings, peers *serve.Peers) *mux {
	m := &mux{host: newHost(o, peers)}
	m.mux = m
	m.committer = committer{async: s.asyncWrites && o.Durable == record.Synced, written: make(chan error, 1)}
	for _, o := range groups {
		n := m.add(o, s)
		// The library then leaves it to the mux when a write is made, and with which others.
		n.async = true
		m.groups = append(m.groups, &group{node: n})
	}
	return m
}

// open starts each group's library on what was stored.
func (m *mux) open() error {
	o := m.options
	if o.DataDir == "" {
		for _, g := range m.groups {
			if err := g.resume(nil, newSnapshot(0, 0, g.conf), nil); err != nil {
				return err
			}
		}
		return nil
	}
	wal, err := disklog.OpenData(o)
	if err != nil {
		return err
	}
	m.disk, m.snapshots = newSharedLog(wal, len(m.groups)), newSnapshotFiles(o.DataDir, len(m.groups))
	logs, err := m.disk.replay()
	if err != nil {
		return inDataDir(o.DataDir, err)
	}
	for i, g := range m.groups {
		if err := m.recover(g, logs[i]); err != nil {
			return inDataDir(o.DataDir, fmt.Errorf("group %d: %w", i, err))
		}
	}
	return nil
}

// recover resumes a group from its snapshot, which may be ahead of its log.
func (m *mux) recover(g *group, log groupRecord) error {
	snap, err := m.snapshots.load(log.group, g.conf, g.options.State.Restore)
	if err != nil {
		return err
	}
	entries, _, err := following(snap, log.snapshot+1, log.entries)
	if err != nil {
		return err
	}
	meta := snap.GetMetadata()
	if log.hard.term < meta.GetTerm() {
		// The snapshot was saved before its term was, so no vote of that term has left this node.
		log.hard = term{term: meta.GetTerm()}
	}
	return g.resume(&pb.HardState{Term: new(log.hard.term), Vote: new(log.hard.vote), Commit: new(meta.GetIndex())}, snap, entries)
}

func (m *mux) closeDisk() error {
	if m.disk == nil {
		return nil
	}
	return m.disk.wal.Close()
}

// replica is what the gateway sees of a group. It hides membership changes.
type replica struct {
	gateway.Replica
	node *node
}

// Propose implements gateway.Replica. It rejects what there is no room for.
func (r replica) Propose(batch []gateway.Proposal, sink gateway.Sink) {
	_, err := r.node.Leads()
	if err == nil {
		err = r.node.in.offer(r.node.options.Group, batch, sink)
	}
	if err != nil {
		serve.Reject(batch, sink, err)
	}
}

// Campaign implements gateway.Campaigner.
func (r replica) Campaign(ctx context.Context) error { return r.node.Campaign(ctx) }

// Reads implements gateway.Reader.
func (r replica) Reads() []loadgen.Consistency { return r.node.Reads() }

// SnapshotsInstalled implements gateway.SnapshotCounter.
func (r replica) SnapshotsInstalled() uint64 { return r.node.SnapshotsInstalled() }

// Close implements gateway.Replica. It stops all groups.
func (r replica) Close() error { return r.node.close(r.node.mux.closeDisk) }
