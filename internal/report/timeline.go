package report

import (
	"cmp"
	"encoding/json"
	"fmt"
	"html/template"
	"math"
	"slices"
	"strings"

	"raftrig/internal/report/chart"
	runreport "raftrig/internal/report/summary"
	"raftrig/internal/results"
	"raftrig/internal/text/listing"
	"raftrig/record"
)

// Moment is what happened in a stretch of a run that begins at AtS.
type Moment struct {
	AtS   float64 `json:"at_s"`
	Phase string  `json:"phase"`
	// Offered, Answered and Errors are requests a second. Errors failed, were dropped, or
	// stayed without an answer.
	Offered  float64 `json:"offered"`
	Answered float64 `json:"answered"`
	Errors   float64 `json:"errors"`
	// P50US and P99US of the acknowledged requests. One is 0 if it falls among the failed or
	// overdue requests and shows no spike, or if the whole run has too few requests for it.
	P50US float64 `json:"p50_us"`
	P99US float64 `json:"p99_us"`
	// Marks are what was done to the cluster, and what it did to itself.
	Marks []string `json:"marks,omitempty"`
}

// MarshalJSON writes null for an unknown percentile.
func (m Moment) MarshalJSON() ([]byte, error) {
	type plain Moment
	return json.Marshal(struct {
		plain
		P50US results.Optional `json:"p50_us"`
		P99US results.Optional `json:"p99_us"`
	}{plain(m), results.Optional(m.P50US), results.Optional(m.P99US)})
}

// tenthsBelow is up to which length in seconds a picture has room for tenths of them.
const tenthsBelow = 90

// Timeline of a run, by seconds; by their tenths where the record has them and fine is
// asked for.
func Timeline(run *record.Run, fine bool) []Moment {
	seconds := run.Series
	for n := len(seconds); n > 0 && seconds[n-1].Phase == "drain" && seconds[n-1].OK+seconds[n-1].Failed+seconds[n-1].Lost == 0; n-- {
		seconds = seconds[:n-1]
	}
	var moments []Moment
	for _, s := range seconds {
		s = results.ShownSecond(s, run.Knobs.Burst)
		moments = append(moments, Moment{
			AtS: float64(s.Second), Phase: s.Phase, Offered: float64(s.Offered), Answered: float64(s.OK),
			Errors: float64(s.Failed + s.Lost + s.Dropped), P50US: s.P50US, P99US: s.P99US,
		})
	}
	if fine && len(run.Tenths) > 0 {
		moments = nil
		for i := range min(len(run.Tenths), 10*len(seconds)) {
			s, t := seconds[i/10], results.ShownTenth(run, i)
			moments = append(moments, Moment{
				AtS: float64(i) / 10, Phase: s.Phase, Offered: float64(s.Offered), Answered: 10 * float64(t.OK),
				Errors: 10 * float64(t.Errors), P50US: t.P50US, P99US: t.P99US,
			})
		}
	}
	for i := range moments {
		if results.Withheld(run.Latency, 50) {
			moments[i].P50US = 0
		}
		if results.Withheld(run.Latency, 99) {
			moments[i].P99US = 0
		}
	}
	mark := func(at float64, text string) {
		i, found := slices.BinarySearchFunc(moments, at, func(m Moment, at float64) int { return cmp.Compare(m.AtS, at) })
		if !found {
			i--
		}
		if i >= 0 {
			moments[i].Marks = append(moments[i].Marks, text)
		}
	}
	for i, f := range run.Faults {
		mark(f.BegunAtS[0], fmt.Sprintf("fault %d begins: %s", i+1, faultText(f)))
		if f.UndoneAtS != nil {
			mark(f.UndoneAtS[0], fmt.Sprintf("fault %d ends", i+1))
		}
	}
	for _, s := range run.Spikes {
		mark(s.AtS, fmt.Sprintf("spike to %d/s begins", s.Rate))
		mark(s.AtS+s.ForS, "spike ends")
		if s.RecoveredS != nil {
			mark(s.AtS+s.ForS+*s.RecoveredS, "latency is back to normal")
		}
	}
	for _, e := range run.Events {
		mark(e.AtS, e.String())
	}
	return moments
}

