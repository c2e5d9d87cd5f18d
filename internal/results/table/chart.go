package table

import "raftrig/internal/results"

// Kind is how a chart is drawn. Saved results contain these names, so none may change.
type Kind string

const (
	// Lines has panels above each other, with a line per series against the setting on the X axis.
	Lines Kind = "lines"
	// Dots has one panel with a row per series, and in it a dot per point.
	Dots Kind = "dots"
	// RateSearch has one panel with a series per subject, whose point is the rate that it sustains.
	// The report page draws those above the runs of the search, which it reads from their records.
	RateSearch Kind = "rate-search"
)

// Chart says which values to plot, and leaves the drawing to package report/chart. The tags are those of a saved result.
type Chart struct {
	Kind     Kind   `json:"kind"`
	Title    string `json:"title,omitempty"`
	Subtitle string `json:"subtitle,omitempty"`
	// Summary is read to those who cannot see the chart, and Caption has the paragraphs below it.
	Summary string   `json:"summary,omitempty"`
	Caption []string `json:"caption,omitempty"`
	// X is the setting along which Lines run.
	X      Axis    `json:"x,omitzero"`
	Panels []Panel `json:"panels"`
}

// Axis is logarithmic, and spans the values of a setting.
type Axis struct {
	Title  string    `json:"title"`
	Format Format    `json:"format"`
	Values []float64 `json:"values"`
	// MarkValues puts the marks at the Values, instead of at round numbers.
	MarkValues bool `json:"mark_values,omitzero"`
}

// Panel plots one figure. Format is that of the marks on its axis.
type Panel struct {
	Title     string    `json:"title,omitempty"`
	Format    Format    `json:"format"`
	Reference Reference `json:"reference,omitzero"`
	Series    []Series  `json:"series"`
}

// Reference is a line across a panel, such as an SLO. There is none if its Value is 0.
type Reference struct {
	Value float64 `json:"value"`
	Label string  `json:"label,omitempty"`
}

// Series is a line, or a row of dots.
type Series struct {
	Name string `json:"name"`
	// Product gives it its color.
	Product string  `json:"product,omitempty"`
	Points  []Point `json:"points"`
	// Note stands beside a row of dots.
	Note Cell `json:"note,omitempty"`
	// Dashed applies to a line, and Strong and Hollow to a row of dots.
	Dashed bool `json:"dashed,omitzero"`
	Strong bool `json:"strong,omitzero"`
	Hollow bool `json:"hollow,omitzero"`
}

// Point is a value at a setting. An unknown one leaves a gap in its line, and an estimate continues the line dashed.
type Point struct {
	X     float64 `json:"x,omitzero"`
	Value Value   `json:"value"`
	// Tip appears when the pointer is on it.
	Tip Cell `json:"tip,omitempty"`
}

// MapText returns a copy with each text passed through change, which may hide the names of hosts.
func (c Chart) MapText(change func(string) string) Chart {
	c.Title, c.Subtitle, c.Summary, c.X.Title = change(c.Title), change(c.Subtitle), change(c.Summary), change(c.X.Title)
	c.Caption = results.Map(c.Caption, change)
	c.Panels = results.Map(c.Panels, func(p Panel) Panel {
		p.Title, p.Reference.Label = change(p.Title), change(p.Reference.Label)
		p.Series = results.Map(p.Series, func(s Series) Series { return s.mapText(change) })
		return p
	})
	return c
}

func (s Series) mapText(change func(string) string) Series {
	s.Name, s.Product, s.Note = change(s.Name), change(s.Product), s.Note.mapText(change)
	s.Points = results.Map(s.Points, func(p Point) Point {
		p.Tip = p.Tip.mapText(change)
		return p
	})
	return s
}
