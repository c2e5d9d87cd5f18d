package dragonboat

import (
	"context"
	"errors"
	"fmt"
	"hash/fnv"
	"io"
	"sync"
	"sync/atomic"
	"time"

	"github.com/lni/dragonboat/v4"
	"github.com/lni/dragonboat/v4/client"
	"github.com/lni/dragonboat/v4/config"
	"github.com/lni/dragonboat/v4/plugin/tan"
	"github.com/lni/dragonboat/v4/raftio"
	"github.com/lni/dragonboat/v4/statemachine"
	"github.com/lni/vfs"

	"raftrig/gateway"
	"raftrig/gateway/serve"
	"raftrig/record"
)

const (
	shardID = 1 // of the only Raft group

	// tick is the library's clock. It wakes a few goroutines each time.
	tick = 10 * time.Millisecond
	// proposalTimeout is far beyond what anybody waits: a client says how long
	// it waits, and stepping down ends proposals.
	proposalTimeout = 30 * time.Second
	// busyPoll is how often a full queue of the library is tried again; it
	// empties once a turn of its loop.
	busyPoll = 100 * time.Microsecond
	// sendQueueBytes bounds the entries that wait for a peer that does not read.
	// More are dropped, and replicated again later.
	sendQueueBytes = 128 << 20
	// askInterval is how often a node that is behind asks for entries.
	askInterval = 500 * time.Millisecond
	// tellingTime is how far apart the library's word of a change of leadership
	// and what it answers about it may be.
	tellingTime = 20 * time.Millisecond
	// settleTime is how long a leader waits after the last entry before it
	// transfers the leadership.
	settleTime = 2 * tick
	// closeTimeout bounds how long Close waits for proposals on their way.
	closeTimeout = 5 * time.Second
)

var (
	errLeadershipLost = errors.New("this node stepped down")
	errClosed         = errors.New("this node is closed")
)

// node is a member of the cluster. It implements gateway.Replica.
type node struct {
	*serve.Leader
	options   serve.Options
	settings  settings
	dir       nodeDir
	transport *transport
	host      *dragonboat.NodeHost
	user      dragonboat.INodeUser
	session   *client.Session
	queue     *queue
	committed atomic.Uint64

	proposing sync.Mutex // keeps the order of queue that of the library's
	fresh     []pending
	closing   atomic.Bool
	closed    bool // with proposing

	heard   atomic.Pointer[raftio.LeaderInfo]
	limit   *serve.LogLimit
	machine *machine
	log     atomic.Value // a dragonboat.ReadonlyLogReader, once the replica has started
	// membership is the last one that was read through the library; see Members.
	membership   atomic.Pointer[dragonboat.Membership]
	reconfigured chan struct{}  // a token: the membership has changed
	stop         chan struct{}  // closed: Close has begun
	asking       sync.WaitGroup // goroutines that ask the library for something
}

// start runs a node until Close. A founder without state bootstraps the first
// configuration, which is the same on all of them. A spare waits for the leader.
func start(o serve.Options, s settings) (_ *node, err error) {
	n := &node{options: o, settings: s, stop: make(chan struct{}), reconfigured: make(chan struct{}, 1)}
	n.Leader = o.Leader(n.leader)
	n.queue = newQueue(n.heardLeading, n.again, o.ElectionTimeout)
	// The address is this node's alone from here on, and with it the directory
	// in memory that is named after it.
	peers, err := o.ListenRaft()
	if err != nil {
		return nil, err
	}
	n.transport = newTransport(peers)
	n.limit = n.transport.limit
	n.machine = &machine{kv: o.State, limit: n.limit, stamps: o.Stamps, states: n.transport.states}
	if o.IsStock() {
		n.transport.Close() // the library's transport listens on the same address
	}
	defer func() {
		if err != nil {
			if n.host != nil {
				n.host.Close()
			}
			n.transport.Close()
			err = errors.Join(err, n.dir.close())
			logs.leave(n)
		}
	}()
	if n.dir, err = openDir(o, s.shm); err != nil {
		return nil, err
	}
	logs.join(n)
	defer func() {
		// Some of what the library does not expect to find is met with a panic.
		if p := recover(); p != nil {
			err = fmt.Errorf("%v", p)
		}
		if err != nil {
			err = fmt.Errorf("%s: %w", n.dir.Path, err)
		}
	}()

	if n.host, err = dragonboat.NewNodeHost(n.hostConfig()); err != nil {
		return nil, err
	}
	n.transport.host.Store(n.host)
	err = n.host.StartConcurrentReplica(n.founders(), o.IsSpare(), func(uint64, uint64) statemachine.IConcurrentStateMachine {
		return n.machine
	}, config.Config{
		ReplicaID:    uint64(o.ID),
		ShardID:      shardID,
		CheckQuorum:  !o.IsStock(),
		PreVote:      !o.IsStock(),
		ElectionRTT:  ticks(o.ElectionTimeout) + 1, // the first may come at once
		HeartbeatRTT: ticks(s.heartbeat),
		WaitReady:    true,
		// Also after its promotion: the library replays the log, in which it was a learner first.
		IsNonVoting: o.IsSpare(),
	})
	if err != nil {
		return nil, err
	}
	n.machine.restored.Store(0) // a snapshot from the node's own disk does not count
	if n.user, err = n.host.GetNodeUser(shardID); err != nil {
		return nil, err
	}
	log, err := n.host.GetLogReader(shardID)
	if err != nil {
		return nil, err
	}
	n.log.Store(log)
	n.session = n.host.GetNoOPSession(shardID)
	go n.queue.run()
	n.asking.Go(n.askForEntries)
	n.asking.Go(n.compact)
	if len(o.Founders()) < len(o.Peers) { // only spares can be learners
		n.asking.Go(n.watchMembers)
	}
	return n, nil
}

