package commands

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/HdrHistogram/hdrhistogram-go"

	runreport "raftrig/internal/report/summary"
	"raftrig/internal/study"
	"raftrig/record"
	"raftrig/sweep/ladder"
)

// withOwnPercentiles gives a run an SLO with an exact, an upper-bound, a lower-bound and a withheld percentile.
func withOwnPercentiles(_ study.Job, run *record.Run) {
	kind := func(us, unserved int64) record.Kind {
		h := hdrhistogram.New(1, 1e9, 3)
		_ = h.RecordValues(us*1000, 4000) // it is within the range
		return record.Kind{OK: 4000, Unserved: unserved, Latency: record.NewDistribution(h, us*1000, unserved, 9e6)}
	}
	run.Knobs.Reads, run.Kinds = 0.5, map[string]record.Kind{"reads": kind(200, 100), "writes": kind(700, 0)}
	run.Kinds["writes"].Latency.Percentiles[5].AtMost = true // p99.9
	run.SLO = &record.Objective{SLO: "write.p95<1s,write.p99.5<1s,read.p98<1s,write.p99.95<1s", Met: true}
}

func TestPercentilesOfTheSLO(t *testing.T) {
	l := newLab(t)
	var run *record.Run
	l.running, l.edit = true, func(job study.Job, r *record.Run) { withOwnPercentiles(job, r); run = r }
	l.raftrig("client slow REPEATS=2 MODE=closed").expect(0, `^write.p95 of the SLO: median 700 us \(700 us..700 us\)$`,
		"^write.p99.5 of the SLO: median <=700 us", "^read.p98 of the SLO: median >=9.00 ms", "^write.p99.95 of the SLO: - ")

	var full, short strings.Builder
	if runreport.Summary(&full, run) != nil || runreport.ShortSummary(&short, run) != nil {
		t.Fatal("no summary")
	}
	for _, text := range []string{full.String(), short.String()} {
		outcome{t, 0, text, ""}.expect(0, `^    measured: write.p95 700 us, write.p99.5 <= 700 us, read.p98 >= 9(.00)? ms, write.p99.95 -$`)
	}

	appended := func(name string, row ladder.Row) string {
		if err := ladder.Append(l.path(name), row); err != nil {
			t.Fatal(err)
		}
		text, _ := os.ReadFile(l.path(name))
		return string(text)
	}
	const cells = ",write.p95; write.p99.5; read.p98; write.p99.95,700; 700; 9000;,write.p99.5 at most; read.p98 at least,,,"
	text := appended("new.csv", ladder.FromRun(run))
	outcome{t, 0, text, ""}.expect(0, ",client_cpu_us,slo_percentile,slo_us,slo_bounds,served_p50_us,served_p99_us,slo_confounder$", cells+"$")
	if read, err := ladder.ReadCSV(l.path("new.csv")); err != nil || appended("again.csv", read.Rows[0]) != text {
		t.Errorf("the row changes when it is read and written again: %v", err)
	}
	// The file of a sweep that an earlier release began keeps its columns.
	old := regexp.MustCompile(",slo_percentile.*|"+cells).ReplaceAllString(text, "")
	l.write("old.csv", old)
	if _, row, _ := strings.Cut(old, "\n"); appended("old.csv", ladder.FromRun(run)) != old+row {
		t.Error("the row does not fit the older file")
	}
}
