package loadgen

import (
	"raftrig/internal/text/about"
	"raftrig/internal/workload"
	"raftrig/record"
)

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
		return about.Option("WORKLOAD", Usagef("WORKLOAD=%q: expected %s", c.Workload, workload.Kubernetes))
	case c.Reads != workload.Reads:
		return about.Option("READS", Usagef("READS=%v: %s has a fixed mix, with %v%% reads: omit READS", c.Reads, name, 100*workload.Reads))
	case c.Consistency != Linearizable:
		return about.Option("CONSISTENCY", Usagef("CONSISTENCY=%v: the reads of %s are linearizable: omit CONSISTENCY", c.Consistency, name))
	case c.ReadFrom != FromLeader:
		return about.Option("READ_FROM", Usagef("READ_FROM=%v: %s reads from the leader: omit READ_FROM", c.ReadFrom, name))
	case c.Size < NumberLen || c.Size > workload.MaxSize:
		return about.Option("SIZE", Usagef("SIZE=%d: the objects of %s have %d bytes to %d KiB: change or omit SIZE", c.Size, name, NumberLen, workload.MaxSize>>10))
	}
	return nil
}
