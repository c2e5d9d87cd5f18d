package compare

import (
	"cmp"
	"slices"
	"time"

	"raftrig/internal/analysis/explain"
	"raftrig/internal/report/summary"
	"raftrig/internal/results"
	"raftrig/internal/results/limit"
	"raftrig/internal/results/profile"
	"raftrig/internal/results/table"
	"raftrig/internal/study"
	"raftrig/record"
)

// Result is what was measured of one product.
type Result struct {
	Product string `json:"product"`
	Version string `json:"version,omitempty"`
	Voters  int    `json:"voters,omitempty"`
	// Frontend is common for a library, and native for a product with its own protocol.
	Frontend   string             `json:"frontend,omitempty"`
	Conditions *record.Conditions `json:"conditions,omitempty"`
	Topology   string             `json:"topology,omitempty"`
	Durable    string             `json:"durable,omitempty"`
	// ApplyUS is the cost per write that APPLY has set.
	ApplyUS int64 `json:"apply_us,omitempty"`
	// Departures are the options by which the servers depart from their profile.
	Departures []string `json:"departures,omitempty"`
	// Reads is the share of reads among the requests, and Consistency is theirs.
	Reads       float64      `json:"reads,omitempty"`
	Consistency string       `json:"consistency,omitempty"`
	Light       *Measurement `json:"light,omitempty"`
	Moderate    *Measurement `json:"moderate,omitempty"`
	// Ceiling is the fastest VALID closed-loop run, or the fastest if none is VALID.
	Ceiling *Measurement `json:"ceiling,omitempty"`
	// LimitedBy is "product", "client", "host CPU", "bandwidth", "socket buffers" or "unknown". Only with the first is Ceiling more
	// than a lower bound.
	LimitedBy string `json:"limited_by,omitempty"`
	// Limit has the causes of the ceiling.
	Limit *explain.Limit `json:"limit,omitempty"`
	// Window is set if a run filled the product's replication window, and names its settings.
	Window string `json:"window,omitempty"`
	Error  string `json:"error,omitempty"`
	// SyncsInMemory is as in record.Cluster.
	SyncsInMemory bool `json:"syncs_in_memory,omitempty"`

	// variations are those of record.Run.Variations.
	variations []string
}

// Measurement is one run. A figure that the run does not support is 0.
type Measurement struct {
	Throughput float64 `json:"throughput"`
	// Timing has the latency of all requests, and the floor of a write.
	results.Timing
	// With REPEATS, the writes and the reads are each those of the run that has their median p50.
	results.Split
	// RepeatsP50US has the medians of the runs from which this one was selected, with REPEATS.
	RepeatsP50US []float64 `json:"repeats_p50_us,omitempty"`
	// SyncsPerWrite is that of all nodes together.
	SyncsPerWrite   float64 `json:"syncs_per_write,omitempty"`
	PacketsPerWrite float64 `json:"packets_per_write,omitempty"`
	BytesPerWrite   float64 `json:"bytes_per_write,omitempty"`
	// With reads, the costs per request replace those per write.
	SyncsPerRequest   float64 `json:"syncs_per_request,omitempty"`
	PacketsPerRequest float64 `json:"packets_per_request,omitempty"`
	BytesPerRequest   float64 `json:"bytes_per_request,omitempty"`
	// WriteAmplification is the disk bytes per node and byte of value written, with DISK.
	WriteAmplification float64 `json:"write_amplification,omitempty"`
	CPULimited         bool    `json:"cpu_limited,omitempty"`
	RemoteLeader       bool    `json:"remote_leader,omitempty"`
	Cold               bool    `json:"cold,omitempty"`
	// Further has the figures of table.Further.
	Further table.Values `json:"further,omitempty"`
	// Invalid has the codes of an INVALID verdict.
	Invalid   []string          `json:"invalid,omitempty"`
	Record    string            `json:"record"`
	Diagnosis *record.Diagnosis `json:"diagnosis,omitempty"`

	// started names the run. With REPEATS, startedOf names those from which the writes and the reads are.
	started   time.Time
	startedOf map[results.Requests]time.Time
}

func (m *Measurement) valid() bool { return m != nil && m.Invalid == nil }

func (m *Measurement) timing(q results.Requests) results.Timing {
	if q == results.All {
		return m.Timing
	}
	return m.Of(q)
}

// P50 is that of all requests. It is unknown without a VALID run.
func (m *Measurement) P50() results.Value { return m.p50Of(results.All) }

