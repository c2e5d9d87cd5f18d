package libraries

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"raftrig/record"
)

// warmRun makes a run on fresh JVMs with their shipped options. Each node must have been warm, and
// must have paid APPLY for all of the window's writes.
func (l library) warmRun(apply time.Duration) *record.Run {
	l.t.Helper()
	out, err := l.make("up", "client", "stop", "JAVA_OPTS=auto", "APPLY="+record.ApplyText(apply), "MODE=open", "RATE=40", "WARM_JIT=1", "WARMUP=2s", "MEASURE=5s")
	paths, _ := filepath.Glob(filepath.Join(l.root, "results", l.name, "2*.json"))
	if len(paths) != 1 || err != nil && !strings.Contains(out, "] Error 3") {
		l.t.Fatalf("%d records, %v\n%s", len(paths), err, out)
	}
	run, err := record.Read(paths[0])
	if err != nil {
		l.t.Fatal(err)
	}
	if run.JIT == nil || run.JIT.WarmupS == 0 || run.Cold() != "" || run.Proof.State != record.Held || run.Measured.OK == 0 {
		l.t.Fatalf("%+v\n%s", run.JIT, out)
	}
	for _, n := range run.Cluster.Nodes {
		// A node's counters are read a moment after the window's ends.
		if paid := n.Apply; apply > 0 && (float64(paid.Writes) < 0.9*float64(run.Measured.OK) || paid.CPUS < float64(paid.Writes)*apply.Seconds()) {
			l.t.Errorf("node %d has paid %+v for %d writes of %v\n%s", n.ID, paid, run.Measured.OK, apply, out)
		}
	}
	return run
}

const largeApply = 10 * time.Millisecond

// The JIT warm-up's writes are spared most of APPLY, and the measured ones nothing.
func TestWindowPaysApplyAfterTheWarmup(t *testing.T) {
	each(t, func(t *testing.T, name string) {
		l := open(t, name)
		if _, err := os.Stat(filepath.Join("../..", name, "server/pom.xml")); err != nil {
			t.Skip("it runs on no JVM")
		}
		l.warmRun(largeApply)
	})
}

// BenchmarkJITWarmup reports the length of SOFAJRaft's JIT warm-up, and how much of the window a compiler was busy.
func BenchmarkJITWarmup(b *testing.B) {
	for _, apply := range []time.Duration{0, largeApply} {
		b.Run("APPLY="+record.ApplyText(apply), func(b *testing.B) {
			for b.Loop() {
				jit := open(b, "jraft").warmRun(apply).JIT
				b.ReportMetric(jit.WarmupS, "warmup-s")
				b.ReportMetric(100*jit.BusyShare, "compiling-%")
			}
		})
	}
}
