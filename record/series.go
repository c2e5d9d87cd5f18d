package record

// Tenth is a tenth of a second: of the requests that ended in it, how many were
// acknowledged and how many not, and the latencies of the former. Zeros for none.
type Tenth struct {
	OK     int64   `json:"ok"`
	Errors int64   `json:"errors,omitempty"` // failed, unanswered or dropped
	P50US  float64 `json:"p50_us,omitempty"`
	P99US  float64 `json:"p99_us,omitempty"`
}

// Throughput is how many requests were acknowledged a second while the measured
// window was open: what the drain still brought is none of it.
func (r *Run) Throughput() float64 {
	if r.MeasuredS <= 0 {
		return 0
	}
	return float64(r.Measured.OK-r.CarriedOver) / r.MeasuredS
}

// Counters count requests of one window. Offered is always the sum of OK,
// Failed, Unanswered and the two causes of Dropped; a run where it is not says
// so in its verdict.
type Counters struct {
	Offered int64 `json:"offered"`
	OK      int64 `json:"ok"`
	// Failed: answered with an error, certainly not applied.
	Failed int64 `json:"failed"`
	// Unanswered: no answer when the drain ended (NoReply), or the answer was
	// lost with its connection or leader (Lost). Perhaps applied.
	Unanswered      int64 `json:"unanswered"`
	NoReply         int64 `json:"no_reply"`
	Lost            int64 `json:"lost"`
	DroppedCap      int64 `json:"dropped_cap"`
	DroppedNoLeader int64 `json:"dropped_no_leader"`
}

// Dropped is what the rig did not send, for either cause.
func (c Counters) Dropped() int64 { return c.DroppedCap + c.DroppedNoLeader }

// Plus adds two windows, or the same window of two lanes.
func (c Counters) Plus(d Counters) Counters {
	c.Offered += d.Offered
	c.OK += d.OK
	c.Failed += d.Failed
	c.Unanswered += d.Unanswered
	c.NoReply += d.NoReply
	c.Lost += d.Lost
	c.DroppedCap += d.DroppedCap
	c.DroppedNoLeader += d.DroppedNoLeader
	return c
}

// Balanced says whether every offered request is accounted for exactly once.
func (c Counters) Balanced() bool {
	return c.Offered == c.OK+c.Failed+c.Unanswered+c.Dropped() && c.Unanswered == c.NoReply+c.Lost
}

// Second is one second of the run, counted from its first scheduled instant.
// Rows count events by when they happened: what was due, sent and completed
// within the second.
type Second struct {
	// Second counts from 0.
	Second int `json:"s"`
	// Phase is warmup, measure or drain.
	Phase   string  `json:"phase"`
	Offered int64   `json:"offered"`
	Sent    int64   `json:"sent"`
	OK      int64   `json:"ok"`
	Failed  int64   `json:"failed"`
	Lost    int64   `json:"lost"`
	Dropped int64   `json:"dropped"`
	MeanUS  float64 `json:"mean_us"`
	// P50US and P99US are of latencies that were recorded in the second; 0 for none.
	P50US    float64 `json:"p50_us,omitempty"`
	P99US    float64 `json:"p99_us,omitempty"`
	MaxUS    float64 `json:"max_us"`
	LagMaxUS float64 `json:"lag_max_us"`
	// InFlight is what was outstanding as the second ended: sent, or waiting in the
	// rig for room.
	InFlight int64 `json:"in_flight"`
}

// Progress is what a client tells other programs, a JSON document a line: each
// second as it ends, and at last where its record is.
type Progress struct {
	// Line is the live line, for people.
	Line   string  `json:"line,omitempty"`
	Second *Second `json:"second,omitempty"`
	Record string  `json:"record,omitempty"`
	// ErrorCode is the kind of the error with which the client is about to exit, such as "no-space".
	ErrorCode string `json:"error_code,omitempty"`
}

// Silence is a stretch of time without an answer.
type Silence struct {
	// AtS is when it began, in seconds from the run's first instant.
	AtS float64 `json:"at_s"`
	S   float64 `json:"s"`
}
