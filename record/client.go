package record

// Client is one of several that shared a run.
type Client struct {
	// Number from 1; Addr is where the others find it, or where it came from.
	Number int    `json:"number"`
	Addr   string `json:"addr"`
	// Measured are its requests of the measured window. The histograms of their latency
	// and lag are in the run's.
	Measured Counters     `json:"measured"`
	Latency  Distribution `json:"latency"`
	Lag      Distribution `json:"lag"`
	Rig      Rig          `json:"rig"`
	Pace     string       `json:"pace"`
	// Clock of its host beside that of the first one's; nil for the first.
	Clock *Clock `json:"clock,omitempty"`
	// Host that it ran on; nil for the first, of which Run.Environment is.
	Host *Environment `json:"host,omitempty"`
	// Err is why it did not come to its end. It has then offered less than its share, and
	// what it had outstanding counts as unanswered.
	Err string `json:"err,omitempty"`
}

// Clock is how one host's clock was beside another's.
type Clock struct {
	// OffsetUS is how far it was ahead, by the time of day.
	OffsetUS float64 `json:"offset_us"`
	// BoundUS is how far the offset may be from the true one: half a round trip.
	BoundUS float64 `json:"bound_us"`
	// DriftUS is by how much more it was ahead at the end of the run. The time of day may
	// be set in between; this is of clocks that never are.
	DriftUS float64 `json:"drift_us"`
}

// Rig is what the rig measured of itself.
type Rig struct {
	// CPUUSPerRequest is the CPU time of the client process over the measured
	// window, user and system, divided by the requests completed in it.
	CPUUSPerRequest float64 `json:"cpu_us_per_request"`
	CPUShare        float64 `json:"cpu_share"`
	// Library says that the requests went through a client library that blocks,
	// which costs the client more a request than sockets that a lane polls.
	Library bool `json:"library,omitempty"`
	// LaneCPUShare is the smallest share of wall time that a lane's thread
	// spent on a CPU; with PACE=spin anything below 1 was taken from it.
	LaneCPUShare float64 `json:"lane_cpu_share"`
	// LaneBusyShare is the smallest share of the window in which a spinning lane had
	// something to send or to read. Near 1 the client is the limit. 0 with parked lanes,
	// which LaneCPUShare says it of.
	LaneBusyShare float64 `json:"lane_busy_share,omitempty"`
	// BusiestLaneShare is the largest share of the time in which a lane had work. It is 0 in older records.
	BusiestLaneShare float64 `json:"busiest_lane_share,omitempty"`
	// RealTime says that the lanes' threads ran at real-time priority, which
	// parked ones do where the user may.
	RealTime bool `json:"real_time"`
	// AwayS is for how long of the measured window a lane was not there: stopped,
	// or without a core for more than 20 ms at a time. AwayLongestS is the longest.
	AwayS        float64 `json:"away_s,omitempty"`
	AwayLongestS float64 `json:"away_longest_s,omitempty"`
	GCPauses     int     `json:"gc_pauses"`
	GCPauseMaxUS float64 `json:"gc_pause_max_us"`
	// GCPauseTotalUS is the sum of the pauses. Older records lack it.
	GCPauseTotalUS float64 `json:"gc_pause_total_us,omitempty"`
	Backpressure   int64   `json:"backpressure"`
	// Waited is how many requests of the window had to wait for back-pressure to end.
	Waited         int64   `json:"waited"`
	OutOfRange     int64   `json:"out_of_range"`
	Violations     int64   `json:"violations"`
	Interrupted    bool    `json:"interrupted,omitempty"`
	InterruptedAtS float64 `json:"interrupted_at_s,omitempty"`
	// Fault is why a client ended the run: a wrong reply, or the loss of what
	// it cannot do without.
	Fault string `json:"fault,omitempty"`
	// Misconfigured means that Fault is a usage error, so that the run says nothing about the servers.
	Misconfigured bool `json:"misconfigured,omitempty"`
}

// Connections returns the number of connections to the leader, or 0 if it is unknown. With a
// client library, Knobs.Conns counts the library's clients, each of which may have a pool.
func (r *Run) Connections() int {
	if r.Rig.Library {
		return 0
	}
	return r.Knobs.Conns
}
