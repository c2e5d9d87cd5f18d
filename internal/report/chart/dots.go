package chart

import (
	"html/template"
	"slices"
)

// Dots is a chart with a row for each candidate, and in it a dot for each of its runs.
type Dots struct {
	Title, Desc string
	// X without a Max runs from 0 to beyond the highest value.
	X      Axis
	Colour string
	// Reference is the value of a dashed line, or 0 for none.
	Reference float64
	Rows      []Row
}

// Row has its Label on the left and its Text on the right. Tips are those of its Values.
type Row struct {
	Label, Text    string
	Strong, Hollow bool
	Values         []float64
	Tips           []string
}

// HTML has the chart for a page, wide and narrow.
func (c Dots) HTML() template.HTML { return figure{c.Title, c.Desc, c.draw}.html() }

// File is the chart as an SVG file.
func (c Dots) File() []byte { return figure{c.Title, c.Desc, c.draw}.file(Wide) }

func (c Dots) draw(d *drawing, y float64) float64 {
	var labels, texts float64
	most := 1e-9
	for _, r := range c.Rows {
		labels, texts = max(labels, strong.width(r.Label)), max(texts, strong.width(r.Text))
		most = max(most, slices.Max(append([]float64{0}, r.Values...)))
	}
	if c.X.Max == 0 {
		c.X.Max = 1.04 * most
	}
	// On a phone, a row's label stands above its dots.
	beside := d.width > Narrow
	left, right := float64(markRoom), d.width-texts-markRoom
	if labels = min(labels, d.width/2); beside {
		left += labels
	} else {
		labels = right
	}
	x := c.X.placed(left, right)
	y = d.heading(y, c.Title, "")
	for _, r := range c.Rows {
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
		for i, v := range r.Values {
			p := Point{Hollow: r.Hollow}
			if i < len(r.Tips) {
				p.Tip = r.Tips[i]
			}
			d.mark(x.within(v), top+markRoom, Curve{Colour: c.Colour, Marker: 1}, p)
		}
	}
	return d.axis(y, x)
}
