package etcdraft

import (
	"math"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
)

// committer is the loop's state of group commit. One write is on the disk at a time, and all
// groups that have become ready meanwhile share the next. A group's parts of them are its
// node's running and next.
type committer struct {
	async   bool       // the loop goes on during a write
	queue   []*group   // those with a part in the next write
	bytes   int        // of the next write
	writing []*group   // those with a part in the running write
	since   uint64     // the tick at which that began
	written chan error // its result

	records  []groupRecord // of the running write
	trimming bool
}

// store is node.store for one of several groups. The log in memory gets the entries at once:
// the library reads them there only after the responses have told it that they are durable.
// A snapshot is on the disk already; see receiveSnapshot.
func (m *mux) store(g *group, snap *pb.Snapshot, w write) error {
	if !raft.IsEmptySnap(snap) {
		if err := g.install(snap, g.inbound); err != nil {
			return err
		}
		g.next.entries = nil
	}
	if len(w.entries) > 0 {
		g.last = w.entries[len(w.entries)-1].GetIndex()
		if err := g.storage.Append(w.entries); err != nil {
			return err
		}
	}
	// Responses wait for the earlier writes of their own group, and for no others.
	switch {
	case m.disk != nil && (g.queued || !w.empty()):
		g.next.add(w)
		m.bytes += w.size()
		m.enqueue(g)
	case g.running != nil:
		g.running.responses = append(g.running.responses, w.responses...)
		m.bytes += w.size()
	default:
		g.respond(w.responses)
	}
	return nil
}

func (m *mux) enqueue(g *group) {
	if !g.queued {
		g.queued, m.queue = true, append(m.queue, g)
	}
}

// commit starts a write, and waits if the disk is too far behind.
func (m *mux) commit() error {
	if m.bytes > maxUnwrittenBytes {
		return m.awaitWrites()
	}
	return m.startWrite()
}

// startWrite hands what has gathered to the disk, unless that is busy.
func (m *mux) startWrite() error {
	if len(m.writing) > 0 {
		return nil
	}
	if m.bytes = 0; len(m.queue) == 0 {
		return nil
	}
	m.writing, m.queue, m.since = m.queue, m.writing, m.ticks
	voted := false
	for _, g := range m.writing {
		g.running, g.next, g.queued = new(g.next), write{}, false
		voted = voted || g.running.hard != (term{})
		r, err := m.recordOf(g)
		if err != nil {
			return err
		}
		m.records = append(m.records, r)
	}
	records := m.records
	persist := func() error { return inDataDir(m.options.DataDir, m.disk.append(records, voted)) }
	if !m.async {
		return m.endWrite(persist())
	}
	m.background.Go(func() { m.written <- persist() })
	return nil
}

// recordOf returns the record of a group's running write. That is a base after a snapshot, which
// releases all of the group's earlier records.
func (m *mux) recordOf(g *group) (r groupRecord, err error) {
	r = groupRecord{group: g.options.Group, hard: g.stored, snapshot: g.snapshotIndex.Load(), entries: g.running.entries}
	if r.base = g.rewrite || !m.disk.basedOn(r.group, r.snapshot); !r.base {
		return r, nil
	}
	if g.rewrite, r.entries = false, nil; g.last > r.snapshot {
		r.entries, err = g.storage.Entries(r.snapshot+1, g.last+1, math.MaxUint64)
	}
	return r, err
}

// endWrite delivers the responses of the running write, and starts the next.
func (m *mux) endWrite(result error) error {
	if result != nil {
		return result
	}
	for _, g := range m.writing {
		g.respond(g.running.responses)
		g.running = nil
		m.touch(g)
	}
	m.transport.flush()
	clear(m.records)
	m.writing, m.records = m.writing[:0], m.records[:0]
	if m.disk.reviewDue() {
		m.unpin()
		m.trim()
	}
	return m.startWrite()
}

// awaitWrites blocks the loop until everything is stored.
func (m *mux) awaitWrites() error {
	err := m.startWrite()
	for err == nil && len(m.writing) > 0 {
		err = m.endWrite(<-m.written)
	}
	return err
}

// unpin gives a new base to the groups that keep old segments alive. One with few entries writes
// them again, as in TiKV's raft-engine. One with many takes a snapshot first, because the others
// would wait for the write.
func (m *mux) unpin() {
	budget := m.disk.rewriteBudget()
	for i, bytes := range m.disk.pinning() {
		g := m.groups[i]
		snapshot := g.snapshotIndex.Load()
		switch {
		case bytes > maxRewriteBytes && g.applied > snapshot && m.disk.basedOn(i, snapshot):
			g.makeSnapshot()
		case budget > 0:
			budget -= bytes
			g.rewrite = true
			m.enqueue(g)
		}
	}
}

// trim deletes the segments that no group needs, in the background.
func (m *mux) trim() {
	if m.trimming {
		return
	}
	index, ok := m.disk.takeObsolete()
	if !ok {
		return
	}
	m.trimming = true
	m.background.Go(func() {
		err := inDataDir(m.options.DataDir, m.disk.trim(index))
		m.in.call(0, func() error { m.trimming = false; return err })
	})
}
