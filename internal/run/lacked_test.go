package run

import (
	"context"
	"encoding/json"
	"strings"
	"testing"

	"raftrig/internal/option/knobs"
	"raftrig/internal/results/signals"
	"raftrig/loadgen"
	"raftrig/record"
)

func TestRunRecordsWhatItLacked(t *testing.T) {
	const faults = "-mode=open -rate=100 -faults=@/dev/null"
	var none, complete loadgen.Capabilities
	complete.Safety.Inspector = struct{ loadgen.Inspector }{}
	complete.Observation.Observe = func(context.Context) ([]signals.Sample, []string) { return nil, nil }
	for _, c := range []struct {
		args string
		can  loadgen.Capabilities
		node loadgen.NodeStatus
		want string
	}{
		{"", complete, loadgen.NodeStatus{Digest: "d"}, "[]"},
		{"", none, loadgen.NodeStatus{Digest: "d"}, `["Inspector","Source"]`},
		{"", complete, loadgen.NodeStatus{}, `["Hasher"]`},
		{"-history=0 -observe=false", none, loadgen.NodeStatus{}, "[]"},
		{faults, complete, loadgen.NodeStatus{Digest: "d"}, `["Pinner"]`},
		{faults + " -untimed", none, loadgen.NodeStatus{Digest: "d"}, `["Inspector","Pinner"]`}, // it observes no Source
		{"-workload=kubernetes", complete, loadgen.NodeStatus{Digest: "d"}, `["Auditor"]`},
		{"-foreign", complete, loadgen.NodeStatus{Foreign: true}, `["Hasher","Pinger","Reserver"]`},
	} {
		p := knobs.AnyProduct
		p.Workloads = []string{"kubernetes"}
		o := parsed(t, p, strings.Fields(c.args))
		if err := o.Knobs.Resolve(); err != nil {
			t.Fatal(err)
		}
		got := lacked(o.Knobs, &connection{target: o.Target, can: c.can}, []loadgen.NodeStatus{c.node, c.node}, nil)
		if text, _ := json.Marshal(record.Run{Lacked: got}); !strings.Contains(string(text), `"lacked":`+c.want) {
			t.Errorf("%q on %+v: got %q, want %s", c.args, c.node, got, c.want)
		}
	}
	if text, _ := json.Marshal(record.Run{}); strings.Contains(string(text), "lacked") {
		t.Error("an older record claims to know what it lacked")
	}
}
