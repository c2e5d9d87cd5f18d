package dragonboat

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/lni/dragonboat/v4"
	"github.com/lni/dragonboat/v4/client"
	"github.com/lni/dragonboat/v4/config"
	"github.com/lni/dragonboat/v4/raftio"
	"github.com/lni/dragonboat/v4/statemachine"

	"raftrig/gateway"
	"raftrig/gateway/serve"
)

const (
	firstShard = 1 // the library's number of group 0

	// The library's clock wakes a few goroutines at each tick. Reads require one within their timeout.
	finestTick, coarsestTick = 10 * time.Millisecond, 200 * time.Millisecond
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
	settleTime = 2 * finestTick
	// closeTimeout bounds how long Close waits for proposals on their way.
	closeTimeout = 5 * time.Second
)

var (
	errLeadershipLost = errors.New("this node stepped down")
	errClosed         = errors.New("this node is closed")
)

// node is a member of one Raft group. It implements gateway.Replica.
type node struct {
	*serve.Leader
	*process
	*shard
	shardID uint64
	options serve.Options
	user    dragonboat.INodeUser
	session *client.Session
	queue   *queue

	proposing sync.Mutex // keeps the order of queue that of the library's
	fresh     []pending
	closing   atomic.Bool
	closed    bool // with proposing

	heard   atomic.Pointer[raftio.LeaderInfo]
	machine *machine
	resumed bool         // the first snapshot that machine restores is the node's own
	log     atomic.Value // a dragonboat.ReadonlyLogReader, once the replica has started
	// membership is the last one that was read through the library; see Members.
	membership   atomic.Pointer[dragonboat.Membership]
	reconfigured chan struct{}  // a token: the membership has changed
	stop         chan struct{}  // closed: Close has begun
	asking       sync.WaitGroup // goroutines that ask the library for something
}

// start runs a node with one group until Close.
func start(o serve.Options, s settings) (*node, error) {
	p, err := startHost(o, []serve.Options{o}, s)
	if err != nil {
		return nil, err
	}
	return p.nodes[0], nil
}

func newNode(p *process, o serve.Options) *node {
	n := &node{process: p, shard: &p.transport.shards[o.Group], shardID: firstShard + uint64(o.Group), options: o, stop: make(chan struct{}), reconfigured: make(chan struct{}, 1)}
	n.Leader = o.Leader(n.leader)
	n.queue = newQueue(n.heardLeading, n.again, o.ElectionTimeout)
	n.machine = &machine{kv: o.State, limit: n.limit, stamps: o.Stamps, states: n.states}
	return n
}

func (n *node) startReplica() error {
	o := n.options
	err := n.host.StartConcurrentReplica(n.founders(), o.IsSpare(), func(uint64, uint64) statemachine.IConcurrentStateMachine {
		return n.machine
	}, config.Config{
		ReplicaID:    uint64(o.ID),
		ShardID:      n.shardID,
		CheckQuorum:  !o.IsStock(),
		PreVote:      !o.IsStock(),
		ElectionRTT:  n.electionTicks(),
		HeartbeatRTT: n.ticks(n.settings.heartbeat),
		WaitReady:    !n.grouped(), // several groups load their states at the same time
		Quiesce:      n.settings.quiesce,
		// Also after its promotion: the library replays the log, in which it was a learner first.
		IsNonVoting: o.IsSpare(),
	})
	if err != nil {
		return err
	}
	if n.user, err = n.host.GetNodeUser(n.shardID); err != nil {
		return err
	}
	log, err := n.host.GetLogReader(n.shardID)
	if err != nil {
		return err
	}
	n.log.Store(log)
	stored, _ := n.Log()
	n.resumed = stored > 0
	n.session = n.host.GetNoOPSession(n.shardID)
	return nil
}

