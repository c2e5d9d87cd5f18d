package sizing

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"raftrig/internal/analysis/ratesearch"
	"raftrig/internal/results"
	"raftrig/internal/results/limit"
	"raftrig/record"
)

// Verdict says whether the whole load meets an SLO.
type Verdict string

// The verdicts.
const (
	Met       Verdict = "met"
	Missed    Verdict = "missed"
	Undecided Verdict = "undecided"
)

// Finding is what runs of one load show about one bound.
type Finding string

// The findings. Only the first two are evidence about the product.
const (
	Within   Finding = "met"
	Beyond   Finding = "missed"
	Mixed    Finding = "mixed"
	HostBusy Finding = "busy-host"
	TooFew   Finding = "too-few"
	Invalid  Finding = "invalid"
	Bursting Finding = "burst-credits"
)

// Latency is the result of one bound of the SLO.
type Latency struct {
	// Of is the kind of requests, as in record.Bound.
	Of      string  `json:"of"`
	Rank    float64 `json:"percentile"`
	UnderUS float64 `json:"under_us"`
	Verdict Verdict `json:"verdict"`
	// The other fields describe the runs with this Share of the load.
	Share   float64       `json:"share"`
	Finding Finding       `json:"finding,omitempty"`
	US      float64       `json:"us,omitempty"`
	Bound   results.Bound `json:"bound,omitempty"`
	FloorUS float64       `json:"floor_us,omitempty"`
	// Run is the start of the run that has this latency.
	Run time.Time `json:"-"`
}

// Apart returns the SLO's bounds of latency, with one each for the writes and the reads in place of
// a bound of all requests. Many fast reads would otherwise hide slow writes.
func Apart(slo record.SLO, reads float64) (apart record.SLO) {
	for _, of := range []string{record.OfWrites, record.OfReads} {
		for _, b := range slo.Latencies() {
			if b.Of = cmp.Or(b.Of, of); b.Part(reads) == 0 || b.Of != of && (of == record.OfWrites || b.Of == record.OfWrites) {
				continue
			}
			if i := slices.IndexFunc(apart, func(x record.Bound) bool { return x.Of == b.Of && x.Rank == b.Rank }); i >= 0 {
				apart[i].Under = min(apart[i].Under, b.Under)
			} else {
				apart = append(apart, b)
			}
		}
	}
	return apart
}

func served(r *record.Run) bool {
	return r.Measured.OK > 0 && !slices.ContainsFunc(r.Verdict.Codes(), record.ByLoad) && !ratesearch.FellBehind(r)
}

// fillsHost reports whether the run itself, rather than other processes, used up a host's CPU.
func fillsHost(r *record.Run) bool {
	limited, _ := r.CPULimited()
	return limit.ClientBusy(r) || limited && !contended(r) || slices.ContainsFunc(r.Hosts, results.FilledByRun)
}

func contended(r *record.Run) bool { return slices.ContainsFunc(r.Verdict.Reasons, results.Contended) }

// objections are the reasons of a run's verdict that are about neither its load nor its SLO.
func objections(r *record.Run) []string {
	return results.Where(r.Verdict.Codes(), func(code string) bool { return !record.ByLoad(code) && code != "undecided" })
}

// disturbed reports whether the same run may show more next time.
func disturbed(r *record.Run) bool {
	return len(objections(r)) > 0 && ratesearch.Classify(r).Outcome != ratesearch.Missed && !fillsHost(r)
}

// latencyIn returns a bound's percentile in a run, and what that shows.
func latencyIn(r *record.Run, b record.Bound) Latency {
	v := results.SLOPercentile{Of: b.Of, Rank: b.Rank}.Latency(r)
	floor := r.Floor()
	if b.Of == record.OfReads {
		floor = r.ReadFloor()
	}
	l := Latency{Of: b.Of, Rank: b.Rank, UnderUS: float64(b.Under) / 1e3, US: v.Median(), Bound: v.Bound, FloorUS: float64(floor) / 1e3, Run: r.Started}
	late := !served(r) || exceeds(r.SLO, b)
	switch kind := r.KindOf(b); {
	case late && floor >= b.Under: // no host could meet it
		l.Finding = Beyond
	case late && (contended(r) || results.ConfounderOf(r, b) != ""):
		l.Finding = HostBusy
	case late && r.Missed():
		l.Finding = Beyond
	case late || len(objections(r)) > 0 || r.SLO == nil:
		l.Finding = Invalid
	case kind.OK+kind.Unserved+kind.Dropped < record.RequestsFor(b.Rank):
		l.Finding = TooFew
	case slices.ContainsFunc(nodeHosts(r), record.HostShare.OnBurstCredits):
		l.Finding = Bursting
	default:
		l.Finding = Within
	}
	return l
}

// exceeds reports whether a run did not keep a bound, whoever is to blame.
func exceeds(o *record.Objective, b record.Bound) bool {
	return o != nil && slices.Contains(strings.Split(o.Exceeded(), ","), b.String())
}

// latencyOver combines the runs of one load. If some meet the bound and others miss it, none is preferred.
func latencyOver(runs []*record.Run, b record.Bound) Latency {
	all := results.Map(runs, func(r *record.Run) Latency { return latencyIn(r, b) })
	evidence := results.Where(all, Latency.isEvidence)
	if len(evidence) == 0 {
		return all[len(all)-1]
	}
	l := slices.MaxFunc(evidence, func(a, b Latency) int { return cmp.Compare(a.US, b.US) })
	if slices.ContainsFunc(evidence, func(x Latency) bool { return x.Finding != l.Finding }) {
		l.Finding = Mixed
	}
	return l
}

func (l Latency) isEvidence() bool { return l.Finding == Within || l.Finding == Beyond }

// verdict extends a finding to the whole load. More load can only make latency worse, so a miss at a
// share counts, and meeting the bound there does not.
func (l Latency) verdict() Verdict {
	switch {
	case l.Finding == Beyond:
		return Missed
	case l.Finding == Within && l.Share == 1:
		return Met
	}
	return Undecided
}

// All is the verdict of an SLO that requires each of these.
func All(verdicts ...Verdict) Verdict {
	switch {
	case slices.Contains(verdicts, Missed):
		return Missed
	case len(verdicts) == 0 || slices.Contains(verdicts, Undecided):
		return Undecided
	}
	return Met
}
