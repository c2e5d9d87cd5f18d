// Package libraries tests the built-in libraries that have no Go package of their own, through
// their Makefiles. It gets most of the host, because JVMs that share a core start too slowly.
package libraries

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"raftrig/gateway/gatewaytest"
	"raftrig/internal/catalog"
	"raftrig/internal/host/cputime"
	"raftrig/internal/run/safety"
	"raftrig/internal/testkit/keep"
	"raftrig/internal/testkit/short"
	"raftrig/record"
)

var nodes = []string{"127.0.0.11", "127.0.0.12", "127.0.0.13"}

// fastStart turns off the optimizing compiler, so that no run waits for it.
const fastStart = "auto -XX:TieredStopAtLevel=1 -XX:CompileThresholdScaling=0.2 -Xms256m -Xmn96m -XX:-UseG1GC -XX:+UseSerialGC"

// library is a product of the checkout, with a root of its own for its nodes and results.
type library struct {
	t                  testing.TB
	name, folder, root string
}

// each runs a subtest per library.
func each(t *testing.T, test func(t *testing.T, name string)) {
	for _, p := range catalog.Products {
		if sources, _ := filepath.Glob("../../" + p.Name + "/*.go"); p.IsLibrary() && sources == nil {
			t.Run(p.Name, func(t *testing.T) { test(t, p.Name) })
		}
	}
}

func open(t testing.TB, name string) library {
	t.Helper()
	short.Skip(t, "a real cluster")
	checkout, err := filepath.Abs("../..")
	l := library{t, name, filepath.Join(checkout, name), t.TempDir()}
	bin := filepath.Join(checkout, "bin")
	if err := errors.Join(err, os.MkdirAll(bin, 0o755), os.Symlink(bin, filepath.Join(l.root, "bin"))); err != nil {
		t.Fatal(err)
	}
	if why := l.must("missing"); why != "" {
		t.Skip(why)
	}
	t.Cleanup(func() { l.must("clean") })
	t.Cleanup(keep.Files(t))
	return l
}

func (l library) make(args ...string) (string, error) {
	cmd := exec.Command("make", append([]string{"--no-print-directory", "-s", "-C", l.folder}, args...)...)
	cmd.Env = append(os.Environ(), "MAKEFLAGS=", "MAKELEVEL=", "RAFTRIG_ROOT="+l.root, "TMPDIR="+l.root)
	cmd.Env = append(cmd.Env, "JAVA_OPTS="+fastStart)
	out, err := cmd.CombinedOutput()
	return string(out), err
}

func (l library) must(args ...string) string {
	l.t.Helper()
	out, err := l.make(args...)
	if err != nil {
		l.t.Fatalf("make %s: %v\n%s", strings.Join(args, " "), err, out)
	}
	return out
}

// survives makes fault runs, each of which must inject every step, restart a node from a snapshot
// and pass the safety check. The host may make a run INVALID.
func (l library) survives(options ...string) {
	l.t.Helper()
	out, err := l.make(append([]string{"faults"}, options...)...)
	paths, _ := filepath.Glob(filepath.Join(l.root, "results", l.name, "2*.json"))
	if len(paths) == 0 || err != nil && !strings.Contains(out, "] Error 3") {
		l.t.Fatalf("%d records, %v\n%s", len(paths), err, out)
	}
	for _, m := range regexp.MustCompile(`(?m)^skipped: (.*)`).FindAllStringSubmatch(out, -1) {
		l.t.(*testing.T).Run("step", func(t *testing.T) { t.Skip(m[1]) })
	}
	for _, path := range paths {
		run, err := record.Read(path)
		if err != nil {
			l.t.Fatal(err)
		}
		if !slices.ContainsFunc(run.Faults, func(f record.Fault) bool { return !f.Skipped }) {
			l.t.Errorf("%s has no fault\n%s", path, out)
		}
		if run.Cluster.Setting("jvm") != "" && !strings.Contains(run.Cold(), "optimizing compiler") {
			l.t.Errorf("%s is not cold for its JVM options: %q", path, run.Cold())
		}
		if note := safety.Unreached(run); note != "" {
			l.t.Errorf("%s: %s\n%s", path, note, out)
		}
		if run.Proof.State != record.Held || run.Measured.OK == 0 {
			l.t.Errorf("%d requests served; %s: %s\n%s", run.Measured.OK, run.Proof.State, run.Proof.Text, out)
		}
		for _, reason := range run.Verdict.Reasons {
			switch reason.Code {
			case "stray", "accounting", "unmade", "node":
				l.t.Errorf("%s: %s\n%s", reason.Code, reason.Text, out)
			}
		}
	}
}

func TestConformance(t *testing.T) {
	each(t, func(t *testing.T, name string) {
		const port = 18800
		open(t, name).must("up", fmt.Sprint("PORT=", port), "DURABLE=written")
		gatewaytest.Conform(t, nodes, port, gatewaytest.ConformOptions{Quick: true})
	})
}

func TestApply(t *testing.T) {
	each(t, func(t *testing.T, name string) {
		const port = 18800
		l := open(t, name)
		l.must("up", fmt.Sprint("PORT=", port), "APPLY="+record.ApplyText(gatewaytest.ApplyCost))
		t.Chdir(l.root)
		var pids []int
		for _, p := range cputime.Processes(name) {
			pids = append(pids, p.PID)
		}
		gatewaytest.PaysApply(t, nodes, port, pids)
	})
}

// The leader crashes, and then all nodes recover from their own snapshots and logs.
func TestFaults(t *testing.T) {
	short.Skip(t, "a real cluster")
	each(t, func(t *testing.T, name string) {
		open(t, name).survives("REPEATS=1", "RATE=200", "WARMUP=2s", "MEASURE=1s", "SNAPSHOT_EVERY=100",
			"FAULTS=0s kill leader until served; +3s kill nodes for 1s")
	})
}

func TestOperations(t *testing.T) {
	short.Skip(t, "a real cluster")
	each(t, func(t *testing.T, name string) {
		t.Run("Conformance", func(t *testing.T) { open(t, name).must("up", "conformance") })
		t.Run("Members", func(t *testing.T) {
			open(t, name).survives("REPEATS=1", "PRELOAD=1", "KEYS=2000", "SIZE=4k", "SNAPSHOT_EVERY=500",
				"FAULTS=calm replace follower; calm replace leader; calm restart nodes")
		})
		t.Run("Power", func(t *testing.T) {
			out := open(t, name).must("power")
			if why, skipped := strings.CutPrefix(out, "SKIP "); skipped {
				t.Skip(why)
			}
			if !regexp.MustCompile(`(?m)^` + name + ` +synced .* all [1-9][\d,]* acknowledged writes survived$`).MatchString(out) {
				t.Error(out)
			}
		})
	})
}
