package ratesearch

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"raftrig/internal/results"
	"raftrig/internal/results/limit"
	"raftrig/internal/results/proof"
	"raftrig/record"
)

// Outcome is what a run shows about the system at its rate.
type Outcome int

const (
	// Disturbed runs show nothing, because the host or the cluster was not in order, or
	// they had too few requests. They are repeated.
	Disturbed Outcome = iota
	// Met is a VALID run that met the objective.
	Met
	// Missed is a run that missed the objective or overloaded the system.
	Missed
	// Limited runs are INVALID because of the load generator or a throttled network. They
	// are no evidence about the system, but a rate that cannot be generated cannot be confirmed.
	Limited
	// Violated is a run with a safety violation.
	Violated
)

func (o Outcome) String() string {
	return [...]string{"disturbed", "met", "missed", "limited by the load generator", "safety violation"}[o]
}

// Trial is one open-loop run, reduced to what a search needs.
type Trial struct {
	Rate int64
	// Window is the planned measurement window. Ended is when the run stopped because it
	// could no longer meet the SLO, or 0.
	Window, Ended time.Duration
	Outcome       Outcome
	// Reason lists the verdict's reason codes, or describes the safety violation.
	Reason string
	// Late is the share of the error budget that the run used; 1 or more is a miss.
	Late float64
	// Confounder is that of the run's SLO. The rate has still failed on these hosts, so a search treats it
	// as a miss.
	Confounder record.Confounder
	// Saturated is set if the rate exceeded the system's throughput, as opposed to a miss
	// in the latency tail.
	Saturated bool
	// Took is the wall-clock time of the run, including cluster startup.
	Took time.Duration
}

// Verdict reason codes, by what they are about. Any other code is a disturbance.
var (
	clientCodes  = []string{"lag", "away", "gc", "spare-core", "network"}
	clusterCodes = []string{"leader", "node"}
	wrongCodes   = []string{"fault", "stray"}
)

// Classify reduces a run to a trial, by the SLO in its record.
func Classify(run *record.Run) Trial {
	var o record.Objective
	if run.SLO != nil {
		o = *run.Objective()
	}
	return ClassifyBy(run, o)
}

// ClassifyBy is like Classify, for an objective that the caller has evaluated.
func ClassifyBy(run *record.Run, o record.Objective) Trial {
	t := Trial{Rate: run.Knobs.Rate, Window: seconds(run.Knobs.MeasureS), Ended: seconds(o.EndedAtS), Late: o.Late, Confounder: o.Confounder}
	if o.Undecided && o.Confounder == "" {
		t.Late = 0
	} else if !o.Met {
		t.Late = max(1, t.Late)
	}
	var codes []string
	var overload, client, cluster, wrong, host bool
	for _, r := range run.Verdict.Reasons {
		codes = append(codes, r.Code)
		switch {
		case record.ByLoad(r.Code):
			overload = true
		case r.Code == "undecided": // overload is still a miss
		case r.Code == record.OwnBacklog: // this rate built it, so a miss counts
		case slices.Contains(clientCodes, r.Code):
			client = true
		case slices.Contains(clusterCodes, r.Code):
			cluster = true
		case slices.Contains(wrongCodes, r.Code):
			wrong = true
		default:
			host = true
		}
	}
	if !overload && FellBehind(run) {
		overload, codes = true, append(codes, "overload")
	}
	t.Reason = strings.Join(slices.Compact(codes), ", ")
	if overload || wrong {
		t.Late = max(1, t.Late)
	}
	switch {
	case proof.Violated(run):
		t.Outcome, t.Reason = Violated, run.Proof.Text
	case host:
		t.Outcome = Disturbed
	case !wrong && (client && !overload || overload && (limit.ClientBusy(run) || slices.Contains(codes, "network"))):
		t.Outcome = Limited
	case t.Late >= 1:
		// This includes a lost leader or node: on a quiet host, the load caused it.
		t.Outcome = Missed
	case o.Undecided:
		t.Outcome, t.Reason = Disturbed, cmp.Or(t.Reason, "undecided")
	case cluster || !run.Verdict.Valid:
		// A smaller cluster is faster, so meeting the objective proves nothing.
		t.Outcome = Disturbed
	default:
		t.Outcome = Met
	}
	t.Saturated = t.Outcome == Missed && saturated(run, o, codes)
	return t
}

// FellBehind reports whether the backlog grew by more than 1% of the window. Under a loose
// SLO such a run can still pass, and be too short for the verdict's overload test. Steady
// growth raises the median above the floor by half the backlog or more; a stall at the end does not.
func FellBehind(run *record.Run) bool {
	backlogS := float64(run.CarriedOver) / float64(max(1, run.Knobs.Rate))
	median, ok := run.Latency.Figure(50)
	return ok && !limit.SentLate(run) && float64(run.CarriedOver) > results.InFlightNoise(run) && backlogS > 0.01*run.MeasuredS && median.US-float64(run.Floor().Microseconds()) >= 0.4e6*backlogS
}

// saturated reports whether the system fell behind the schedule. A run that ends early is
// too short for the verdict's overload test, but a growing backlog puts its median at half
// the bound or more, while a stall leaves the median alone.
func saturated(run *record.Run, o record.Objective, codes []string) bool {
	if slices.Contains(codes, "overload") || slices.Contains(codes, "achieved") {
		return true
	}
	slo, _ := record.ParseSLO(o.SLO)
	offered := float64(run.Measured.Offered) / run.MeasuredS // random arrivals may be fewer than the rate
	shortfall := (offered - run.Throughput()) * run.MeasuredS
	return run.Throughput() < 0.999*offered && shortfall > results.InFlightNoise(run) && slices.ContainsFunc(slo.Latencies(), func(b record.Bound) bool {
		median, ok := run.KindOf(b).Latency.Figure(50)
		return ok && 2*median.US >= float64(b.Under.Microseconds())
	})
}

func seconds(s float64) time.Duration { return time.Duration(s * float64(time.Second)) }
