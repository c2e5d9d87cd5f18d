package test

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"raftrig/internal/report/summary"
	"raftrig/internal/testkit/keep"
	"raftrig/internal/testkit/short"
	"raftrig/record"
)

// root is a folder with the Makefiles and scripts of this one, and with an
// inventory of its own.
type root struct {
	t   *testing.T
	dir string
	env []string
}

func newRoot(t *testing.T, inventory string) *root {
	t.Helper()
	short.Skip(t, "runs make")
	if _, err := exec.LookPath("make"); err != nil {
		t.Skip("make is not on the PATH")
	}
	r := &root{t: t, dir: t.TempDir()}
	t.Cleanup(keep.Files(t))
	for _, pattern := range []string{"Makefile", "*.mk", "scripts/*.sh", "aeron/*.sh", "docs/results.md", "*/Makefile", "*/*.mk", "gateway/java/*.mk"} {
		files, err := filepath.Glob(pattern)
		if err != nil || len(files) == 0 {
			t.Fatal(pattern, err)
		}
		for _, file := range files {
			text, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			r.write(file, string(text), 0o755)
		}
	}
	r.write(".env", inventory, 0o644)
	return r
}

// onThisHost is an inventory with addresses that no other cluster has, and the
// nodes' addresses.
func onThisHost(size int) (inventory string, nodes []string) {
	net := fmt.Sprintf("127.%d.%d.", 100+rand.IntN(100), rand.IntN(256))
	inventory = "CLIENT=" + net + "10\n"
	for id := 1; id <= size; id++ {
		nodes = append(nodes, fmt.Sprint(net, id))
		inventory += fmt.Sprintf("NODE%d=%s\n", id, nodes[id-1])
	}
	return inventory, nodes
}

func (r *root) path(name string) string { return filepath.Join(r.dir, name) }

func (r *root) write(name, text string, mode os.FileMode) {
	r.t.Helper()
	if err := os.MkdirAll(filepath.Dir(r.path(name)), 0o755); err != nil {
		r.t.Fatal(err)
	}
	if err := os.WriteFile(r.path(name), []byte(text), mode); err != nil {
		r.t.Fatal(err)
	}
}

// command is make with these arguments, as at a terminal: in a process group of
// its own.
func (r *root) command(args ...string) (*exec.Cmd, *bytes.Buffer) {
	cmd := exec.Command("make", append([]string{"--no-print-directory", "-C", r.dir}, args...)...)
	// What a make that runs this test was given is not meant for it, nor is the developer's own cluster.
	cmd.Env = append(append(os.Environ(), "MAKEFLAGS=", "MAKELEVEL=", "ETCDCTL_ENDPOINTS="), r.env...)
	out := new(bytes.Buffer)
	cmd.Stdout, cmd.Stderr = out, out
	return cmd, out
}

// make runs make, which has to succeed or not, and to print what matches each
// line of want.
func (r *root) make(succeeds bool, want string, args ...string) string {
	r.t.Helper()
	cmd, out := r.command(args...)
	err := cmd.Run()
	if (err == nil) != succeeds {
		r.t.Fatalf("make %s: %v\n%s", strings.Join(args, " "), err, out)
	}
	r.printed(out.String(), want, args)
	return out.String()
}

// measure is make for a comparison, which must succeed unless a busy host leaves it no VALID run.
func (r *root) measure(want string, args ...string) {
	r.t.Helper()
	before := r.verdicts()
	cmd, out := r.command(args...)
	if err := cmd.Run(); err != nil && !noValidRun(out.String()) {
		r.t.Fatalf("make %s: %v\n%s", strings.Join(args, " "), err, out)
	}
	r.printed(out.String(), want, args)
	after := r.verdicts()
	if len(after) == len(before) {
		r.t.Errorf("make %s: no new record\n%s", strings.Join(args, " "), out)
	}
	for path, verdict := range after {
		if _, old := before[path]; !old {
			for _, reason := range defects(verdict) {
				r.t.Errorf("make %s: %s: %s: %s", strings.Join(args, " "), path, reason.Code, reason.Text)
			}
		}
	}
}

// verdicts returns those of all records below results, by path.
func (r *root) verdicts() map[string]record.Verdict {
	verdicts := map[string]record.Verdict{}
	// The folder may not exist yet, and also holds JSON files that are no records.
	_ = filepath.WalkDir(r.path("results"), func(path string, _ fs.DirEntry, err error) error {
		if filepath.Ext(path) == ".json" {
			if run, err := record.Read(path); err == nil {
				verdicts[path] = run.Verdict
			}
		}
		return err
	})
	return verdicts
}

func byBusyHost(r record.Reason) bool {
	return r.Code == "away" || r.Code == "others" || r.Code == "stolen" || r.Code == "coverage"
}

// defects returns the reasons that a busy host does not explain, and steps that injected nothing.
func defects(v record.Verdict) []record.Reason {
	codes := []string{"stray", "violated", "accounting", "unmade"}
	if !slices.ContainsFunc(v.Reasons, byBusyHost) {
		codes = append(codes, "node")
	}
	return slices.DeleteFunc(slices.Clone(v.Reasons), func(r record.Reason) bool { return !slices.Contains(codes, r.Code) })
}

