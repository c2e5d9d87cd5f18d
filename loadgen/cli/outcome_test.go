package cli

import (
	"strings"
	"testing"

	"raftrig/record"
)

// A node that hung and was restarted is back in service, and the run may be VALID.
func TestLivenessViolationFailsTheRun(t *testing.T) {
	run := &record.Run{Verdict: record.Verdict{Valid: true}, Faults: []record.Fault{{}}}
	run.Proof.Recovers = record.Property{Result: record.Passed}
	if err := outcome(run); err != nil {
		t.Errorf("without a violation: %v", err)
	}
	run.Proof.Recovers = record.Property{Result: record.Failed, Text: "node 3 hung"}
	if err := outcome(run); err == nil || !strings.Contains(err.Error(), "(recovers): node 3 hung") {
		t.Errorf("with a violation: %v", err)
	}
}
