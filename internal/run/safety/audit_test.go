package safety

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"raftrig/internal/results/proof"
	"raftrig/loadgen"
	"raftrig/record"
	"raftrig/record/requests"
)

func TestAddAudit(t *testing.T) {
	good := proof.Audited{Property: record.Property{Result: record.Passed, Text: "fine"}}
	bad := proof.Audited{Property: good.Property, Violations: []proof.Violation{{At: 2 * time.Second, Text: "gap", Evidence: []string{"detail"}}}}
	for _, tc := range []struct {
		before                     string
		watches, leases            proof.Audited
		from                       time.Duration
		why, state, text, evidence string
	}{
		{record.Held, proof.Audited{}, proof.Audited{}, 0, "", record.Held, "rest", ""},
		{record.Held, good, proof.Audited{}, 0, "", record.Held, "rest; fine", ""},
		{record.Held, proof.Audited{Property: notChecked("no event")}, good, 0, "", record.Unchecked, "rest; no event; fine", ""},
		{record.Held, good, bad, 0, "", record.Violated, "gap, at 2.0 s", "gap, at 2.0 s\n  detail\n"},
		{record.Violated, bad, good, 0, "", record.Violated, "rest; gap, at 2.0 s", "gap, at 2.0 s\n  detail\n"},
		{record.Held, bad, good, time.Second, "unsynced", record.Unchecked, "rest; unsynced: gap, at 2.0 s; fine", ""},
		{record.Unchecked, bad, good, 3 * time.Second, "unsynced", record.Violated, "gap, at 2.0 s", "gap, at 2.0 s\n  detail\n"},
	} {
		results := map[string]string{record.Held: record.Passed, record.Violated: record.Failed, record.Unchecked: record.NotChecked}
		rest := record.Property{Result: results[tc.before], Text: "rest"}
		p := combine(rest, rest, rest)
		if evidence := AddAudit(&p, tc.watches, tc.leases, tc.from, tc.why); p.State != tc.state || p.Text != tc.text || evidence != tc.evidence {
			t.Errorf("%+v: got %+v and %q", tc, p, evidence)
		}
	}
}

type compactedCluster struct{ double }

func (*compactedCluster) Writes(context.Context, int, uint64, uint64) (*requests.Set, uint64, error) {
	return nil, 0, ErrCompacted
}

func TestFinalValuesAreCheckedAfterCompaction(t *testing.T) {
	for last, want := range map[uint64]string{110: record.Passed, 105: record.Failed} {
		synctest.Test(t, func(t *testing.T) {
			c := &compactedCluster{double{last: func(int, int) (uint64, error) { return last, nil }}}
			c.status = func(_ int, nodes []loadgen.NodeStatus) {
				for i := range nodes {
					nodes[i].Applied = last - 100
				}
			}
			if r := Check(t.Context(), declared(c), writes(), newRun(), Options{}); r.History.Result != want || r.Writes.Result != record.NotChecked {
				t.Errorf("final value %d: %+v", last, r)
			}
		})
	}
}

func TestAuditNamesTheViolatedGuarantees(t *testing.T) {
	var p record.Proof
	watches := proof.Audited{Violations: []proof.Violation{{Guarantee: "ordered"}, {Guarantee: "start revision"}, {At: time.Minute, Guarantee: "excused"}}}
	if AddAudit(&p, watches, proof.Audited{}, time.Second, "unsynced"); p.Watches.Code != "ordered,start revision" || p.Leases.Code != "" {
		t.Errorf("%+v", p)
	}
}
