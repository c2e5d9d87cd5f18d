package sizing

import (
	"fmt"
	"slices"
	"time"

	"raftrig/internal/results"
	"raftrig/internal/results/table"
	"raftrig/record"
)

// Basis says where a state's needs come from.
type Basis string

// The values of State.Basis.
const (
	Measured  Basis = "measured"
	Estimated Basis = "estimate"
	Declined  Basis = "declined"
)

// Answer is that for one product.
type Answer struct {
	Product string `json:"product"`
	// Verdict is that of all states together.
	Verdict Verdict `json:"verdict"`
	// States has the healthy cluster first, and then the one with an outage if that was asked for.
	States []State `json:"states"`
	// Parts are those of the healthy cluster's needs.
	Parts map[Resource]Parts `json:"parts,omitempty"`
	// Curve has the loads that the healthy cluster was given, the smallest first.
	Curve []Point `json:"curve,omitempty"`
}

// State is the answer for a cluster that is healthy, or has an outage.
type State struct {
	// Down is the zone or node that is down, as in "zone a"; empty for none.
	Down    string    `json:"down,omitempty"`
	Verdict Verdict   `json:"verdict"`
	Latency []Latency `json:"latency,omitempty"`
	// Further is that of the load which the first Latency describes.
	Further table.Values `json:"further,omitempty"`
	Basis   Basis        `json:"basis"`
	// Share is the largest part of the load that was carried. Reason says why there are no needs.
	Share  float64 `json:"share,omitempty"`
	Reason string  `json:"reason,omitempty"`
	// Needs lacks the resources that were not counted.
	Needs map[Resource]Need `json:"needs,omitempty"`
	// First is the resource with the highest use of its limit. Beside a busy host, it must be nearly exhausted.
	First Resource `json:"runs_out_first,omitempty"`
	// Invalid has the codes of the verdicts that speak against the needs.
	Invalid []string `json:"invalid,omitempty"`
	// Runs are the starts of the runs under load from which the needs follow.
	Runs []time.Time `json:"-"`
}

// Point is one load that was measured.
type Point struct {
	Load
	Latency []Latency `json:"latency"`
	// Further has the figures of table.Further in the latest run, without those of Latency.
	Further table.Values `json:"further,omitempty"`
	// Usage is nil unless the hosts have carried the load.
	Usage Usage `json:"usage,omitempty"`
}

// Size returns what the trials so far show.
func (s *Series) Size(product string) Answer {
	a := Answer{Product: product, Curve: s.curve(Healthy)}
	healthy := s.state(Healthy, s.basis(), s.healthyNeeds)
	a.States, a.Parts, a.Verdict = []State{healthy}, s.parts(healthy.Needs), healthy.Verdict
	if s.WithOutage && s.first() != nil {
		down := s.downState(healthy)
		a.States, a.Verdict = append(a.States, down), All(healthy.Verdict, down.Verdict)
	}
	return a
}

func (s *Series) curve(part Part) (points []Point) {
	for _, l := range slices.Backward(s.Shares()) {
		runs := s.runs(Step{part, l})
		if len(runs) == 0 {
			continue
		}
		p := Point{Load: l, Further: furtherIn(runs[len(runs)-1]), Usage: s.usage(Step{part, l})}
		for _, b := range s.SLO {
			latency := latencyOver(runs, b)
			latency.Share = l.ShareOf(s.Load)
			latency.Verdict = latency.verdict()
			p.Latency = append(p.Latency, latency)
		}
		points = append(points, p)
	}
	return points
}

// furtherIn leaves out the SLO's percentiles, each of which has a Latency with its finding.
func furtherIn(r *record.Run) table.Values {
	values := table.MeasureAll(results.Where(table.FurtherOf(r), func(f table.Figure) bool { return f.SLO == nil }), r)
	for i := range values {
		values[i].Invalid = !served(r) || len(objections(r)) > 0
	}
	return values
}

// usage is nil for a step that was not carried.
func (s *Series) usage(step Step) Usage {
	switch r := s.carrying(step); {
	case r == nil:
		return nil
	case step.Load == s.Load && step.Part != Idle:
		return Busiest(r)
	default:
		return typical(r)
	}
}

// latency takes each bound from the largest load that says something about the product, or else from the smallest.
func (s *Series) latency(part Part) (all []Latency) {
	for i, p := range s.curve(part) {
		if i == 0 {
			all = p.Latency
		}
		for bound, l := range p.Latency {
			if l.isEvidence() || l.Finding == Mixed {
				all[bound] = l
			}
		}
	}
	return all
}

