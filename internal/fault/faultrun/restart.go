package faultrun

import (
	"context"
	"time"

	"raftrig/internal/fault"
	"raftrig/internal/system/parallel"
)

// revive restarts the nodes that have not responded since a fault, as an operator would.
func (r *Run) revive(m *made) {
	if r.reviving || r.now() >= m.since+r.calmLimit() && r.next == len(r.Script) {
		return
	}
	nodes := r.toRestart(fault.Without(r.Roster.Members(), r.excused), func(id int) time.Duration { return max(m.since, r.well[id-1]) }, r.asked)
	if nodes == nil {
		return
	}
	r.reviving = true
	r.beside(func() func() {
		restarted := r.restart(nodes)
		return func() {
			for _, id := range nodes {
				r.well[id-1] = r.now()
			}
			r.reviving, m.Restarted = false, append(m.Restarted, restarted...)
			r.stir()
		}
	})
}

// toRestart selects and marks the nodes that have been silent for too long. Without durable logs
// it selects one at a time, because the others may have all that was acknowledged.
func (r *Run) toRestart(nodes []int, silentSince func(id int) time.Duration, now time.Duration) (due []int) {
	for _, id := range nodes {
		since := silentSince(id)
		if now-since < r.patience() || now-since-r.starved([]int{id}, since) < r.patience() {
			continue
		}
		// After an untimed script, a restart would only destroy the evidence.
		if r.Untimed && r.next == len(r.Script) && r.Durable && !r.timing().Damaged(r.Roster.Members()) {
			break
		}
		if late := now - since - r.patience(); late < maxExtension && r.undecided(id, since, now) {
			r.postponed = max(r.postponed, late)
			continue
		}
		if r.service[id-1].revived, due = true, append(due, id); !r.Durable {
			break
		}
	}
	return due
}

// undecided reports whether the liveness check must watch a silent node for longer. A restart
// before then would excuse a hang.
func (r *Run) undecided(node int, since, now time.Duration) bool {
	e := r.timing()
	return now-since < e.Allowance(since, now) && !e.Damaged([]int{node})
}

// restart restarts nodes together, and returns those for which that succeeded.
func (r *Run) restart(nodes []int) (restarted []int) {
	within := func(f func(context.Context) error) error {
		ctx, cancel := context.WithTimeout(context.Background(), r.making())
		defer cancel()
		return f(ctx)
	}
	errs := parallel.Map(nodes, func(node int) error {
		return within(func(ctx context.Context) error {
			undo, err := r.Maker.Begin(ctx, fault.Fault{Kind: fault.Restart, Nodes: []int{node}})
			if err != nil {
				return err
			}
			return within(undo)
		})
	})
	for i, node := range nodes {
		if errs[i] == nil {
			restarted = append(restarted, node)
		}
	}
	if len(restarted) > 0 && r.Form != nil {
		_ = within(r.Form) // or it is not calm, and says why
	}
	return restarted
}