func TestDefects(t *testing.T) {
	for codes, want := range map[string]int{"lag gc": 0, "lag unmade node": 2, "others unmade node": 1, "away stray violated accounting node": 3} {
		var v record.Verdict
		for code := range strings.FieldsSeq(codes) {
			v.Reasons = append(v.Reasons, record.Reason{Code: code})
		}
		if got := defects(v); len(got) != want {
			t.Errorf("%s: %v, want %d", codes, got, want)
		}
	}
}

// noValidRun matches the output of a make that failed for that reason alone.
var noValidRun = regexp.MustCompile(`: no run is VALID\n(make.*: \*\*\* .* Error [23]\n)+\z`).MatchString

func (r *root) printed(out, want string, args []string) {
	r.t.Helper()
	for line := range strings.SplitSeq(want, "\n") {
		re := regexp.MustCompile("(?m)" + strings.TrimSpace(line))
		if !re.MatchString(summary.Unwrap(out)) && !re.MatchString(out) {
			r.t.Errorf("make %s: no %q in\n%s", strings.Join(args, " "), strings.TrimSpace(line), out)
		}
	}
}

// programs are built once.
var programs = sync.OnceValue(func() error {
	out, err := exec.Command("make", "-s", "bin/raftrig", "bin/fleet", "bin/common-client", "bin/http-client", "bin/hashiraft-server", "bin/hashiraft-client",
		"bin/etcdraft-server", "bin/etcdraft-client").CombinedOutput()
	if err != nil {
		return fmt.Errorf("%w: %s", err, out)
	}
	return nil
})

// link folders of this repository, and have make build nothing.
func (r *root) link(folders ...string) {
	r.t.Helper()
	here, err := os.Getwd()
	for _, folder := range folders {
		err = cmp.Or(err, os.Symlink(filepath.Join(here, folder), r.path(folder)))
	}
	if err != nil {
		r.t.Fatal(err)
	}
	r.write("path/go", "#!/bin/sh\n", 0o755)
	r.env = []string{"PATH=" + r.path("path") + ":" + os.Getenv("PATH"), "TMPDIR=" + r.dir}
}

// newCluster gives a root with hashiraft in bin/, where nothing is built. Its
// nodes do not outlive the test.
func newCluster(t *testing.T, inventory string) *root {
	t.Helper()
	short.Skip(t, "a real cluster")
	r := newRoot(t, inventory)
	if err := programs(); err != nil {
		t.Fatal(err)
	}
	r.link("bin")
	r.cleanAtEnd("hashiraft.clean")
	return r
}

// cleanAtEnd runs make with these arguments when the test ends. A failed test keeps its files first.
func (r *root) cleanAtEnd(args ...string) {
	r.t.Cleanup(func() { r.make(true, "", args...) })
	r.t.Cleanup(keep.Files(r.t))
}

// lenient limits are those that a busy machine does not break in closed loop.
const lenient = "-max-little 1 -max-gc-pause 1m -max-others 1 -max-stolen 1 -max-away 1"

// load runs a short one. On a busy machine its verdict may be INVALID, at which
// make fails.
func (r *root) load(variables ...string) {
	r.t.Helper()
	cmd, out := r.command(append([]string{"hashiraft.client", "THREADS=4", "WARMUP=0.2s", "MEASURE=2s", "FLAGS=-max-lag-p50 0.5 -pace park -min-sync 0"}, variables...)...)
	_ = cmd.Run()
	if !regexp.MustCompile(`(?m)^record:  results/hashiraft/.*-closed-4.json$`).Match(out.Bytes()) {
		r.t.Errorf("no record:\n%s", out)
	}
}

// nodes says in which states the first nodes have to be, as regular expressions.
func (r *root) nodes(want ...string) {
	r.t.Helper()
	statuses, err := r.hashiraftNodes().Status(context.Background())
	var got []string
	for _, status := range statuses {
		got = append(got, string(status.State))
	}
	if !regexp.MustCompile(`^` + strings.Join(want, " ") + `\b`).MatchString(strings.Join(got, " ")) {
		r.t.Errorf("the nodes are %v (%v), want %v", got, err, want)
	}
}

// interrupted runs make until seen says so of its output, and then has send end
// it, which has to make it fail.
func (r *root) interrupted(seen func(out string) bool, send func(pid int) error, args ...string) string {
	r.t.Helper()
	cmd, _ := r.command(args...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	out, err := os.Create(r.path("out"))
	if err != nil {
		r.t.Fatal(err)
	}
	defer out.Close()
	cmd.Stdout, cmd.Stderr = out, out
	if err := cmd.Start(); err != nil {
		r.t.Fatal(err)
	}
	said := func() string {
		text, _ := os.ReadFile(out.Name())
		return string(text)
	}
	for deadline := time.Now().Add(time.Minute); !seen(said()); time.Sleep(5 * time.Millisecond) {
		if time.Now().After(deadline) {
			r.t.Errorf("make %v does not get that far", args)
			break
		}
	}
	if err := send(cmd.Process.Pid); err != nil {
		r.t.Error(err)
	}
	if err := cmd.Wait(); err == nil {
		r.t.Errorf("make %v: it succeeded:\n%s", args, said())
	}
	return said()
}