func (m *Measurement) p50Of(q results.Requests) results.Value {
	if !m.valid() || m.timing(q).P50US == 0 {
		return results.Value{}
	}
	t := m.timing(q)
	return results.Value{Samples: []float64{t.P50US}, Bound: t.P50Bound, FloorUS: t.FloorUS, Remote: m.RemoteLeader, Cold: m.Cold}
}

// Highest is the ceiling, which is unknown without a VALID run.
func (r Result) Highest() results.Value {
	if !r.Ceiling.valid() {
		return results.Value{}
	}
	return results.Value{Samples: []float64{r.Ceiling.Throughput}, Bound: results.AtLeast.If(r.LimitedBy != limit.ByProduct), Cold: r.Ceiling.Cold}
}

func measurementOf(r study.Result) *Measurement {
	cost := r.PerWrite()
	limited, _ := r.CPULimited()
	m := &Measurement{
		Throughput: r.Throughput(), Timing: results.All.Timing(r.Run), Split: results.SplitOf(r.Run),
		SyncsPerWrite: cost.Syncs, PacketsPerWrite: cost.Packets, BytesPerWrite: cost.Bytes,
		CPULimited: limited, RemoteLeader: r.Cluster.RemoteLeader() != nil, Cold: r.Run.Cold() != "", Invalid: r.Row.Invalid(), Record: r.Row.Record,
		WriteAmplification: r.WriteAmplification(), Diagnosis: explain.Run(r.Run), started: r.Started,
		Further: table.MeasureFurther(r.Run),
	}
	m.FloorUS = float64(r.Floor()) / 1e3 // also without a p50
	if r.Knobs.Reads > 0 {
		cost = r.PerRequest()
		m.SyncsPerRequest, m.PacketsPerRequest, m.BytesPerRequest = cost.Syncs, cost.Packets, cost.Bytes
	}
	return m
}

// medianOf returns the warm VALID run of a kind that has the median p50, and of two the slower.
// Without any, it returns the last run, or nil.
func medianOf(all []study.Result, kind string) *Measurement {
	made := results.Map(results.Where(all, func(r study.Result) bool { return r.Kind == kind }), measurementOf)
	usable := results.Where(made, func(m *Measurement) bool { return m.P50().Known() && !m.Cold })
	if len(made) == 0 {
		return nil
	} else if len(made) == 1 || len(usable) == 0 {
		return made[len(made)-1]
	}
	middle := func(q results.Requests) *Measurement {
		sorted := slices.SortedStableFunc(slices.Values(usable), func(a, b *Measurement) int { return cmp.Compare(a.timing(q).P50US, b.timing(q).P50US) })
		return sorted[len(sorted)/2]
	}
	median := middle(results.All)
	writes, reads := middle(results.Writes), middle(results.Reads)
	median.Split = results.Split{Writes: writes.Writes, Reads: reads.Reads}
	median.startedOf = map[results.Requests]time.Time{results.Writes: writes.started, results.Reads: reads.started}
	median.RepeatsP50US = slices.Sorted(slices.Values(results.Map(usable, func(m *Measurement) float64 { return m.P50US })))
	return median
}

func resultOf(s *study.Subject) Result {
	result := Result{Product: s.Name, Voters: s.Voters()}
	if s.Problems != nil {
		result.Error = study.OneLine(s.Problems[0])
	}
	if s.Violated() || s.Changed() {
		return result
	}
	result.Light, result.Moderate = medianOf(s.Results, light), medianOf(s.Results, moderate)
	var ceilings []study.Result
	for _, r := range s.Results {
		result.Version, result.Frontend = r.Row.Settings["version"], r.Run.Frontend()
		result.Conditions, result.Topology, result.Durable = r.Conditions, r.Cluster.Topology, r.Cluster.Durable
		result.Reads, result.Consistency, result.ApplyUS = r.Knobs.Reads, r.Knobs.Consistency, r.Cluster.Apply().Microseconds()
		result.SyncsInMemory, result.Departures = r.Cluster.SyncsInMemory, profile.Departures(r.Cluster)
		result.variations = r.Variations()
		result.Window = cmp.Or(summary.FullWindow(r.Run), result.Window)
		if r.Kind != light && r.Kind != moderate {
			ceilings = append(ceilings, r)
			best, limit := searchOf(ceilings).Best()
			result.Ceiling, result.LimitedBy, result.Limit = measurementOf(ceilings[best]), limit, limitOf(ceilings)
		}
	}
	return result
}
