package ladder

import (
	"testing"

	"raftrig/record"
)

func TestColdRows(t *testing.T) {
	row := func(java string, jit *record.JIT) Row {
		run := record.Run{JIT: jit, Verdict: record.Verdict{Valid: true}}
		run.Cluster.Nodes = []record.Node{{ID: 1, Build: map[string]string{"java": java}}}
		return FromRun(&run)
	}
	for name, x := range map[string]struct {
		row  Row
		cold bool
	}{
		"no JVM":       {row("", nil), false},
		"warm":         {row("17", &record.JIT{}), false},
		"cold":         {row("17", &record.JIT{Cold: "why"}), true},
		"older record": {row("17", nil), true},
		"older file":   {Row{Verdict: "VALID", Settings: record.Identity{"server.jvm": "-XX:TieredStopAtLevel=1 -Xms256m"}}, true},
	} {
		if x.row.Cold() != x.cold || x.row.Invalid() != nil {
			t.Errorf("%s: %q, cold %t", name, x.row.Verdict, x.row.Cold())
		}
	}
}
