package faultcost

import (
	"slices"

	"raftrig/internal/results/table"
	"raftrig/record"
)

// medians is the part of a cost that shows a fault without an outage, such as a slow follower.
type medians struct {
	P50BeforeMS []float64 `json:"p50_before_ms,omitempty"`
	P50DuringMS []float64 `json:"p50_during_ms,omitempty"`
	// P50AtLeast means that some of P50DuringMS are lower bounds.
	P50AtLeast bool `json:"p50_during_at_least,omitempty"`
	// ReadOutageS has a sample for each run whose reads required no leader.
	ReadOutageS []float64 `json:"read_outage_s,omitempty"`
}

var mediansCSV = []string{"p50_before_ms", "p50_during_ms", "p50_during_at_least"}

func (m *medians) noteMedians(f record.Fault) {
	if f.ReadOutageS != nil {
		m.ReadOutageS = append(m.ReadOutageS, *f.ReadOutageS)
		slices.Sort(m.ReadOutageS)
	}
	if f.P50BeforeUS > 0 && f.P50DuringUS > 0 {
		m.P50BeforeMS, m.P50DuringMS = append(m.P50BeforeMS, f.P50BeforeUS/1e3), append(m.P50DuringMS, f.P50DuringUS/1e3)
		m.P50AtLeast = m.P50AtLeast || f.P50DuringAtLeast
		slices.Sort(m.P50BeforeMS)
		slices.Sort(m.P50DuringMS)
	}
}

var (
	p50Before = cost("p50_before_ms", table.Millis)
	p50During = cost("p50_during_ms", table.Millis)
	p99Before = cost("p99_before_ms", table.Millis)
	p99During = cost("p99_during_ms", table.Millis)
)

// latencyTable has the latency before and during each step. It is empty for older records.
func (d *Product) latencyTable() table.Table {
	t := table.Table{Header: []string{"latency in ms", "p50 before", "p50", "p99 before", "p99"}}
	for _, c := range d.Faults {
		if len(c.P50DuringMS) > 0 {
			t.Add([]string{"during " + c.Fault}, c.median(p50Before, c.P50BeforeMS), c.lowerBound(p50During, c.P50DuringMS, c.P50AtLeast),
				c.median(p99Before, c.P99BeforeMS), c.lowerBound(p99During, c.P99DuringMS, c.P99AtLeast))
		}
	}
	return t
}
