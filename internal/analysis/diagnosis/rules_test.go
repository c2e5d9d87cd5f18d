package diagnosis

import (
	"reflect"
	"slices"
	"testing"

	"raftrig/internal/analysis/diagnosis/evidence"
	"raftrig/internal/results"
)

// The evidence is passed by value, but a rule could still sort or append to one of its slices, and
// so change what later rules see. So could evidence.At.
func TestRulesLeaveTheEvidenceUnchanged(t *testing.T) {
	for _, s := range scenarios {
		got, want := evidence.Read(edited(s.edit)).Derive(), evidence.Read(edited(s.edit)).Derive()
		diagnose(got)
		allOf(got, slices.Concat(fullResources, busyResources, tailConditions)...) // diagnose stops at the first that applies
		got.At(evidence.Period{From: 2, To: 4}, 2)
		for field := range reflect.TypeFor[evidence.Evidence]().Fields() {
			part := func(e evidence.Evidence) any { return reflect.ValueOf(e).FieldByIndex(field.Index).Interface() }
			if field.IsExported() && !reflect.DeepEqual(part(got), part(want)) {
				t.Errorf("%s: after the rules, %s is %+v, want %+v", s.name, field.Name, part(got), part(want))
			}
		}
	}
}

// Package evidence declares the kinds and the alarms, and a missing row here would give an empty answer.
func TestAllEvidenceHasWording(t *testing.T) {
	measured := results.Map(evidence.Read(newFixture().Run).Derive().Workloads, func(w evidence.Workload) evidence.Kind { return w.Kind })
	for kind := evidence.Unexplained + 1; kind < evidence.Kinds; kind++ {
		if m := mechanisms[kind]; m.cause == "" || m.text == "" {
			t.Errorf("kind %d has the mechanism %+v, want a cause and a text", kind, m)
		}
		isMeasured, hasText := slices.Contains(measured, kind), workText(kind, evidence.Work{}) != ""
		if want := kind.IsWorkload(); isMeasured != want || hasText != want {
			t.Errorf("kind %d: measured as a workload %t, with a text for its figures %t, want both %t", kind, isMeasured, hasText, want)
		}
	}
	for _, alarm := range evidence.Alarms() {
		if got := alarmTexts[alarm]; got.topic == "" || got.text == "" {
			t.Errorf("the alarm %s has %+v, want a topic and a text", alarm, got)
		}
	}
}
