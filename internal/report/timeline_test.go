package report

import (
	"slices"
	"strings"
	"testing"

	"raftrig/record"
)

// outage is a run of 30 s whose leader is killed at 20.05 s, and nobody is served until 22.
func outage() *record.Run {
	run := &record.Run{Product: "a<b", Knobs: record.Knobs{Mode: "open", Rate: 100, WarmupS: 10}}
	run.Cluster.Nodes = make([]record.Node, 3)
	for i := range 32 {
		s := record.Second{Second: i, Phase: "measure", Offered: 100, OK: 100, P50US: 500, P99US: 900}
		switch {
		case i < 10:
			s.Phase, s.P50US, s.P99US = "warmup", 0, 0
		case i == 20, i == 21:
			s.OK, s.Dropped, s.P50US, s.P99US = 0, 100, 0, 0
		case i >= 30:
			s = record.Second{Second: i, Phase: "drain"}
		}
		run.Series = append(run.Series, s)
	}
	run.Faults = []record.Fault{{Line: "calm kill leader for 5s", Nodes: []int{2}, BegunAtS: [2]float64{20.05, 20.1}, UndoneAtS: &[2]float64{25, 25.2}}}
	run.Events = []record.Event{{AtS: 22.01, Kind: record.Leads, Node: 3, Term: 4}, {AtS: 29.5, Kind: record.Snapshot, Node: 1}, {AtS: 29.9, Kind: record.Leads, Node: 9}}
	return run
}

func TestTimeline(t *testing.T) {
	run := outage()
	m := Timeline(run, true) // there are no tenths
	if len(m) != 30 {
		t.Fatalf("%d moments, want the 30 s in which something happened", len(m))
	}
	for at, want := range map[int]string{20: "fault 1 begins: kill leader for 5s (node 2)", 22: "node 3 leads, term 4", 25: "fault 1 ends"} {
		if !slices.Equal(m[at].Marks, []string{want}) {
			t.Errorf("second %d: %q, want %q", at, m[at].Marks, want)
		}
	}
	if m[20].Errors != 100 || m[20].Answered != 0 || m[19].Answered != 100 {
		t.Errorf("%+v", m[19:21])
	}
	run.Tenths = make([]record.Tenth, 320)
	run.Tenths[221] = record.Tenth{OK: 7, Errors: 1, P50US: 3}
	m = Timeline(run, true)
	if len(m) != 300 || m[221].Answered != 70 || m[221].Errors != 10 || m[221].AtS != 22.1 || len(m[220].Marks) != 1 || len(m[200].Marks) != 1 {
		t.Errorf("%d tenths, %+v", len(m), m[199:222])
	}
}

// Where nobody is served the lines of the latency have a gap, and that of the answers is at
// the bottom.
func TestTimelinePicture(t *testing.T) {
	run := outage()
	picture := string(TimelineSVG(run))
	var gaps, zero int
	for _, path := range strings.Split(picture, "<path ")[1:] {
		path, _, _ := strings.Cut(path, "/>")
		if strings.Contains(path, `stroke-linecap="round"`) && strings.Count(path, "M") == 2 {
			gaps++
		}
	}
	c := timelineChart(run, true)
	for _, p := range c.Panels[0].Curves[1].Points {
		if p.Y == 0 && p.Plotted(false) {
			zero++
		}
	}
	if gaps != 2 || zero != 2 {
		t.Errorf("%d lines with a gap, want p50 and p99; %d seconds at the bottom, want 2", gaps, zero)
	}
	for _, want := range []string{"a&lt;b at 100/s", ">kill leader for 5s (node 2)</text>", "12.0 s: node 3 leads, term 4"} {
		if !strings.Contains(picture, want) {
			t.Errorf("no %q", want)
		}
	}
	if strings.Contains(picture, "node 9") || strings.Contains(picture, "NaN") {
		t.Error("a node that is not there, or NaN")
	}
	// A second alone between two without answers is a dot.
	run.Series[20].P50US = 0
	run.Series[21].OK, run.Series[21].Dropped = 100, 0
	run.Series[21].P50US, run.Series[22].P50US = 700, 0
	if !strings.Contains(string(TimelineSVG(run)), "h0") {
		t.Error("a point alone is not seen")
	}
	TimelineSVG(&record.Run{}) // of a run that ended before its first second
}

func TestTimelineWithholdsPercentiles(t *testing.T) {
	for name, c := range map[string]struct {
		second   record.Second
		burst    int
		requests int64
		p50, p99 float64
	}{
		"healthy":                {record.Second{OK: 997, InFlight: 3}, 1, 5000, 500, 3500},
		"a burst under way":      {record.Second{OK: 700, InFlight: 300}, 300, 5000, 500, 3500},
		"stalled":                {record.Second{OK: 9, InFlight: 991}, 1, 5000, 0, 0},
		"stalled near its end":   {record.Second{OK: 900, InFlight: 100}, 1, 5000, 500, 0},
		"one in a hundred fails": {record.Second{OK: 990, Failed: 10}, 1, 5000, 500, 3500},
		"more fail":              {record.Second{OK: 989, Failed: 4, Lost: 4, Dropped: 3}, 1, 5000, 500, 0},
		"a short run":            {record.Second{OK: 999}, 1, 999, 500, 0},
	} {
		c.second.Offered, c.second.P50US, c.second.P99US = 1000, 500, 3500
		run := &record.Run{Knobs: record.Knobs{Burst: c.burst}, Series: []record.Second{c.second}}
		run.Latency = record.Distribution{Count: c.requests, Percentiles: []record.Percentile{{Rank: 50}, {Rank: 99}}}
		if m := Timeline(run, false)[0]; m.P50US != c.p50 || m.P99US != c.p99 {
			t.Errorf("%s: %+v", name, m)
		}
	}
	run := &record.Run{Series: []record.Second{{Offered: 1000}}, Tenths: []record.Tenth{
		{OK: 90, P99US: 900}, {OK: 9, P99US: 800}, {}, {OK: 300, Errors: 50, P99US: 2e5}, {OK: 50, Errors: 50, P99US: 700},
	}}
	for i, want := range []float64{900, 0, 0, 2e5, 0} {
		if m := Timeline(run, true)[i]; m.P99US != want {
			t.Errorf("tenth %d: %+v", i, m)
		}
	}
}