// run starts the goroutines of a replica that has started.
func (n *node) run() {
	go n.queue.run()
	n.asking.Go(n.compact)
	if n.dir.inMemory {
		n.asking.Go(n.askForEntries)
	}
	if o := n.options; len(o.Founders()) < len(o.Peers) { // only spares can be learners
		n.asking.Go(n.watchMembers)
	}
}

// askForEntries is for a node in memory that has come back: as long as no new
// entries come, the leader takes it for up to date and sends it none. It then
// proposes an empty command, which the library forwards to the leader and the
// state machine skips.
func (n *node) askForEntries() {
	for {
		select {
		case <-n.behind:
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

// leaderListener hears from the library when the leader or the term changes, a
// moment before or after leader says so.
type leaderListener struct{ p *process }

// LeaderUpdated implements raftio.IRaftEventListener.
func (l leaderListener) LeaderUpdated(info raftio.LeaderInfo) {
	n := l.p.node(info.ShardID)
	n.heard.Store(&info)
	n.queue.leadershipChanged()
	n.Changed()
	time.AfterFunc(tellingTime, n.Changed)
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
	id, term, _, err := n.host.GetLeaderID(n.shardID)
	if err != nil {
		return gateway.Leadership{} // closed
	}
	if term == 0 {
		term = n.startingTerm()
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
	for batch = n.propose(batch, sink); len(batch) > 0; batch = n.propose(batch, sink) {
		time.Sleep(busyPoll)
	}
}

// propose returns the proposals for which the library's queue has no room.
func (n *node) propose(batch []gateway.Proposal, sink gateway.Sink) (rest []gateway.Proposal) {
	n.proposing.Lock()
	defer n.proposing.Unlock()
	term, err := n.Leads()
	if n.closing.Load() {
		err = errClosed
	}
	if err != nil {
		serve.Reject(batch, sink, err)
		return nil
	}
	n.fresh = n.fresh[:0]
	for ; len(batch) > 0; batch = batch[1:] {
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
	}
	n.queue.add(n.fresh)
	clear(n.fresh)
	return batch
}

// TransferLeader implements gateway.Replica: this node has to lead. The library gives
// a transfer up after an election's time; until then it drops proposals, so this
// waits longer.
func (n *node) TransferLeader(ctx context.Context, to int) error {
	return n.Transfer(ctx, to, 3*n.options.ElectionTimeout, func(ctx context.Context) error {
		if !n.grouped() { // several groups have only voters
			if err := serve.CheckVoter(n.Members(), to); err != nil {
				return err
			}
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
		return n.host.RequestLeaderTransfer(n.shardID, uint64(to))
	})
}

// Close ends every proposal and stops the node. Those on their way get up to
// five seconds to end by themselves. Propose rejects from then on.
func (n *node) Close() error {
	if !n.stopProposing() {
		return nil
	}
	return n.close()
}

// stopProposing reports whether this call was the first.
func (n *node) stopProposing() bool {
	n.closing.Store(true) // makes a Propose that waits for room return
	n.proposing.Lock()
	closed := n.closed
	n.closed = true
	n.proposing.Unlock()
	if closed {
		return false
	}
	close(n.stop)
	limit, cancel := context.WithTimeout(context.Background(), closeTimeout)
	defer cancel()
	serve.Until(limit, n.queue.empty)
	n.asking.Wait()
	return true
}

// electionTicks has one more than the timeout, because the first may come at once.
func (n *node) electionTicks() uint64 { return n.ticks(n.options.ElectionTimeout) + 1 }

// QuiesceAfter is how long the library lets a group be idle before it stops its heartbeats; 0 is forever.
// The node's status reports that.
func (n *node) QuiesceAfter() time.Duration {
	const idleTimeouts = 20 // fixed in the library's quiesceState
	if !n.settings.quiesce {
		return 0
	}
	return idleTimeouts * time.Duration(n.electionTicks()) * n.tick()
}

// PreVote is off by the library's default. The node's status then reports that.
func (n *node) PreVote() bool { return !n.options.IsStock() }
