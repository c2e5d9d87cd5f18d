package search

import (
	"testing"

	"raftrig/internal/results/proof"
	"raftrig/record"
)

func TestOnlyTheSameGuaranteeRecurs(t *testing.T) {
	violating := func(code string) *record.Run {
		return &record.Run{Proof: record.Proof{State: record.Violated, Watches: record.Property{Result: record.Failed, Text: "any words", Code: code}}}
	}
	f := &Finding{Property: proof.Watches, guarantee: guarantees(violating("start revision,unique"), proof.Watches)[0]}
	for code, want := range map[string]bool{"start revision": true, "ordered,start revision": true, "unique": false, "": false} {
		if f.recursIn(violating(code)) != want {
			t.Errorf("%q: want %t", code, want)
		}
	}
}
