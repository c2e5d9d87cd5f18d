package cli

import (
	"fmt"
	"strings"
	"testing"

	"raftrig/record"
)

func TestWorkloadRefusesContradictions(t *testing.T) {
	for options, want := range map[string]string{
		"READS=0.5":                              "omit READS",
		"READS=0":                                "omit READS",
		"CONSISTENCY=local":                      "omit CONSISTENCY",
		"READ_FROM=all":                          "omit READ_FROM",
		"PRELOAD=0":                              "omit PRELOAD",
		"SIZE=1M":                                "change or omit SIZE",
		"WORKLOAD=plain SLO=watch.p99<1s":        "an operation of etcd's WORKLOAD=kubernetes",
		"MODE=open RATE=500 SLO=list.rate>10":    "requires more than 500 req/s",
		"READS=30% SLO=watch.p99<1s,read.p99<1s": "<nil>",
	} {
		if err := CheckLoad(strings.Fields("WORKLOAD=kubernetes " + options)); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: %v, want %s", options, err, want)
		}
	}
}

// Of 2,000 lists, 100 are slow. All events are fast, but 2% never came.
func TestSLOOfOperations(t *testing.T) {
	run := &record.Run{Operations: []record.Operation{
		{Name: "list", OK: 2000, Latency: record.NewDistribution(histogram(1900, 100), 20e6, 0, 0)},
		{Name: "watch", OK: 4900, Unserved: 100, Latency: record.NewDistribution(histogram(4900, 0), 100e3, 100, 5e9)},
	}}
	for slo, want := range map[string]string{
		"list.p90<10ms": "met", "list.p99<10ms": "missed", "list.p99.9<1s": "not decided", "watch.p97<10ms": "met", "watch.p99<1m": "missed",
	} {
		run.SLO = objectiveOf(t, slo).judge(run, histogram(0, 9000), histogram(0, 3000))
		if got := run.SLO.Word(); got != want || run.Missed() != (want == "missed") {
			t.Errorf("%s: %s, want %s", slo, got, want)
		}
	}
}

func TestWorkloadSharesNoTable(t *testing.T) {
	plain, kubernetes := new(record.Run), &record.Run{Knobs: record.Knobs{Workload: "kubernetes"}}
	got := plain.Identity().In(record.SplitsTables).Differences(kubernetes.Identity().In(record.SplitsTables))
	if fmt.Sprint(got) != "[client.operations is kubernetes, not plain]" {
		t.Error(got)
	}
}

func TestFaultRunsReadAtEveryLevel(t *testing.T) {
	for _, level := range anyProduct.Reads {
		r := Simulate(t, []string{"-mode", "open", "-rate", "100", "-faults", "1s pause leader for 1s", "-consistency", level.String()}, 1)
		if r.Kinds["reads"].OK == 0 || r.Knobs.Consistency != level.String() {
			t.Errorf("%v: %d reads with %+v", level, r.Kinds["reads"].OK, r.Knobs)
		}
	}
}
