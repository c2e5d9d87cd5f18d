package record

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"raftrig/internal/workload"
)

// SLO is what a run has to keep: upper bounds of latency percentiles, and lower bounds of
// throughput.
type SLO []Bound

// Bound limits one percentile or, if Rate is set, the throughput.
type Bound struct {
	Rank  float64       // in percent, 50 to 99.99
	Under time.Duration // 1 us to 1 h
	// Rate is the number of acknowledged requests per second that must be exceeded.
	Rate int64
	// Of is OfReads, OfWrites or the name of an Operation, or empty for all requests.
	Of string
}

// The kinds of requests that a Bound can name.
const (
	OfReads  = "read"
	OfWrites = "write"
)

// Part returns the share of all requests that the bound is about, given the share of reads.
func (b Bound) Part(reads float64) float64 {
	switch b.Of {
	case OfReads:
		return reads
	case OfWrites:
		return 1 - reads
	}
	if v := workload.Named(b.Of); v != 0 {
		return v.Share()
	}
	return 1
}

// Latencies returns the bounds of percentiles.
func (s SLO) Latencies() SLO {
	return slices.DeleteFunc(slices.Clone(s), func(b Bound) bool { return b.Rate > 0 })
}

// Rates returns the bounds of throughput.
func (s SLO) Rates() SLO {
	return slices.DeleteFunc(slices.Clone(s), func(b Bound) bool { return b.Rate == 0 })
}

// Plain reports whether the SLO only bounds the latency of all requests together.
func (s SLO) Plain() bool {
	return !slices.ContainsFunc(s, func(b Bound) bool { return b.Rate > 0 || b.Of != "" })
}

// Floor returns the rate of all requests that must be exceeded for the bounds of throughput to
// hold, given the share of reads. It is 0 without such bounds.
func (s SLO) Floor(reads float64) (rate float64) {
	for _, b := range s.Rates() {
		rate = max(rate, math.Round(1e6*float64(b.Rate)/b.Part(reads))/1e6) // 1 - 0.9 is not 0.1
	}
	return rate
}

// Applies returns an error if a bound names requests that a load with that share of reads lacks.
func (s SLO) Applies(reads float64) error {
	for _, b := range s {
		if b.Part(reads) <= 0 {
			return fmt.Errorf("%s bounds %ss, but the load has none: set READS to a share between 0 and 1, or remove that bound", b, b.Of)
		}
	}
	return nil
}

// AppliesTo is Applies for a load with that value of WORKLOAD, which decides the share of reads
// unless it is plain.
func (s SLO) AppliesTo(load string, reads float64) error {
	if load == workload.Kubernetes {
		return nil
	}
	for _, b := range s {
		if workload.Named(b.Of) != 0 {
			return fmt.Errorf("%s bounds an operation of etcd's WORKLOAD=kubernetes: set that, or remove the bound", b)
		}
	}
	return s.Applies(reads)
}

// Objective says whether a run kept its SLO.
type Objective struct {
	// SLO as text, as ParseSLO takes it.
	SLO string `json:"slo"`
	Met bool   `json:"met"`
	// Undecided means that the run had too few requests to meet or miss the SLO, was Stalled, or
	// has a Confounder.
	Undecided bool `json:"undecided,omitempty"`
	// Stalled is the Tally.Stalled that has left the SLO undecided; else 0.
	Stalled float64 `json:"stalled,omitempty"`
	// Late is how many requests took longer than a bound or were not acknowledged, as a
	// share of those that may, which are 1 in 100 with p99: the bound where it is largest.
	// It includes Tally.Stalled. From 1 on the SLO is not met. A bound of throughput does not count here.
	Late float64 `json:"late"`
	// Missed lists the bounds that were missed, in the syntax of SLO. Older records lack it.
	Missed string `json:"missed,omitempty"`
	// Unproven lists the further bounds that the run did not keep, but whose miss the rig may explain.
	// Confounder is set if that has left the SLO undecided.
	Unproven   string     `json:"unproven,omitempty"`
	Confounder Confounder `json:"confounder,omitempty"`
	// Repeats is the result of all runs. Only the output of client with REPEATS has it.
	Repeats *Repeats `json:"repeats,omitempty"`
	// EndedAtS is for how much of the measured window the run went on, where it was ended
	// because nothing could save its SLO any more; else 0.
	EndedAtS float64 `json:"ended_at_s,omitempty"`
}

// Confounder is a part of the rig that may explain why a run did not keep a bound.
type Confounder string

// The confounders.
const (
	LateClient Confounder = "client"
	SharedHost Confounder = "shared-host"
)

// Doubt says why an SLO with this confounder is not decided, and what would decide it.
func (c Confounder) Doubt() string {
	if c == LateClient {
		return "the client's own delay may explain the excess: give the client more CPU"
	}
	return "the CPU that the nodes share may explain the excess: use more cores, or a host per node"
}

// The values of Word.
const (
	WordMet    = "met"
	WordMissed = "missed"
	NotDecided = "not decided"
)

// Doubt says why the SLO is not decided.
func (o Objective) Doubt() string {
	switch {
	case o.Confounder != "":
		return o.Confounder.Doubt()
	case o.Stalled > 0:
		return "the closed loop stalled"
	}
	return "too few requests"
}

// Exceeded lists the bounds that the run did not keep, whether or not that proves a miss.
func (o Objective) Exceeded() string {
	if o.Met || o.Undecided {
		return o.Unproven
	}
	return strings.TrimSuffix(cmp.Or(o.Missed, o.SLO)+","+o.Unproven, ",")
}

