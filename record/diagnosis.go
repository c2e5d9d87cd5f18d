package record

import "time"

// Observed is what was measured of the servers and their hosts during the window. It holds
// nothing that was merely requested. Package internal/results/signals lists the signals.
//
// Their times count from the opening of the measured window. On a fleet, a reading is later than
// its time by about a round trip to the machine that started the run. Counters start at 0 and
// continue when a server restarts; one that never changed has only two points. Thinning a long
// series keeps totals, maxima and, unless they are frequent, the changes of leader and term.
type Observed struct {
	Signals []Signal `json:"signals,omitempty"`
	// IntervalS is the time between readings; 0 means one second.
	IntervalS float64 `json:"interval_s,omitempty"`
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
	// Of is the part that it is about, such as a request type or a stream; "" for the whole node.
	Of string `json:"of,omitempty"`
	// Before is what a counter held at its first reading, which is its count since the node started.
	Before float64 `json:"before,omitempty"`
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
	// Healthy means that the cluster was shown to have no symptom. Its one cause is then "none", or
	// the limit of a closed loop. Older records never have it.
	Healthy bool `json:"healthy,omitempty"`
	// Scope is BetweenFaults or NotDiagnosed for a run with injected faults, and otherwise empty.
	// Older records never have it, and diagnose such faults too.
	Scope string `json:"scope,omitempty"`
	// FloorUS is the least latency of a write that the observed round trips and syncs allow; 0 if
	// unknown. Latency says whether the observed latency is normal for it, if the floor shows that.
	FloorUS   float64    `json:"floor_us,omitempty"`
	Latency   string     `json:"latency,omitempty"`
	Elections []Election `json:"elections,omitempty"`
	// Median and Tail say where the time of usual and of slow requests went; nil if it was not measured.
	Median *Account `json:"median,omitempty"`
	Tail   *Account `json:"tail,omitempty"`
	// Limits has the fullest first. Covered says how many streams or other parts were read.
	Limits  []LimitUse `json:"limits,omitempty"`
	Covered string     `json:"covered,omitempty"`
	// SinceStart has a line for each node whose counters show trouble before the window.
	SinceStart []string `json:"since_start,omitempty"`
	// Grew lists what grew while the run slowed down.
	Grew     []string     `json:"grew,omitempty"`
	Replicas []ReplicaLag `json:"replicas,omitempty"`
	// Log has up to three lines that the servers logged while the run was slow or failed, the most
	// notable first. [Run.Public] removes them.
	Log []LogLine `json:"log,omitempty"`
	// AdviceRevision rises with each release that withdraws advice. Do not follow that of an earlier one.
	AdviceRevision int `json:"advice_revision,omitempty"`
}

// The values of Diagnosis.Scope.
const (
	BetweenFaults = "between-faults"
	NotDiagnosed  = "not-diagnosed"
)

// Cause is one finding of a diagnosis.
type Cause struct {
	// Name is stable, such as "disk-latency".
	Name     string   `json:"name"`
	Nodes    []int    `json:"nodes,omitempty"`
	Summary  string   `json:"summary"`
	Evidence []string `json:"evidence,omitempty"`
	Advice   string   `json:"advice,omitempty"`
	// Limit marks the cause that limits the throughput of a closed loop.
	Limit bool `json:"limit,omitempty"`
}

// LogLine stands for the lines of the servers' logs that have the same words, apart from numbers and quoted text.
type LogLine struct {
	Nodes []int `json:"nodes"`
	// First is zero if the lines have no time.
	First time.Time `json:"first,omitzero"`
	Count int       `json:"count"`
	Level string    `json:"level"`
	Text  string    `json:"text"`
}

// Account divides a latency in several ways, each as far as it was observed.
type Account struct {
	// Figure names the latency, such as "p99".
	Figure string  `json:"figure"`
	US     float64 `json:"us"`
	// Stages and UnexplainedUS add up to US.
	Stages        []Part  `json:"stages,omitempty"`
	UnexplainedUS float64 `json:"unexplained_us"`
	// Members and Types have the same figure for the requests of one member, and of one type.
	Members []Part `json:"members,omitempty"`
	Types   []Part `json:"types,omitempty"`
}

// Part is one entry of an Account.
type Part struct {
	Name string  `json:"name"`
	US   float64 `json:"us"`
}

// LimitUse is a limit that a server reports, with its highest use in the window.
type LimitUse struct {
	// Setting is the server's name for it. Node and Of are as in Signal.
	Setting string  `json:"setting"`
	Node    int     `json:"node,omitempty"`
	Of      string  `json:"of,omitempty"`
	Used    float64 `json:"used"`
	Limit   float64 `json:"limit"`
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
	BehindS float64 `json:"behind_s"` // 0 if unknown
	// GrowthPerS is in entries per second; 0 unless the lag grew steadily.
	GrowthPerS float64 `json:"growth_per_s,omitempty"`
}