// state has the needs that derive computes from the runs of the basis, if the hosts have carried those.
func (s *Series) state(part Part, basis []Load, derive func([]Load) map[Resource]Need) State {
	state := State{Latency: s.latency(part), Basis: Declined}
	for _, p := range s.curve(part) {
		if len(state.Latency) > 0 && p.ShareOf(s.Load) == state.Latency[0].Share {
			state.Further = p.Further
		}
	}
	state.Verdict = All(results.Map(state.Latency, func(l Latency) Verdict { return l.Verdict })...)
	if basis == nil || s.carrying(Step{part, basis[0]}) == nil {
		state.Reason = s.whyDeclined(part)
		return state
	}
	state.Basis, state.Share, state.Needs = Estimated, basis[0].ShareOf(s.Load), derive(basis)
	if basis[0] == s.Load {
		state.Basis = Measured
	} else {
		capSerialLog(state.Needs, s.carrying(Step{Healthy, basis[0]}))
	}
	for _, l := range basis {
		if r := s.carrying(Step{part, l}); r != nil {
			state.Invalid, state.Runs = append(state.Invalid, objections(r)...), append(state.Runs, r.Started)
		}
	}
	for _, l := range s.idleLoads() {
		if r := s.carrying(Step{Idle, l}); state.Basis == Estimated && contended(r) {
			state.Invalid = append(state.Invalid, objections(r)...)
		}
	}
	state.Invalid = slices.Compact(slices.Sorted(slices.Values(state.Invalid)))
	available := limits(s.carrying(Step{part, basis[0]}))
	for _, resource := range Resources {
		if need, known := state.Needs[resource]; known {
			need.Limit = available[resource]
			if state.Needs[resource] = need; need.Use() > state.Needs[state.First].Use() {
				state.First = resource
			}
		}
	}
	// The limits are those of a host per node. Where the shared host ran out instead, a resource with room explains nothing.
	hostBusy := slices.ContainsFunc(state.Latency, func(l Latency) bool { return l.Finding == HostBusy })
	if hostBusy && state.Needs[state.First].Use() <= results.FullShare {
		state.First = ""
	}
	return state
}

// capSerialLog limits the estimated IOPS of a log with one sync at a time, which writes larger batches instead.
func capSerialLog(needs map[Resource]Need, r *record.Run) {
	n, known := needs[IOPS]
	if limit := r.SerialIOPS(); known && limit > 0 {
		limit += needs[Disk].High / record.MaxIOBytes
		needs[IOPS] = Need{Value: min(n.Value, limit), Low: min(n.Low, limit), High: min(n.High, limit)}
	}
}

func measured(u Usage) map[Resource]Need {
	needs := map[Resource]Need{}
	for resource, amount := range u {
		needs[resource] = Need{Value: amount, Low: amount, High: amount}
	}
	return needs
}

func (s *Series) healthyNeeds(basis []Load) map[Resource]Need {
	needs := measured(s.usage(Step{Healthy, basis[0]}))
	if len(basis) == 1 {
		return needs
	}
	for resource := range needs {
		idle, _ := s.idleLine(resource)
		needs[resource] = estimate(s.sample(basis[1], resource, idle), s.sample(basis[0], resource, idle), idle.at(s.Groups))
	}
	return needs
}

// sample takes its share from the requests that the run really had, because arrivals are random. Only writes reach a disk.
func (s *Series) sample(l Load, resource Resource, idle idleLine) sample {
	r := s.carrying(Step{Healthy, l})
	share := requestRate(r) / float64(s.Rate)
	if (resource == IOPS || resource == Disk) && writeRate(r) > 0 && r.Knobs.Reads < 1 {
		share = writeRate(r) / (float64(s.Rate) * (1 - r.Knobs.Reads))
	} else if resource == Memory {
		// A heap grows with the cluster's age, so a repeated run is not comparable with another share's first.
		r, share = s.runs(Step{Healthy, l})[0], l.ShareOf(s.Load)
	}
	return sample{share: min(1, share), total: typical(r)[resource], idle: idle.at(l.Groups), unbatched: unbatched(r)[resource]}
}

// idleLoads are those whose groups the hosts have carried without requests, the largest first.
func (s *Series) idleLoads() []Load {
	return results.Where(slices.Compact(slices.Concat([]Load{s.Load}, s.Shares())), func(l Load) bool { return s.carrying(Step{Idle, l}) != nil })
}

