package test

import (
	"os"
	"testing"

	"raftrig/internal/system/capability"
)

// newJoining has a server that requires an init, joins, an environment and a working directory.
// Tests share bin/, so each requires its own product name.
func newJoining(t *testing.T, product string, overSSH bool) described {
	d := described{newEmptyFleet(t, 3, overSSH), "./example/joining"}
	capability.Require(t, capability.Debian("python3", "python3"))
	if err := os.CopyFS(d.path(d.folder), os.DirFS("test/testdata/joining")); err != nil {
		t.Fatal(err)
	}
	d.set("PRODUCT", product)
	d.cleanAtEnd("-C", d.folder, "clean")
	return d
}

var briefLoad = []string{"client", "MODE=open", "RATE=20", "WARMUP=0", "MEASURE=0.5s"}

func TestClusterIsFormedWithoutAScript(t *testing.T) {
	t.Parallel()
	d := newJoining(t, "joining", true)
	d.run(0, "^HTTP_INIT for node 1 \n^JOIN_CMD for node 3 succeeded\n^ok +same cluster, node 3: returns", "up", "conformance")
	d.run(0, "", append(briefLoad, "FAULTS=0.1s kill 3 for 0.1s")...)
	d.run(0, "resumed in .*/node3/data/work$", "logs", "NODES=3")

	undo := d.set("SERVER_ENV.OTHER", "1")
	d.run(1, "already running, but with another environment", "up")
	undo()
	// The server refuses to repeat a join.
	d.run(0, "^node 1 leads", "stop", "up")

	d.set("HTTP_READ.local", "GET /kv/{key}?primary")
	d.run(0, "^n/a +same cluster, node 2: not checked", "conformance")
}

func TestNodesThatNeverJoinedAreNotMeasured(t *testing.T) {
	t.Parallel()
	d := newJoining(t, "unjoined", false)
	d.set("JOIN_CMD", "")
	// Without a read that the other nodes answer, nothing shows it.
	undo := d.set("HTTP_READ.local", "")
	d.set("HTTP_READ.lease", "GET /kv/{key}?primary")
	d.run(0, "^not checked whether the nodes are one cluster", "up")
	d.run(0, "note: not checked whether the nodes are one cluster", briefLoad...)
	undo()
	d.run(1, "the nodes are not one cluster: node 1 leads, but node 2 .*HTTP_JOIN", briefLoad...)
}

// CI does not have the programs of these examples.
func TestExamplesWithStepsAreValid(t *testing.T) {
	t.Parallel()
	r := newDryRoot(t, "")
	for name, step := range map[string]string{"hraftd": "HTTP_JOIN", "memstore": "HTTP_INIT"} {
		text, _ := os.ReadFile("example/" + name + "/Makefile")
		r.write("example/"+name+"/Makefile", string(text), 0o644)
		r.raftrig(0, `\[init-cluster\].*\[-describe=`+step+`=POST `, "./example/"+name, "up", "SERVER_PROGRAM=sh")
	}
}
