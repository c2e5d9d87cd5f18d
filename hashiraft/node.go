package hashiraft

import (
	"context"
	"errors"
	"math"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"raftrig/gateway"
	"raftrig/gateway/serve"
	"raftrig/internal/disklog"
)

const (
	rpcTimeout  = 10 * time.Second
	pooledConns = 3
	// cachedEntries is the size of the LogCache in front of the log on disk. Without it,
	// replication reads every entry back from the file, once per follower. Compaction
	// empties the cache, which bounds its size in bytes.
	cachedEntries = 4096
	// Several groups share that size, but each has room for a default batch.
	leastCachedEntries = 512

	// sweepInterval is how late a failed proposal is found; a successful one
	// does not wait for it.
	sweepInterval = 5 * time.Millisecond
	// closeTimeout bounds how long Close waits for proposals on their way. A
	// leader without a quorum gives up within its lease.
	closeTimeout = 5 * time.Second
)

// node is a member of one Raft group. It implements gateway.Replica.
type node struct {
	*serve.Leader
	settings
	options   serve.Options
	config    *raft.Config
	raft      *raft.Raft // nil before run
	term      func() uint64
	fsm       *fsm
	transport network
	queue     submitter
	log       raft.LogStore
	stable    raft.StableStore
	snapshots raft.SnapshotStore
	limit     *serve.LogLimit
	data      *disklog.Log  // nil in memory
	barred    atomic.Uint64 // the term whose first barrier has passed

	proposing sync.Mutex // keeps the order of queue that of the library's
	closed    bool

	stop       chan struct{}
	sweeping   sync.WaitGroup
	compacting sync.WaitGroup
}

// start runs a node with one group until Close.
func start(o serve.Options, s settings) (*node, error) {
	peers, err := o.ListenRaft()
	if err != nil {
		return nil, err
	}
	n := newNode(o, s, newLogger(o))
	n.transport = newTransport(peers, s.inFlight, n.limit, n.config.Logger)
	if err = n.open(); err == nil {
		err = n.run()
	}
	if err != nil {
		return nil, errors.Join(err, n.Close())
	}
	return n, nil
}

func newLogger(o serve.Options) hclog.Logger {
	logger := hclog.New(&hclog.LoggerOptions{Name: "raft", Level: hclog.Warn, Output: o.LogOutput})
	if o.Verbose {
		logger.SetLevel(hclog.Info)
	}
	return logger
}

// newNode returns a node that still requires a transport, open and run.
func newNode(o serve.Options, s settings, logger hclog.Logger) *node {
	n := &node{settings: s, options: o, config: config(o, s, logger), queue: newQueue(), limit: o.LogLimit(), stop: make(chan struct{})}
	if !s.batchApply {
		n.queue = newCallers()
	}
	n.fsm = &fsm{machine: o.State, queue: n.queue, limit: n.limit, stamps: o.Stamps, leading: n.leading, committed: n.CommitIndex}
	if o.Groups > 1 {
		n.queue = &backlog{submitter: n.queue}
	}
	return n
}

// open opens the stores. A founder without state bootstraps the first configuration,
// which is the same on all of them. A spare waits for the leader.
func (n *node) open() error {
	o := n.options
	if o.DataDir == "" {
		var log raft.LogStore = &memoryLog{applied: &n.fsm.applied}
		if o.IsStock() || o.Groups > 1 { // memoryLog takes 96 KiB for its first entry
			log = raft.NewInmemStore()
		}
		n.log, n.stable, n.snapshots = heldLog{stamped{log, o.Stamps}, n.limit}, raft.NewInmemStore(), &memorySnapshots{}
	} else {
		data, err := openData(o)
		if err != nil {
			return err
		}
		n.data, n.stable, n.snapshots = data.Log, data, &heldSnapshots{SnapshotStore: data.Snapshots, limit: n.limit}
		cache, err := raft.NewLogCache(max(leastCachedEntries, cachedEntries/max(1, o.Groups)), data)
		if err != nil {
			return err
		}
		n.log = heldLog{stamped{cache, o.Stamps}, n.limit}
	}
	known, err := raft.HasExistingState(n.log, n.stable, n.snapshots)
	if err != nil || known || o.IsSpare() {
		return err
	}
	return raft.BootstrapCluster(n.config, n.log, n.stable, n.snapshots, n.transport, configuration(o.Founders()))
}

// run starts the library.
func (n *node) run() (err error) {
	n.raft, err = raft.NewRaft(n.config, n.fsm, n.log, n.stable, n.snapshots, n.transport)
	if err != nil {
		return err
	}
	n.term = termReader(n.raft)
	n.fsm.restored.Store(0) // a snapshot from the node's own disk does not count
	n.Leader = n.options.Leader(n.leadership)
	// The filter hears of everything right where it happens, so there is nothing
	// to pass on.
	n.raft.RegisterObserver(raft.NewObserver(nil, false, func(o *raft.Observation) bool {
		switch o.Data.(type) {
		case raft.RaftState, raft.LeaderObservation:
			n.Changed()
		}
		return false
	}))
	n.Changed() // of what happened before
	n.transport.start(n.raft)
	if q, ok := n.fsm.queue.(*queue); ok {
		n.sweeping.Go(func() { n.sweep(q) })
	}
	n.compacting.Go(n.compact)
	return nil
}

