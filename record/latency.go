package record

import (
	"fmt"

	"raftrig/internal/text/display"
)

// Kind is the outcome of the requests of one kind.
type Kind struct {
	OK       int64 `json:"ok"`
	Unserved int64 `json:"unserved"` // failed or unanswered
	// Dropped is this kind's part of the requests that the rig dropped. A request gets its kind
	// when it is sent, so these are divided by Knobs.Reads. Older records leave them out.
	Dropped int64        `json:"dropped,omitempty"`
	Latency Distribution `json:"latency"`
	Service Distribution `json:"service"`
}

// Stages are where the time of the writes of the measured window went, by a sample of
// them. P50 is the mean of those whose latencies lie from the 45th to the 55th percentile
// of the writes, P99 from the 98.5th to the 99.5th; empty where that are fewer than 10.
// So each adds up to the mean latency of its writes, which is near the percentile.
type Stages struct {
	Sampled int     `json:"sampled"`
	P50     []Stage `json:"p50"`
	P99     []Stage `json:"p99,omitempty"`
}

// Stage is a part of a latency. In the order of their names:
//
//	client     waiting in the client to be sent: lag, back-pressure, or no leader
//	wire       the client's service time less all that follows, which the leader's own
//	           clock tells: the network, and connections that are not being read
//	queue      from when the leader has read the request until it begins to write it
//	disk       the leader writes it to its log, and syncs it where it is to
//	followers  how much longer it takes until a majority has it, their disks included;
//	           they may write while the leader does
//	apply      from the commit: the state machine, its backlog, and the answer's way out
type Stage struct {
	Name string  `json:"name"`
	US   float64 `json:"us"`
}

// StageNames are those of a Stage, in order.
var StageNames = [...]string{"client", "wire", "queue", "disk", "followers", "apply"}

// Distribution is one histogram of the measured window.
type Distribution struct {
	// Count is how many values were recorded: for latency and service, the
	// requests that were acknowledged.
	Count  int64   `json:"count"`
	MeanUS float64 `json:"mean_us"`
	MaxUS  float64 `json:"max_us"`
	// Beyond counts requests that rank above every recorded value: those that
	// were offered and not acknowledged. A percentile that falls among them is at
	// least BeyondUS.
	Beyond   int64   `json:"beyond"`
	BeyondUS float64 `json:"beyond_us,omitempty"`
	// Percentiles in ascending order of Rank.
	Percentiles []Percentile `json:"percentiles"`
	// Histogram is the HdrHistogram V2 compressed encoding in base64, values
	// in nanoseconds.
	Histogram string `json:"histogram"`
}

// Percentile is one point of a distribution.
type Percentile struct {
	// Rank in percent, 0 to 100.
	Rank float64 `json:"rank"`
	US   float64 `json:"us"`
	// AtLeast marks a percentile that falls among the requests beyond: it is US
	// or more.
	AtLeast bool `json:"at_least,omitempty"`
	// AtMost marks one that has time in it in which the client was late or not
	// there: the system's own value is US or less.
	AtMost bool `json:"at_most,omitempty"`
}

// Bound is what stands before US where that is not the system's own value: ">= ",
// "<= " or nothing.
func (p Percentile) Bound() string {
	switch {
	case p.AtLeast:
		return ">= "
	case p.AtMost:
		return "<= "
	}
	return ""
}

// Name is that of the rank, such as "p99.9" or "max".
func (p Percentile) Name() string {
	if p.Rank == 100 {
		return "max"
	}
	return fmt.Sprint("p", p.Rank)
}

// Text is the value with its bound, in a unit that fits it: ">= 5.00 s".
func (p Percentile) Text() string { return p.Bound() + display.Latency(p.US) }

// Upkeep divides a run's latency by when each request ended: in a second in which a node may have
// taken a snapshot or compacted its log, or otherwise.
type Upkeep struct {
	During    Distribution `json:"during"`
	Otherwise Distribution `json:"otherwise"`
}
