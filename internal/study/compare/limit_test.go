package compare

import (
	"fmt"
	"strings"
	"testing"

	"raftrig/internal/study"
	"raftrig/internal/study/engine"
	"raftrig/record"
)

func closedLoop(threads int, throughput int64, idle float64) study.Result {
	run := &record.Run{
		Knobs: record.Knobs{Mode: "closed", Threads: threads}, MeasuredS: 1, Measured: record.Counters{OK: throughput}, Verdict: record.Verdict{Valid: true},
		Hosts: []record.HostShare{{Cores: 2, Idle: idle}},
		Diagnosis: &record.Diagnosis{Causes: []record.Cause{{
			Name: "server-cpu", Limit: true, Summary: fmt.Sprintf("the product sustains at least %d req/s", throughput),
		}}},
	}
	return study.Result{Result: engine.Result{Run: run}}
}

func TestDiagnosisStatesNoSecondCeiling(t *testing.T) {
	for idle, want := range map[float64]string{0: "at least 64600 req/s", 0.5: "a slower run, with 4096 outstanding requests, was limited by the host CPU"} {
		l := limitOf([]study.Result{closedLoop(1024, 64600, idle), closedLoop(4096, 38258, 0)})
		if got := l.Causes[0].Summary; !strings.HasSuffix(got, want) {
			t.Errorf("the fastest run left %v of the CPU idle: %s", idle, got)
		}
	}
}
