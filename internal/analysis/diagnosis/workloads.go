package diagnosis

import (
	"fmt"

	"raftrig/internal/analysis/diagnosis/evidence"
	"raftrig/internal/results"
)

// heavyWorkloads explains a queue by the first kind of work that goes on for half of the slow time.
func heavyWorkloads(e evidence.Evidence) []finding {
	inFocus := func(periods []evidence.Period) float64 { return float64(len(results.Where(periods, e.Focus.Overlaps))) }
	needed := majorShare * max(1, inFocus(e.Signals.Intervals()))
	for _, w := range e.Workloads {
		nodes := results.Where(e.Members.Nodes, func(n int) bool { return inFocus(w.Periods[n]) >= needed })
		if len(nodes) > 0 && queued(e) {
			m := mechanisms[w.Kind]
			return only(found(m.cause, nodes, "%s", workloadText(w, nodes)).withTopic(m.topic))
		}
	}
	return nil
}

// workloadText says where a workload went on, and how heavy it was.
func workloadText(w evidence.Workload, nodes []int) string {
	return fmt.Sprintf("%s on %s: %s", mechanisms[w.Kind].text, named(nodes), workText(w.Kind, w.Typical(nodes)))
}

func workText(kind evidence.Kind, w evidence.Work) string {
	switch kind {
	case evidence.LaggingWatcher:
		return fmt.Sprintf("%.0f of %.0f watchers lag, and %.0f events were sent for %.0f writes", w.LaggingWatchers, w.Watchers, w.Events, w.Writes)
	case evidence.WatchFanOut:
		return fmt.Sprintf("%.0f watchers got %.0f events for %.0f writes", w.Watchers, w.Events, w.Writes)
	case evidence.ExpensiveReads:
		return fmt.Sprintf("%.0f of them returned %s", w.Count, size(w.Bytes)) + textIf(w.TimeEach > 0, ", and took %s each", duration(w.TimeEach))
	case evidence.LeaseExpiry:
		return fmt.Sprintf("%.0f in %s", w.Count, duration(w.Duration))
	case evidence.LargeValues:
		return fmt.Sprintf("it receives %s/s, and a write has %s", size(w.Bytes/w.Duration), size(w.BytesPerWrite))
	case evidence.SlowType:
		return fmt.Sprintf("%.0f of type %.40q took %s each", w.Count, w.Type, duration(w.TimeEach))
	case evidence.CPUHeavyType:
		return fmt.Sprintf("%.0f of type %.40q came with %s of CPU time each", w.Count, w.Type, duration(w.TimeEach))
	case evidence.ReadFlood:
		return fmt.Sprintf("%.0f per second, beside %.0f writes", w.Count/w.Duration, w.Writes/w.Duration)
	}
	return ""
}
