package record

// Observed is what was measured of the servers and their hosts during the window. It holds
// nothing that was merely requested. docs/diagnosis.md lists the signals.
type Observed struct {
	Signals []Signal `json:"signals,omitempty"`
	// Missing says which sources could not be read, why, and how to make them available.
	Missing []string `json:"missing,omitempty"`
	// Unsupported names the signals that this cluster does not have. It is empty unless every
	// source could be read.
	Unsupported []string `json:"unsupported,omitempty"`
	// WindowWrites is the most that the servers replicate per round trip, 0 if unknown, and
	// WindowSettings names what sets it.
	WindowWrites   int    `json:"window_writes,omitempty"`
	WindowSettings string `json:"window_settings,omitempty"`
}

// Signal is the time series of one quantity.
type Signal struct {
	Name string `json:"name"`
	// Node is where it was measured; 0 is the client. Peer is the other end of a connection.
	Node int `json:"node,omitempty"`
	Peer int `json:"peer,omitempty"`
	// AtS are seconds since the window opened, with one of Values each. A counter starts at 0 and
	// never decreases, even if its server restarted.
	AtS    []float64 `json:"at_s"`
	Values []float64 `json:"values"`
}

// Diagnosis explains a run's latency, throughput and elections.
type Diagnosis struct {
	// Causes has the most important first. It is never empty: a cluster that was shown to be
	// healthy has the cause "none". An unexplained symptom or a lack of evidence has "unknown".
	Causes []Cause `json:"causes"`
	// FloorUS is the least latency of a write that the observed round trips and syncs allow; 0 if
	// unknown. Latency says whether the observed latency is normal for it.
	FloorUS   float64    `json:"floor_us,omitempty"`
	Latency   string     `json:"latency,omitempty"`
	Elections []Election `json:"elections,omitempty"`
	// Grew lists what grew while the run slowed down.
	Grew     []string     `json:"grew,omitempty"`
	Replicas []ReplicaLag `json:"replicas,omitempty"`
	// AdviceRevision rises with each release that withdraws advice. Do not follow that of an earlier one.
	AdviceRevision int `json:"advice_revision,omitempty"`
}

// Cause is one finding of a diagnosis.
type Cause struct {
	// Name is stable, such as "disk-latency".
	Name     string   `json:"name"`
	Nodes    []int    `json:"nodes,omitempty"`
	Summary  string   `json:"summary"`
	Evidence []string `json:"evidence,omitempty"`
	Advice   string   `json:"advice,omitempty"`
}

// Election is a change of term, AtS seconds after the window opened.
type Election struct {
	AtS float64 `json:"at_s"`
	// From and To are the leaders before and after it; 0 if unknown.
	From  int   `json:"from,omitempty"`
	To    int   `json:"to,omitempty"`
	Cause Cause `json:"cause"`
	// TimeoutMS is an election timeout that would have avoided it; 0 if none is known.
	TimeoutMS float64 `json:"timeout_ms,omitempty"`
}

// ReplicaLag is how far a node was behind the leader when the window closed.
type ReplicaLag struct {
	Node    int     `json:"node"`
	Entries float64 `json:"entries"`
	BehindS float64 `json:"behind_s"`
	// GrowthPerS is in entries per second; 0 unless the lag grew steadily.
	GrowthPerS float64 `json:"growth_per_s,omitempty"`
}