// config returns the library's configuration for the node's profile.
func config(o serve.Options, s settings, logger hclog.Logger) *raft.Config {
	conf := &raft.Config{
		ProtocolVersion:    raft.ProtocolVersionMax,
		LocalID:            serverID(o.ID),
		HeartbeatTimeout:   o.ElectionTimeout, // a follower stands for election after it, up to three times that
		ElectionTimeout:    o.ElectionTimeout, // a candidate waits for votes so long, up to twice that
		LeaderLeaseTimeout: o.ElectionTimeout,
		CommitTimeout:      s.commitTimeout,
		MaxAppendEntries:   s.maxAppend,
		BatchApplyCh:       s.batchApply,
		TrailingLogs:       1,              // compact says how many
		SnapshotInterval:   time.Hour,      // and when
		SnapshotThreshold:  math.MaxUint64, // not the library
		Logger:             logger,
	}
	disableLegacyTelemetry(conf)
	if stock := raft.DefaultConfig(); o.IsStock() {
		conf.LeaderLeaseTimeout = o.ElectionTimeout / (stock.HeartbeatTimeout / stock.LeaderLeaseTimeout)
	}
	return conf
}

// Propose implements gateway.Replica. The batch is the caller's again when it
// returns. A command must have passed kv.Check.
func (n *node) Propose(batch []gateway.Proposal, sink gateway.Sink) {
	// Looked at here for speed: the library would say so too, and the sweep
	// find it a little later.
	_, err := n.Leads()
	n.proposing.Lock()
	defer n.proposing.Unlock()
	if n.closed {
		err = raft.ErrRaftShutdown
	}
	if err != nil {
		serve.Reject(batch, sink, err)
		return
	}
	serve.Detach(batch)
	n.queue.submit(batch, sink, n.raft.Apply)
}

// sweep sweeps the queue from time to time, but not an idle node's.
func (n *node) sweep(q *queue) {
	for {
		select {
		case <-q.filled:
		case <-n.stop:
			return
		}
		select {
		case <-time.After(sweepInterval):
		case <-n.stop:
			return
		}
		q.sweep()
		if !q.empty() {
			gateway.Notify(q.filled)
		}
	}
}

// compact has snapshots made, and the log cut behind them.
func (n *node) compact() {
	for {
		select {
		case <-n.limit.Due():
		case <-n.stop:
			return
		}
		last, _ := n.log.LastIndex()
		conf := n.raft.ReloadableConfig()
		conf.TrailingLogs = max(1, last-n.limit.Excess())
		// Neither fails but when the node ends, and the next one would be due soon.
		_ = n.raft.ReloadConfig(conf)
		_ = n.raft.Snapshot().Error()
		select {
		case <-time.After(n.snapshotInterval):
		case <-n.stop:
			return
		}
	}
}

// CommitIndex is a signal for the diagnosis.
func (n *node) CommitIndex() uint64 { return n.raft.CommitIndex() }

// Log implements gateway.Replica.
func (n *node) Log() (snapshot, first uint64) {
	snapshot, _ = strconv.ParseUint(n.raft.Stats()["last_snapshot_index"], 10, 64)
	first, _ = n.log.FirstIndex()
	return snapshot, first
}

// leading returns the term in which the node leads, or 0.
func (n *node) leading() uint64 {
	if term := n.term(); n.raft.State() == raft.Leader && n.term() == term {
		return term
	}
	return 0
}

// leadership is leader and term of one moment.
func (n *node) leadership() gateway.Leadership {
	for {
		term := n.term()
		_, id := n.raft.LeaderWithID()
		if n.term() == term {
			return gateway.Leadership{Leader: nodeNumber(id), Term: term}
		}
	}
}

// bootstrapTerm is the term of the first configuration.
const bootstrapTerm = 1

// Campaign implements gateway.Campaigner. The library has no such call, but a follower that has heard
// of no leader campaigns as soon as its timeout is lowered. So it is raised by a nanosecond, and restored.
func (n *node) Campaign(context.Context) error {
	if err := n.CheckNew(bootstrapTerm); err != nil {
		return err
	}
	conf := n.raft.ReloadableConfig()
	raised := conf
	raised.HeartbeatTimeout++
	raised.ElectionTimeout++
	return errors.Join(n.raft.ReloadConfig(raised), n.raft.ReloadConfig(conf))
}

// TransferLeader implements gateway.Replica: this node has to lead.
func (n *node) TransferLeader(ctx context.Context, to int) error {
	return n.Transfer(ctx, to, 2*n.options.ElectionTimeout, func(ctx context.Context) error {
		if err := serve.CheckVoter(n.Members(), to); err != nil {
			return err
		}
		// The future completes when this node has stepped down.
		return await(ctx, func() raft.Future {
			return n.raft.LeadershipTransferToServer(serverID(to), raft.ServerAddress(n.options.Peers[to]))
		})
	})
}

// Close ends every proposal and stops the node. Those on their way get up to
// five seconds to end by themselves. Propose rejects from then on.
func (n *node) Close() error {
	n.proposing.Lock()
	closed := n.closed
	n.closed = true
	n.proposing.Unlock()
	if closed {
		return nil
	}
	if n.raft == nil {
		return errors.Join(n.transport.Close(), n.closeData())
	}
	limit, cancel := context.WithTimeout(context.Background(), closeTimeout)
	defer cancel()
	ended := serve.Until(limit, n.queue.empty) == nil
	close(n.stop)
	n.transport.stop()
	err := n.raft.Shutdown().Error() // closes the transport's listener
	n.compacting.Wait()
	if ended {
		n.sweeping.Wait()
	} else {
		// A future that the library will not answer any more may hold the
		// sweep up for good.
		n.queue.drain(raft.ErrRaftShutdown)
	}
	return errors.Join(err, n.closeData())
}

func (n *node) closeData() error {
	if n.data == nil {
		return nil
	}
	return n.data.Close()
}