// Word for a table: met, missed or not decided.
func (o Objective) Word() string {
	switch {
	case o.Undecided:
		return NotDecided
	case o.Met:
		return WordMet
	}
	return WordMissed
}

// Objective returns the run's SLO result, or nil. Unlike the field, it is also undecided
// for older records, which were judged on any number of requests, and had only Plain SLOs.
func (r *Run) Objective() *Objective {
	if r.SLO == nil {
		return nil
	}
	o, offered := *r.SLO, r.Measured.Offered
	slo, err := ParseSLO(o.SLO)
	if err != nil || !slo.Plain() || o.EndedAtS > 0 || offered == 0 || offered >= slo.RequestsOfAll(r.Knobs.Reads) {
		return &o
	}
	// Late does not say which of several bounds was missed, so such a miss stands.
	if o.Met || len(slo) == 1 && math.Round(o.Late*slo.Share()*float64(offered)) < fewest {
		o.Met, o.Undecided = false, true
	}
	return &o
}

// Share of the requests that may be late by the strictest bound: 0.01 for p99.
func (s SLO) Share() float64 {
	least := 1.0
	for _, b := range s.Latencies() {
		least = min(least, b.share())
	}
	return least
}

// ShareOfAll is like Share, but counts a bound of reads or writes by their part of all requests.
func (s SLO) ShareOfAll(reads float64) float64 {
	least := 1.0
	for _, b := range s.Latencies() {
		least = min(least, b.share()*b.Part(reads))
	}
	return least
}

func (b Bound) share() float64 { return math.Round((100-b.Rank)*1e6) / 1e8 }

// Tally is what became of the requests that a Bound is about.
type Tally struct {
	// Late counts those of the Offered that reached the bound's time or were not acknowledged.
	Offered, Late int64
	// Rate is how many were acknowledged per second.
	Rate float64
	// Stalled is the share of the window in which a closed loop sent nothing, because its threads
	// had been waiting for longer than the bound.
	Stalled float64
}

// JudgeBy evaluates each bound on its tally. As in Distribution.Figure, a percentile is decided
// only if ten requests rank beyond it, or ten are late. One missed bound decides the SLO.
//
// The requests that a stalled closed loop did not send use up the error budget too. They were not
// measured, so they can keep a bound from being met, but cannot miss it.
func (s SLO) JudgeBy(tally func(Bound) Tally) Objective {
	o := Objective{SLO: s.String()}
	var missed []string
	for _, b := range s {
		t := tally(b)
		misses := b.Rate > 0 && !(t.Rate > float64(b.Rate))
		if b.Rate == 0 {
			used := t.Stalled / b.share()
			if may := b.share() * float64(t.Offered); may > 0 {
				used += float64(t.Late) / may * (1 - t.Stalled)
				misses = float64(t.Late) >= max(may, fewest)
			}
			if o.Late = max(o.Late, used); used >= 1 {
				o.Stalled = max(o.Stalled, t.Stalled)
			}
			o.Undecided = o.Undecided || o.Stalled > 0 || t.Offered < RequestsFor(b.Rank)
		}
		if misses {
			missed = append(missed, b.String())
		}
	}
	o.Missed, o.Undecided = strings.Join(missed, ","), o.Undecided && missed == nil
	o.Met = missed == nil && !o.Undecided
	if !o.Undecided {
		o.Stalled = 0
	}
	return o
}

// RequestsOfAll returns the number of requests that decides every bound, given the share of reads.
// Each request's kind is drawn at random, so a bound of one kind gets a margin of three standard deviations.
func (s SLO) RequestsOfAll(reads float64) (n int64) {
	for _, b := range s.Latencies() {
		want := float64(RequestsFor(b.Rank))
		if part := b.Part(reads); part > 0 && part < 1 {
			want = min(1e15, (want+3*math.Sqrt(want))/part)
		}
		n = max(n, int64(math.Ceil(want)))
	}
	return n
}

// KindOf returns the outcome of the requests of the measured window that a bound is about.
func (r *Run) KindOf(b Bound) Kind {
	for _, op := range r.Operations {
		if op.Name == b.Of {
			return Kind{OK: op.OK, Unserved: op.Unserved, Dropped: op.Dropped, Latency: op.Latency}
		}
	}
	switch m := r.Measured; b.Part(r.Knobs.Reads) {
	case 0:
		return Kind{}
	case 1:
		return Kind{OK: m.OK, Unserved: m.Offered - m.OK - m.Dropped(), Dropped: m.Dropped(), Latency: r.Latency, Service: r.Service}
	}
	return r.Kinds[b.Of+"s"]
}

// RateOf returns the throughput of the requests that a bound is about.
func (r *Run) RateOf(b Bound) float64 {
	ok := r.KindOf(b).OK
	if ok == r.Measured.OK {
		return r.Throughput()
	}
	return r.Throughput() * float64(ok) / float64(max(1, r.Measured.OK))
}

// WindowFor returns the window, in whole seconds, in which a load of that many requests
// per second offers n of them. Unless they are evenly spaced, it adds three standard
// deviations of Poisson arrivals in bursts of that size.
func WindowFor(n int64, rate float64, even bool, burst int) time.Duration {
	want := float64(n)
	if !even {
		want += 3 * math.Sqrt(want*float64(max(1, burst)))
	}
	return time.Duration(min(math.Ceil(want/rate), 1e9)) * time.Second
}
