package loadgen

import (
	"cmp"

	"raftrig/internal/workload"
	"raftrig/record"
)

// maxWatched bounds the writes whose events a lane waits for. Further ones count as having none.
const maxWatched = 1 << 20

// verbTally counts a workload's requests of the measured window.
type verbTally struct {
	sent      [workload.Watch]int64 // by Verb
	conflicts int64
	awaited   int64 // acknowledged writes whose event has not come
}

func (t *verbTally) numbers() []*int64 {
	all := []*int64{&t.conflicts, &t.awaited}
	for v := range t.sent {
		all = append(all, &t.sent[v])
	}
	return all
}

// watched is a write of the measured window whose event has not come.
type watched struct {
	from  int64 // when its latency begins
	acked bool
}

// observer is nil without a workload.
func (l *lane) observer() workload.Observer {
	if l.cfg.Workload == "" {
		return nil
	}
	return l
}

// began returns when the latency of a request begins.
func (l *lane) began(s *slot) int64 {
	if l.cfg.Mode == Closed {
		return s.sent - s.blocked
	}
	return s.due
}

// submitVerb is Client.Submit for a request of a workload in the measured window.
func (l *lane) submitVerb(id uint32, op Operation) bool {
	if op.Kind == Write && len(l.watched) < maxWatched {
		l.watched[op.Number] = watched{from: l.began(&l.slots[id])}
	}
	if !l.client.Submit(id, op) {
		delete(l.watched, op.Number)
		return false
	}
	l.rec.verbs.sent[op.Verb]++
	return true
}

// completedVerb records the end of what submitVerb sent. A write with an unknown outcome may
// still have an event, but the drain does not wait for it.
func (l *lane) completedVerb(s *slot, c Completion) {
	if c.Outcome == OK {
		l.recordVerb(s.verb, c.At-l.began(s))
	}
	if c.Conflict {
		l.rec.verbs.conflicts++
	}
	switch w, ok := l.watched[s.number]; {
	case !ok:
	case c.Conflict || c.Outcome == Failed:
		delete(l.watched, s.number)
	case c.Outcome == OK:
		l.watched[s.number] = watched{w.from, true}
		l.rec.verbs.awaited++
	}
}

func (l *lane) recordVerb(v workload.Verb, latency int64) {
	h := l.rec.cur.breakdown.byVerb[v]
	_ = h.RecordValue(min(max(0, latency), h.HighestTrackableValue()))
}

// Delivered implements workload.Observer.
func (l *lane) Delivered(number uint64, at int64) {
	w, ok := l.watched[number]
	if !ok {
		return
	}
	delete(l.watched, number)
	l.recordVerb(workload.Watch, at-w.from)
	if w.acked {
		l.rec.verbs.awaited--
	}
}

// Contradicted implements workload.Observer.
func (l *lane) Contradicted(text string) {
	if l.witness != nil {
		l.witness.disorder = cmp.Or(l.witness.disorder, text)
	}
}

// operations describes each verb. Requests that were never sent have none, and are divided by
// the mix. What was not served took at least beyondNS.
func (b *breakdown) operations(m record.Counters, t verbTally, beyondNS int64) (all []record.Operation) {
	waiting := m.Offered - m.Dropped()
	for _, n := range t.sent {
		waiting -= n
	}
	unsent, dropped := workload.Divide(max(0, waiting)), workload.Divide(m.Dropped())
	var writes, droppedWrites int64
	for _, v := range workload.Verbs {
		h := b.byVerb[v]
		op := record.Operation{Name: v.String(), OK: h.TotalCount()}
		if v == workload.Watch {
			op.Unserved, op.Dropped, op.Missing = max(0, writes-op.OK), droppedWrites, t.awaited
		} else {
			op.Unserved, op.Dropped = t.sent[v]+unsent[v]-op.OK, dropped[v]
		}
		if v == workload.Update {
			op.Conflicts = t.conflicts
		}
		if v.Writes() {
			writes, droppedWrites = writes+op.OK+op.Unserved-op.Conflicts, droppedWrites+op.Dropped
		}
		op.Latency = record.NewDistribution(h, h.Max(), op.Unserved+op.Dropped, max(beyondNS, h.Max()))
		all = append(all, op)
	}
	return all
}

// validateWorkload refuses what contradicts the workload.
func (c Config) validateWorkload() error {
	const name = "WORKLOAD=" + workload.Kubernetes
	switch {
	case c.Workload == "":
	case c.Workload != workload.Kubernetes:
		return Usagef("WORKLOAD=%q: expected %s", c.Workload, workload.Kubernetes)
	case c.Reads != workload.Reads:
		return Usagef("READS=%v: %s has a fixed mix, with %v%% reads: omit READS", c.Reads, name, 100*workload.Reads)
	case c.Consistency != Linearizable:
		return Usagef("CONSISTENCY=%v: the reads of %s are linearizable: omit CONSISTENCY", c.Consistency, name)
	case c.ReadFrom != FromLeader:
		return Usagef("READ_FROM=%v: %s reads from the leader: omit READ_FROM", c.ReadFrom, name)
	case c.Size < NumberLen || c.Size > workload.MaxSize:
		return Usagef("SIZE=%d: the objects of %s have %d bytes to %d KiB: change or omit SIZE", c.Size, name, NumberLen, workload.MaxSize>>10)
	}
	return nil
}
