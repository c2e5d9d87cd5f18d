package evidence

import "raftrig/internal/results/signals"

// Servers time their work when it ends, so no maximum shows work that was begun and never ends.
// It shows as a counter of finished work that stands still while that work is due.

// hangs returns the sync, or else the apply, that a node had not finished when the window closed.
func (d detector) hangs(node int) Interruptions {
	if !d.findsHangs {
		return nil
	}
	hung := func(kind Kind, p Period) Interruptions {
		return Interruptions{{Period: p, Kind: kind, Node: node, Lasted: p.Length(), Inferred: true}}
	}
	if p, ok := d.finalStandstill(signals.Syncs, node); ok && d.syncIsDue(node, p) {
		return hung(HungSync, p)
	}
	if p, ok := d.finalStandstill(signals.Applied, node); ok && d.applyIsDue(node, p) {
		return hung(HungApply, p)
	}
	return nil
}

// finalStandstill returns the time at the window's end in which a counter did not change, and
// whether that is longer than a missed reading explains.
func (d detector) finalStandstill(name string, node int) (Period, bool) {
	counter := d.signals.Node(name, node)
	standstill := counter.Span()
	for p, increase := range counter.Steps() {
		if increase != 0 {
			standstill.From = p.To
		}
	}
	return standstill, d.signals.Current(counter) && standstill.Length() >= d.signals.MaxGap()
}

// syncIsDue requires a leader with new proposals, because it syncs those even if it cannot commit them.
func (d detector) syncIsDue(node int, standstill Period) bool {
	everSynced := d.signals.Node(signals.Syncs, node).Last()+d.signals.Before(signals.Syncs, node) > 0
	leads := d.signals.Node(signals.Leads, node).Within(standstill).Min() > 0
	// The entries of the last sync may still commit in the first interval.
	settled := Period{standstill.From + d.signals.interval, standstill.To}
	commits := d.signals.Increase(signals.Committed, node, settled) != 0
	pending := d.signals.Node(signals.Pending, node).Within(settled)
	pileUp := pending.Min() > 0 && pending.Max() > pending.First()
	newOnesFail := d.signals.Increase(signals.FailedProposals, node, standstill) > pending.First()
	return d.disks.Synced && everSynced && leads && !commits && pending.Known() && (pileUp || newOnesFail)
}

// applyIsDue requires entries that keep being committed. A node that installs a snapshot applies none meanwhile.
func (d detector) applyIsDue(node int, standstill Period) bool {
	committed, applied := d.signals.Node(signals.Committed, node).Within(standstill), d.signals.Node(signals.Applied, node).Last()
	installsSnapshot := d.signals.Node(signals.SnapshotsReceived, node).Increase() != 0
	return applied > 0 && !installsSnapshot && committed.Increase() > 0 && committed.Median() >= applied+FewEntries
}
