package chart

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"raftrig/internal/results"
)

// markRoom is what a mark with its ring or arrow needs above and below its point.
const markRoom = 10

// frame draws a panel's grid, and the labels of its Y axis that have room.
func (d *drawing) frame(x Axis, p Panel) {
	for _, v := range x.Marks {
		d.line("", "grid", x.At(v), p.Y.to, x.At(v), p.Y.from)
	}
	last := math.Inf(1)
	for _, v := range p.Marks {
		if y := p.Y.At(v); last-y >= plain.lineHeight() {
			d.line("", "grid", x.from, y, x.to, y)
			d.text(plain, "muted", x.from-8, y+4, "end", p.Format(v))
			last = y
		}
	}
	d.line("", "muted", x.from, p.Y.to, x.from, p.Y.from)
	d.line("", "muted", x.from, p.Y.from, x.to, p.Y.from)
}

// axis labels the marks that have room, and returns the y below its title.
func (d *drawing) axis(top float64, x Axis) float64 {
	last := math.Inf(-1)
	for _, v := range x.Marks {
		label := x.Format(v)
		width := plain.width(label)
		if at := d.centered(x.At(v), width); at-width/2 >= last+6 {
			d.line("", "muted", x.At(v), top, x.At(v), top+4)
			d.text(plain, "muted", at, top+19, "middle", label)
			last = at + width/2
		}
	}
	top += 24
	for _, line := range plain.wrap(x.Title, d.width) {
		d.text(plain, "ink", d.centered((x.from+x.to)/2, plain.width(line)), top+plain.size, "middle", line)
		top += plain.lineHeight()
	}
	return top + 4
}

// plot fills a panel's frame.
func (d *drawing) plot(p Panel, x Scale, spans []Span) {
	for _, s := range spans {
		d.area(box{x.within(s.From), p.Y.to, max(x.within(s.To), x.within(s.From)+1), p.Y.from}, s.Colour)
	}
	for _, r := range p.Rules {
		d.line("rule", "bad", x.from, p.Y.within(r.Y), x.to, p.Y.within(r.Y))
	}
	for _, c := range p.Curves {
		d.curve(c, x, p.Y)
	}
	for _, r := range p.Rules {
		d.ruleLabel(r, x, p.Y)
	}
}

// ruleLabel takes the first place along its line that has no mark or label.
func (d *drawing) ruleLabel(r Rule, x, y Scale) {
	width, height := strong.width(r.Label), strong.lineHeight()
	var places []box
	for left := min(x.from+5, d.width-width); len(places) == 0 || left+width <= x.to; left += 20 {
		for _, top := range []float64{y.within(r.Y) - height - 1, y.within(r.Y) + 2} {
			top = min(max(top, y.to), y.from-height)
			places = append(places, box{left, top, left + width, top + height})
		}
	}
	place := places[max(0, slices.IndexFunc(places, d.free))]
	d.text(strong, "bad", place.left, place.top+strong.size, "start", r.Label)
	d.taken = append(d.taken, place)
}

func (d *drawing) curve(c Curve, x, y Scale) {
	if c.Pick > 0 {
		fmt.Fprintf(d, `<g class="pick r%d">`, c.Pick)
		defer d.WriteString("</g>")
	}
	if c.Look != "" {
		d.path(c.Look, c.Colour, c.steps(x, y, true))
	}
	if unmeasured := c.steps(x, y, false); c.Marker == 0 && c.Look != "" {
		d.path("limit", c.Colour, unmeasured)
	} else if c.Look != "" && unmeasured != "" { // it keeps its look, because a cross does not say whose it is
		d.WriteString(`<g opacity=".5">`)
		d.path(c.Look, c.Colour, unmeasured)
		d.WriteString("</g>")
	}
	for _, p := range c.Points {
		if p.Plotted(y.Log) && p.High > p.Low {
			d.line("", c.Colour, x.At(p.X), y.within(p.Low), x.At(p.X), y.within(p.High))
		}
		if p.Plotted(y.Log) && c.Marker > 0 {
			d.mark(x.At(p.X), y.within(p.Y), c, p)
		}
	}
	if n := len(c.Points); c.Pick > 0 && n > 0 {
		d.text(strong, c.Colour, x.At(c.Points[n-1].X)+3, y.within(c.Points[n-1].Y)+4, "start", strconv.Itoa(c.Pick))
	}
}

