package gateway

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"raftrig/gateway/gatewaypb"
)

// Stage is one that every entry of the log comes to.
type Stage int

const (
	// Writing: this node begins to write the entry to its own log.
	Writing Stage = iota
	// Written: it has, and has synced it where -durable says so.
	Written
	// Committed: a majority has the entry. The first report counts, so an adapter reports the
	// commit where its library reveals it, and again when the state machine gets the entry.
	Committed
)

// Stamps are when the entries of a node's log came to each Stage. Their adapter says so
// by Reached. They are kept while a write is under way that is to be timed, and cost
// next to nothing else. All methods are safe for concurrent use; nil keeps none.
type Stamps struct {
	wanted atomic.Int64 // messages under way that have such writes

	mu   sync.Mutex
	came [Committed + 1][]stamp
	// polled is the total apply time at the last two calls of Polled, the earlier one first.
	polled [2]time.Duration
	polls  bool

	synced                           atomic.Bool // the log syncs each write
	syncs, applies, snapshots, saves stopwatch
}

// maxStamps of a stage are far more than a leader has under way. Those that a follower
// makes nobody takes.
const maxStamps = 1 << 16

// stamp says when the entries behind the stamp before came to a stage.
type stamp struct {
	last uint64
	at   int64
}

// Reached says that the entries up to last come to a stage now.
func (s *Stamps) Reached(stage Stage, last uint64) {
	if s != nil && s.synced.Load() {
		s.timeSync(stage)
	}
	if s == nil || s.wanted.Load() == 0 {
		return
	}
	at := now()
	s.mu.Lock()
	defer s.mu.Unlock()
	came := s.came[stage]
	if stage == Committed {
		if len(came) > 0 && came[len(came)-1].last >= last { // no leader replaces a committed entry
			return
		}
		if s.polls {
			at -= int64(s.applies.sum() - s.polled[0])
		}
	}
	for len(came) > 0 && came[len(came)-1].last >= last {
		came = came[:len(came)-1] // of a former leader, whose entries are replaced
	}
	if len(came) == maxStamps {
		came = came[:0]
	}
	s.came[stage] = append(came, stamp{last, at})
}

// Queued is for a library that does not reveal when it commits. Its state machine calls Queued after
// each batch, with the commit index. Those entries count as committed since the state machine was last
// idle, because quicker followers would only have made them wait longer for it.
func (s *Stamps) Queued(committed uint64) {
	if s == nil || s.wanted.Load() == 0 {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if came := s.came[Committed]; len(came) > 0 {
		came[len(came)-1].last = max(came[len(came)-1].last, committed)
	} else { // the batch began before any write was timed
		s.came[Committed] = append(came, stamp{last: committed})
	}
}

// Polled is for an adapter that applies on the loop that receives the followers' acknowledgements,
// and calls Polled each time that it takes them. One may have waited since the call before the last,
// so the time spent applying since then counts as apply instead of replication.
func (s *Stamps) Polled() {
	if s == nil || s.wanted.Load() == 0 {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.polled, s.polls = [2]time.Duration{s.polled[1], s.applies.sum()}, true
}

// take is when an entry came to each stage, if that is known. Stamps of those before it
// go: entries are applied in order.
func (s *Stamps) take(entry uint64) (at [Committed + 1]int64, ok bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for stage, came := range s.came {
		i := slices.IndexFunc(came, func(s stamp) bool { return s.last >= entry })
		if i < 0 {
			return at, false
		}
		at[stage] = came[i].at
		s.came[stage] = slices.Delete(came, 0, i)
	}
	return at, true
}

var started = time.Now()

// now is this process's monotonic clock, in nanoseconds.
func now() int64 { return int64(time.Since(started)) }

// Timed is a write whose client wants to know where its time goes.
type Timed struct {
	batch    *batch
	id       uint32
	received int64
}

// Applied ends the proposal as Sink.Done with Applied does, and tells by the server's
// Stamps where its time went. entry is its index in the log.
func (t *Timed) Applied(entry uint64) {
	b, st := t.batch, t.batch.stream
	at, known := st.server.opts.Stamps.take(entry)
	if !known {
		b.Done(t.id, Applied, nil)
		return
	}
	// A majority may have had it before this node had written it.
	last := t.received
	for stage := range at {
		at[stage] = max(at[stage], last)
		last = at[stage]
	}
	st.mu.Lock()
	defer st.mu.Unlock()
	if !b.ended(1) {
		return
	}
	st.next.Timed = append(st.next.Timed, &gatewaypb.Timed{
		Id:        t.id,
		Queue:     uint64(at[Writing] - t.received),
		Disk:      uint64(at[Written] - at[Writing]),
		Followers: uint64(at[Committed] - at[Written]),
		Apply:     uint64(at[Committed]), // since when; see leaves
	})
	st.wake()
}

// leaves makes of since when writes are being applied for how long they were, as their
// answers go out.
func leaves(answers []*gatewaypb.Timed) {
	if len(answers) == 0 {
		return
	}
	at := uint64(now())
	for _, t := range answers {
		t.Apply = at - t.Apply
	}
}

// time marks the proposals of b that are to be timed, if this node can.
func (b *batch) time(proposals []Proposal, received int64) {
	stamps := b.stream.server.opts.Stamps
	if stamps == nil {
		return
	}
	for i, p := range proposals {
		if p.timed && p.read == 0 {
			proposals[i].Timed = &Timed{b, p.ID, received}
			b.timed = true
		}
	}
	if b.timed {
		stamps.wanted.Add(1)
	}
}