// faultText has the fault and whom it was done to.
func faultText(f record.Fault) string {
	text := f.Event()
	if len(f.Nodes) > 0 {
		text += " (node " + listing.Join(f.Nodes, ", ") + ")"
	}
	if catchUp := runreport.CatchUp(f); f.Membership != nil {
		text = f.Name() + ": " + catchUp
	} else if catchUp != "" {
		text += ": " + catchUp
	}
	if f.Err != "" {
		text += ": " + f.Err
	} else if f.ElectedS != nil {
		text += fmt.Sprintf(": outage %.2f s, elected after %.2f s", f.OutageS, *f.ElectedS)
	}
	for _, n := range f.Unrecovered {
		if f.Membership != nil {
			text += "; FAILED: " + n.Reason
		} else {
			text += fmt.Sprintf("; FAILED: node %d did not return to service", n.Node)
		}
	}
	return text
}

// TimelineSVG is the picture of a run over its time: rate, latency, what the nodes did,
// and the faults as areas behind them.
// A ramp's latency against rate is drawn above it.
func TimelineSVG(run *record.Run) []byte {
	if len(run.Ramp) > 0 {
		return chart.Stack(rampChart(run), timelineChart(run, true))
	}
	return timelineChart(run, true).File()
}

// timelineHTML has less detail where there is less room.
func timelineHTML(run *record.Run) template.HTML {
	return timelineChart(run, true).Inline("wide", chart.Wide) + timelineChart(run, false).Inline("narrow", chart.Narrow)
}

// nodeEvents have marks in the picture, the others are in the table alone.
var nodeEvents = []struct {
	kind         record.EventKind
	name, colour string
	marker       int
	above        float64 // the node's line, in lines
}{
	{record.Leads, "leader", "ink", 1, 0},
	{record.Down, "down", "bad", 4, 0},
	{record.Up, "up again", "ink", 3, 0},
	{record.Snapshot, "snapshot", "muted", 2, 0.22},
	{record.Member, "membership", "ink", 2, 0},
	{record.LogCut, "log compacted", "muted", 5, -0.22},
}

func timelineChart(run *record.Run, fine bool) chart.Chart {
	moments := Timeline(run, fine && len(run.Series) <= tenthsBelow)
	colour, _ := chart.Look(run.Product)
	step := 1.0
	if len(moments) > 1 {
		step = moments[1].AtS - moments[0].AtS
	}
	var most float64
	over := func(name, look, colour string, of func(Moment) float64) chart.Curve {
		c := chart.Curve{Name: name, Look: look, Colour: colour}
		for _, m := range moments {
			c.Points = append(c.Points, chart.Point{X: m.AtS + step/2, Y: of(m)})
		}
		return c
	}
	// No answer, no latency: the line has a gap there.
	latency := func(us float64) float64 {
		if us == 0 {
			return math.NaN()
		}
		return us
	}
	for _, m := range moments {
		most = max(most, m.Offered, m.Answered, m.Errors)
	}
	if run.Knobs.Rate > 0 {
		// What waited ends at once, and would press all else to the bottom.
		most = min(most, 2.5*float64(run.PeakRate()))
	}
	end := 1.0
	if n := len(moments); n > 0 {
		end = moments[n-1].AtS + step
	}
	c := chart.Chart{
		Title: cmp.Or(run.Cluster.Versions[run.Product], run.Product) + " at " + strings.Join(append([]string{loadText(run)}, run.Variations()...), ", ") + ", over time",
		X:     timeAxis(run.Knobs.WarmupS, end), Caption: latencyGaps(run, moments),
		Panels: []chart.Panel{
			{Title: "requests/s", Height: 150, Y: chart.Scale{Max: 1.08 * max(most, 1)}, Format: chart.FormatRate, Curves: []chart.Curve{
				over("offered", "limit", "ink", func(m Moment) float64 { return m.Offered }),
				over("answered", "fine", colour, func(m Moment) float64 { return m.Answered }),
				over("errors", "fine", "bad", func(m Moment) float64 { return m.Errors }),
			}},
			{Title: "latency (log)", Height: 190, Format: chart.TickUS, Curves: []chart.Curve{
				over("p99", "fine light", colour, func(m Moment) float64 { return latency(m.P99US) }),
				over("p50", "fine", colour, func(m Moment) float64 { return latency(m.P50US) }),
			}},
		},
		Desc: fmt.Sprintf("%d faults and %d events in %.0f s.", len(run.Faults), len(run.Events), end),
	}
	if w := run.Knobs.WarmupS; w > 0 {
		c.Spans = append(c.Spans, chart.Span{To: min(w, end), Colour: "muted"})
		c.Panels[0].Curves = append(c.Panels[0].Curves, chart.Curve{Name: "warm-up", Look: "area", Colour: "muted"})
	}
	for i, f := range run.Faults {
		if f.Err != "" {
			continue
		}
		s := chart.Span{From: f.BegunAtS[0], To: f.BegunAtS[1], Colour: "bad", Label: fmt.Sprint(i + 1), Note: faultText(f)}
		if f.UndoneAtS != nil {
			s.To = f.UndoneAtS[1]
		}
		c.Spans = append(c.Spans, s)
	}
	for _, s := range run.Spikes {
		if s.AtS < end {
			c.Spans = append(c.Spans, chart.Span{From: s.AtS, To: min(s.AtS+s.ForS, end), Colour: colour, Label: "spike"})
		}
	}
	if p := nodePanel(run); len(p.Curves) > 0 {
		c.Panels = append(c.Panels, p)
	}
	return c
}

