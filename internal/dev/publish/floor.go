package publish

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"raftrig/internal/analysis/figures"
	"raftrig/internal/emulation/conditions"
	"raftrig/internal/report/chart"
	"raftrig/internal/results"
	"raftrig/record"
)

// floorPreset is the conditions of the published chart.
const floorPreset = "cross-region"

// floorBars returns how far each library's median is above the floor, in microseconds, nearest first.
func (d distances) floorBars() (bars []chart.Bar) {
	for _, product := range slices.Sorted(maps.Keys(d)) {
		if v := d[product][floorPreset].P50(); v.FloorUS > 0 && d.described(product).Frontend() == record.Common {
			text := fmt.Sprintf("%+.1f ms", (v.Median()-v.FloorUS)/1e3)
			if v.Bound == results.AtMost {
				text = "≤ " + text
			}
			bars = append(bars, chart.Bar{Label: product, Text: text, Value: v.Median() - v.FloorUS, Low: v.Low() - v.FloorUS, High: v.High() - v.FloorUS})
		}
	}
	slices.SortStableFunc(bars, func(a, b chart.Bar) int { return cmp.Compare(a.Value, b.Value) })
	return bars
}

// floorChart draws that chart, if any library has a VALID run for it.
func (f files) floorChart(path string, d distances) {
	bars := d.floorBars()
	if bars == nil {
		return
	}
	p := conditions.Presets[slices.Index(conditions.PresetNames(), floorPreset)]
	caption := fmt.Sprintf(
		"Median latency at %s writes/s above the floor of %d ms: one round trip of %d ms and one sync of %d ms. The lines are the ranges of the runs. The releases are ",
		figures.Rate(float64(d.rates()[0])), (p.RTT + p.Sync).Milliseconds(), p.RTT.Milliseconds(), p.Sync.Milliseconds())
	caption += strings.Join(results.Map(bars, func(b chart.Bar) string { return d.release(b.Label) }), ", ") + "."
	f[path] = chart.Bars("What each Raft library adds to a write", caption, bars)
}
