package test

import (
	"slices"
	"strings"
	"time"

	"raftrig/internal/dev/pairs"
	"raftrig/record"
)

// unrecorded returns the features that the run with the most of them lacks, or nil if one has all.
func unrecorded(runs map[string]*record.Run, features pairs.Set) pairs.Set {
	fewest := features
	if len(runs) == 0 {
		return append(pairs.Set{"a run"}, features...)
	}
	for _, run := range runs {
		lacking := slices.DeleteFunc(slices.Clone(features), func(f pairs.Feature) bool { return shows(run, f, features, len(runs)) })
		if len(lacking) < len(fewest) {
			fewest = lacking
		}
	}
	if len(fewest) == 0 {
		return nil
	}
	return fewest
}

// shows reports whether a feature is in a run's record, and had an effect on what the run measured.
func shows(run *record.Run, f pairs.Feature, features pairs.Set, runs int) bool {
	conditions := run.Conditions
	switch f {
	case pairs.Repeats:
		return runs == pairs.RepeatCount
	case pairs.SLO:
		return run.SLO != nil && strings.HasSuffix(run.SLO.SLO, pairs.Objective) // sizing bounds reads and writes apart
	case pairs.Reads:
		return run.Knobs.Reads == pairs.ReadShare && run.Kinds["reads"].OK > 0
	case pairs.Groups:
		return run.Knobs.Groups == pairs.GroupCount && run.Groups != nil
	case pairs.Apply:
		poweredOff := run.Cluster.TermAfter == 0 // no node is left to report its counters
		return run.Cluster.Apply() == pairs.ApplyCost && (poweredOff || run.Cluster.MeasuredApplyUS() >= float64(pairs.ApplyCost.Microseconds()))
	case pairs.Zones:
		return conditions != nil && strings.Join(conditions.NodeZones, ",") == pairs.ZoneNames && waitsFor(run, pairs.ZoneRTT)
	case pairs.Disk:
		return conditions != nil && conditions.Disk != nil && conditions.Disk.IOPS == pairs.DiskIOPS && run.Cluster.Durable == record.Synced &&
			run.Emulation != nil && slices.ContainsFunc(run.Emulation.Syncs, func(s record.NodeSyncs) bool { return s.IOs > 0 })
	case pairs.Faults:
		return slices.ContainsFunc(run.Faults, func(f record.Fault) bool { return f.Line == pairs.Script && len(f.Nodes) == 1 })
	case pairs.Clients:
		return run.Knobs.Clients == pairs.ClientCount && len(run.Clients) == pairs.ClientCount && run.Clients[1].Measured.OK > 0
	case pairs.SSH:
		return features.Has(pairs.Existing) || run.Cluster.Nodes[0].Host != nil
	case pairs.Netns: // the RTT of ZONES overrides the fleet's
		return features.Has(pairs.Existing) || waitsFor(run, netnsRTT)
	case pairs.Existing:
		return run.Cluster.Foreign && run.Measured.OK > 0
	}
	return false
}

// waitsFor reports whether a run's median write took at least a round trip, which no busy host can shorten.
func waitsFor(run *record.Run, rtt time.Duration) bool {
	writes, _ := run.Writes()
	median, known := writes.At(50)
	return known && median.US >= float64(rtt.Microseconds())
}
