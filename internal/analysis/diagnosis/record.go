package diagnosis

import (
	"cmp"
	"slices"

	"raftrig/internal/analysis/diagnosis/evidence"
	"raftrig/internal/results"
	"raftrig/record"
)

// This file has the functions that take a record. The rules see only its evidence.

// Of diagnoses a run, or a watch without load. It accepts records of every release.
func Of(r *record.Run) *record.Diagnosis { return Against(r, 0, 0) }

// Against is Of for a run of a sweep, in which a clear rise over the usual p50 or p99 of the lighter
// loads is a symptom too. Those are in microseconds, and 0 if unknown.
func Against(r *record.Run, p50US, p99US float64) *record.Diagnosis {
	observations := evidence.Read(r).Against(evidence.Percentiles{P50: p50US / 1e6, P99: p99US / 1e6})
	if injected := injectedPeriods(r); len(injected) > 0 {
		return diagnoseBetween(observations, injected)
	}
	d, _ := diagnose(observations.Derive())
	return d
}

// Injected reports whether a run's script injected a fault.
func Injected(r *record.Run) bool { return len(injectedPeriods(r)) > 0 }

// injectedPeriods are those from each step of a script until the cluster was in a steady state again.
func injectedPeriods(r *record.Run) (all []evidence.Period) {
	for i, f := range r.Faults {
		if f.Status() == record.FaultNotInjected || f.Kind() == record.StepWait {
			continue
		}
		if slices.Contains([]string{record.StepAdd, record.StepRemove, record.StepReplace}, f.Kind()) { // the record does not say who was a member when
			return []evidence.Period{{To: r.MeasuredS}}
		}
		p := evidence.Period{From: f.BegunAtS[0] - r.Knobs.WarmupS, To: r.MeasuredS}
		ended := f.UndoneAtS != nil || slices.Contains([]string{record.StepTransfer, record.StepCompact, record.StepDefragment, record.StepHeal}, f.Kind())
		// Of steps that overlap, only the last has the time of the steady state.
		if steady := slices.IndexFunc(r.Faults[i:], func(f record.Fault) bool { return f.CalmAtS != nil }); ended && steady >= 0 {
			p.To = max(*r.Faults[i+steady].CalmAtS, cmp.Or(f.UndoneAtS, &f.BegunAtS)[1]) - r.Knobs.WarmupS
		}
		all = append(all, p)
	}
	return all
}

// Slow reports whether a run's usual served request took longer than its floor justifies.
func Slow(r *record.Run) bool { return evidence.Read(r).Derive().Slow() }

// BadPeriod returns when a run's requests were slow or failed, in seconds of its window, and false if none were.
func BadPeriod(r *record.Run) (from, to float64, ok bool) {
	p, ok := badPeriod(evidence.Read(r).Derive())
	return p.From, p.To, ok
}

// ShareBehind is the share of a window's seconds in which the system answered, but less than it was offered.
func ShareBehind(r *record.Run) float64 { return evidence.ShareBehind(r) }

// Stored returns a record's own diagnosis, without the wrong wording of earlier releases.
func Stored(r *record.Run) *record.Diagnosis {
	d := Relabelled(*r.Diagnosis)
	d.Causes = withFoundedBlame(d.Causes, func() evidence.Evidence { return evidence.Read(r).Derive() })
	return d
}

// Changed returns what differs between the runs at two rates, beyond what the throughput explains.
func Changed(before, after []*record.Run) []Change {
	return changed(results.Map(before, sampleOfRun), results.Map(after, sampleOfRun))
}

// sampleOfRun covers the whole window, even if only a part of it was slow.
func sampleOfRun(r *record.Run) sample {
	observations := evidence.Read(r)
	e := observations.Derive()
	s := sampleOf(e, e.Signals.Window())
	s.throughput, s.totals = observations.Load.Rate, evidence.ReadTotals(r, e.Leader)
	if !e.Load.Watch {
		s.served = s.throughput
	}
	return s
}
