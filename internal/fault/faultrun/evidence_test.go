package faultrun

import (
	"testing"
	"time"

	"raftrig/internal/fault"
	"raftrig/internal/fault/liveness"
	"raftrig/loadgen"
	"raftrig/record"
)

// A step that failed must never make the cluster look healthier than it was.
func TestStepAsEvidence(t *testing.T) {
	const s = time.Second
	undone := &[2]float64{5, 6}
	for name, c := range map[string]struct {
		kind           fault.Kind
		result         record.Fault
		until, certain time.Duration
	}{
		"undone":          {fault.Cut, record.Fault{UndoneAtS: undone}, 6 * s, 5 * s},
		"failed to begin": {fault.Cut, record.Fault{Err: "x"}, liveness.Forever, 0},
		"failed to heal":  {fault.Cut, record.Fault{UndoneAtS: undone, Err: "x"}, liveness.Forever, 5 * s},
		"failed to start": {fault.Kill, record.Fault{UndoneAtS: undone, Err: "x"}, 6 * s, 5 * s},
		"failed transfer": {fault.Transfer, record.Fault{Err: "x"}, 2 * s, 0},
		"change":          {fault.Add, record.Fault{Membership: &record.Membership{}}, 2 * s, 0},
		"failed change":   {fault.Add, record.Fault{Membership: &record.Membership{Failure: "x"}}, liveness.Forever, 0},
	} {
		m := &execution{Fault: c.result, step: fault.Step{Fault: fault.Fault{Kind: c.kind}}}
		m.Nodes, m.BegunAtS = []int{1}, [2]float64{1, 2}
		if got, ok := m.asEvidence(0); !ok || got.From != s || got.To != c.until || got.Certain.To != c.certain {
			t.Errorf("%s: %+v, %t", name, got, ok)
		}
	}
}

// The liveness check would blame a product without pre-vote for the elections that its followers cause.
func TestCapabilitiesReachTheEvidence(t *testing.T) {
	for name, c := range map[string]struct {
		can                   loadgen.Capabilities
		noPreVote, unmodified bool
	}{
		"nothing":      {loadgen.Capabilities{}, false, true},
		"pre-vote":     {loadgen.Capabilities{PreVote: new(true)}, false, true},
		"no pre-vote":  {loadgen.Capabilities{PreVote: new(false)}, true, true},
		"an inspector": {loadgen.Capabilities{Safety: loadgen.Safety{Inspector: struct{ loadgen.Inspector }{}}}, false, false},
	} {
		e := New(Options{System: loadgen.Declare(nil, c.can), Nodes: 3}).evidence.complete(new(record.Run), new(loadgen.Result))
		if e.NoPreVote != c.noPreVote || e.Unmodified != c.unmodified {
			t.Errorf("%s: got NoPreVote %v and Unmodified %v, want %v and %v", name, e.NoPreVote, e.Unmodified, c.noPreVote, c.unmodified)
		}
	}
}
