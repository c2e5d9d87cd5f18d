package results

import (
	"cmp"
	"slices"
	"strings"

	"raftrig/internal/results/proof"
	"raftrig/record"
)

// CountsFaults reports whether a run's faults can be trusted. A step that was not made does not
// spoil the others, and excluding such runs would hide those in which the cluster did worst.
func CountsFaults(r *record.Run) bool {
	unmade := slices.Equal(r.Verdict.Codes(), []string{"unmade"})
	return survived(r) && (r.Verdict.Valid || unmade)
}

func survived(r *record.Run) bool { return !proof.Violated(r) && r.Unrecovered() == nil }

// FaultRuns returns the runs whose faults count or, if there are none, the merely INVALID ones.
func FaultRuns(runs []*record.Run) (_ []*record.Run, invalid bool) {
	if counted := Where(runs, CountsFaults); len(counted) > 0 {
		return counted, false
	}
	return Where(runs, func(r *record.Run) bool { return survived(r) && !Unfinished(r) }), true
}

// Outage has the times in seconds without service, and until an election. The first is a lower
// bound if service had not resumed when the observation of some fault ended.
type Outage struct {
	Value
	Election Value
}

// Add counts a fault that a run has made.
func (o *Outage) Add(r *record.Run, f record.Fault) {
	o.Value.Add(SampleOf(r, f.OutageS))
	if o.Bound = AtLeast.If(o.Bound == AtLeast || f.OutageOpen); f.ElectedS != nil {
		o.Election.Add(Sample{Value: *f.ElectedS, Run: r.Started})
	}
}

// Failover is the outage after steps that killed only the leader, with no other fault in effect.
func Failover(runs ...*record.Run) (o Outage) {
	for _, r := range runs {
		for i, f := range r.Faults {
			if f.Kind() != "kill" || f.Status() != record.FaultInjected {
				continue
			}
			who := target(f)
			// A step may name the leader by its number, and a crash may end without an election.
			leader := who == "leader" || f.ElectedS != nil && strings.Trim(who, "0123456789") == ""
			end := max(f.BegunAtS[1]+f.OutageS, cmp.Or(f.UndoneAtS, &f.BegunAtS)[0])
			overlaps := func(g record.Fault) bool {
				return g.UndoneAtS != nil && g.UndoneAtS[0] > f.BegunAtS[0] && g.BegunAtS[0] < end
			}
			if leader && len(f.Nodes) <= 1 && !slices.ContainsFunc(r.Faults[:i], overlaps) && !slices.ContainsFunc(r.Faults[i+1:], overlaps) {
				o.Add(r, f)
			}
		}
	}
	return o
}

// target returns how the script names the nodes of a kill step, such as "leader" or "2".
func target(f record.Fault) string {
	words := strings.Fields(strings.ToLower(f.Line))
	if i := slices.Index(words, f.Kind()); i >= 0 && i+1 < len(words) {
		return words[i+1]
	}
	return ""
}
