package hashiraft_test

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"raftrig/internal/testkit/short"
)

// What a server says it was built from changes with its code, and with that
// alone; a library that stands in for a release does not pass for it.
func TestServerTellsItsBuild(t *testing.T) {
	short.Skip(t, "builds servers")
	dir := t.TempDir()
	run := func(name string, args ...string) string {
		t.Helper()
		out, err := exec.Command(name, args...).CombinedOutput()
		if err != nil {
			t.Fatalf("%s: %v: %s", name, err, out)
		}
		return strings.TrimSpace(string(out))
	}
	version := func(flags ...string) string {
		t.Helper()
		server := filepath.Join(dir, "server")
		run("go", append(append([]string{"build", "-trimpath", "-buildvcs=false", "-o", server}, flags...), "./server")...)
		return run(server, "-version")
	}
	// with gives the flag that builds with a change in node.go.
	with := func(old, new string) string {
		t.Helper()
		source, err := os.ReadFile("node.go")
		if err != nil || !strings.Contains(string(source), old) {
			t.Fatalf("node.go holds no %q: %v", old, err)
		}
		path, err := filepath.Abs("node.go")
		if err != nil {
			t.Fatal(err)
		}
		changed, overlay := filepath.Join(dir, "node.go"), filepath.Join(dir, "overlay.json")
		text, err := json.Marshal(map[string]any{"Replace": map[string]string{path: changed}})
		if err != nil {
			t.Fatal(err)
		}
		for name, text := range map[string]string{changed: strings.Replace(string(source), old, new, 1), overlay: string(text)} {
			if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		return "-overlay=" + overlay
	}
	release := version()
	if !strings.HasPrefix(release, "hashicorp/raft v1.") || strings.HasSuffix(release, "unknown") {
		t.Fatalf("%q", release)
	}
	if got := version(with("package hashiraft", "package hashiraft // A comment.")); got != release {
		t.Errorf("with a comment more: %s, was %s", got, release)
	}
	if got := version(with("pooledConns = 3", "pooledConns = 4")); got == release {
		t.Errorf("another program says it is the same: %s", got)
	}

	const library = "github.com/hashicorp/raft"
	for name, from := range map[string]string{"fork.mod": "../go.mod", "fork.sum": "../go.sum"} {
		text, err := os.ReadFile(from)
		if err == nil {
			err = os.WriteFile(filepath.Join(dir, name), text, 0o600)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	fork := run("go", "list", "-m", "-f", "{{.Dir}}", library)
	run("go", "mod", "edit", "-replace", library+"="+fork, filepath.Join(dir, "fork.mod"))
	if got := version("-modfile=" + filepath.Join(dir, "fork.mod")); !strings.Contains(got, " replaced by "+fork) {
		t.Errorf("a replaced library calls itself %q", got)
	}
}
