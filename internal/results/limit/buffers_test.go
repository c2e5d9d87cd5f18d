package limit

import (
	"testing"

	"raftrig/internal/results/signals"
	"raftrig/record"
)

func TestBuffersFull(t *testing.T) {
	for _, c := range []struct {
		name, waitsFor             string
		share, rate, rtt, inFlight float64
		full                       bool
	}{
		{"send buffer", signals.BufferLimited, 0.4, 8.6e6, 0.4, 3.9e6, true},
		{"receive buffer", signals.ReceiveLimited, 0.9, 50e6, 0.06, 3e6, true},
		{"occasional bursts", signals.BufferLimited, 0.05, 60e6, 0.06, 4e6, false},
		{"slow follower", signals.ReceiveLimited, 1, 5e6, 0.06, 3e6, false},
		{"slow follower on loopback", signals.ReceiveLimited, 1, 200e6, 10e-6, 0, false},
	} {
		link := func(name string, first, last float64) record.Signal {
			return record.Signal{Name: name, Node: 1, Peer: 2, AtS: []float64{1, 11}, Values: []float64{first, last}}
		}
		r := &record.Run{Observed: &record.Observed{Signals: []record.Signal{
			{Name: signals.SentBytes, Node: 2, Peer: 1},
			link(signals.SentBytes, 0, 10*c.rate), link(c.waitsFor, 0, 10*c.share),
			link(signals.MinRTT, c.rtt, c.rtt), link(signals.InFlightBytes, c.inFlight, 0),
		}}}
		if got := Of(r); (got == ByBuffers) != c.full {
			t.Errorf("%s: %v", c.name, got)
		}
	}
}