// idleLine goes through the idle runs with the fewest and the most groups. counts is how many numbers of groups had one.
func (s *Series) idleLine(resource Resource) (line idleLine, counts int) {
	loads := results.Where(s.idleLoads(), func(l Load) bool {
		_, known := s.usage(Step{Idle, l})[resource]
		return known
	})
	if len(loads) == 0 {
		return line, 0
	}
	fewer, more := loads[len(loads)-1], loads[0]
	return idleThrough(fewer.Groups, more.Groups, s.usage(Step{Idle, fewer})[resource], s.usage(Step{Idle, more})[resource]), len(loads)
}

func (s *Series) parts(needs map[Resource]Need) map[Resource]Parts {
	all := map[Resource]Parts{}
	for resource, need := range needs {
		idle, counts := s.idleLine(resource)
		// An idle run has no state, which grows with the groups' keys and not with the rate.
		if resource == Memory && counts > 1 {
			idle.perGroup += s.stateBytes() / float64(s.Groups)
		} else if resource == Memory {
			idle.fixed += s.stateBytes()
		}
		fixed, perGroup, perRequest := idle.split(need.Value, s.Load)
		if counts > 1 {
			all[resource] = Parts{fixed, &perGroup, perRequest}
		} else if counts == 1 {
			all[resource] = Parts{Fixed: fixed, PerRequest: perRequest}
		}
	}
	return all
}

// stateBytes is the preloaded state of the whole load. It requires a basis.
func (s *Series) stateBytes() float64 {
	l := s.basis()[0]
	return float64(s.carrying(Step{Healthy, l}).Cluster.StateBytes) / l.ShareOf(s.Load)
}

// downState measures the outage with the largest load that the healthy cluster has carried.
func (s *Series) downState(healthy State) (state State) {
	o, run := s.outage()
	if !o.leavesQuorum(run) {
		return State{Down: o.name, Verdict: Missed, Basis: Declined, Reason: "no quorum is left"}
	}
	state = s.state(Down, s.basis(), func(basis []Load) map[Resource]Need {
		needs := measured(s.usage(Step{Down, basis[0]}))
		if healthy.Basis == Measured {
			return needs
		}
		for resource, down := range needs {
			idle, _ := s.idleLine(resource)
			switch before, known := healthy.Needs[resource]; {
			case !known:
				delete(needs, resource)
			case resource == Memory: // the cluster may have aged since, which more load would not multiply
				needs[resource] = before.plus(down.Value - s.sample(basis[0], resource, idle).total)
			default:
				needs[resource] = withOutage(before, s.sample(basis[0], resource, idle), down.Value, idle.at(s.Groups))
			}
		}
		return needs
	})
	if state.Down = o.name; healthy.Basis == Declined {
		state.Reason = "" // it is the healthy cluster's
	} else if state.Basis == Estimated {
		state.Invalid = slices.Compact(slices.Sorted(slices.Values(slices.Concat(state.Invalid, healthy.Invalid))))
	}
	return state
}

// whyDeclined describes the smallest load that was not carried, and why no smaller one can stand for it.
func (s *Series) whyDeclined(part Part) string {
	shares, why := s.Shares(), "not measured"
	for _, l := range shares {
		step := Step{part, l}
		for _, t := range s.Trials {
			if t.Step == step && s.carrying(step) == nil {
				why = fmt.Sprintf("at %d req/s, %s", l.Rate, shortfall(t))
			}
		}
	}
	switch {
	case part == Down:
		return why
	case s.Groups == 1:
		return why + ", and a single group's costs cannot be multiplied"
	case s.Skewed:
		return why + ", and no share of the groups has the hot keys' rate"
	case len(results.Where(shares, func(l Load) bool { return l != s.Load })) < 2:
		return why + ", and the groups are too few for two shares"
	}
	return why
}

func shortfall(t Trial) string {
	switch r := t.Run; {
	case r == nil:
		return "the run failed"
	case contended(r) && !fillsHost(r):
		return "other work took the host's CPU"
	case fillsHost(r):
		return "the host ran out of CPU"
	case r.BandwidthLimited():
		return "the network was full"
	case diskFull(r):
		return "the disk was at its limits"
	}
	return "the cluster did not keep up"
}

func diskFull(r *record.Run) bool { return r.DiskUse() > results.FullShare }
