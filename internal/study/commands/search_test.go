package commands

import (
	"os"
	"strings"
	"testing"

	"raftrig/internal/study"
	"raftrig/internal/system/exit"
	"raftrig/internal/system/private"
	"raftrig/record"
)

func TestSearchRefusesBadInput(t *testing.T) {
	l := newLab(t)
	for args, want := range map[string]string{
		"ONLY=kil":      `ONLY=kil: unknown name "kil"`,
		"FAIL_ON=live":  `FAIL_ON=live: unknown name "live"`,
		"TIME_LIMIT=0s": "TIME_LIMIT: expected a limit above 0",
		"REPEATS=2":     "REPEATS: ",
		"HISTORY=0":     "HISTORY=0: ",
		"SLO=p99<1s":    "SLO: ",
	} {
		l.raftrig("faults slow "+args+" FAULTS=random").expect(exit.Usage, want)
	}
	l.raftrig("faults slow FAIL_ON=watches FAULTS=random").expect(exit.Usage, "WORKLOAD=kubernetes")
	l.raftrig("faults slow FAIL_ON=watches,leases").expect(exit.Usage, "WORKLOAD=kubernetes")
	if l.starts > 0 {
		t.Error("a cluster was started")
	}
	l.raftrig("faults slow ONLY=power-off FAULTS=random").expect(exit.Usage, "requires DURABLE=synced")
	// The lab's commands succeed without doing anything.
	l.raftrig("faults slow FAULTS=random").expect(exit.Invalid, "UNDECIDED", "5 rounds in a row")
	for _, args := range []string{"FAIL_ON=watches,writes", "FAIL_ON=leases WORKLOAD=kubernetes"} {
		l.raftrig("faults slow "+args+" FAULTS=random").expect(exit.Invalid, "5 rounds in a row")
	}
	l.varies = []string{"WORKLOAD"}
	l.raftrig("faults slow FAIL_ON=watches FAULTS=random").expect(exit.Invalid, "5 rounds in a row")
}

// The command that a search saves must fail, also for a property that otherwise leaves the status alone.
func TestFailOnEndsScript(t *testing.T) {
	l := newLab(t)
	l.write("run/slow/node1.log.1", "before\n")
	l.write("run/slow/node1.log", "after\n")
	l.edit = func(_ study.Job, run *record.Run) {
		if len(l.made) > 0 {
			run.Proof.Serves = record.Property{Result: record.Failed, Text: "no write"}
		}
	}
	l.raftrig("faults slow FAIL_ON=liveness").expect(exit.Failure, `liveness violation \(serves\): no write`)
	if len(l.made) != 2 || l.starts != 3 { // one selects the default script
		t.Fatalf("runs %v on %d clusters", l.made, l.starts)
	}
	if log, err := os.ReadFile(private.Of(strings.TrimSuffix(l.records[1], ".json") + ".logs/node1.log")); string(log) != "before\nafter\n" {
		t.Errorf("log %q, %v", log, err)
	}
	l.raftrig("faults slow NAME=unchecked FAIL_ON=recovers").expect(3, "no run checked recovers")
	l.edit = func(_ study.Job, run *record.Run) {
		run.Proof.Serves, run.Proof.Recovers = record.Property{Result: record.Failed}, record.Property{Result: record.Passed}
	}
	l.raftrig("faults slow NAME=other FAIL_ON=recovers").expect(0)
}
