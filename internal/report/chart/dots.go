package chart

import (
	"html/template"
	"strings"

	"raftrig/internal/results"
)

// Dots is a chart with a row for each candidate, and in it a dot for each of its runs.
type Dots struct {
	Title, Subtitle, Desc string
	// X without a Max runs from 0 to beyond the highest value.
	X Axis
	// Reference is the value of a dashed line, or 0 for none.
	Reference float64
	Rows      []Row
}

// Row has its Label on the left and its Text on the right. Its Points have only an X.
type Row struct {
	Label, Text, Colour string
	Strong              bool
	Points              []Point
}

// HTML has the chart for a page, wide and narrow.
func (c Dots) HTML() template.HTML { return figure{c.Title, c.Desc, c.draw}.html() }

func (c Dots) draw(d *drawing, y float64) float64 {
	var labels, texts float64
	most := 1e-9
	for _, r := range c.Rows {
		labels, texts = max(labels, strong.width(r.Label)), max(texts, strong.width(r.Text))
		for _, p := range r.Points {
			most = max(most, p.X)
		}
	}
	if c.X.Max == 0 {
		c.X.Max = 1.04 * most
	}
	// On a phone, a row's label stands above its dots.
	beside := d.width > Narrow
	left, right := float64(2*markRoom), d.width-texts-2*markRoom
	if labels = min(labels, d.width/2); beside {
		left += labels
	} else {
		labels, right = right, d.width-2*markRoom
	}
	x := c.X.placed(left, right)
	y = d.heading(y, c.Title, c.Subtitle)
	for _, r := range c.Rows {
		if !beside {
			y += markRoom // a label belongs to the dots below it
		}
		f, top := plain, y
		if r.Strong {
			f = strong
		}
		d.text(f, "ink", d.width, top+2+f.size, "end", r.Text)
		if y = d.paragraph(f, "ink", 0, top+2, labels, r.Label) + 2; !beside {
			top = y
		}
		y = max(y, top+2*markRoom)
		for _, v := range x.Marks {
			d.line("", "grid", x.At(v), top, x.At(v), y)
		}
		if c.Reference > 0 {
			d.line("dashed", "muted", x.within(c.Reference), top, x.within(c.Reference), y)
		}
		for _, p := range r.Points {
			d.dot(x.within(p.X), top+markRoom, r.Colour, p)
		}
	}
	return d.paragraph(plain, "muted", 0, d.axis(y, x), d.width, c.key())
}

var sideArrows = map[results.Bound]string{
	results.AtLeast: "m4,0h10m-4,-3.5l4,3.5l-4,3.5",
	results.AtMost:  "m-4,0h-10m4,-3.5l-4,3.5l4,3.5",
}

// dot is a mark whose arrow lies along the X axis.
func (d *drawing) dot(x, y float64, colour string, p Point) {
	if arrow := sideArrows[p.Bound]; arrow != "" {
		d.path("fine", colour, "M"+px(x)+","+px(y)+arrow)
	}
	p.Bound = results.Exact
	d.mark(x, y, Curve{Colour: colour, Marker: 1}, p)
}

// key explains the marks that are no measurements.
func (c Dots) key() string {
	var bound, invalid string
	for _, r := range c.Rows {
		for _, p := range r.Points {
			if p.Bound != results.Exact {
				bound = "A mark with an arrow is a bound: the true figure lies in that direction. "
			}
			if p.Invalid {
				invalid = "A cross is an INVALID run."
			}
		}
	}
	return strings.TrimSpace(bound + invalid)
}
