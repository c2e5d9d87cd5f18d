package gateway

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"raftrig/gateway/gatewaypb"
	"raftrig/gateway/kv"
	"raftrig/loadgen"
	"raftrig/record/requests"
)

// Group is one of several Raft groups of a node. One goroutine proposes to all of them, so its
// Replica's Propose must reject what it has no room for instead of waiting, and must copy the
// commands that it keeps. The gateway does not take its LeadershipChanged: see [Changes].
type Group struct {
	Replica
	State kv.Machine
}

// hosted is a group with the reads that wait for it, by what they need confirmed.
type hosted struct {
	Group
	reads [loadgen.VerifyLeader + 1]reads
}

// NewGroupServer is NewServer for a node with several Raft groups. opts.State and opts.Stamps are unused.
func NewGroupServer(groups []Group, changes *Changes, opts ServerOptions) *Server {
	opts.State, opts.Stamps = nil, nil
	s := newServer(groups, opts)
	s.leaders = &leaders{changes: changes, groups: make([]groupLeader, len(groups))}
	changes.markAll()
	s.refreshLeaders()
	s.running.Go(s.followLeaders)
	return s
}

func (s *Server) groupOf(key uint64) *hosted { return &s.groups[loadgen.GroupOf(key, len(s.groups))] }

// Changes collects the groups whose leader may have changed. It is safe for concurrent use.
type Changes struct {
	woken chan struct{}
	any   atomic.Bool

	mu     sync.Mutex
	marked []bool
	list   []int
}

// NewChanges is for so many groups.
func NewChanges(groups int) *Changes {
	return &Changes{woken: make(chan struct{}, 1), marked: make([]bool, groups)}
}

// Mark says that a group's Leadership may have another answer. It does not block.
func (c *Changes) Mark(group int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.marked[group] {
		c.marked[group], c.list = true, append(c.list, group)
		c.any.Store(true)
		Notify(c.woken)
	}
}

func (c *Changes) markAll() {
	for group := range c.marked {
		c.Mark(group)
	}
}

func (c *Changes) take(into []int) []int {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, group := range c.list {
		c.marked[group] = false
	}
	into, c.list = c.list, into[:0]
	c.any.Store(false)
	return into
}

// leaders is what a server last knew of each group's leader. A stream remembers the version that
// its client has.
type leaders struct {
	changes *Changes

	mu      sync.Mutex // held while the groups are asked, so that no response overtakes a change
	groups  []groupLeader
	version uint64
	asking  []int
}

type groupLeader struct {
	Leadership
	version uint64
}

// sweepEvery is how often all groups are asked who leads, in case an adapter has not marked a change.
const sweepEvery = time.Second

func (s *Server) followLeaders() {
	sweep := time.NewTicker(sweepEvery)
	defer sweep.Stop()
	for {
		select {
		case <-s.leaders.changes.woken:
			s.refreshLeaders()
		case <-sweep.C:
			s.leaders.changes.markAll()
		case <-s.serving.Done():
			return
		}
	}
}

// refreshLeaders asks the marked groups who leads, and wakes the streams if that has changed.
func (s *Server) refreshLeaders() {
	l := s.leaders
	l.mu.Lock()
	before := l.version
	if l.changes.any.Load() {
		l.asking = l.changes.take(l.asking)
		for _, group := range l.asking {
			if now := s.groups[group].Leadership(); now != l.groups[group].Leadership {
				l.version++
				l.groups[group] = groupLeader{now, l.version}
			}
		}
	}
	changed := l.version != before
	l.mu.Unlock()
	if changed {
		s.wakeAll()
	}
}

// tell adds the leaders that the client does not know yet.
func (l *leaders) tell(out *outbox) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if out.version == l.version {
		return
	}
	for group, g := range l.groups {
		if g.version > out.version {
			out.Groups = append(out.Groups, &gatewaypb.GroupLeader{Group: uint32(group), Leader: uint32(g.Leader), Term: g.Term})
		}
	}
	out.version = l.version
}

// groupSink is the Sink of a message's proposals to one group.
type groupSink struct {
	*batch
	group int
}

// Done implements Sink. A failure may follow a change of leader, which the client must learn with it.
func (g *groupSink) Done(id uint32, end End, err error) {
	if end != Applied {
		g.stream.server.leaders.changes.Mark(g.group)
	}
	g.batch.Done(id, end, err)
}

// proposeByGroup hands each group its part of a message's writes.
func (s *Server) proposeByGroup(in *request, writes []Proposal, b *batch) {
	if in.byGroup == nil {
		in.byGroup = make([][]Proposal, len(s.groups))
	}
	sinks := make([]groupSink, 0, min(len(writes), len(s.groups)))
	for _, p := range writes {
		group := loadgen.GroupOf(kv.Key(p.Command), len(s.groups))
		if len(in.byGroup[group]) == 0 {
			sinks = append(sinks, groupSink{b, group})
		}
		in.byGroup[group] = append(in.byGroup[group], p)
	}
	for i := range sinks {
		part := &in.byGroup[sinks[i].group]
		s.groups[sinks[i].group].Propose(*part, &sinks[i])
		clear(*part) // do not keep the commands alive
		*part = (*part)[:0]
	}
}

// groupStatus adds each group to a status.
func (s *Server) groupStatus(r *gatewaypb.StatusResponse) {
	all := make([]gatewaypb.GroupStatus, len(s.groups))
	r.Groups = make([]*gatewaypb.GroupStatus, len(all))
	for i := range s.groups {
		leadership, state, g := s.groups[i].Leadership(), s.groups[i].State.Status(), &all[i]
		g.Leader, g.Term, g.Applied, g.Count, g.Digest = uint32(leadership.Leader), leadership.Term, state.Applied, state.Count, state.Digest()
		r.Groups[i] = g
	}
}

// groupWrites is kv.Machine.Writes over all groups.
func (s *Server) groupWrites(first, last uint64) (*gatewaypb.WritesResponse, error) {
	var all requests.Set
	r := new(gatewaypb.WritesResponse)
	for i := range s.groups {
		state, ok := s.groups[i].State.(kv.Gatherer)
		if !ok {
			return nil, fmt.Errorf("the state machine of group %d cannot list its writes", i)
		}
		floor, twice := state.Gather(&all, first, last)
		r.Floor, r.Twice = max(r.Floor, floor), r.Twice+twice
	}
	r.Writes, r.Next = all.Append(nil, first, last)
	r.Floor = max(r.Floor, all.Floor())
	return r, nil
}

// TransferGroup implements loadgen.GroupTransferrer.
func (c *remote) TransferGroup(ctx context.Context, group, leader, to int) error {
	return c.requestTransfer(ctx, leader, &gatewaypb.TransferLeaderRequest{To: uint32(to), Group: uint32(group)})
}
