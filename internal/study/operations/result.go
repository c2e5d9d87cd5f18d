package operations

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"raftrig/internal/results"
	"raftrig/internal/results/proof"
	"raftrig/record"
)

// Result is what one operation cost one product. Times are in seconds.
type Result struct {
	Operation Operation `json:"operation"`
	Product   string    `json:"product"`
	Version   string    `json:"version,omitempty"`
	// Rate is the offered load in requests per second, and StateBytes what was preloaded.
	Rate       int64 `json:"rate"`
	StateBytes int64 `json:"state_bytes"`
	// DoneS is the time until full redundancy after a replacement, the sum of the nodes'
	// downtime and catch-up in a restart, or the time from the end of a spike until latency
	// was normal. It is nil if that was never reached.
	DoneS *float64 `json:"done_s"`
	// OutageS is the longest time without an acknowledgement. It is nil for a spike, and if
	// a step's outage cannot be attributed to it.
	OutageS *float64 `json:"outage_s,omitempty"`
	// The p99 before and during the operation, in microseconds; 0 is unknown. It counts every
	// request, and is a lower bound if it falls among the unacknowledged ones.
	P99BeforeUS      results.Optional `json:"p99_before_us"`
	P99DuringUS      results.Optional `json:"p99_during_us"`
	P99DuringAtLeast bool             `json:"p99_during_at_least,omitempty"`
	Snapshots        int              `json:"snapshots_installed"`
	// ReceivedBytes went to the new member. On a shared interface they are a lower bound.
	ReceivedBytes   int64 `json:"received_bytes,omitempty"`
	ReceivedAtLeast bool  `json:"received_at_least,omitempty"`
	PeakMemoryBytes int64 `json:"peak_memory_bytes"`
	// Verdict is VALID, INVALID or VIOLATED, and empty without a run.
	Verdict string `json:"verdict,omitempty"`
	// Cold means that the servers' JIT compilation had not settled.
	Cold bool `json:"cold,omitempty"`
	// Unsupported says why the product cannot do this, and Error why the run or the
	// operation failed. Notes qualify the figures.
	Unsupported string   `json:"unsupported,omitempty"`
	Error       string   `json:"error,omitempty"`
	Notes       []string `json:"notes,omitempty"`
	Record      string   `json:"record,omitempty"`
	Timeline    string   `json:"timeline,omitempty"`

	// started names the run in the table.
	started time.Time
}

// Summarize reduces the record of an operation.
func Summarize(o Operation, run *record.Run) Result {
	r := Result{Operation: o, Product: run.Product, Rate: run.Knobs.Rate, PeakMemoryBytes: run.PeakMemory(), Verdict: run.Verdict.Word(), Cold: run.Cold() != ""}
	r.Version, r.started = run.Cluster.Versions[run.Product], run.Started
	if run.Knobs.Preload {
		r.StateBytes = run.Cluster.StateBytes
	} else {
		r.Notes = append(r.Notes, "no state was preloaded")
	}
	if o == Spike {
		r.spike(run)
	} else {
		r.faults(run)
	}
	if err := run.Unrecovered(); err != nil {
		r.DoneS, r.Error = nil, cmp.Or(r.Error, err.Error())
	}
	if run.Cluster.RemoteLeader() != nil {
		r.Notes = append(r.Notes, "the leader was outside the client's zone")
	}
	if text := proof.Caveat(run); text != "" {
		r.Notes = append(r.Notes, text)
	}
	if proof.Violated(run) {
		r.Verdict, r.Error = "VIOLATED", "safety violation: "+run.Proof.Text
	} else if !run.Verdict.Valid {
		for _, reason := range run.Verdict.Reasons {
			r.Notes = append(r.Notes, "INVALID: "+cmp.Or(reason.Text, reason.Code))
		}
	}
	return r
}

func (r *Result) spike(run *record.Run) {
	if len(run.Spikes) == 0 {
		r.Error = "the run ended before the spike"
		return
	}
	s := run.Spikes[0]
	r.DoneS, r.P99BeforeUS = s.RecoveredS, results.Optional(s.BaselineP99US)
	if s.P99 != nil {
		r.P99DuringUS, r.P99DuringAtLeast = results.Optional(s.P99.US), s.P99.AtLeast
	}
	if s.RecoveredS == nil {
		r.Notes = append(r.Notes, fmt.Sprintf("latency had not returned to normal %.0f s after the spike", s.ObservedS))
	}
}

// faults sums up the steps. The operation is done only if every step of its script is.
func (r *Result) faults(run *record.Run) {
	var done, outage float64
	known := len(run.Faults) > 0
	complete := len(run.Faults) == strings.Count(run.Script, ";")+1
	if !complete {
		r.Error = "the run ended before the script"
	}
	for _, f := range run.Faults {
		outage, r.Snapshots = max(outage, f.OutageS), r.Snapshots+f.SnapshotsInstalled
		r.P99BeforeUS, r.P99DuringUS = cmp.Or(r.P99BeforeUS, results.Optional(f.P99BeforeUS)), max(r.P99DuringUS, results.Optional(f.P99DuringUS))
		r.P99DuringAtLeast = r.P99DuringAtLeast || f.P99DuringAtLeast
		if f.OutageOpen {
			r.Notes = append(r.Notes, "the outage had not ended")
		}
		if f.SnapshotLoop != nil {
			r.Notes = append(r.Notes, f.SnapshotLoop.String())
		}
		if m := f.Membership; m != nil {
			r.ReceivedBytes, r.ReceivedAtLeast = m.ReceivedBytes, m.ReceivedBy == record.BySockets
		}
		if f.Doubtful() {
			known, r.Notes = false, append(r.Notes, fmt.Sprintf("the outage of %q does not count: %s", f.Name(), f.Err))
		}
		switch m := f.Membership; {
		case f.Err != "" && !f.Doubtful():
			complete, r.Error = false, f.Err
		case m != nil && m.RedundantS == nil:
			complete, r.Error = false, m.Failure
		case m != nil:
			done = *m.RedundantS
		case f.UndoneAtS == nil || f.CaughtUpS == nil:
			complete = false
			r.Notes = append(r.Notes, fmt.Sprintf("the nodes had not caught up after %q", f.Name()))
		default:
			done += f.UndoneAtS[0] - f.BegunAtS[0] + *f.CaughtUpS
		}
	}
	if n := len(run.Faults); n > 1 && r.P99DuringUS > 0 {
		r.Notes = append(r.Notes, fmt.Sprintf("the p99 during it is that of the worst of its %d steps", n))
	}
	if complete {
		r.DoneS = &done
	}
	if known {
		r.OutageS = &outage
	}
}
