package record

import (
	"maps"
	"reflect"
	"slices"
	"testing"
)

// What a CSV file has in its columns is the whole identity.
func TestColumnsHoldAll(t *testing.T) {
	r := sampleRun(t)
	r.Knobs.Product["odd"] = "a; b=c\n d"
	id := r.Identity()
	back := Identity{}
	for _, c := range Columns {
		back.SetColumn(c, id.Column(c))
	}
	if !maps.Equal(back, id) {
		t.Errorf("got  %v\nwant %v", back, id)
	}
	if got, want := id["client.odd"], "a, b=c d"; got != want {
		t.Errorf("%q, want %q", got, want)
	}
	if unknown := id.Unknown(); !slices.Equal(unknown, []string{"conns"}) { // it has used a client library
		t.Errorf("a record with every field says nothing of %v", unknown)
	}
}

// Every setting, library and host that can differ between two runs shows, also
// where it differs on one node alone; what is not known is not the same as
// anything.
func TestDifferences(t *testing.T) {
	node := func(r *Run) *Node { return &r.Cluster.Nodes[0] }
	for name, change := range map[string]func(*Run){
		"pace":              func(r *Run) { r.Knobs.Pace = "spin" },
		"idle":              func(r *Run) { r.Knobs.Idle = "kernel" },
		"warmup_s":          func(r *Run) { r.Knobs.WarmupS, r.Settling = 0.25, nil },
		"nodes":             func(r *Run) { r.Cluster.Nodes = append(r.Cluster.Nodes, Node{ID: 3, Err: "down"}) },
		"client.batch":      func(r *Run) { r.Knobs.Product = map[string]string{"batch": "1"} },
		"client.faults":     func(r *Run) { r.Script = "10s kill leader for 10s" },
		"client.requests":   func(r *Run) { r.Rig.Library, r.Knobs.Conns = false, 0 },
		"host.cpu":          func(r *Run) { r.Cluster.Nodes[1].Host.CPU = "another" },
		"host.busy_poll":    func(r *Run) { r.Environment.Tuned = nil },
		"host.boot":         func(r *Run) { r.Environment.KernelCmdline += " mitigations=off" },
		"durable":           func(r *Run) { r.Cluster.Durable = Synced },
		"program":           func(r *Run) { node(r).Build = map[string]string{"program": "b", "go": "go1.26.0"} },
		"build.go":          func(r *Run) { node(r).Build = map[string]string{"program": "5a1e0c77d3b2f964"} },
		"server.max-append": func(r *Run) { node(r).Settings = nil },
		"server.max-batch":  func(r *Run) { node(r).Settings = map[string]string{"max-append": "512", "max-batch": "1"} },
	} {
		a, b := sampleRun(t), sampleRun(t)
		change(b)
		got := a.Identity().Differences(b.Identity())
		if len(got) != 1 || got[0].Name != name {
			t.Errorf("%s: %v", name, got)
		}
	}
	a, b := sampleRun(t), sampleRun(t)
	b.Cluster.Nodes[1].Err = ""
	b.Cluster.Nodes[1].Settings = map[string]string{"max-append": "1"}
	b.Cluster.Nodes[1].Build = node(b).Build
	want := []Difference{{"server.max-append", "512", "node 1 512, node 2 1"}}
	if got := a.Identity().Differences(b.Identity()); !reflect.DeepEqual(got, want) {
		t.Errorf("one node that is set otherwise: %v", got)
	}
	if !slices.Equal((Identity{}).Unknown(), Columns) {
		t.Error("nothing is not unknown")
	}
}

// CONNS counts a library's clients, each of which may have a pool of connections.
func TestConnectionsOfAClientLibraryAreUnknown(t *testing.T) {
	for library, want := range map[bool]string{true: "", false: "10"} {
		r := sampleRun(t)
		if r.Rig.Library = library; r.Identity()["conns"] != want || !slices.Contains(r.Options(), "CONNS=10") {
			t.Errorf("library %v: conns is %q, and the options are %v", library, r.Identity()["conns"], r.Options())
		}
	}
}