// hostConfig returns the NodeHost's configuration for the node's profile.
func (n *node) hostConfig() config.NodeHostConfig {
	o := n.options
	c := config.NodeHostConfig{
		DeploymentID:        deployment(o),
		NodeHostDir:         n.dir.library(),
		RTTMillisecond:      uint64(tick.Milliseconds()),
		RaftAddress:         n.transport.members[uint64(o.ID)],
		RaftEventListener:   leaderListener{n},
		SystemEventListener: systemListener{n: n, open: make(map[uint64]int), failed: make(map[uint64]bool)},
	}
	if o.IsStock() {
		return c
	}
	files := vfs.Default
	if o.Durable != record.Synced {
		// The wrapper also keeps tan from preallocating each 64 MiB log file. With DATA_DIR on a
		// tmpfs that allocates every page at once, and all nodes stall at the same log index.
		files = unsynced{files}
	}
	var store config.LogDBFactory = tan.Factory
	if n.dir.inMemory {
		store = memoryFactory{}
	}
	c.MaxSendQueueSize, c.MaxReceiveQueueSize = sendQueueBytes, sendQueueBytes
	c.Expert = config.ExpertConfig{
		FS:               files,
		LogDBFactory:     logFactory{store, o.Stamps, &n.committed},
		TransportFactory: n.transport,
		// Buffers of 4 MiB instead of 128: tan makes sixteen, and one group
		// uses one.
		LogDB: config.GetTinyMemLogDBConfig(),
	}
	return c
}

// askForEntries is for a node in memory that has come back: as long as no new
// entries come, the leader takes it for up to date and sends it none. It then
// proposes an empty command, which the library forwards to the leader and the
// state machine skips.
func (n *node) askForEntries() {
	for {
		select {
		case <-n.transport.behind:
		case <-n.stop:
			return
		}
		// Nobody waits for the end. Without a leader it is dropped, and the next
		// heartbeat asks again.
		n.user.Propose(n.session, nil, proposalTimeout)
		select {
		case <-time.After(askInterval):
		case <-n.stop:
			return
		}
	}
}

// CommitIndex is a signal for the diagnosis. It is 0 with the stock log store, which hides it.
func (n *node) CommitIndex() uint64 { return n.committed.Load() }

// Log implements gateway.Replica.
func (n *node) Log() (snapshot, first uint64) {
	log, ok := n.log.Load().(dragonboat.ReadonlyLogReader)
	if !ok || n.closing.Load() {
		return 0, 0
	}
	last := log.Snapshot()
	if last.Index > 0 {
		defer last.Unref()
	}
	first, _ = log.GetRange()
	return last.Index, first
}

func ticks(d time.Duration) uint64 { return uint64((d + tick - 1) / tick) }

// deployment is a number that the nodes of this cluster share and those with
// other founders do not.
func deployment(o serve.Options) uint64 {
	h := fnv.New64a()
	io.WriteString(h, o.ClusterName()+",")
	return h.Sum64() | 1<<63 // neither 0 nor 1, which mean "none"
}

// leaderListener hears from the library when the leader or the term changes, a
// moment before or after leader says so.
type leaderListener struct{ n *node }

// LeaderUpdated implements raftio.IRaftEventListener.
func (l leaderListener) LeaderUpdated(info raftio.LeaderInfo) {
	l.n.heard.Store(&info)
	l.n.queue.leadershipChanged()
	l.n.Changed()
	time.AfterFunc(tellingTime, l.n.Changed)
}

