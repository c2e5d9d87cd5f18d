package diagnosis

import (
	"raftrig/internal/analysis/diagnosis/evidence"
	"raftrig/internal/results"
	"raftrig/internal/results/signals"
)

// alarmTexts has the wording and the topic of advice for each of evidence.Alarms.
var alarmTexts = map[string]struct{ topic, text string }{
	signals.Corrupt: {adviceCorrupt, "a member has raised a CORRUPT alarm"},
	signals.Sealed:  {adviceSealed, "the stream is sealed"},
	signals.NoSpace: {adviceNoSpace, "a storage limit was reached"},
}

// alarms has a finding for each alarm that any node reported during the window.
func alarms(e evidence.Evidence) (all []finding) {
	for _, signal := range evidence.Alarms() {
		last, raised := e.Members.LastSet(signal)
		if !raised {
			continue
		}
		ended := results.Quantile(e.Members.AtClose(signal), 1) == 0
		a := alarmTexts[signal]
		f := found(WritesRefused, nil, "%s%s", a.text, textIf(ended, " (last seen at %.0f s)", last)).withTopic(a.topic)
		if failed := e.Requests.FailedWrites(); failed > 0 {
			f = f.because("the servers failed %.0f of their clients' writes", failed)
		}
		all = append(all, f)
	}
	return all
}
