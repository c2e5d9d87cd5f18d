package explain

import (
	"fmt"
	"regexp"
	"slices"

	"raftrig/internal/analysis/diagnosis"
	"raftrig/internal/results"
	"raftrig/record"
)

// An overload trips several checks of the verdict, each of which advises as if it were alone.
// This file decides which of them are symptoms, so that a run has one remedy.

// belowCapacity reports whether a cause makes a run fall behind although the system could
// sustain its rate. The achieved rate is then no capacity, and a lower RATE no remedy.
func belowCapacity(c record.Cause) bool {
	return slices.Contains([]string{
		diagnosis.LoadGenerator, diagnosis.Concurrency, diagnosis.Pauses, diagnosis.DiskStalls, diagnosis.Snapshots, diagnosis.WritesRefused,
	}, c.Name)
}

// shortfalls are the reasons that say that a run fell behind its schedule.
var shortfalls = []string{"achieved", "overload", "dropped", "errors", "back-pressure"}

// Overloaded reports whether requests queued at a system that kept answering, but more slowly than
// they were offered. It does not matter whether the excess waited, was dropped or was rejected.
// A stall, an election or errors without a queue also lower the achieved rate, but show no capacity.
func Overloaded(r *record.Run) bool {
	m := r.Measured
	if r.Knobs.Mode != record.OpenLoop || !r.Steady() || !r.Verdict.Has(shortfalls...) || r.Verdict.Backlogged() || m.DroppedNoLeader > m.DroppedCap || r.Throughput() < 2 {
		return false
	}
	behind := diagnosis.ShareBehind(r)
	return (behind > 0.5 || behind >= 1.0/3 && r.Verdict.Has("overload")) && queued(r) && !belowCapacity(Cause(r)) && !lostToHost(r)
}

// Overload describes an Overloaded run in one line, with its remedy.
func Overload(r *record.Run) string {
	return fmt.Sprintf("overloaded: the offered %s req/s exceeds capacity (about %s req/s); %s", ShortRate(float64(r.Knobs.Rate)), ShortRate(r.Throughput()), LowerRate(r))
}

func queued(r *record.Run) bool {
	if r.Verdict.Has("overload", "dropped", "back-pressure") {
		return true
	}
	// A server that rejects the excess keeps its own queue constant, once that has filled.
	filled := slices.ContainsFunc(r.Series, func(s record.Second) bool { return s.OK > 0 && 1.5*s.MeanUS < r.Latency.MeanUS })
	saturated := []string{diagnosis.ServerCPU, diagnosis.SlowApply, diagnosis.DiskThroughput, diagnosis.Bandwidth, diagnosis.ReplicationWindow}
	return diagnosis.Slow(r) && (filled || slices.Contains(saturated, Cause(r).Name))
}

// lostToHost reports whether the CPU time that a host did not give the run accounts for its shortfall.
func lostToHost(r *record.Run) bool {
	return slices.ContainsFunc(r.Verdict.Reasons, results.Contended) && slices.ContainsFunc(r.Hosts, func(h record.HostShare) bool {
		lost := h.Stolen + h.Throttled
		if !h.Blind {
			lost += h.Others
		}
		return r.Throughput() >= (1-lost)*float64(r.Knobs.Rate)
	})
}

// FillsSharedHost reports whether the run itself saturated a host that has both the client and servers.
func FillsSharedHost(r *record.Run) bool {
	return slices.ContainsFunc(r.Hosts, func(h record.HostShare) bool {
		return slices.Contains(h.Members, 0) && slices.Max(h.Members) > 0 && h.Idle < 0.2 && h.Run+h.Kernel > 2*(h.Others+h.Stolen)
	})
}

// Symptom reports whether a reason of an overloaded run follows from that overload.
func Symptom(r *record.Run, why record.Reason) bool {
	return slices.Contains(shortfalls, why.Code) || (why.Code == "lag" || why.Code == "away") && FillsSharedHost(r)
}

var (
	// loadAdvice matches what the verdict advises for any run that fell behind, and symptomAdvice
	// what it advises for errors and lag.
	loadAdvice    = regexp.MustCompile(`: (check for a stalled node, or )?lower RATE( or raise MAX_INFLIGHT|, or check the server logs)?$`)
	symptomAdvice = regexp.MustCompile(`: (check the server logs|give the client a spare core(, or use PACE=park)?)$`)
)

// Reasons returns the reasons of a run's verdict, without advice that its diagnosis or another
// reason contradicts. Of an overload's symptoms, only the first has the remedy.
func Reasons(r *record.Run) []record.Reason {
	if !r.Verdict.Has(shortfalls...) {
		return r.Verdict.Reasons
	}
	reasons := WithoutLoadAdvice(r.Verdict.Reasons)
	switch c := Cause(r); {
	case Overloaded(r):
		remedy := ": lower RATE"
		for i, why := range reasons {
			if Symptom(r, why) {
				reasons[i].Text, remedy = symptomAdvice.ReplaceAllString(why.Text, "")+remedy, ""
			}
		}
	case c.Name == diagnosis.Concurrency:
		for i, why := range reasons {
			if why.Code == "dropped" && why.Text != r.Verdict.Reasons[i].Text {
				reasons[i].Text += ": raise MAX_INFLIGHT"
			}
		}
	case !belowCapacity(c) && !lostToHost(r) && !r.Verdict.Backlogged():
		return r.Verdict.Reasons
	}
	return reasons
}

// WithoutLoadAdvice returns a copy of the reasons that leaves the remedy for an overload to the diagnosis.
func WithoutLoadAdvice(reasons []record.Reason) []record.Reason {
	reasons = slices.Clone(reasons)
	for i, why := range reasons {
		reasons[i].Text = loadAdvice.ReplaceAllString(why.Text, "")
	}
	return reasons
}
