// Package chart draws the charts of the report page, of commands and of the manual as SVG.
//
// A drawing needs no style sheet: its fonts and light colors are presentation attributes, so it looks the same
// in a browser, in rsvg-convert and in an office program, also when it is copied out of a page. [CSS] only
// adds the dark theme and the tips of a page. Text is wrapped or moved, and never cut.
package chart

import (
	"html/template"
	"math"
	"slices"

	"raftrig/internal/results"
)

// Chart is one or more panels above each other, over the same X axis.
type Chart struct {
	Title, Desc string
	// Subtitle is a paragraph below the title.
	Subtitle string
	X        Axis
	Panels   []Panel
	// Spans lie behind the curves of all panels, and their notes below these.
	Spans []Span
	// Key explains marks, below the axis. Those of bounds and INVALID points are added to it.
	Key []Curve
	// Caption has the paragraphs at the bottom.
	Caption []string
	// Gutter names the curves on the right, instead of in a legend.
	Gutter bool
}

// Span is a part of the X axis. Its label stands above it.
type Span struct {
	From, To            float64
	Colour, Label, Note string
}

// Axis is the horizontal one.
type Axis struct {
	Scale
	Title string
	// Marks default to round values.
	Marks  []float64
	Format func(float64) string
}

// Panel has either Curves or Ranges.
type Panel struct {
	Title  string
	Height float64
	// Y without bounds is logarithmic, and has room for all curves and rules.
	Y Scale
	// Marks default to round values.
	Marks  []float64
	Format func(float64) string
	Curves []Curve
	Rules  []Rule
	Ranges []Range
}

// Rule is a labeled horizontal line, such as an SLO.
type Rule struct {
	Y     float64
	Label string
}

// Range is a labeled bar along the X axis, which ends in a marker. Without a To it has only its label.
type Range struct {
	From, To      float64
	Colour, Label string
	Marker        int
}

// Curve joins its points, with a gap where Y is NaN. One without points is an entry of the
// legend, one without a name is not in it, and one without a look has no line.
type Curve struct {
	// Look is solid, dashed, limit, fine, "fine light" or, for a legend, area.
	Name, Look, Colour string
	Marker             int // as from [Look]; 0 for none
	// Hollow and Ring apply to all of its points.
	Hollow, Ring, Faint bool
	Points              []Point
	// Pick is the number of a run that a reader can take out of the chart, and is
	// written at the end of its curve; 0 for none.
	Pick int
}

// Point is a measurement, unless it is a Bound or Invalid. On a curve without markers, the line
// to those is dotted. Otherwise that to an Invalid one is faint.
type Point struct {
	X, Y float64
	// Low and High are the range of several runs.
	Low, High float64
	Tip       string
	// Bound adds an arrow to the mark, and Invalid replaces it with a cross.
	Bound                 results.Bound
	Invalid, Hollow, Ring bool
}

// Plotted says whether the point has a place on an axis.
func (p Point) Plotted(log bool) bool { return (p.Y > 0 || !log && p.Y == 0) && !math.IsInf(p.Y, 1) }

// measured reports whether the line to a point is drawn in full. A marker shows a bound by itself.
func (c Curve) measured(p Point) bool {
	return !p.Invalid && (p.Bound == results.Exact || c.Marker > 0)
}

// HTML has the chart for a page, wide and narrow.
func (c Chart) HTML() template.HTML { return c.figure().html() }

// Inline has the chart for a page, in one width.
func (c Chart) Inline(class string, width float64) template.HTML {
	return c.figure().inline(class, width)
}

// File is the chart as an SVG file.
func (c Chart) File() []byte { return c.figure().file(Wide) }

// Stack is an SVG file with one chart above another.
func Stack(above, below Chart) []byte {
	return figure{above.Title, above.Desc, func(d *drawing, top float64) float64 {
		return below.draw(d, above.draw(d, top)+rowHeight)
	}}.file(Wide)
}

