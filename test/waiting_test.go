package test

import (
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"raftrig/record"
	"raftrig/rig"
)

var (
	waitingCommits = flag.String("waiting.commits", "HEAD", "the commits that the benchmarks of a first build interleave, separated by commas")
	waitingPrefix  = flag.String("waiting.prefix", "", "an installation of this checkout, for BenchmarkUnchangedCheckout")
)

// timeScript returns how long a script takes in a folder, with an inventory of its own.
func timeScript(b *testing.B, dir, script string, env ...string) time.Duration {
	b.Helper()
	cmd := exec.Command("sh", "-ec", script)
	cmd.Dir, cmd.Env = dir, slices.Concat(os.Environ(), []string{"MAKEFLAGS=", "MAKELEVEL="}, env)
	began := time.Now()
	if out, err := cmd.CombinedOutput(); err != nil && !strings.Contains(string(out), "verdict: INVALID") {
		b.Fatalf("%s: %v\n%s", script, err, out)
	}
	return time.Since(began)
}

func reportMedians(b *testing.B, seconds map[string][]float64) {
	for name, all := range seconds {
		b.Logf("%s: %.3f", name, all)
		slices.Sort(all)
		b.ReportMetric((all[(len(all)-1)/2]+all[len(all)/2])/2, "s/"+name)
	}
	b.ReportMetric(0, "ns/op")
}

// benchmarkClones measures in new clones with an empty build cache. The modules are already downloaded.
func benchmarkClones(b *testing.B, measure func(clone string, env []string) time.Duration) {
	seconds := map[string][]float64{}
	for b.Loop() {
		for commit := range strings.SplitSeq(*waitingCommits, ",") {
			clone := b.TempDir()
			timeScript(b, ".", `git clone -qsn . "$CLONE"; git -C "$CLONE" checkout -q "$(git rev-parse "$REVISION")"`, "CLONE="+clone, "REVISION="+commit)
			inventory, _ := onThisHost(3)
			env := append(strings.Fields(inventory), "GOCACHE="+b.TempDir(), "GOFLAGS=")
			seconds[commit] = append(seconds[commit], measure(clone, env).Seconds())
		}
	}
	reportMedians(b, seconds)
}

// BenchmarkFirstDemo is the time from make demo to the start of its first load.
func BenchmarkFirstDemo(b *testing.B) {
	benchmarkClones(b, func(clone string, env []string) time.Duration {
		began := time.Now()
		timeScript(b, clone, "make demo WARMUP=0 MEASURE=0.2s", env...)
		files, _ := filepath.Glob(filepath.Join(clone, "results/hashiraft/*-closed-100.json"))
		if len(files) != 1 {
			b.Fatalf("the closed loop has the records %v", files)
		}
		run, err := record.Read(files[0])
		if err != nil {
			b.Fatal(err)
		}
		return run.Started.Sub(began)
	})
}

func BenchmarkFirstInstall(b *testing.B) {
	benchmarkClones(b, func(clone string, env []string) time.Duration {
		return timeScript(b, clone, "make install PREFIX="+b.TempDir(), env...)
	})
}

// BenchmarkUnchangedCheckout interleaves each way to give a command in this checkout with the installed program.
func BenchmarkUnchangedCheckout(b *testing.B) {
	prefix, work, results := *waitingPrefix, b.TempDir(), b.TempDir()
	if prefix == "" {
		prefix = b.TempDir()
		timeScript(b, ".", "make install PREFIX="+prefix)
	}
	inventory, _ := onThisHost(3)
	for _, setting := range strings.Fields(inventory) {
		name, value, _ := strings.Cut(setting, "=")
		b.Setenv(name, value)
	}
	load := map[string]string{"WARMUP": "0", "MEASURE": "0.1s", "THREADS": "1", "LEADER": "0", "OUT": results}
	// The load's options are in the environment, because build would refuse them.
	for name, value := range load {
		b.Setenv(name, value)
	}
	for _, line := range []string{"hashiraft build", "nats build", "hashiraft client", "hashiraft up client stop"} {
		product, commands, _ := strings.Cut(line, " ")
		ways := map[string]func() time.Duration{
			"installed":    func() time.Duration { return timeScript(b, work, prefix+"/bin/raftrig "+line) },
			"bin-raftrig":  func() time.Duration { return timeScript(b, ".", "bin/raftrig "+line) },
			"make-product": func() time.Duration { return timeScript(b, product, "make "+commands) },
			"make-root": func() time.Duration {
				return timeScript(b, ".", "make "+product+"."+strings.ReplaceAll(commands, " ", " "+product+"."))
			},
		}
		if commands == "client" {
			ways["rig.Run"] = func() time.Duration {
				began := time.Now()
				if _, err := rig.Run(b.Context(), rig.Config{Product: product, Options: load}); err != nil {
					b.Fatal(err)
				}
				return time.Since(began)
			}
		}
		b.Run(line, func(b *testing.B) {
			timeScript(b, product, "make build")
			timeScript(b, work, prefix+"/bin/raftrig "+product+" build")
			seconds := map[string][]float64{}
			for b.Loop() {
				for name, measure := range ways {
					seconds[name] = append(seconds[name], measure().Seconds())
				}
			}
			reportMedians(b, seconds)
		})
	}
}
