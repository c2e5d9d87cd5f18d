package engine

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"raftrig/internal/cluster"
	"raftrig/internal/option"
	"raftrig/internal/option/spec"
	"raftrig/internal/testkit/short"
	"raftrig/record"
	"raftrig/rig"
)

func TestUnsettled(t *testing.T) {
	node := func(n, leader int, applied uint64) Node {
		return Node{Node: n, Leads: n == leader, Leader: leader, Term: 2, Applied: applied}
	}
	down := Node{Node: 3, Err: errors.New("node 3 does not answer")}
	old := Node{Node: 2, Leads: true, Leader: 2, Term: 1, Applied: 9}
	for _, c := range []struct {
		nodes    []Node
		degraded bool
		want     string
	}{
		{[]Node{node(1, 1, 9), node(2, 1, 9), node(3, 1, 9)}, false, ""},
		{[]Node{node(1, 1, 9), node(2, 1, 8), node(3, 1, 9)}, false, "node 1 has applied up to 9, node 2 up to 8"},
		{[]Node{node(1, 1, 9), {Node: 2, Leader: 1, Applied: 8, Foreign: true}}, false, ""},
		{[]Node{node(1, 0, 9), node(2, 0, 9)}, false, "there is no leader"},
		{[]Node{node(1, 1, 9), node(2, 0, 9)}, false, "node 2 does not follow the leader, node 1"},
		{[]Node{node(1, 1, 9), old}, false, "node 2 does not follow the leader, node 1"},
		{[]Node{node(1, 1, 9), node(2, 1, 9), down}, false, "node 3 does not answer"},
		{[]Node{node(1, 1, 9), node(2, 1, 9), down}, true, ""},
		// A status may only say which node leads.
		{[]Node{{Node: 1, Leads: true, Term: 2}, {Node: 2, Term: 2}}, false, ""},
		{[]Node{{Node: 1, Leads: true, Term: 2}, {Node: 2, Term: 1}}, false, "node 2 does not follow the leader, node 1"},
		{[]Node{down}, true, "there is no leader"},
	} {
		got := ""
		leader, _ := cluster.Leader(c.nodes)
		if err := cluster.ReadyForLoad(c.nodes, leader, c.degraded); err != nil {
			got = err.Error()
		}
		if got != c.want {
			t.Errorf("%+v: %q, want %q", c.nodes, got, c.want)
		}
	}
}

// What is wrong is the last line that neither make nor a client's progress wrote.
func TestComplaint(t *testing.T) {
	for recipe, want := range map[string]string{
		"@true": "",
		"@echo 'x-client: no node leads' >&2; exit 1":                                                     "x-client: no node leads",
		"@echo 'x-client: node 1 cannot be moved' >&2; echo '{\"line\":\"x\",\"second\":{}}' >&2; exit 3": "x-client: node 1 cannot be moved",
	} {
		got := ""
		if err := makefile(t, "client:\n\t"+recipe+"\n").Make(t.Context(), "client"); err != nil {
			got = err.Error()
		}
		if got != want {
			t.Errorf("%q: %q, want %q", recipe, got, want)
		}
	}
}

// makefile makes a product of one recipe.
func makefile(t *testing.T, text string) *Engine {
	t.Helper()
	short.Skip(t, "runs make")
	text += "include " + absolute(t, "testdata/fake.mk") + "\n"
	root := t.TempDir()
	if err := os.Mkdir(filepath.Join(root, "p"), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(root, "p/Makefile"), []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
	w, err := rig.At(root)
	if err != nil {
		t.Fatal(err)
	}
	p, err := w.Product("p")
	if err != nil {
		t.Fatal(err)
	}
	e, err := New(p, nil)
	if err != nil {
		t.Fatal(err)
	}
	return e
}

// A client whose record does not come, or lies elsewhere, is an error that
// says why.
func TestClientWithoutRecord(t *testing.T) {
	out := t.TempDir()
	if err := os.Mkdir(filepath.Join(out, "y"), 0o755); err != nil {
		t.Fatal(err)
	}
	for recipe, want := range map[string]string{
		"@echo 'p-client: the disk is full' >&2; exit 1": "p-client: the disk is full",
		"@true": "the client ended without a record",
		"@echo '{\"record\":\"/no/such.json\"}' >&2": "no such file",
		"@cp " + absolute(t, "../../../record/testdata/run.json") + " $(OUT)/../x.json; echo '{\"record\":\"$(abspath $(OUT)/../x.json)\"}' >&2": "is the disk full?",
	} {
		e := makefile(t, "client:\n\t"+recipe+"\n")
		e.Out = filepath.Join(out, "y")
		_, _, err := e.client(t.Context(), spec.Load{}, nil)
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", recipe, err, want)
		}
	}
}

