package etcdraft

import (
	"time"

	pb "go.etcd.io/raft/v3/raftpb"
)

// runUntilStopped is the loop of all groups. They tick together, so that their heartbeats
// share packets.
func (m *mux) runUntilStopped() error {
	tick := time.NewTicker(m.nodes[0].heartbeat)
	defer tick.Stop()
	defer m.release.Stop()
	for {
		var err error
		select {
		case <-m.in.wake:
		case result := <-m.written:
			err = m.endWrite(result)
		case <-tick.C:
			err = m.tick()
		case <-m.release.C:
			m.sendHeld()
		case <-m.stop:
			return nil
		}
		if err != nil {
			return err
		}
		if err := m.turn(); err != nil {
			return err
		}
	}
}

// tick is node.tick for all groups.
func (m *mux) tick() error {
	m.ticks++
	for _, g := range m.groups {
		g.raft.Tick()
		m.touch(g)
	}
	if len(m.writing) > 0 && m.ticks-m.since >= stalledTicks {
		return m.awaitWrites()
	}
	return nil
}

func (m *mux) sendHeld() {
	m.releasing = false
	for _, g := range m.holding {
		g.holding = false
		g.sendHeld()
	}
	m.holding = m.holding[:0]
}

// touch has a group processed before the turn ends.
func (m *mux) touch(g *group) {
	if !g.touched {
		g.touched, m.touched = true, append(m.touched, g)
	}
}

// turn deals with all that has arrived. Then the groups' messages share a write per peer, and
// their entries one to the disk.
func (m *mux) turn() error {
	m.events, m.proposals = m.in.take(m.events, m.proposals)
	for _, e := range m.events {
		g := m.groups[e.group]
		if err := m.handle(g, e); err != nil {
			return err
		}
		m.touch(g)
	}
	clear(m.events)
	for _, p := range m.proposals {
		g := m.groups[p.group]
		g.proposed = append(g.proposed, p)
		m.touch(g)
	}
	clear(m.proposals)
	for {
		if err := m.process(); err != nil {
			return err
		}
		if err := m.commit(); err != nil || len(m.touched) == 0 {
			return err
		}
	}
}

func (m *mux) handle(g *group, e event) error {
	switch kind := e.msg.GetType(); {
	case e.call != nil:
		return e.call()
	case g.receiving && (kind == pb.MsgApp || kind == pb.MsgSnap):
		return nil // rejecting an append would make the leader send another snapshot
	case e.state != nil && m.snapshots != nil:
		m.receiveSnapshot(g, e)
		return nil
	}
	return g.receive(e)
}

// receiveSnapshot saves a leader's snapshot in the background, and only then gives it to the
// library, so that installing it does not make the loop wait. A snapshot is committed state,
// so it may be on the disk even if the library then ignores it.
func (m *mux) receiveSnapshot(g *group, e event) {
	g.receiving = true
	m.background.Go(func() {
		err := m.snapshots.save(e.group, e.msg.GetSnapshot(), e.state)
		g.call(func() error {
			if g.receiving = false; err != nil {
				return err
			}
			return g.receive(e)
		})
	})
}

// process does what the libraries of the touched groups want done, except for writing.
func (m *mux) process() error {
	for _, g := range m.touched {
		g.touched = false
		for left := g.proposed; len(left) > 0; {
			k := g.batch(left)
			g.propose(left[:k])
			left = left[k:]
		}
		clear(g.proposed)
		g.proposed = g.proposed[:0]
		if err := g.process(); err != nil {
			return err
		}
		select {
		case <-g.limit.Due():
			g.makeSnapshot()
		default:
		}
		if len(g.held) > 0 && !g.holding {
			g.holding, m.holding = true, append(m.holding, g)
		}
	}
	m.touched = m.touched[:0]
	m.transport.flush()
	return nil
}

// relink is node.relink for all groups.
func (m *mux) relink(peer int, incarnation uint64) error {
	if m.known[peer] == incarnation {
		return nil
	}
	if err := m.process(); err != nil {
		return err
	}
	if err := m.awaitWrites(); err != nil {
		return err
	}
	for _, g := range m.groups {
		g.forget(peer)
		m.touch(g)
	}
	m.known[peer] = incarnation
	return nil
}
