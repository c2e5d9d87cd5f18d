package test

import (
	"bytes"
	"encoding/json"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/santhosh-tekuri/jsonschema/v6"

	"raftrig/internal/option"
	"raftrig/internal/system/capability"
)

// documents runs a command line with FORMAT=json, and returns its exit status and the documents
// of its standard output, which must have nothing else.
func (r *root) documents(line string) (status int, all []any) {
	r.t.Helper()
	argv := append(strings.Fields(strings.Replace(line, "raftrig", r.path("bin/raftrig"), 1)), "FORMAT=json")
	cmd, stderr := exec.Command(argv[0], argv[1:]...), new(bytes.Buffer)
	cmd.Dir, cmd.Env, cmd.Stderr = r.dir, slices.Concat(os.Environ(), []string{"MAKEFLAGS=", "MAKELEVEL="}, r.env), stderr
	stdout, _ := cmd.Output()
	for d := json.NewDecoder(bytes.NewReader(stdout)); ; {
		var document any
		if err := d.Decode(&document); err == io.EOF && all != nil {
			return cmd.ProcessState.ExitCode(), all
		} else if err != nil {
			r.t.Fatalf("%s: %v in\n%.2000s\nstandard error:\n%s", line, err, stdout, stderr)
		}
		all = append(all, document)
	}
}

// hasKey reports whether a document, or its first element, has a key.
func hasKey(document any, key string) bool {
	if array, ok := document.([]any); ok && len(array) > 0 {
		document = array[0]
	}
	object, _ := document.(map[string]any)
	_, ok := object[key]
	return ok
}

func fitsSchema(t *testing.T, document any) {
	t.Helper()
	schema, err := jsonschema.NewCompiler().Compile("docs/record.schema.json")
	if err == nil {
		err = schema.Validate(document)
	}
	if err != nil {
		t.Error(err)
	}
}

// quickResults are run for real, in this order. Each has a key of its document.
var quickResults = [][2]string{
	{"status", "Leads"}, {"leader", "leader"}, {"transfer-leader", "term"}, {"client", "verdict"}, {"verify", "ok"},
	{"timeline", "at_s"}, {"diagnose", "diagnosis"}, {"sweep", "runs"}, {"conformance", "rules"}, {"version", "version"}, {"doctor", "features"},
}

// One command line has a mix of sizes, reads, a preload, two clients, and an SLO that it misses.
func TestJSONOfAChain(t *testing.T) {
	t.Parallel()
	inventory, _ := onThisHost(3)
	r := newCluster(t, inventory)
	line := "raftrig hashiraft up"
	for _, c := range quickResults {
		line += " " + c[0]
	}
	status, documents := r.documents(line + " stop FRONTEND=common ELECTION_TIMEOUT=5s TO=1 RULES=status PRODUCTS=hashiraft RATES=200 PAUSE=0 REPEATS=1 " +
		"THREADS=4 WARMUP=0 MEASURE=1s SIZE=64:80,70k:20 READS=0.5 KEYS=20 PRELOAD=1 CLIENTS=2 SLO=write.p50<1us")
	if len(documents) != len(quickResults) || status != 3 && status != 4 { // 3 on a busy host
		t.Fatalf("exit status %d, %d documents: %.2000v", status, len(documents), documents)
	}
	for i, c := range quickResults {
		if !hasKey(documents[i], c[1]) {
			t.Fatalf("%s: no %q in %.2000v", c[0], c[1], documents[i])
		}
	}
	run := documents[3].([]any)[0].(map[string]any)
	fitsSchema(t, run)
	of := func(object, key string) any { return run[object].(map[string]any)[key] }
	if of("knobs", "size_mix") != "64:80,71680:20" || of("proof", "state") == "violated" || of("slo", "met") != false {
		t.Errorf("knobs %v, safety check %v, SLO %v", run["knobs"], run["proof"], run["slo"])
	}
	files, _ := filepath.Glob(r.path("results/hashiraft/2*.json"))
	if _, documents := r.documents("raftrig submit RECORD=" + files[0]); !hasKey(documents[0], "accepted") {
		t.Errorf("submit: %v", documents)
	}
}

func TestJSONThroughMake(t *testing.T) {
	const load = " THREADS=2 WARMUP=0 MEASURE=0.2s LEADER=0"
	for name, line := range map[string]string{
		"root":       "make hashiraft.up hashiraft.client hashiraft.stop",
		"conditions": "make -s -C hashiraft up client stop RTT=2ms",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			inventory, _ := onThisHost(3)
			if name == "conditions" {
				capability.Require(t, capability.Network)
				inventory = ""
			}
			_, documents := newCluster(t, inventory).documents(line + load)
			if fitsSchema(t, documents[0]); len(documents) != 1 {
				t.Errorf("%d documents", len(documents))
			}
		})
	}
}

// passedResults come from another process, which has the command's namespaces or reaches its hosts.
var passedResults = []string{"hashiraft faults", "hashiraft power", "power PRODUCTS=hashiraft", "node-rtt"}

// asBuilt ends a script that stands in for a program of ours, with the line by which builds recognize those.
const asBuilt = "exit\nmod\traftrig\t\n"

func TestEveryResultIsAskedForAsJSON(t *testing.T) {
	t.Parallel()
	r := newCluster(t, "TRANSPORT=ssh\nNODE1=127.0.0.1\nCLIENT=127.0.0.1\n")
	programs, _ := filepath.Abs("bin")
	if err := os.Remove(r.path("bin")); err != nil {
		t.Fatal(err)
	}
	r.write("bin/fleet", `#!/bin/sh
case "$*" in *FORMAT=json* | *-json*) echo '{"asked": true}';; *) echo text;; esac
`+asBuilt, 0o755)
	r.useDryRaftrig()
	for _, name := range []string{"hashiraft-client", "hashiraft-server", "common-client"} {
		if err := os.Symlink(filepath.Join(programs, name), r.path("bin/"+name)); err != nil {
			t.Fatal(err)
		}
	}
	// The plans, plan, predict and recheck have their own tests, and demo and calm write their documents themselves.
	covered := strings.Fields("agree stall plan predict recheck demo calm submit " + strings.Join(passedResults, " "))
	for _, line := range passedResults {
		if _, documents := r.documents("raftrig " + line); len(documents) != 1 || !hasKey(documents[0], "asked") {
			t.Errorf("%s: %v", line, documents)
		}
	}
	for _, command := range option.Results {
		if !slices.Contains(covered, command) && option.ComparisonNamed(command) == nil && !slices.ContainsFunc(quickResults, func(c [2]string) bool { return c[0] == command }) {
			t.Errorf("add %s to quickResults or passedResults", command)
		}
	}
}