func (c Chart) figure() figure { return figure{c.Title, c.Desc, c.draw} }

// draw returns the y below the chart.
func (c Chart) draw(d *drawing, y float64) float64 {
	y = d.heading(y, c.Title, c.Subtitle)
	panels := results.Map(c.Panels, Panel.withScale)
	x := c.X.placed(c.margins(panels, d.width))
	for i := range panels {
		p := &panels[i]
		if c.Gutter {
			y, p.Height = d.legend(y, p.Title, nil), max(p.Height, d.endHeight(x.Scale, p.Curves...))
		} else {
			y = d.legend(y, p.Title, entries(p.Curves))
		}
		if i == 0 {
			y = d.spanLabels(y, c.Spans, x.Scale)
		}
		if p.Ranges != nil {
			y = d.ranges(y, p.Ranges, x.Scale) + 6
			continue
		}
		p.Y = p.Y.Onto(y+p.Height, y)
		d.frame(x, *p)
		y = p.Y.from + 10
	}
	for _, p := range panels {
		if p.Ranges == nil {
			d.plot(p, x.Scale, c.Spans)
		}
		if c.Gutter {
			d.endLabels(p.Curves, x.Scale, p.Y)
		}
	}
	y = d.axis(y-10, x)
	y = d.legend(y, "", c.key())
	y = d.notes(y, c.Spans)
	for _, paragraph := range c.Caption {
		y = d.paragraph(plain, "muted", 0, y, d.width, paragraph)
	}
	return y
}

// withScale fills in the panel's Y and Marks.
func (p Panel) withScale() Panel {
	if p.Ranges != nil {
		return p
	}
	if p.Y.Max == 0 {
		values := results.Map(p.Rules, func(r Rule) float64 { return r.Y })
		for _, c := range p.Curves {
			for _, at := range c.Points {
				values = append(values, at.Y, at.Low, at.High)
			}
		}
		p.Y = Around(values).padded(markRoom / p.Height)
	}
	if p.Marks == nil {
		p.Marks = p.Y.Ticks(4)
	}
	return p
}

// margins returns where the X axis begins and ends.
func (c Chart) margins(panels []Panel, width float64) (left, right float64) {
	left, right = 50, 14
	for _, p := range panels {
		for _, v := range p.Marks {
			left = max(left, plain.width(p.Format(v))+10)
		}
		for _, curve := range p.Curves {
			if c.Gutter {
				right = max(right, plain.width(curve.Name)+endIndent+1)
			}
		}
	}
	return min(left, width/3), width - min(right, width/3)
}

// placed fills in the axis's pixels and Marks.
func (x Axis) placed(from, to float64) Axis {
	x.Scale = x.Onto(from, to)
	if n := int((to - from) / 75); x.Marks == nil && x.Log {
		x.Marks = x.Ticks(min(5, max(2, n)))
	} else if x.Marks == nil {
		x.Marks = x.Ticks(max(4, n))
	}
	return x
}

// key adds the kinds of points that are no measurements to the chart's Key.
func (c Chart) key() []entry {
	all := entries(c.Key)
	explain := func(name string, sample Point, is func(Point) bool) {
		for _, p := range c.Panels {
			for _, curve := range p.Curves {
				if slices.ContainsFunc(curve.Points, func(at Point) bool { return is(at) && at.Plotted(p.Y.Log) }) {
					look := Curve{Name: name, Colour: "muted", Marker: min(curve.Marker, 1)}
					if curve.Marker == 0 {
						look.Look = "limit"
					}
					all = append(all, entry{look, sample})
					return
				}
			}
		}
	}
	explain("lower bound", Point{Bound: results.AtLeast}, func(p Point) bool { return p.Bound == results.AtLeast })
	explain("upper bound", Point{Bound: results.AtMost}, func(p Point) bool { return p.Bound == results.AtMost })
	explain("INVALID", Point{Invalid: true}, func(p Point) bool { return p.Invalid })
	return all
}