func absolute(t *testing.T, path string) string {
	t.Helper()
	path, err := filepath.Abs(path)
	if err != nil {
		t.Fatal(err)
	}
	return path
}

// What an outer make was given does not leak into the runs.
func TestClientVariables(t *testing.T) {
	t.Setenv("MAKEFLAGS", " -- RATE=5 THREADS=6 SEED=7 HDR_OUT=h MODE=x BURST=1")
	p := makefile(t, "client:\n\t@echo 'got: $(MODE),$(RATE),$(THREADS),$(SEED),$(HDR_OUT),$(BURST)' >&2; exit 1\n")
	p.Knobs = []string{"BURST=10"}
	_, _, err := p.client(t.Context(), spec.ClosedLoop(28), nil)
	if err == nil || err.Error() != "got: closed,,28,,,10" {
		t.Error(err)
	}
}

// The second Ctrl-C reaches the client too.
func TestInterruptTwice(t *testing.T) {
	p := makefile(t, `client:
	@say() { printf '{"line":"%s","second":{}}\n' $$1 >&2; }; \
	  n=0; trap 'n=$$((n+1)); say $$n; [ $$n -lt 2 ] || exit 1' INT; say 0; while :; do sleep 0.02; done
`)
	again := make(chan struct{})
	ctx, cancel := context.WithCancel(context.Background())
	p.Again = again
	var said []string
	_, _, err := p.client(ctx, spec.Load{}, func(x record.Progress) {
		said = append(said, x.Line[:1])
		switch x.Line[0] {
		case '0':
			cancel()
		case '1':
			close(again)
		}
	})
	if err == nil || strings.Join(said, " ") != "0 1 2" {
		t.Errorf("%v, the client said %q", err, said)
	}
}

func TestNodesWithoutJSON(t *testing.T) {
	for recipe, want := range map[string]string{
		"@echo table":                         "status did not list",
		"@echo '[]'":                          "status did not list",
		"@echo 'p: no such host' >&2; exit 1": "p: no such host",
	} {
		if _, err := makefile(t, "status:\n\t"+recipe+"\n").Nodes(t.Context()); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", recipe, err)
		}
	}
	// The exit status is 1 when a node is down; its row is there all the same.
	nodes, err := makefile(t, "status:\n\t@echo '[{\"Node\":1,\"Err\":\"down\"}]'; exit 1\n").Nodes(t.Context())
	if err != nil || len(nodes) != 1 || fmt.Sprint(nodes[0].Err) != "down" {
		t.Errorf("%+v, %v", nodes, err)
	}
}

func TestOutputAsJSON(t *testing.T) {
	e := makefile(t, "verify:\n\t@echo 'format: $(FORMAT)'\n")
	if got, err := e.Output(t.Context(), "verify", option.FORMAT.To("json")); got != "format: json\n" || err != nil {
		t.Errorf("%q, %v", got, err)
	}
}

func TestSettlesIfStatusOnlySaysWhichNodeLeads(t *testing.T) {
	e := makefile(t, "status:\n\t@echo '[{\"Node\":1,\"Term\":2},{\"Node\":2,\"Term\":2,\"Leads\":true}]'\n")
	e.Settle = 0
	if _, err := e.settled(t.Context(), false); err != nil {
		t.Error(err)
	}
}