// heardLeading is leads by what the listener heard last.
func (n *node) heardLeading() (term uint64, ok bool) {
	info := n.heard.Load()
	if info == nil {
		return 0, false
	}
	return info.Term, info.LeaderID == uint64(n.options.ID)
}

// leader is who leads in which term as far as the library has told.
func (n *node) leader() gateway.Leadership {
	id, term, _, err := n.host.GetLeaderID(shardID)
	if err != nil {
		return gateway.Leadership{} // closed
	}
	return gateway.Leadership{Leader: int(id), Term: term}
}

// again is called for a proposal that the library has dropped: it does not lead,
// or transfers the leadership. It drops a moment before it tells, and a node that
// rejects must not claim to lead, so this waits that long. Where the two do not
// agree, as when the library still is at a transfer that has been given up, the
// proposal is made again.
func (n *node) again(p *pending) error {
	for start := time.Now(); ; time.Sleep(busyPoll) {
		term, err := n.Leads()
		if err != nil {
			return err
		}
		if time.Since(start) < tellingTime {
			continue
		}
		r, err := n.user.Propose(n.session, p.command, proposalTimeout)
		if err == dragonboat.ErrSystemBusy {
			continue
		}
		p.request, p.term = r, term
		return err
	}
}

// Propose implements gateway.Replica. The library copies the commands. It forwards
// what it gets while another node leads, so that is looked at first; should
// this node step down right then, the proposal is forwarded, and its end told all the
// same, or it is lost on its way and ends as uncertain.
func (n *node) Propose(batch []gateway.Proposal, sink gateway.Sink) {
	n.proposing.Lock()
	defer n.proposing.Unlock()
	n.fresh = n.fresh[:0]
	defer func() {
		n.queue.add(n.fresh)
		clear(n.fresh)
	}()
	for len(batch) > 0 {
		term, err := n.Leads()
		if n.closing.Load() {
			err = errClosed
		}
		if err != nil {
			serve.Reject(batch, sink, err)
			return
		}
		for len(batch) > 0 {
			r, err := n.user.Propose(n.session, batch[0].Command, proposalTimeout)
			if err == dragonboat.ErrSystemBusy {
				break
			}
			if err != nil {
				// Told before the command is in the library's queue.
				sink.Done(batch[0].ID, gateway.Rejected, err)
			} else {
				n.fresh = append(n.fresh, pending{r, sink, batch[0].ID, term, batch[0].Command, batch[0].Timed})
			}
			batch = batch[1:]
		}
		if len(batch) > 0 {
			// The queue is full: its content can end meanwhile.
			n.queue.add(n.fresh)
			n.fresh = n.fresh[:0]
			time.Sleep(busyPoll)
		}
	}
}

// TransferLeader implements gateway.Replica: this node has to lead. The library gives
// a transfer up after an election's time; until then it drops proposals, so this
// waits longer.
func (n *node) TransferLeader(ctx context.Context, to int) error {
	return n.Transfer(ctx, to, 3*n.options.ElectionTimeout, func(ctx context.Context) error {
		if err := serve.CheckVoter(n.Members(), to); err != nil {
			return err
		}
		// A follower that has not applied all it knows to be committed ignores the
		// library's call to stand for election, and the transfer is lost. So the
		// proposals on their way come to their end first, while new ones are
		// rejected, and the follower gets a moment to apply them too.
		quiet, cancel := context.WithTimeout(ctx, n.options.ElectionTimeout)
		defer cancel()
		serve.Until(quiet, func() bool { return n.queue.quietFor(settleTime) })
		n.proposing.Lock() // apart from Close, which the library does not see to
		defer n.proposing.Unlock()
		if n.closed {
			return errClosed
		}
		return n.host.RequestLeaderTransfer(shardID, uint64(to))
	})
}

// Close ends every proposal and stops the node. Those on their way get up to
// five seconds to end by themselves. Propose rejects from then on.
func (n *node) Close() error {
	n.closing.Store(true) // makes a Propose that waits for room return
	n.proposing.Lock()
	closed := n.closed
	n.closed = true
	n.proposing.Unlock()
	if closed {
		return nil
	}
	close(n.stop)
	limit, cancel := context.WithTimeout(context.Background(), closeTimeout)
	defer cancel()
	serve.Until(limit, n.queue.empty)
	n.asking.Wait()
	n.host.Close() // ends what is left
	n.queue.close()
	<-n.queue.ended
	err := n.dir.close()
	logs.leave(n)
	return err
}

// PreVote is off by the library's default. The node's status then reports that.
func (n *node) PreVote() bool { return !n.options.IsStock() }
