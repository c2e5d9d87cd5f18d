package record

// Knobs are the settings of the run, by the names of the Make variables. Each has a row in
// variations below, or in settings.go.
type Knobs struct {
	Mode    string `json:"mode"`
	Threads int    `json:"threads,omitempty"`
	Rate    int64  `json:"rate,omitempty"`
	// RampTo is the rate at the end of the measured window of a ramp, which begins at Rate.
	RampTo        int64   `json:"ramp_to,omitempty"`
	Burst         int     `json:"burst,omitempty"`
	Arrival       string  `json:"arrival,omitempty"`
	MaxInflight   int     `json:"max_inflight,omitempty"`
	WarmupS       float64 `json:"warmup_s"`
	MeasureS      float64 `json:"measure_s"`
	DrainTimeoutS float64 `json:"drain_timeout_s"`
	Pace          string  `json:"pace"`
	PaceReason    string  `json:"pace_reason"`
	// Idle is "poll" when idle CPUs of the client's host were kept awake, else
	// "kernel".
	Idle string `json:"idle,omitempty"`
	// Workload is "kubernetes", or empty for plain reads and writes.
	Workload string `json:"workload,omitempty"`
	// Size is the payload in bytes. With a SizeMix, in its canonical form, it is the largest one.
	Size    int    `json:"size"`
	SizeMix string `json:"size_mix,omitempty"`
	// Keys is how many different ones were used; 0 where requests have none.
	Keys    int64  `json:"keys,omitempty"`
	KeyDist string `json:"key_dist,omitempty"`
	// Preload means that every key was written before the warm-up.
	Preload bool `json:"preload,omitempty"`
	// Reads is the share of requests that read, and Consistency what they asked for.
	Reads       float64 `json:"reads,omitempty"`
	Consistency string  `json:"consistency,omitempty"`
	History     string  `json:"history,omitempty"`
	// CheckReads is "linearizable" if reads were judged as that, whatever their level promises.
	CheckReads string `json:"check_reads,omitempty"`
	// ReadFrom is "nearest" or "all", and empty if reads went to the leader or there were none.
	ReadFrom string `json:"read_from,omitempty"`
	// Leader is the node that was asked to lead, unless that was node 1 or any node.
	Leader int `json:"leader,omitempty"`
	// Groups is the number of Raft groups, and 0 for one. ActiveGroups got the load; 0 for all.
	Groups       int `json:"groups,omitempty"`
	ActiveGroups int `json:"active_groups,omitempty"`
	// Lanes of all Clients, which are 0 where there is one.
	Lanes   int `json:"lanes"`
	Clients int `json:"clients,omitempty"`
	// Conns is how many connections to the leader there were.
	Conns   int               `json:"conns,omitempty"`
	Seed    uint64            `json:"seed"`
	Product map[string]string `json:"product,omitempty"`
}

// The values of Knobs.Mode.
const (
	OpenLoop   = "open"
	ClosedLoop = "closed"
)

// variations are the settings that a plain run lacks, and for which they read as zero. Their keys belong
// to the group client or server, so a row here adds no CSV column and changes no stored identity.
// Outputs label a run with [Run.Variations], and the scope keeps it apart from runs with other values.
var variations = []setting{
	{option: "APPLY", key: applyName, scope: SplitsTables | OfServers, given: func(r *Run) any {
		return when(r.Cluster.Apply() > 0, ApplyText(r.Cluster.Apply()))
	}},
}

// Variations returns, as NAME=value, the options that set the run apart from a plain one, such as APPLY.
func (r *Run) Variations() (options []string) {
	for _, s := range variations {
		if value := s.optionValue(r); value != "" {
			options = append(options, s.option+"="+value)
		}
	}
	return options
}
