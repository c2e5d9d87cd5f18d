package emulator

import (
	"context"

	"raftrig/internal/results/signals"
)

// Monitor is a signals.Source for the disks of the emulator in Dir. It reports what the nodes
// experienced, and nothing of what was requested. An emulator can have one Monitor at a time.
type Monitor struct{ Dir string }

// Observe implements signals.Source.
func (m Monitor) Observe(ctx context.Context) (samples []signals.Sample, missing []string) {
	conn, r, err := ask(ctx, m.Dir, []byte{monitorRequest}, nil)
	if err != nil {
		return nil, []string{"sync times: the emulator does not answer"}
	}
	conn.Close()
	for i, attached := range r.Attached {
		if attached {
			samples = append(samples,
				signals.Sample{Name: signals.Syncs, Node: i + 1, Value: float64(r.Syncs[i])},
				signals.Sample{Name: signals.SyncTime, Node: i + 1, Value: float64(r.HeldNS[i]) / 1e9},
				signals.Sample{Name: signals.SyncLongest, Node: i + 1, Value: float64(r.LongestNS[i]) / 1e9},
				signals.Sample{Name: signals.DiskBytes, Node: i + 1, Value: float64(r.DiskBytes[i])})
		}
		if ns := r.ShortestNS[i]; ns > 0 {
			samples = append(samples, signals.Sample{Name: signals.SyncShortest, Node: i + 1, Value: float64(ns) / 1e9})
		}
	}
	return samples, nil
}
