package chart

import (
	"html/template"
	"math"
	"slices"

	"raftrig/internal/results"
	"raftrig/internal/results/table"
)

// resultPanelHeight fits several panels on a screen.
const resultPanelHeight = 150

// HTMLOf draws a result's chart for a page. It returns false for a kind that this package cannot draw alone.
func HTMLOf(c table.Chart) (template.HTML, bool) {
	switch {
	case c.Kind == table.Lines:
		return LinesOf(c).HTML(), true
	case c.Kind == table.Dots && len(c.Panels) > 0:
		return dotsOf(c, c.Panels[0]).HTML(), true
	}
	return "", false
}

// LinesOf lays out a result's chart of the kind table.Lines.
func LinesOf(c table.Chart) Chart {
	drawn := Chart{
		Title: c.Title, Subtitle: c.Subtitle, Desc: c.Summary, Caption: c.Caption,
		X: Axis{Scale: Around(c.X.Values), Title: c.X.Title + " (log)", Format: c.X.Format.Number},
	}
	if c.X.MarkValues {
		drawn.X.Marks = c.X.Values
	}
	for _, p := range c.Panels {
		drawn.Panels = append(drawn.Panels, panelOf(p))
		if slices.ContainsFunc(p.Series, hasEstimate) {
			drawn.Key = []Curve{{Name: "estimate, with its range", Look: "dashed", Colour: "muted", Marker: 1, Hollow: true}}
		}
	}
	return drawn
}

func hasEstimate(s table.Series) bool {
	return slices.ContainsFunc(s.Points, func(p table.Point) bool { return p.Value.Estimate })
}

func panelOf(p table.Panel) Panel {
	drawn := Panel{Title: p.Title + " (log)", Height: resultPanelHeight, Format: p.Format.Number}
	if p.Reference.Value > 0 {
		drawn.Rules = []Rule{{Y: p.Reference.Value, Label: p.Reference.Label}}
	}
	for i, look := range Lines(results.Map(p.Series, func(s table.Series) string { return s.Product })) {
		drawn.Curves = append(drawn.Curves, curvesOf(p.Series[i], look)...)
	}
	return drawn
}

// curvesOf returns the line through a series' measurements, and a dashed one from its end to each estimate.
func curvesOf(s table.Series, line Curve) []Curve {
	line.Name = s.Name
	if s.Dashed {
		line.Look = "dashed"
	}
	var estimates []Curve
	for _, p := range s.Points {
		switch {
		case !p.Value.Estimate:
			line.Points = append(line.Points, pointOf(p))
		case len(line.Points) > 0:
			onward := line
			onward.Name, onward.Look, onward.Points = "", "dashed", []Point{line.Points[len(line.Points)-1], pointOf(p)}
			estimates = append(estimates, onward)
		}
	}
	return append([]Curve{line}, estimates...)
}

func pointOf(p table.Point) Point {
	v := p.Value
	if !v.Known() {
		return Point{X: p.X, Y: math.NaN()}
	}
	return Point{X: p.X, Y: v.Median(), Low: v.Low(), High: v.High(), Bound: v.Bound, Invalid: v.Invalid, Hollow: v.Estimate, Tip: p.Tip.String()}
}

func dotsOf(c table.Chart, p table.Panel) Dots {
	drawn := Dots{Title: c.Title, Subtitle: c.Subtitle, Desc: c.Summary, Reference: p.Reference.Value, X: Axis{Title: p.Title, Format: p.Format.Number}}
	for _, s := range p.Series {
		row := Row{Label: s.Name, Text: s.Note.String(), Strong: s.Strong}
		row.Colour, _ = Look(s.Product)
		for _, at := range s.Points {
			if v := at.Value; v.Known() {
				row.Points = append(row.Points, Point{X: v.Median(), Bound: v.Bound, Invalid: v.Invalid, Hollow: s.Hollow, Tip: at.Tip.String()})
			}
		}
		drawn.Rows = append(drawn.Rows, row)
	}
	return drawn
}
