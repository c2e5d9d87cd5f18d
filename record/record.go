// Package record holds the record of one run: what was asked, where it ran,
// what came out, and whether it can be trusted. loadgen writes it; sweep and
// other readers need nothing but this package, and it imports nothing of the rig.
//
// Under emulated conditions, syncs per write count the nodes' calls. Packets and bytes per write
// count the frames between sites, with headers, acknowledgements and heartbeats. On a real fleet
// they count the disks' cache flushes and the TCP segments and payload between nodes, so they are
// unknown for a disk without a volatile cache and for UDP. On a fleet, and in an overloaded run
// that leaves requests unanswered, they include work on writes that were still in flight.
//
// Readers limit their input. After decompression, a record may have 512 MiB, which holds the longest
// run: 24 hours each of warm-up, measurement and drain. A history may have 2^26 operations, a CSV
// file 64 MiB and 500,000 rows, and a fault script or plan 1 MiB. "sweep compare" tests significance
// on at most 1,000 pairs.
package record

import "time"

// Schema is the version of the document. A reader refuses a newer one. It
// grows when a field changes its meaning, not when one is added.
const Schema = 2

// Run is the record of one run, one JSON document. Times in it are
// nanoseconds where the name ends in _ns, seconds where it ends in _s, and
// microseconds where it ends in _us.
type Run struct {
	Schema  int    `json:"schema"`
	Product string `json:"product"`
	// Name is the label that the user gave the run, or empty. It is no part of the identity.
	Name string `json:"name,omitempty"`
	// Started is the wall-clock time of the first scheduled instant.
	Started time.Time `json:"started"`
	Knobs   Knobs     `json:"knobs"`
	Cluster Cluster   `json:"cluster"`
	// Quick marks a run of a plan with QUICK. It is no part of the identity.
	Quick bool `json:"quick,omitempty"`
	// Conditions are nil if nothing was emulated, and in older records. Emulation is nil if no
	// emulator served them.
	Conditions *Conditions `json:"conditions,omitempty"`
	Emulation  *Emulation  `json:"emulation,omitempty"`
	// Environment is of the host that ran the client.
	Environment Environment `json:"environment"`
	// Clients are all that shared the run, the one that wrote the record first; nil where
	// there was one alone. Everything else here is of all of them together.
	Clients []Client `json:"clients,omitempty"`

	// MeasuredS is the length of the measured window; shorter than
	// Knobs.MeasureS when the run was interrupted.
	MeasuredS float64 `json:"measured_s"`
	DrainedS  float64 `json:"drained_s"`
	// Warmup and Measured are decided by each request's scheduled instant (by
	// its send in closed mode).
	Warmup   Counters `json:"warmup"`
	Measured Counters `json:"measured"`
	// JIT is nil if no server reported a JIT compiler, and in older records. See [Run.Cold].
	JIT *JIT `json:"jit,omitempty"`
	// Settling is nil in older records, and in those of a program that uses a Rig by itself.
	Settling *Settling `json:"settling,omitempty"`
	// BacklogAtStart is how many requests of the warm-up were outstanding when
	// the measured window opened.
	BacklogAtStart int64 `json:"backlog_at_start"`
	// CarriedOver is how many requests of the measured window were acknowledged
	// after it, less those of the warm-up that were within it.
	CarriedOver int64 `json:"carried_over"`
	// AckedTotal counts all acknowledged writes, warm-up included;
	// AppliedBefore is the cluster's applied count before the first. verify
	// holds one against the other.
	AckedTotal    int64  `json:"acked_total"`
	AppliedBefore uint64 `json:"applied_before"`

	// Latency runs from the scheduled instant (open) or the send (closed) to the
	// acknowledgement, Service from the send, Lag from the scheduled instant (open)
	// or the reply before (closed) to the send.
	Latency Distribution `json:"latency"`
	Service Distribution `json:"service"`
	Lag     Distribution `json:"lag"`
	// Served is Latency without the unacknowledged requests, and without a histogram. Nothing is
	// judged by it. It is nil if all or none were acknowledged, and in older records.
	Served *Distribution `json:"served,omitempty"`

	// Kinds are "reads" and "writes" apart, where a run had both.
	Kinds map[string]Kind `json:"kinds,omitempty"`
	// Operations are those of Knobs.Workload; nil without one.
	Operations []Operation `json:"operations,omitempty"`
	// Sizes are the writes by ascending size. It is nil without Knobs.SizeMix, and in older records.
	Sizes []SizeLatency `json:"sizes,omitempty"`

	// Reads is nil if none was answered in the measured window, and in older records.
	Reads *Reads `json:"reads,omitempty"`
	// Readers are the nodes that could or did serve reads. It is nil without Knobs.ReadFrom.
	Readers []Reader `json:"readers,omitempty"`

	// Groups is nil unless the cluster had several Raft groups.
	Groups *GroupsSeen `json:"groups,omitempty"`
	// Upkeep is nil without a snapshot or compaction in a steady window, and in older records.
	Upkeep *Upkeep `json:"upkeep,omitempty"`

	// Stages say where the time of writes went; nil where servers or client cannot tell,
	// and with too few samples.
	Stages *Stages `json:"stages,omitempty"`

	// Little is the mean number of requests that were outstanding within the window, which is
	// throughput x mean latency, divided by the threads; closed mode only.
	Little float64  `json:"little,omitempty"`
	Rig    Rig      `json:"rig"`
	Series []Second `json:"series"`
	// Silence is the longest time between two answers, until the measured window
	// closes or, with requests outstanding, the drain ends: where a leader was
	// lost, what that cost. With several lanes it is what the longest ones of
	// all have in common.
	Silence Silence `json:"silence"`
	// Events are what the clients noted of connections and leaders, in order;
	// EventsLeftOff counts what was too much.
	Events        []Event `json:"events,omitempty"`
	EventsLeftOff int64   `json:"events_left_off,omitempty"`
	// Errors say why requests that were sent were not acknowledged, the most frequent first.
	Errors []RequestError `json:"errors,omitempty"`
	// Script is what was done to the cluster on purpose, as it was asked for, and Faults
	// are what came of it, in order.
	Script string  `json:"script,omitempty"`
	Faults []Fault `json:"faults,omitempty"`
	// Exits are the nodes whose process ended during the run without being told to.
	Exits []Exit `json:"exits,omitempty"`
	// Spikes are the Script's changes of the rate, and Ramp is the result of Knobs.RampTo.
	Spikes []Spike    `json:"spikes,omitempty"`
	Ramp   []RampBand `json:"ramp,omitempty"`
	// Tenths of a second, one after the other from the run's first instant; only where
	// there is a Script.
	Tenths []Tenth `json:"tenths,omitempty"`
	// Proof is what was checked of what the system answered.
	Proof Proof `json:"proof"`
	// Lacked names the capabilities that the run would have used, and that the product's
	// client does not have. It is nil in older records, and empty if nothing was lacking.
	Lacked []string `json:"lacked,omitzero"`
	// Hosts say where the CPU time of each host went in the measured window.
	Hosts []HostShare `json:"hosts,omitempty"`
	// SLO that the run was to keep; nil without one.
	SLO *Objective `json:"slo,omitempty"`
	// Observed and Diagnosis are nil in older records.
	Observed  *Observed  `json:"observed,omitempty"`
	Diagnosis *Diagnosis `json:"diagnosis,omitempty"`
	// Verdict is the rig's own judgement.
	Verdict Verdict `json:"verdict"`
}
