package safety

import (
	"fmt"

	"raftrig/loadgen"
)

const (
	// Markers are markerTicks apart at first, and one more after each markersPerPace,
	// so that maxMarkers last for over an hour.
	markerTicks    = 4
	markersPerPace = 1 << 10
	maxMarkers     = 1 << 14
)

// AddMarkers makes the probe also write, through the leader, keys that nothing overwrites. The load
// soon replaces what a fault has destroyed, whereas a lost marker stays lost until it is read back.
func (p *Probe) AddMarkers(sys loadgen.System, c loadgen.Config, level loadgen.Consistency) error {
	c.Consistency, p.h.Probe.Markers = level, 1 // the last one is yet to be written
	if _, err := p.dial(sys, 0, c, c.Keys+probeKeys(c.Groups)+maxMarkers); err != nil {
		return fmt.Errorf("probe of the leader: %w", err)
	}
	return nil
}

// nextMarker alternates between reading a new key and writing it. The read lets the check tell a
// return to an earlier run's value from a late write of that run.
func (p *Probe) nextMarker(n *probed) (op loadgen.Operation, ok bool) {
	probe := &p.h.Probe
	if probe.Markers == maxMarkers || p.now() < n.markAt {
		return op, false
	}
	op.Key = uint64(p.h.Keys + probe.Keys + probe.Markers - 1)
	if n.lastRead != op.Key {
		op.Kind = loadgen.Read
		return op, true
	}
	probe.Markers++
	n.markAt = p.now() + (markerTicks+probe.Markers/markersPerPace)*probeTick.Nanoseconds()
	return op, true
}
