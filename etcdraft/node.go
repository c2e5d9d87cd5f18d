package etcdraft

import (
	"context"
	"errors"
	"sync/atomic"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"

	"raftrig/gateway"
	"raftrig/gateway/serve"
	"raftrig/record"
)

var (
	errSteppedDown = errors.New("this node stepped down before the entry was committed")
	errStopped     = errors.New("node is stopped")
)

// node is a member of one Raft group. It implements gateway.Replica.
type node struct {
	*serve.Leader
	*host
	options serve.Options
	settings
	loop
	disk *disk // nil in memory, and with several groups
	// view is what the loop lets others see.
	view    atomic.Pointer[view]
	members atomic.Pointer[gateway.Members]
	// snapshotIndex is the index of the last snapshot, and installed counts those from a leader.
	snapshotIndex, installed atomic.Uint64
	committed                atomic.Uint64
}

// view is the state of the node at one moment.
type view struct {
	// The leader is 0 while this node transfers the leadership, too.
	gateway.Leadership
	leads bool
}

// packedGroups is the most groups whose logs grow long enough to be packed. Beyond it, a
// memoryLog would only cost its first segment.
const packedGroups = 32

// newNode is a node on its own host, without its raft and its state, that does not run.
func newNode(o serve.Options, s settings, peers *serve.Peers) *node {
	return newHost(o, peers).add(o, s)
}

// add is newNode for the host's next group.
func (h *host) add(o serve.Options, s settings) *node {
	n := &node{host: h, options: o, settings: s, loop: newLoop(o)}
	h.nodes = append(h.nodes, n)
	n.Leader = o.Leader(func() gateway.Leadership { return n.view.Load().Leadership })
	if n.storage = newMemoryLog(&n.applied); o.IsStock() || o.Groups > packedGroups {
		n.storage = raft.NewMemoryStorage()
	}
	// Without a sync there is nothing to wait for, and the hand-off would only cost time.
	n.async = s.asyncWrites && o.Durable == record.Synced
	n.lastRead = n.transport.incarnation // an answer to an earlier process must match no read
	n.setConf(founders(o))
	return n
}

// start runs a node until Close.
func start(o serve.Options, s settings) (_ *node, err error) {
	peers, err := o.ListenRaft()
	if err != nil {
		return nil, err
	}
	n := newNode(o, s, peers)
	defer func() {
		if err != nil {
			peers.Close()
			n.background.Wait()
			if n.disk != nil {
				err = errors.Join(err, n.disk.close())
			}
		}
	}()
	var hard *pb.HardState
	snap := newSnapshot(0, 0, n.conf)
	var entries []*pb.Entry
	if o.DataDir != "" {
		if n.disk, err = openDisk(o); err != nil {
			return nil, err
		}
		if hard, snap, entries, err = n.disk.load(o.State.Restore); err != nil {
			return nil, err
		}
	}
	if err := n.resume(hard, snap, entries); err != nil {
		return nil, err
	}
	n.transport.start()
	go n.run(n.runUntilStopped)
	return n, nil
}

// resume starts the library on what was stored. The state machine has the snapshot's state.
func (n *node) resume(hard *pb.HardState, snap *pb.Snapshot, entries []*pb.Entry) (err error) {
	if hard != nil {
		n.stored = term{hard.GetTerm(), hard.GetVote()}
		n.storage.SetHardState(hard)
	}
	if err := n.continueFrom(snap); err != nil {
		return err
	}
	if err := n.storage.Append(entries); err != nil {
		return err
	}
	n.last += uint64(len(entries))
	if n.raft, err = raft.NewRawNode(n.raftConfig()); err != nil {
		return err
	}
	n.publish()
	return n.process() // applies the membership changes since the snapshot
}

// call has something done on the loop. It is false when that has ended.
func (n *node) call(f func() error) bool { return n.in.call(n.options.Group, f) }

// electionTicks are as many as take ElectionTimeout, whenever the first of them comes.
// A follower stands for election after them, up to twice as many. The stock profile
// counts as etcd does, which can be a tick early.
func (n *node) electionTicks() int {
	ticks := int((n.options.ElectionTimeout + n.heartbeat - 1) / n.heartbeat)
	if n.options.IsStock() {
		return ticks
	}
	return ticks + 1
}

func (n *node) raftConfig() *raft.Config {
	reads := raft.ReadOnlySafe
	if n.lease {
		reads = raft.ReadOnlyLeaseBased
	}
	return &raft.Config{
		ReadOnlyOption:            reads,
		ID:                        uint64(n.options.ID),
		ElectionTick:              n.electionTicks(),
		HeartbeatTick:             1,
		Storage:                   currentSnapshots{n.storage, n},
		Applied:                   n.applied,
		MaxSizePerMsg:             maxMessageBytes,
		MaxInflightMsgs:           n.maxInflight,
		AsyncStorageWrites:        n.async,
		CheckQuorum:               true,
		PreVote:                   true,
		DisableProposalForwarding: true,
		StepDownOnRemoval:         true,
		Logger:                    n.log.ofGroup(n.options),
	}
}

// CommitIndex is a signal for the diagnosis.
func (n *node) CommitIndex() uint64 { return n.committed.Load() }

// Log implements gateway.Replica.
func (n *node) Log() (snapshot, first uint64) {
	first, _ = n.storage.FirstIndex()
	return n.snapshotIndex.Load(), first
}

// Propose implements gateway.Replica. The batch is the caller's again when it
// returns. A command must have passed kv.Check.
func (n *node) Propose(batch []gateway.Proposal, sink gateway.Sink) {
	_, err := n.Leads()
	if err == nil && !n.in.propose(batch, sink) {
		err = errStopped
	}
	if err != nil {
		serve.Reject(batch, sink, err)
	}
}

// Campaign implements gateway.Campaigner.
func (n *node) Campaign(context.Context) error {
	if err := n.CheckNew(0); err != nil {
		return err
	}
	campaign := func() error {
		if n.raft.BasicStatus().GetTerm() > 0 { // an election has begun since the check
			return nil
		}
		return n.raft.Campaign()
	}
	if !n.call(campaign) {
		return errStopped
	}
	return nil
}

// TransferLeader implements gateway.Replica: this node has to lead. The library
// gives a transfer up after an election timeout, and tells nobody.
func (n *node) TransferLeader(ctx context.Context, to int) error {
	return n.Transfer(ctx, to, 2*n.options.ElectionTimeout, func(context.Context) error {
		if err := serve.CheckVoter(n.Members(), to); err != nil {
			return err
		}
		if !n.call(func() error { n.raft.TransferLeader(uint64(to)); return nil }) {
			return errStopped
		}
		return nil
	})
}

// Close ends every proposal and stops the node. Those on their way get up to
// five seconds to end by themselves. Propose rejects from then on.
func (n *node) Close() error {
	return n.close(func() error {
		if n.disk == nil {
			return nil
		}
		return n.disk.close()
	})
}
