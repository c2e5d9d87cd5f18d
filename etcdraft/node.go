package etcdraft

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"

	"raftrig/gateway"
	"raftrig/gateway/serve"
	"raftrig/record"
)

// closeTimeout bounds how long Close waits for proposals on their way. A leader
// without a quorum gives up within its election timeout.
const closeTimeout = 5 * time.Second

var (
	errSteppedDown = errors.New("this node stepped down before the entry was committed")
	errStopped     = errors.New("node is stopped")
)

// node is a member of the cluster. It implements gateway.Replica.
type node struct {
	*serve.Leader
	options serve.Options
	settings
	loop
	in        *mailbox
	transport *transport
	log       *logger
	disk      *disk // nil in memory
	// view is what the loop lets others see.
	view    atomic.Pointer[view]
	members atomic.Pointer[gateway.Members]
	// snapshotIndex is the index of the last snapshot, and installed counts those from a leader.
	snapshotIndex, installed atomic.Uint64
	committed                atomic.Uint64

	stop       chan struct{}
	stopped    chan struct{}  // closed when the loop has ended
	background sync.WaitGroup // snapshots being made, and writes

	closing sync.Once
	closed  error
}

// view is the state of the node at one moment.
type view struct {
	// The leader is 0 while this node transfers the leadership, too.
	gateway.Leadership
	leads bool
}

// newNode is a node without its raft and its state, that does not run.
func newNode(o serve.Options, s settings, peers *serve.Peers) *node {
	n := &node{
		options:  o,
		settings: s,
		in:       newMailbox(),
		log:      &logger{out: o.LogOutput, fail: o.Fail, verbose: o.Verbose},
		stop:     make(chan struct{}),
		stopped:  make(chan struct{}),
	}
	n.Leader = o.Leader(func() gateway.Leadership { return n.view.Load().Leadership })
	n.transport = newTransport(n, peers)
	n.loop = newLoop(o)
	if n.storage = newMemoryLog(&n.applied); o.IsStock() {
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
		n.stored = term{hard.GetTerm(), hard.GetVote()}
		n.storage.SetHardState(hard)
	}
	if err := n.continueFrom(snap); err != nil {
		return nil, err
	}
	if err := n.storage.Append(entries); err != nil {
		return nil, err
	}
	n.last += uint64(len(entries))
	if n.raft, err = raft.NewRawNode(n.raftConfig()); err != nil {
		return nil, err
	}
	n.publish()
	if err := n.process(); err != nil { // applies the membership changes since the snapshot
		return nil, err
	}
	n.transport.start()
	go n.run()
	return n, nil
}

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
		Logger:                    n.log,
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
	if !n.in.call(func() error { return n.raft.Campaign() }) {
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
		if !n.in.call(func() error { n.raft.TransferLeader(uint64(to)); return nil }) {
			return errStopped
		}
		return nil
	})
}

// Close ends every proposal and stops the node. Those on their way get up to
// five seconds to end by themselves. Propose rejects from then on.
func (n *node) Close() error {
	n.closing.Do(func() {
		n.in.refuse()
		limit, cancel := context.WithTimeout(context.Background(), closeTimeout)
		defer cancel()
		serve.Until(limit, n.in.idle)
		close(n.stop)
		<-n.stopped
		n.background.Wait()
		if n.disk != nil {
			n.closed = n.disk.close()
		}
	})
	return n.closed
}
