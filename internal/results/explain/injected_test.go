package explain

import (
	"strings"
	"testing"

	"raftrig/internal/results/diagnosis"
	"raftrig/record"
)

func TestInjectedFaultsGetNoAdvice(t *testing.T) {
	for name, c := range map[string]struct {
		cause    string
		edit     func(*record.Run)
		injected bool
	}{
		"the killed node":        {diagnosis.NodeDown, func(*record.Run) {}, true},
		"an unexplained symptom": {diagnosis.Unknown, func(*record.Run) {}, true},
		"another cause":          {diagnosis.ServerCPU, func(*record.Run) {}, false},
		"another node":           {diagnosis.NodeDown, func(r *record.Run) { r.Faults[0].Nodes = []int{3} }, false},
		"it also crashed":        {diagnosis.NodeDown, func(r *record.Run) { r.Exits = []record.Exit{{Node: 1}} }, false},
		"it did not return":      {diagnosis.NodeDown, func(r *record.Run) { r.Faults[0].Unrecovered = []record.NodeFailure{{Node: 1}} }, false},
		"the step failed": {diagnosis.NodeDown, func(r *record.Run) {
			r.Faults[0].Err, r.Faults[0].StoredStatus = "no", record.FaultNotInjected
		}, false},
	} {
		cause := record.Cause{Name: c.cause, Nodes: []int{1}, Advice: "look for the OOM killer"}
		r := &record.Run{
			Faults:    []record.Fault{{Line: "1s kill leader for 2s", Nodes: []int{1}}},
			Diagnosis: &record.Diagnosis{Causes: []record.Cause{cause}, Elections: []record.Election{{Cause: cause, TimeoutMS: 4000}}, AdviceRevision: diagnosis.AdviceRevision},
		}
		c.edit(r)
		text := strings.Join(diagnosis.Lines(Answer(r), false), "\n")
		if strings.Contains(text, `injected "kill leader for 2s"`) != c.injected || strings.Contains(text, "OOM") == c.injected || strings.Contains(text, "timeout") == c.injected {
			t.Errorf("%s:\n%s", name, text)
		}
		if r.Diagnosis.Causes[0].Advice == "" {
			t.Errorf("%s: the record has changed", name)
		}
	}
}
