package agent

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"raftrig/internal/host/proc"
	"raftrig/internal/host/wire"
)

// An agent writes down that its host is used and what was brought home, as
// deploy/ttl.sh reads it.
func TestAgentTellsTheHost(t *testing.T) {
	state, root := t.TempDir(), t.TempDir()
	t.Setenv(stateEnv, state)
	for _, sums := range []string{`"a"`, `"b","c"`} {
		request := fmt.Sprintf("{\"protocol\":%d,\"verb\":\"home\",\"sums\":[%s]}\n", wire.Protocol, sums)
		if err := Agent(strings.NewReader(request), io.Discard, root); err != nil {
			t.Fatal(err)
		}
	}
	boot, err := proc.BootID()
	if err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile(filepath.Join(state, "used"))
	var second int
	var of, where string
	if n, _ := fmt.Sscan(string(text), &second, &of, &where); err != nil || n != 3 || second < 1 || of != boot || where != root {
		t.Errorf("used: %q, %v", text, err)
	}
	if text, err := os.ReadFile(filepath.Join(root, HomeFile)); err != nil || string(text) != "a\nb\nc\n" {
		t.Errorf("home: %q, %v", text, err)
	}
	if err := os.RemoveAll(state); err != nil {
		t.Fatal(err)
	}
	used(root)
	if _, err := os.Stat(state); err == nil {
		t.Error("a host that does not end itself is told that it is used")
	}
}

func TestAgentRefuses(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ text, want string }{
		{"", "agent: no request"},
		{"x\n", "agent: not a request"},
		{"{\"protocol\":0}\n", "agent: request of version 0, expected 4"},
	} {
		if err := Agent(strings.NewReader(c.text), io.Discard, t.TempDir()); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%q: %v", c.text, err)
		}
	}
	var b bytes.Buffer
	if err := Agent(strings.NewReader("{\"protocol\":4,\"verb\":\"no\"}\n"), &b, t.TempDir()); err != nil {
		t.Fatal(err)
	}
	if rep, err := wire.ReadFrames(&b, wire.Request{}); err != nil || rep.Err != `agent: unknown command "no"` {
		t.Fatal(rep, err)
	}
}

func TestFilesOutsideResultsAreMarked(t *testing.T) {
	root := t.TempDir()
	t.Setenv(stateEnv, t.TempDir())
	h, err := NewHost(root, "run/p", "")
	if err != nil {
		t.Fatal(err)
	}
	const script = `cd "$0" && sleep 0.05 && mkdir -p out results/p && echo a >out/a.json && echo b >results/p/b.json`
	req := wire.Request{Verb: "run", Command: wire.Command{Argv: []string{"sh", "-c", script, root}}, Paths: []string{"out", "results/p"}, Stdout: io.Discard, Stderr: io.Discard}
	if _, err := h.Do(t.Context(), req); err != nil {
		t.Fatal(err)
	}
	if text, err := os.ReadFile(filepath.Join(root, writtenFile)); err != nil || string(text) != fmt.Sprintf("%x\n", sha256.Sum256([]byte("a\n"))) {
		t.Errorf("written: %q, %v", text, err)
	}
	markers := func() int {
		found, _ := filepath.Glob(filepath.Join(os.Getenv(stateEnv), "unlisted.*"))
		return len(found)
	}
	if n := markers(); n != 0 {
		t.Errorf("%d markers are left of a run whose files are listed", n)
	}
	var stderr strings.Builder
	req.Command.Argv[2], req.Stderr = script+" && rm run/written && mkdir run/written", &stderr
	if _, err := h.Do(t.Context(), req); err != nil || markers() != 1 || !strings.Contains(stderr.String(), "instead of terminating") {
		t.Errorf("a run whose files cannot be listed leaves %d markers: %v: %s", markers(), err, &stderr)
	}
}

func TestEveryRootIsRegistered(t *testing.T) {
	state := t.TempDir()
	t.Setenv(stateEnv, state)
	for _, root := range []string{"/a", "/b", "/a"} {
		used(root)
	}
	found, _ := filepath.Glob(filepath.Join(state, "root.*"))
	var roots string
	for _, file := range found {
		text, _ := os.ReadFile(file)
		roots += string(text)
	}
	if roots != "/a\n/b\n" && roots != "/b\n/a\n" {
		t.Errorf("roots: %q", roots)
	}
}