// steps is the path of the stretches between measurements, or else of all other stretches. A point
// without a neighbor is a dot.
func (c Curve) steps(x, y Scale, measured bool) string {
	points := results.Where(c.Points, func(p Point) bool { return math.IsNaN(p.Y) || p.Plotted(y.Log) })
	present := func(i int) bool { return 0 <= i && i < len(points) && !math.IsNaN(points[i].Y) }
	joined := func(i int) bool { // to the next
		return present(i) && present(i+1) && (c.measured(points[i]) && c.measured(points[i+1])) == measured
	}
	var path strings.Builder
	for i, p := range points {
		at := px(x.At(p.X)) + "," + px(y.within(p.Y))
		switch {
		case joined(i - 1):
			path.WriteString(" " + at)
		case joined(i):
			path.WriteString("M" + at)
		case measured && present(i) && !present(i-1) && !present(i+1):
			path.WriteString("M" + at + "h0")
		}
	}
	return path.String()
}

const cross = "m-4,-4l8,8m0,-8l-8,8"

var arrows = map[results.Bound]string{
	results.AtLeast: "m0,-4v-10m-3.5,4l3.5,-4l3.5,4",
	results.AtMost:  "m0,4v10m-3.5,-4l3.5,4l3.5,-4",
}

// mark draws a point of a curve.
func (d *drawing) mark(x, y float64, c Curve, p Point) {
	shape, fill, opacity := markers[c.Marker], light(c.Colour), ""
	if p.Invalid {
		shape, fill = cross, "none"
	} else if c.Hollow || p.Hollow {
		fill = light("paper")
	}
	if c.Faint {
		opacity = ` opacity=".6"`
	}
	at := "M" + px(x) + "," + px(y)
	if arrow := arrows[p.Bound]; arrow != "" {
		d.path("fine", c.Colour, at+arrow)
	}
	fmt.Fprintf(d, `<path d="%s" fill="%s" stroke="%s" stroke-width="1.6"%s/>`, at+shape, fill, light(c.Colour), opacity)
	if c.Ring || p.Ring {
		fmt.Fprintf(d, `<circle cx="%s" cy="%s" r="9" fill="none" stroke="%s" stroke-width="1.5"/>`, px(x), px(y), light(c.Colour))
	}
	d.taken = append(d.taken, box{x - markRoom, y - markRoom, x + markRoom, y + markRoom})
	if p.Tip != "" {
		d.tips = append(d.tips, tip{x, y, p.Tip})
	}
}

// ranges draws each with its label above its end, and returns the y below them.
func (d *drawing) ranges(y float64, all []Range, x Scale) float64 {
	for _, r := range all {
		end := x.from
		if r.To > 0 {
			end = x.At(r.To)
		}
		if width := strong.width(r.Label); x.from+width <= end {
			d.text(strong, "ink", end+4, y+strong.size, "end", r.Label)
			y += strong.lineHeight()
		} else {
			y = d.paragraph(strong, "ink", x.from, y, d.width-x.from, r.Label)
		}
		if r.To > 0 {
			d.line("bar", r.Colour, x.At(r.From), y+5, end, y+5)
			d.mark(end, y+5, Curve{Colour: r.Colour, Marker: r.Marker}, Point{})
		} else {
			d.mark(x.from-markRoom, y-strong.lineHeight()/2, Curve{Colour: r.Colour, Marker: r.Marker, Hollow: true}, Point{})
		}
		y += 11
	}
	return y
}
