package diagnosis

import (
	"fmt"

	"raftrig/internal/results/signals"
)

// alarm is a state in which a cluster refuses writes. topic names a product's advice for it.
type alarm struct{ signal, topic, text string }

// alarms has the gravest first.
var alarms = []alarm{
	{signals.Corrupt, adviceCorrupt, "a member has raised a CORRUPT alarm"},
	{signals.Sealed, adviceSealed, "the stream is sealed"},
	{signals.NoSpace, adviceNoSpace, "a storage limit was reached"},
}

// raised returns when any node last reported an alarm.
func (v *view) raised(a alarm) (last float64, ok bool) {
	for _, n := range v.nodes {
		s := v.whole(a.signal, n)
		for i, at := range s.at {
			if s.values[i] > 0 {
				last, ok = max(last, at), true
			}
		}
	}
	return last, ok
}

// refusals has a finding for each alarm.
func (v *view) refusals() (all []finding) {
	for _, a := range alarms {
		last, ok := v.raised(a)
		if !ok {
			continue
		}
		f := found(WritesRefused, 0, nil, "%s", a.text).fix("%s", v.advice(a.topic))
		if quantile(v.closing(a.signal), 1) == 0 {
			f.Summary += fmt.Sprintf(" (last seen at %.0f s)", last)
		}
		if a.signal == signals.NoSpace {
			f.Evidence = v.quotaUse()
		}
		if failed := v.failedWrites(); failed > 0 {
			f = f.because("the servers failed %.0f of their clients' writes", failed)
		}
		all = append(all, f)
	}
	return all
}

// quotaUse describes the node that came nearest to one of its limits.
func (v *view) quotaUse() (evidence []string) {
	messages := func(count float64) string { return fmt.Sprintf("%.0f messages", count) }
	highest := 0.0
	for _, n := range v.nodes {
		for _, q := range []struct {
			used, limit string
			format      func(float64) string
		}{{signals.StateBytes, signals.QuotaBytes, size}, {signals.Messages, signals.QuotaMessages, messages}} {
			if used, limit := v.whole(q.used, n).peak(), v.whole(q.limit, n).least(); ratio(used, limit) > highest {
				highest, evidence = used/limit, []string{fmt.Sprintf("node %d holds %s, and its limit is %s", n, q.format(used), q.format(limit))}
			}
		}
	}
	return evidence
}

// noAlarm needs no signal if every write of a run was acknowledged.
func noAlarm(v *view) outcome {
	if raised := v.refusals(); raised != nil {
		return violated(raised[0].Advice, "%s", raised[0].Summary)
	}
	read := every(alarms, func(a alarm) bool { return v.read(v.throughout, []int{v.leader}, a.signal) })
	return passedIf(read || v.loaded && !v.readOnly && v.unserved == 0, "alarms")
}