// timeAxis is labeled with the clock of the diagnosis and of fault scripts, which starts with the measured window.
func timeAxis(warmup, end float64) chart.Axis {
	x := chart.Axis{Scale: chart.Scale{Max: end}, Title: "time since the first request", Format: func(s float64) string { return digits(s-warmup, 3) + " s" }}
	if !(warmup > 0 && warmup < end) {
		warmup = 0
		return x
	}
	x.Title = fmt.Sprintf("time since the warm-up of %s s ended", digits(warmup, 1))
	x.Marks = results.Map(chart.Scale{Min: -warmup, Max: end - warmup}.Ticks(10), func(s float64) float64 { return s + warmup })
	return x
}

// latencyGaps says why a timeline lacks a percentile, or a part of one.
func latencyGaps(run *record.Run, moments []Moment) (reasons []string) {
	shown := func(m Moment) float64 { return m.P99US }
	if results.Withheld(run.Latency, 50) {
		return []string{"The run has too few requests for a percentile."}
	} else if results.Withheld(run.Latency, 99) {
		reasons, shown = []string{"The run has too few requests for a p99."}, func(m Moment) float64 { return m.P50US }
	}
	if slices.ContainsFunc(moments, func(m Moment) bool { return shown(m) == 0 && m.Phase != "drain" }) {
		reasons = append(reasons, "A latency line has a gap where nothing was answered, or where its percentile fell among the requests that failed, were dropped or were overdue.")
	}
	return reasons
}

// nodePanel has a row for each node, with a mark for what happened to it.
func nodePanel(run *record.Run) chart.Panel {
	n := 0
	for _, node := range run.Cluster.All() {
		n = max(n+1, node.ID)
	}
	p := chart.Panel{Title: "nodes", Height: 26 * float64(n), Y: chart.Scale{Min: 0.5, Max: float64(n) + 0.5}, Format: func(v float64) string { return fmt.Sprintf("node %.0f", v) }}
	for i := range n {
		p.Marks = append(p.Marks, float64(i+1))
	}
	for _, k := range nodeEvents {
		c := chart.Curve{Name: k.name, Colour: k.colour, Marker: k.marker}
		for _, e := range run.Events {
			if e.Kind == k.kind && e.Node > 0 && e.Node <= n {
				c.Points = append(c.Points, chart.Point{X: e.AtS, Y: float64(e.Node) + k.above, Tip: fmt.Sprintf("%.1f s: %s", e.AtS-run.Knobs.WarmupS, e)})
			}
		}
		if len(c.Points) > 0 {
			p.Curves = append(p.Curves, c)
		}
	}
	return p
}

func loadText(run *record.Run) string {
	if run.Knobs.Mode == record.ClosedLoop {
		return fmt.Sprintf("%d outstanding", run.Knobs.Threads)
	}
	if to := run.Knobs.RampTo; to > 0 {
		return chart.FormatRate(float64(run.Knobs.Rate)) + " to " + chart.FormatRate(float64(to)) + "/s"
	}
	return chart.FormatRate(float64(run.Knobs.Rate)) + "/s"
}
