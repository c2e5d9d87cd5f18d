package commands

import (
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/HdrHistogram/hdrhistogram-go"

	"raftrig/internal/report"
	"raftrig/internal/study"
	"raftrig/internal/study/pagedata"
	"raftrig/record"
)

// furtherCase is a command, and the pattern of a further figure's name and value in its text.
type furtherCase struct {
	lab        func(*testing.T) *lab
	line, text string
	// chart is set if the command writes one.
	chart bool
}

// withTail gives the lab's runs a p50 of 500 us, a p95 of 600 us and a p99 of 617 us, and an SLO if they have none.
func withTail(l *lab, slo string) *lab {
	edit := l.edit
	l.edit = func(job study.Job, run *record.Run) {
		if edit != nil {
			edit(job, run)
		}
		h := hdrhistogram.New(1, 1e9, 3)
		for us, percent := range map[int64]int64{500: 90, 600: 7, 617: 3} {
			_ = h.RecordValues(us*1000, run.Latency.Count*percent/100) // it is within the range
		}
		run.Latency = record.NewDistribution(h, 617e3, 0, 0)
		if run.SLO == nil && slo != "" {
			run.SLO = &record.Objective{SLO: slo, Met: true}
		}
	}
	return l
}

func runningLab(t *testing.T) *lab {
	l := newLab(t)
	l.running = true
	return l
}

// expectFurther looks for a figure in every output of a command. Its charts must have it if it is a latency.
func expectFurther(t *testing.T, c furtherCase, slo, heading, inJSON string, latency bool) {
	name := regexp.QuoteMeta(heading)
	withTail(c.lab(t), slo).raftrig(c.line+" FORMAT=md").expect(0, name)
	withTail(c.lab(t), slo).raftrig(c.line+" FORMAT=json").expect(0, inJSON)
	l := withTail(c.lab(t), slo)
	l.raftrig(c.line+" FORMAT=text").expect(0, c.text)

	r, err := report.Open(t.Context(), []string{l.path("results")}, report.Options{Features: pagedata.Features{}})
	if err != nil || r.Write(l.path("page.html")) != nil {
		t.Fatal("no page: ", err)
	}
	page, err := os.ReadFile(l.path("page.html"))
	if !regexp.MustCompile(`<(t[hd]|p|li)\b[^>]*>[^<]*` + name).Match(page) {
		t.Errorf("got a page without %s in a table or a note (%v), want one with it", heading, err)
	}
	if !c.chart || !latency {
		return
	}
	charts, _ := filepath.Glob(l.path("results/*/*.svg"))
	nested, _ := filepath.Glob(l.path("results/*/*/*.svg"))
	if charts = append(charts, nested...); len(charts) != 1 {
		t.Fatalf("got the charts %q, want one", charts)
	}
	if svg, err := os.ReadFile(charts[0]); !regexp.MustCompile(name).Match(svg) {
		t.Errorf("got a chart without %s (%v), want one with it", heading, err)
	}
}

// The percentiles of an SLO are further figures, so this is the path of any other.
func TestFurtherFigureIsInEveryOutput(t *testing.T) {
	const slo = "p99<9ms,p95<9ms"
	for _, c := range []furtherCase{
		{runningLab, "client slow REPEATS=2 MODE=closed", `^p95 of the SLO: median 600 us`, false},
		{runningLab, "sweep slow RATES=500,800", `median p95.*\n.* 600 us `, true},
		{runningLab, "edge fast SLO=" + slo, `median p95.*\n.* 600 us `, false},
		{newLab, "compare PRODUCTS=slow,fast RATE=500", ` p95 .*\n.* 600 us / 600 us `, false},
		{newLab, "compare PRODUCTS=slow,fast RATES=500,800", `0.5 / 0.617 / 0.6\b`, true},
		{groupsLab, "compare PRODUCTS=fast RATE=500 ONLY=active RAFT_GROUPS=1,16", ` p95\b.*\n.* 600 us`, true},
		{newLab, "choose PRODUCTS=slow ONLY=rate SLO=" + slo, ` p95 at half .*\n.* 600 us `, false},
		{sizingLab, "choose PRODUCTS=fast RATE=400 ONLY=healthy SLO=" + slo, `write.p95 ms .*\n.* 0.6 met`, true},
		{newLab, "ab slow B=stock PAIRS=7", `^not tested.*\np95 +600 us +600 us$`, false},
		{newLab, tuneClosed + "MODE=closed", `^p95, us +600 +600 `, false},
	} {
		t.Run(c.line, func(t *testing.T) {
			expectFurther(t, c, slo, "p95", `p95_us": \{\s+"value": 600|"name": "p95, us",\s+"start": 600|"percentile": 95,[^}]*"us": 600`, true)
		})
	}
}
