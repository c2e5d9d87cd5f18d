package survey

import (
	"cmp"
	"slices"
	"strings"

	"raftrig/internal/study"
	"raftrig/loadgen/report"
	"raftrig/record"
)

// Result is what was measured of one product.
type Result struct {
	Product string `json:"product"`
	Version string `json:"version,omitempty"`
	// Frontend is common for a library, and native for a product with its own protocol.
	Frontend   string             `json:"frontend,omitempty"`
	Conditions *record.Conditions `json:"conditions,omitempty"`
	Durable    string             `json:"durable,omitempty"`
	Light      *Measurement       `json:"light,omitempty"`
	Moderate   *Measurement       `json:"moderate,omitempty"`
	// Ceiling is the fastest VALID closed-loop run, or the fastest if none is VALID.
	Ceiling *Measurement `json:"ceiling,omitempty"`
	// LimitedBy is "product", "host CPU", "bandwidth" or "unknown". Only with the first is Ceiling more
	// than a lower bound.
	LimitedBy string `json:"limited_by,omitempty"`
	// Window is set if a run filled the product's replication window, and names its settings.
	Window string `json:"window,omitempty"`
	Error  string `json:"error,omitempty"`
}

// Measurement is one run. A figure that the run does not support is 0.
type Measurement struct {
	Throughput float64 `json:"throughput"`
	P50US      float64 `json:"p50_us,omitempty"`
	P99US      float64 `json:"p99_us,omitempty"`
	FloorUS    float64 `json:"floor_us,omitempty"`
	// SyncsPerWrite is that of all nodes together.
	SyncsPerWrite   float64 `json:"syncs_per_write,omitempty"`
	PacketsPerWrite float64 `json:"packets_per_write,omitempty"`
	BytesPerWrite   float64 `json:"bytes_per_write,omitempty"`
	CPULimited      bool    `json:"cpu_limited,omitempty"`
	// Invalid has the codes of an INVALID verdict.
	Invalid []string `json:"invalid,omitempty"`
	Record  string   `json:"record"`
}

func (m *Measurement) valid() bool { return m != nil && m.Invalid == nil }

func measurementOf(r study.Result) *Measurement {
	m := &Measurement{Throughput: r.Throughput(), FloorUS: float64(r.Floor()) / 1e3, Invalid: r.Row.Invalid(), Record: r.Row.Record}
	m.CPULimited, _ = r.CPULimited()
	for rank, to := range map[float64]*float64{50: &m.P50US, 99: &m.P99US} {
		if p, ok := r.Latency.Figure(rank); ok {
			*to = p.US
		}
	}
	if e, n := r.Emulation, r.AccountedWrites(); n > 0 {
		m.PacketsPerWrite, m.BytesPerWrite = float64(e.Packets)/n, float64(e.Bytes)/n
		for _, syncs := range e.Syncs {
			m.SyncsPerWrite += float64(syncs.Count) / n
		}
	}
	return m
}

func resultOf(s *study.Subject) Result {
	result := Result{Product: s.Name}
	if s.Problems != nil {
		result.Error = study.OneLine(s.Problems[0])
	}
	if s.Violated() || s.Changed() {
		return result
	}
	result.add(s.Results)
	return result
}

// add sets the figures from the runs on one cluster.
func (result *Result) add(runs []study.Result) {
	var ceilings []study.Result
	for _, r := range runs {
		result.Version, result.Frontend = r.Row.Settings["version"], r.Run.Frontend()
		result.Conditions, result.Durable = r.Conditions, r.Cluster.Durable
		result.Window = cmp.Or(report.FullWindow(r.Run), result.Window)
		switch m, best := measurementOf(r), result.Ceiling; {
		case r.Kind == light:
			result.Light = m
		case r.Kind == moderate:
			result.Moderate = m
		case strings.HasPrefix(r.Kind, ceiling):
			ceilings = append(ceilings, r)
			if best == nil || m.valid() && !best.valid() || m.valid() == best.valid() && m.Throughput > best.Throughput {
				result.Ceiling = m
			}
			result.LimitedBy = cmp.Or(limitOf(ceilings), byUnknown)
		}
	}
	// The runs that leveled off may all be INVALID, and the best VALID one far below them.
	if result.LimitedBy == byProduct && slices.ContainsFunc(ceilings, func(r study.Result) bool { return r.Throughput() > plateau*result.Ceiling.Throughput }) {
		result.LimitedBy = byUnknown
	}
}
