package ladder

import (
	"path/filepath"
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
		if x.row.Cold() != x.cold || x.row.Verdict != "VALID" {
			t.Errorf("%s: %q, cold %t", name, x.row.Verdict, x.row.Cold())
		}
	}
}

func TestColdSurvivesCSV(t *testing.T) {
	for _, valid := range []bool{true, false} {
		run := record.Run{Product: "ratis", MeasuredS: 1, JIT: &record.JIT{Cold: "why"}, Verdict: record.Verdict{Valid: valid}}
		run.Knobs = record.Knobs{Mode: "open", Rate: 100, Burst: 1}
		path := filepath.Join(t.TempDir(), "sweep.csv")
		if err := Append(path, FromRun(&run)); err != nil {
			t.Fatal(err)
		}
		if l, err := ReadCSV(path); err != nil || !l.Rows[0].Cold() {
			t.Errorf("valid %t: %+v, %v", valid, l.Rows, err)
		}
	}
}
