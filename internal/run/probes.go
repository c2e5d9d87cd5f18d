package run

import (
	"cmp"
	"time"

	"raftrig/internal/fault/groupprobe"
	"raftrig/internal/option/knobs"
	"raftrig/internal/run/safety"
	"raftrig/loadgen"
	"raftrig/record"
	"raftrig/record/history"
)

// probes send the requests that a fault run adds to its load.
type probes struct {
	// nodes reads and writes through every node, to catch one that serves stale data. It is nil
	// unless wantsProbe.
	nodes *safety.Probe
	// groups measures the outage of every Raft group, whatever the load does. It is nil unless a
	// fault run has several.
	groups *groupprobe.Probe
}

// wantsProbe reports whether the run includes the per-node probe, if the product's client allows it.
func wantsProbe(k *knobs.Knobs, conn *connection) bool {
	return k.Faults != "" && len(conn.target.Product.Reads) > 0 && !conn.keyless() && k.History != loadgen.NoHistory
}

// openProbes connects the probes that the run has.
func openProbes(conn *connection, k *knobs.Knobs, cleanups *cleanupStack) (p probes, err error) {
	sys := conn.cluster.System
	if wantsProbe(k, conn) {
		if p.nodes, err = safety.NewProbe(sys, len(conn.hosts), k.Config); err != nil {
			return probes{}, err
		}
		cleanups.add(p.nodes.Close)
		if conn.can.Safety.Inspector == nil && !k.Foreign { // an existing cluster gets as few keys as possible
			err = p.nodes.AddMarkers(sys, k.Config, safety.Levels(conn.target.Product)[0])
		}
		if err := cmp.Or(err, p.nodes.Err()); err != nil {
			return probes{}, err
		}
	}
	if k.Faults != "" && k.Groups > 1 {
		if p.groups, err = groupprobe.New(sys, k.Config); err != nil {
			return probes{}, err
		}
		cleanups.add(p.groups.Close)
	}
	return p, nil
}

// observer starts the probes with the load. The per-node probe calls stopLoad if its client gives up.
func (p probes) observer(stopLoad func()) observer {
	return observer{begin: func(origin time.Time) {
		if p.nodes != nil {
			p.nodes.Abort = stopLoad
			if p.groups != nil {
				p.nodes.Reserved = p.groups.Reserved
			}
			p.nodes.Start(origin)
		}
		if p.groups != nil {
			p.groups.Start(origin)
		}
	}}
}

// finishGroups ends the probe of the groups, and adds its writes to the history.
func (p probes) finishGroups(run *record.Run, h *history.History) {
	if p.groups != nil {
		run.Groups.ProbeRate = p.groups.Finish(h)
	}
}
