package report

import (
	"cmp"
	"fmt"
	"html/template"
	"maps"
	"math"
	"slices"
	"strings"

	"raftrig/internal/analysis/figures"
	"raftrig/internal/report/chart"
	"raftrig/internal/results/rank"
	"raftrig/record"
	"raftrig/sweep/ladder"
)

// distance has the charts of boards that differ only in their round trip.
type distance struct {
	Caption string
	Classes []distanceClass
}

type distanceClass struct {
	rank.Class
	Charts []template.HTML
}

// half is the width of two charts side by side.
const half = 540

// family returns all that the board must share with one at another round trip, or "" if it has
// no latency at a single emulated one. The charts are only for loads without reads.
func (b *board) family() string {
	c := b.runs[0].Rec.Conditions
	if c == nil || len(c.RTTUS) != 1 || b.p50 == nil || b.hasReads() {
		return ""
	}
	return fmt.Sprint(rank.Key(b.place, "topology"), b.runs[0].profile(), b.rate, besidesRTT(c), c.Zones, c.Model, c.Congestion, c.Disk != nil && c.Disk.Interleaved)
}

func besidesRTT(c *record.Conditions) []string {
	return slices.DeleteFunc(c.Options(), func(o string) bool { return strings.HasPrefix(o, "RTT=") })
}

// distances charts the boards' own entries, wherever there are at least two round trips.
func distances(boards []*board) (all []distance) {
	for _, family := range rank.GroupBy(boards, (*board).family) {
		if len(family) < 2 || family[0].family() == "" {
			continue
		}
		d := chartFamily(family)
		if d.Classes != nil {
			all = append(all, d)
		}
	}
	return all
}

// distancePoint is a product's median at one round trip.
type distancePoint struct {
	*entry
	product string
	class   rank.Class
	rttMS   float64
}

func chartFamily(family []*board) distance {
	var points []distancePoint
	for _, b := range family {
		ms := b.runs[0].Rec.Conditions.RTTUS[0] / 1e3
		for _, class := range b.Classes {
			for _, row := range class.Rows {
				if e := row.Entries[slices.Index(b.Columns, b.p50)]; e.FloorUS > 0 {
					points = append(points, distancePoint{e, row.Product, class.Class, ms})
				}
			}
		}
	}
	slices.SortFunc(points, func(a, b distancePoint) int {
		return cmp.Or(cmp.Compare(a.product, b.product), cmp.Compare(a.rttMS, b.rttMS))
	})
	first := family[0]
	_, host := placeText(first.place)
	words := []string{capital(first.runs[0].profile()) + " profile", "log " + first.place["durable"], first.place["nodes"] + " nodes"}
	if others := conditionsText(besidesRTT(first.runs[0].Rec.Conditions)); others != "" {
		words = append(words, others)
	}
	d := distance{Caption: strings.Join(words, ", ") + "; " + host}
	title := "p50 at " + ladder.FormatRate(first.rate.rate) + "/s"
	for _, points := range rank.Split(points, func(p distancePoint) rank.Class { return p.class }) {
		class := distanceClass{Class: points[0].class}
		for _, c := range []chart.Chart{distanceChart(title, points, false), distanceChart(title+", minus the floor", points, true)} {
			class.Charts = append(class.Charts, c.Inline("wide", half)+c.Inline("narrow", chart.Narrow))
		}
		d.Classes = append(d.Classes, class)
	}
	return d
}

// distanceChart has a curve per product, from points that are sorted by product and round trip.
// The floor is either drawn or subtracted, which separates curves that nearly coincide.
func distanceChart(title string, points []distancePoint, aboveFloor bool) chart.Chart {
	p := chart.Panel{Title: "latency", Height: 250, Format: func(us float64) string { return digits(us/1e3, 2) + "\u00a0ms" }}
	floors := map[float64]float64{}
	least, most := math.Inf(1), 0.0
	for i, at := range points {
		if i == 0 || at.product != points[i-1].product {
			colour, marker := chart.Look(at.product)
			p.Curves = append(p.Curves, chart.Curve{Name: at.product, Look: "solid", Colour: colour, Marker: marker})
		}
		floors[at.rttMS] = min(at.FloorUS, cmp.Or(floors[at.rttMS], at.FloorUS))
		base := 0.0
		if aboveFloor {
			base = at.FloorUS
		}
		// A median can be just below the floor, which is a mean. It is drawn at 0.
		y := max(0, at.Median()-base)
		least, most = min(least, y), max(most, y, at.FloorUS-base)
		c := &p.Curves[len(p.Curves)-1]
		c.Points = append(c.Points, chart.Point{
			X: at.rttMS, Y: y, Low: at.Low() - base, High: at.High() - base, Hollow: !at.IsExact(),
			Tip: fmt.Sprintf("%s at a round trip of %s ms: p50 %s (%s), floor %s ms", at.product, digits(at.rttMS, 3), at.Text(), at.Spread, figures.Milliseconds(at.FloorUS)),
		})
	}
	marks := slices.Sorted(maps.Keys(floors))
	if p.Y = (chart.Scale{Max: max(1, 1.08*most)}); aboveFloor && least > 0 {
		p.Title, p.Y = "latency above the floor (log)", chart.Scale{}
	} else if aboveFloor {
		p.Title = "latency above the floor"
	} else {
		floor := chart.Curve{Name: "floor", Look: "limit", Colour: "ink"}
		for _, ms := range marks {
			floor.Points = append(floor.Points, chart.Point{X: ms, Y: floors[ms]})
		}
		p.Curves = append(p.Curves, floor)
	}
	return chart.Chart{
		Title: title, Panels: []chart.Panel{p}, Gutter: true,
		X:    chart.Axis{Scale: chart.Scale{Max: max(1e-3, 1.03*marks[len(marks)-1])}, Title: "round trip, ms", Marks: marks, Format: func(ms float64) string { return digits(ms, 3) }},
		Desc: "Median latency against the round trip between nodes. The table at the top of the page has the figures.",
	}
}
