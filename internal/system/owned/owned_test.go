package owned

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"runtime/pprof"
	"strings"
	"testing"
	"time"
)

const (
	repository = "../../.."
	// mine is the content of a user's file, which may well mention raftrig.
	mine = "#!/bin/sh\n# for /home/me/raftrig/\n"
	// ourProgram has a line of Go's build information.
	ourProgram = "\x7fELF\nmod\traftrig\t(devel)\t\n"
	ourFlags   = "build\t-trimpath=true\nbuild\tCGO_ENABLED=0\n"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// plant writes pairs of name and content below dir. A content of "-> TARGET" makes a link.
func plant(t *testing.T, dir string, pairs ...string) string {
	t.Helper()
	for i := 0; i < len(pairs); i += 2 {
		path := filepath.Join(dir, pairs[i])
		must(t, os.MkdirAll(filepath.Dir(path), 0o755))
		if target, ok := strings.CutPrefix(pairs[i+1], "-> "); ok {
			must(t, os.Symlink(target, path))
		} else {
			must(t, os.WriteFile(path, []byte(pairs[i+1]), 0o755))
		}
	}
	return dir
}

func wantFiles(t *testing.T, dir, want string) {
	t.Helper()
	var names []string
	must(t, fs.WalkDir(os.DirFS(dir), ".", func(name string, e fs.DirEntry, err error) error {
		if err == nil && !e.IsDir() {
			names = append(names, name)
		}
		return err
	}))
	if got := strings.Join(names, " "); got != want {
		t.Errorf("files: %s, want %s", got, want)
	}
}

func run(t *testing.T, succeeds bool, dir string, argv ...string) string {
	t.Helper()
	cmd := exec.Command(argv[0], argv[1:]...)
	cmd.Dir = dir
	out, err := cmd.CombinedOutput()
	if (err == nil) != succeeds {
		t.Errorf("%q: %v: %s", argv, err, out)
	}
	return string(out)
}

func script(t *testing.T, name string) string {
	path, err := filepath.Abs(filepath.Join(repository, "scripts", name))
	must(t, err)
	_, err = os.ReadFile(path) // for the cache of go test
	must(t, err)
	return path
}

func TestOutputReplacesOnlyItsKind(t *testing.T) {
	var profile bytes.Buffer
	must(t, pprof.WriteHeapProfile(&profile))
	dir := plant(t, t.TempDir(), "empty", "", "text", mine, "link", "-> text", "json", `{"schema": 1}`, "profile", profile.String(),
		"svg", `<svg xmlns="http://www.w3.org/2000/svg"></svg>`, "html", "<!DOCTYPE html><title>raftrig</title>")
	for _, k := range []Kind{Record, Figures, Calibration, Page, Chart, Diagram, IntervalLog, Percentiles, Profile} {
		for name, want := range map[string]bool{"absent": true, "empty": true, "text": false, "link": false, "json": false, "svg": false, "html": false, "profile": k == Profile} {
			if err := k.Check(filepath.Join(dir, name)); (err == nil) != want {
				t.Errorf("%s over %s: %v", k.name, name, err)
			}
		}
	}
	for pattern, k := range map[string]Kind{"figures/*/faults.svg": Chart, "figures/*.json": Figures} {
		paths, _ := filepath.Glob(filepath.Join(repository, pattern))
		if len(paths) == 0 {
			t.Error("no", pattern)
		}
		for _, path := range paths {
			must(t, k.Check(path))
		}
	}
}

func TestAnotherToolsHistogram(t *testing.T) {
	dir := plant(t, t.TempDir(), "h.hgrm", "       Value     Percentile TotalCount 1/(1-Percentile)\n")
	if CheckHistograms(dir+"/h") == nil {
		t.Error("a table without our log would be replaced")
	}
	plant(t, dir, "h.hlog", "# latency from the scheduled instant or the send\n")
	must(t, CheckHistograms(dir+"/h"))
}

func TestSetAside(t *testing.T) {
	dir := plant(t, t.TempDir(), "a", mine, "a.1", mine, "b", `{"schema":2,"product":"etcd"}`)
	for _, name := range []string{"a", "b", "c"} {
		must(t, SetAside(filepath.Join(dir, name), Record))
	}
	wantFiles(t, dir, "a.1 a.2 b")
}

func TestRunFolders(t *testing.T) {
	dir := plant(t, t.TempDir(), "a/node1/db", mine, "b/cluster", mine, "c/data/db", mine, "d/notes", mine, "start.sh", mine, "ssh_known_hosts", "host",
		"e/node1.lock", "", "e/node1/data/db", "log", "e/node1.log", "log", "e/node1.conf", mine, "f/cluster", `{"nodes":3,"on":"host"}`)
	for name, usable := range map[string]bool{"a": false, "b": false, "c": false, "d": true, "e": true, "f": true, "absent": true} {
		if err := CheckRun(filepath.Join(dir, name)); (err == nil) != usable {
			t.Errorf("%s: %v", name, err)
		}
	}
	must(t, RemoveRuns(dir))
	wantFiles(t, dir, "a/node1/db b/cluster c/data/db d/notes e/node1.conf start.sh")
}

func TestDataFolders(t *testing.T) {
	const fresh = "node2/it's $new"
	dir := plant(t, t.TempDir(), "node1/old/.db", mine, "file", mine, "link", "-> absent")
	all := []string{"node1/old", fresh, "file", "link"}
	apply := func(action DataAction, folders ...string) {
		t.Helper()
		for _, folder := range folders {
			want := folder != fresh && folder != "absent" && folder != ""
			if foreign, err := action.Apply(dir, folder); err != nil || foreign != want {
				t.Errorf("%s %q: got foreign=%t and %v, want %t", action, folder, foreign, err, want)
			}
		}
	}
	for range 2 { // a restart finds the server's files
		apply(ClaimData, all...)
		plant(t, dir, fresh+"/log", "entries")
	}
	apply(RemoveData, append(all, "absent")...)
	wantFiles(t, dir, "file link node1/old/.db")
	apply(ClaimData, fresh)
	plant(t, dir, fresh+"/log", "entries", ".raftrig", "")
	apply(WipeData, append(all, "")...) // an empty path must not select the root, even with that mark
	must(t, os.Remove(filepath.Join(dir, ".raftrig")))
	wantFiles(t, dir, "file link node1/old/.db "+fresh+".raftrig")
}

func TestPushedFiles(t *testing.T) {
	dir := plant(t, t.TempDir(), "bin/etcd-server", mine)
	push := func(succeeds bool, name, text string) {
		t.Helper()
		run(t, succeeds, dir, "sh", "-c", ClaimPushed(name, fmt.Sprintf("%x", sha256.Sum256([]byte(text))))+" && printf %s \"$0\" >new && mv new "+name, text)
	}
	kept := func(name string) {
		t.Helper()
		if text, err := os.ReadFile(filepath.Join(dir, name)); string(text) != mine {
			t.Errorf("%s has %q, %v", name, text, err)
		}
	}
	push(true, "bin/fleet", "raftrig/fleet 1")
	push(true, "bin/fleet", "raftrig/fleet 2")
	push(false, "bin/etcd-server", "ours")
	wantFiles(t, dir, ".raftrig-pushed bin/etcd-server bin/fleet")
	plant(t, dir, "bin/fleet", mine)
	push(true, "bin/fleet", "raftrig/fleet 3")
	kept("bin/fleet.1")

	// An earlier release has pushed to these folders, and its list proves nothing.
	for _, evidence := range [][2]string{{"bin/fleet", "raftrig/fleet"}, {".raftrig-pushed", "bin/etcd-server\n"}} {
		dir = plant(t, t.TempDir(), evidence[0], evidence[1], "bin/etcd-server", mine, "bin/etcd-server.1", mine)
		push(true, "bin/etcd-server", "ours 1")
		push(true, "bin/etcd-server", "ours 2")
		plant(t, dir, "bin/nats-server", mine)
		push(false, "bin/nats-server", "ours")
		for _, name := range []string{"etcd-server.1", "etcd-server.2", "nats-server"} {
			kept("bin/" + name)
		}
		if _, err := os.Stat(filepath.Join(dir, "bin/etcd-server.3")); err == nil {
			t.Error("raftrig's own file was kept")
		}
	}
}

func TestBuilds(t *testing.T) {
	script(t, "built.sh")
	bin := plant(t, t.TempDir(), "fleet", ourProgram, "arm64/fleet", ourProgram, "etcd-build/v1/go.mod", "module",
		"etcd-server", "mod\tetcd\tv3.6.0\th1:x\n"+ourFlags, "ratis-server.jar", "PK raftrig/gateway/Node.class", "a-server", "-> /a", ".links/a-server", "/a",
		"arm64/tool", mine, "b-server", "-> /b", "deploy", mine, "etcd-notes/a", mine, "hashiraft-server-old", ourProgram,
		"nats-server", "mod\tnats\t(devel)\t\n"+ourFlags)
	must(t, RemoveBuilds(t.Context(), repository, bin))
	wantFiles(t, bin, "arm64/tool b-server deploy etcd-notes/a hashiraft-server-old nats-server")

	for _, launcher := range []string{"aeron/server/jvm.sh", "gateway/java/jvm.sh"} {
		text, err := os.ReadFile(filepath.Join(repository, launcher))
		must(t, err)
		run(t, true, plant(t, t.TempDir(), "a-jvm", string(text)), script(t, "built.sh"), "a-jvm")
	}
	frontEnd, err := os.ReadFile(filepath.Join(repository, "gateway/rust/src/front/connection.rs"))
	must(t, err)
	run(t, true, plant(t, t.TempDir(), "mylib-server", string(frontEnd)), script(t, "built.sh"), "mylib-server")
}

// A user's server that imports nothing of raftrig must be recognized, or its second build is refused.
func TestServerOfAnotherModule(t *testing.T) {
	const main = "package main\n\nfunc main() {}\n"
	dir := plant(t, t.TempDir(), "go.mod", "module mystore\n", "server/main.go", main, "tool/main.go", main)
	for folder, ours := range map[string]bool{"server": true, "tool": false} {
		run(t, true, dir, "env", "CGO_ENABLED=0", "go", "build", "-trimpath", "-buildvcs=false", "-o", "bin/"+folder, "./"+folder)
		run(t, ours, dir, script(t, "built.sh"), "bin/"+folder)
	}
}

func TestLinksToPrograms(t *testing.T) {
	dir := t.TempDir()
	program := dir + "/program"
	plant(t, dir, "program", mine, "bin/file-server", mine, "bin/relative-server", "-> ../program", "bin/absolute-server", "-> "+program,
		"bin/unnoted-server", "-> "+program, "results/unnoted/a.json", "")
	run(t, true, dir, script(t, "built.sh"), "bin/our-server", program)
	plant(t, dir, "bin/our-server", "-> "+program)
	for name, replaceable := range map[string]bool{"file": false, "relative": false, "absolute": false, "unnoted": false, "our": true} {
		run(t, replaceable, dir, script(t, "built.sh"), "bin/"+name+"-server", "/another")
	}
}

func TestInstallation(t *testing.T) {
	staged := plant(t, t.TempDir(), "VERSION", "1", "common.mk", "", "bin/raftrig", ourProgram)
	install := func(succeeds bool, prefix string) { run(t, succeeds, "", script(t, "install.sh"), staged, prefix) }
	for _, name := range []string{"bin/raftrig", "lib/raftrig/VERSION"} {
		prefix := plant(t, t.TempDir(), name, mine)
		install(false, prefix)
		wantFiles(t, prefix, name)
	}
	prefix := plant(t, t.TempDir(), "lib/raftrig.new/a", mine)
	install(true, prefix)
	install(true, prefix)
	wantFiles(t, prefix, "bin/raftrig lib/raftrig/VERSION lib/raftrig/bin/raftrig lib/raftrig/common.mk lib/raftrig.new/a")

	time.Sleep(50 * time.Millisecond) // the clock of files is coarse
	plant(t, prefix, "lib/raftrig/results/a.json", mine)
	install(true, prefix)
	if kept, _ := filepath.Glob(prefix + "/lib/raftrig.*/old/results/a.json"); len(kept) != 1 {
		t.Error("the results in the installation are lost")
	}
}
