package run

import (
	"context"
	"slices"

	"raftrig/internal/option/knobs"
	"raftrig/internal/run/target"
	"raftrig/internal/text/about"
	"raftrig/loadgen"
	"raftrig/record"
)

// adoptExisting prepares a cluster that -endpoints names for a run, if the user allows writes.
func adoptExisting(ctx context.Context, t *target.Target, k *knobs.Knobs, note func(string)) error {
	if t.Endpoints == "" {
		return nil
	}
	// Discovery is repeated, but each of its notes is printed once.
	noted, silent := map[string]bool{}, t.Discovered()
	noteOnce := func(text string) {
		if !noted[text] && !silent {
			note(text)
		}
		noted[text] = true
	}
	if _, err := t.Discover(ctx, noteOnce); err != nil {
		return err
	}
	silent = false
	switch {
	case k.Faults != "":
		return about.Option("FAULTS", loadgen.Usagef("FAULTS: faults cannot be injected into an existing cluster"))
	case !k.Foreign:
		return about.Option("ENDPOINTS", loadgen.Usagef("ENDPOINTS names an existing cluster: FOREIGN=1 writes there, to %s", k.Writes()))
	case t.Product.Form == nil:
		return nil
	}
	c, err := t.Open(ctx)
	if err != nil {
		return err
	}
	defer c.System.Close()
	bounded, cancel := context.WithTimeout(ctx, target.AdminTimeout)
	defer cancel()
	changed := false
	_, err = t.Product.Form(bounded, c.System, func(did string) {
		changed = true
		note(did)
	})
	if err == nil && changed {
		_, err = t.Discover(ctx, noteOnce)
	}
	return err
}

// recordOtherWrites records by how much more an existing cluster's log has grown than the run explains.
// nodes is the status before the load.
func recordOtherWrites(ctx context.Context, run *record.Run, conn *connection, nodes []loadgen.NodeStatus) {
	// The counters lack the writes of a fault run's probe and of a lost client.
	lost := slices.ContainsFunc(run.Clients, func(x record.Client) bool { return x.Err != "" })
	before := loadgen.Leading(nodes)
	if before == nil || !run.Cluster.Foreign || run.Script != "" || lost {
		return
	}
	if conn.described() { // it has only a log index, which may move by itself
		return
	}
	if after := loadgen.Leading(conn.cluster.Ask(context.WithoutCancel(ctx))); after != nil {
		run.Cluster.OtherWrites = otherWrites(*before, *after, run)
	}
}

// otherWrites is a lower bound: every request that may have been applied counts as the run's.
func otherWrites(before, after loadgen.NodeStatus, run *record.Run) uint64 {
	w, m := run.Warmup, run.Measured
	from, to, own := before.Count, after.Count, run.AckedTotal+w.Unanswered+m.Unanswered
	if to == 0 {
		// Only the log index is known. Reads, refused requests and elections take entries too.
		if before.Term != after.Term {
			return 0
		}
		from, to, own = before.Applied, after.Applied, w.OK+w.Failed+w.Unanswered+m.OK+m.Failed+m.Unanswered
	}
	return to - min(to, from+uint64(own))
}
