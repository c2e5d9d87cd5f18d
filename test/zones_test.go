package test

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"raftrig/internal/system/capability"
	"raftrig/record"
)

func TestZonesAreRefusedEarly(t *testing.T) {
	t.Parallel()
	r := newDryRoot(t, "")
	for line, want := range map[string]string{
		"compare|ZONES=a,a,b,b,c|CLUSTER=3":                  "ZONES=a,a,b,b,c places 5 nodes, but CLUSTER=3: ",
		"choose|ZONES=a,a,b,b":                               "ZONES=a,a,b,b places 4 nodes: expected 1, 3, 5 or 7",
		"hashiraft|client|ZONES=a,b,c|NON_VOTERS=1":          "ZONES=a,b,c places 3 nodes, including NON_VOTERS=1: ",
		"hashiraft|client|ZONES=a,,c":                        "ZONES=a,,c: node 2 has no zone",
		"compare|ZONES=a,b,c|TRANSPORT=ssh":                  "ZONES=a,b,c RTT=1ms: .env describes a real fleet",
		"hashiraft|faults|FAULTS=1s kill zone a":             `FAULTS: "1s kill zone a": the nodes have no zones: add ZONES=`,
		"hashiraft|faults|FAULTS=1s kill zone a|RTT=2ms":     `FAULTS: "1s kill zone a": the nodes have no zones: add ZONES=`,
		"faults|FAULTS=1s cut 1 from zone d|ZONES=a,a,b,b,c": `FAULTS: "1s cut 1 from zone d": there is no zone d: `,
	} {
		if out := r.raftrig(2, "^raftrig: "+want, strings.Split(line, "|")...); strings.Count(out, "\n") != 1 {
			t.Errorf("%s: something ran: %s", line, out)
		}
	}
}

// ZONES sizes the cluster, the round trips follow it, and a step hits the nodes of its zone.
func TestZones(t *testing.T) {
	capability.Require(t, capability.Network)
	t.Parallel()
	r := newCluster(t, "CLUSTER=3\n")
	cmd, out := r.command(append(strings.Fields(`-C hashiraft up client stop ZONES=a,b,c,b,a RTT=40ms,80ms,120ms DURABLE=written
		MODE=open RATE=100 WARMUP=0s MEASURE=1s ELECTION_TIMEOUT=1s LEADER=1`), "FAULTS=500ms kill zone b for 1s")...)
	_ = cmd.Run() // the run is INVALID on a busy host
	r.printed(out.String(), "^  conditions: ZONES=a,b,c,b,a RTT=40ms,80ms,120ms$\n^  measured: round trips .* between zones, .* inside one$", cmd.Args)
	files, _ := filepath.Glob(r.path("results/hashiraft/2*.json"))
	if len(files) != 1 {
		t.Fatalf("records %q:\n%s", files, out)
	}
	run, err := record.Read(files[0])
	if err != nil {
		t.Fatal(err)
	}
	measured := run.Conditions.MeasuredRTTUS
	if len(run.Cluster.Nodes) != 5 || len(measured) != 10 || len(run.Faults) != 1 || !slices.Equal(run.Faults[0].Nodes, []int{2, 4}) {
		t.Fatalf("round trips %v, faults %+v:\n%s", measured, run.Faults, out)
	}
	// A busy host only adds to a round trip, so those inside a zone are compared with the next longer one.
	for i, ms := range []float64{40, 80, 40, 0, 120, 0, 40, 120, 80, 40} {
		if got := measured[i] / 1e3; got < 0.99*ms || ms == 0 && got >= measured[0]/1e3 {
			t.Errorf("pair %d: measured %v ms instead of %v", i, got, ms)
		}
	}
	var down []int
	for _, e := range run.Events {
		if e.Kind == record.Down && !slices.Contains(down, e.Node) {
			down = append(down, e.Node)
		}
	}
	if slices.Sort(down); !slices.Equal(down, []int{2, 4}) {
		t.Errorf("the client lost nodes %v:\n%s", down, out)
	}
}
