package limit

import (
	"slices"

	"raftrig/internal/results/signals"
	"raftrig/record"
)

// leastWindow is fewer bytes per round trip than any host's socket buffers allow.
const leastWindow = 64 << 10

// buffersFull reports whether socket buffers limited a TCP connection: it waited for the sender's or
// the receiver's for 30% of the run, with a full window on its way. A peer that reads slowly also
// closes its window, but then far less is sent per round trip than was once in flight.
func buffersFull(r *record.Run) bool {
	if r.Observed == nil {
		return false
	}
	all := r.Observed.Signals
	return slices.ContainsFunc(all, func(sent record.Signal) bool {
		if sent.Name != signals.SentBytes {
			return false
		}
		of := func(name string) record.Signal {
			i := slices.IndexFunc(all, func(s record.Signal) bool {
				return s.Name == name && s.Node == sent.Node && s.Peer == sent.Peer && len(s.Values) > 0
			})
			if i < 0 {
				return record.Signal{Values: []float64{0}}
			}
			return all[i]
		}
		waited := perSecond(of(signals.BufferLimited)) + perSecond(of(signals.ReceiveLimited))
		perTrip := perSecond(sent) * slices.Min(of(signals.MinRTT).Values)
		return waited > 0.3 && perTrip >= max(leastWindow, slices.Max(of(signals.InFlightBytes).Values)/2)
	})
}

// perSecond is the rate of a counter, or 0 without two readings.
func perSecond(s record.Signal) float64 {
	last := min(len(s.AtS), len(s.Values)) - 1
	if last < 1 || s.AtS[last] <= s.AtS[0] {
		return 0
	}
	return (s.Values[last] - s.Values[0]) / (s.AtS[last] - s.AtS[0])
}
