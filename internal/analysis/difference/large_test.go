package difference

import (
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
)

// interleaved writes n runs of each side, at two rates. B's latencies are 10% higher.
func interleaved(t *testing.T, n int) (paths [2]string, size int) {
	for i := range paths {
		text := []byte("product,mode,offered,achieved,p50_us,p99_us,dropped,measure_s,burst,topology,nodes,host,started\n")
		for j := range n {
			rate := 20_000 - j%2*10_000
			text = fmt.Appendf(text, "store,open,%d,%d,%d,%d,0,30,10,multi_az,3,machine=a,2026-01-31T12:00:00.%09dZ\n", rate, rate, 600+60*i, 900+90*i, 2*j+i)
		}
		paths[i], size = filepath.Join(t.TempDir(), "runs.csv"), size+len(text)
		if err := os.WriteFile(paths[i], text, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	return paths, size
}

// raceDetector distorts allocations, so the suite repeats that test without it.
var raceDetector bool

func TestLargeSetsAllocation(t *testing.T) {
	paths, size := interleaved(t, maxTestedRuns/2+2)
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	report, err := Files(paths[0], paths[1], nil, false)
	runtime.ReadMemStats(&after)
	if n := after.TotalAlloc - before.TotalAlloc; err != nil || !raceDetector && n > 10*uint64(size) {
		t.Fatalf("%v; allocated %d bytes for %d", err, n, size)
	}
	got := fmt.Sprint(report.Medians.Print(), report.Notes)
	for _, want := range []string{"[10k p50 600 us 600 us..600 us 660 us 660 us..660 us +10.0 %]", "[20k achieved /s 20000 ", "no verdict"} {
		if !strings.Contains(got, want) || len(report.Medians.Print()) != 7 {
			t.Errorf("no %q in %s", want, got)
		}
	}
}

// The null distribution of 1,100 pairs underflows.
func TestTooManyPairs(t *testing.T) {
	paths, _ := interleaved(t, 1100)
	report, err := Files(paths[0], paths[1], nil, false)
	if err != nil || !strings.Contains(fmt.Sprint(report.Notes), "1100 interleaved pairs: the test takes at most 1000") {
		t.Errorf("%v, %v", report, err)
	}
}
