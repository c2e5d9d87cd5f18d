package report

import (
	"strings"
	"testing"

	"raftrig/record"
)

func TestPagesShowTheDiagnosis(t *testing.T) {
	const markup = "<img src=x>"
	r := syntheticRun("etcd", 1200, 1000, 2)
	r.Diagnosis = &record.Diagnosis{AdviceRevision: 1, Causes: []record.Cause{{Name: "pauses", Summary: "found " + markup, Advice: "change " + markup}}}
	r.Readers = []record.Reader{{Node: 2, Served: 5000, Latency: &r.Service}}
	r.Sizes = []record.SizeLatency{{Bytes: 4096, Latency: r.Latency}}
	r.Operations = []record.Operation{{Name: "watch", Missing: 7, Latency: r.Service}, {Name: markup}}
	r.Proof.Staleness = &record.Staleness{Reads: 6000, Age: r.Lag}
	r.Latency.Beyond = max(1, r.Latency.Beyond)
	older := syntheticRun("etcd", 500, 1000, 1)
	older.Diagnosis = &record.Diagnosis{Causes: []record.Cause{{Name: markup}}}
	dir := t.TempDir()
	writeRuns(t, dir, r, older, syntheticRun("etcd", 400, 1000, 0))
	report := build(t, dir)
	own, err := execute("run page", viewOf(report.Runs[0]))
	if err != nil {
		t.Fatal(err)
	}
	for i, page := range []string{html(t, report), string(own)} {
		for _, want := range []string{"found &lt;img", "change &lt;img", "served requests only</dt><dd>p50 ", "reads from node 2</dt><dd>" + tailText(r.Service),
			"watch latency</dt><dd>" + tailText(r.Service) + "; no event for 7 ",
			"writes of 4096\u00a0B</dt><dd>p50 ", "5000 of 6000 checked", "age of stale reads</dt><dd>" + tailText(r.Lag)} {
			if !strings.Contains(page, want) {
				t.Errorf("page %d lacks %q", i, want)
			}
		}
		if strings.Contains(page, markup) || strings.Contains(page, "lower RATE") {
			t.Errorf("page %d has a record's markup, or advice against its cause", i)
		}
	}
}
