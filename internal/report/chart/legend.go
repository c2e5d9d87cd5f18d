package chart

import (
	"cmp"
	"slices"

	"raftrig/internal/results"
)

// entry of a legend.
type entry struct {
	Curve
	sample Point
}

func entries(curves []Curve) []entry {
	named := results.Where(curves, func(c Curve) bool { return c.Name != "" })
	return results.Map(named, func(c Curve) entry { return entry{Curve: c} })
}

// legend writes a title and the entries behind it, in as many rows as they need, and returns the y below.
func (d *drawing) legend(top float64, title string, all []entry) float64 {
	const gap = 14
	x, below := 0.0, top
	if title != "" {
		x, below = plain.width(title)+gap, d.paragraph(plain, "ink", 0, top+2, d.width, title)+2
	}
	for _, e := range all {
		sample := 30.0
		if e.Look == "" {
			sample = 2 * markRoom
		}
		width := sample + 6 + plain.width(e.Name)
		if x > 0 && x+width > d.width {
			x, top = 0, below
		}
		middle := top + 10
		if e.Look == "area" {
			d.area(box{x, middle - 5, x + sample, middle + 5}, e.Colour)
		} else if e.Look != "" {
			d.line(e.Look, e.Colour, x, middle, x+sample, middle)
		}
		if e.Marker > 0 {
			// An arrow and its mark are centered together.
			shift := map[results.Bound]float64{results.AtLeast: 5, results.AtMost: -5}[e.sample.Bound]
			d.mark(x+sample/2, middle+shift, e.Curve, e.sample)
		}
		below = max(below, d.paragraph(plain, "ink", x+sample+6, top+2, d.width-sample-6, e.Name)+2)
		x += width + gap
	}
	return below + 4
}

// spanLabels puts each above its span, in the lowest row that has room, and returns the y below the rows.
func (d *drawing) spanLabels(top float64, spans []Span, x Scale) float64 {
	var rows [][]box
	var labels []func(bottom float64)
	for _, s := range spans {
		if s.Label == "" {
			continue
		}
		width := strong.width(s.Label)
		middle := d.centered((x.within(s.From)+x.within(s.To))/2, width)
		place := box{middle - width/2 - 2, 0, middle + width/2 + 2, 1}
		row := slices.IndexFunc(rows, func(row []box) bool { return !slices.ContainsFunc(row, place.overlaps) })
		if row < 0 {
			row, rows = len(rows), append(rows, nil)
		}
		rows[row] = append(rows[row], place)
		labels = append(labels, func(bottom float64) {
			d.text(strong, "ink", middle, bottom-float64(row)*strong.lineHeight()-6, "middle", s.Label)
		})
	}
	bottom := top + float64(len(rows))*strong.lineHeight() + 2
	for _, write := range labels {
		write(bottom)
	}
	return bottom
}

// notes lists those of the spans, and returns the y below.
func (d *drawing) notes(y float64, spans []Span) float64 {
	spans = results.Where(spans, func(s Span) bool { return s.Note != "" })
	indent := 0.0
	for _, s := range spans {
		indent = max(indent, strong.width(s.Label))
	}
	for _, s := range spans {
		d.text(strong, "ink", indent, y+strong.size, "end", s.Label)
		y = d.paragraph(plain, "ink", indent+8, y, d.width-indent-8, s.Note) + 2
	}
	return y
}

// endIndent is the room for a leader line and a marker, between a panel and a curve's name.
const endIndent = 28

// endHeight is that of the names which endLabels writes.
func (d *drawing) endHeight(x Scale, curves ...Curve) (height float64) {
	for _, c := range curves {
		height += float64(len(plain.wrap(c.Name, d.width-x.to-endIndent))) * plain.lineHeight()
	}
	return height
}

// endLabels names each curve to the right of the panel, as near to its last point as the other
// names allow.
func (d *drawing) endLabels(curves []Curve, x, y Scale) {
	end := func(c Curve) Point { return c.Points[len(c.Points)-1] }
	curves = results.Where(curves, func(c Curve) bool { return len(c.Points) > 0 })
	slices.SortStableFunc(curves, func(a, b Curve) int { return cmp.Compare(end(b).Y, end(a).Y) })
	middles := make([]float64, len(curves)) // of each name's first line
	next := y.to
	for i, c := range curves {
		middles[i] = max(next, y.within(end(c).Y))
		next = middles[i] + d.endHeight(x, c)
	}
	next = y.from + plain.lineHeight()/2
	for i, c := range slices.Backward(curves) {
		next = min(next-d.endHeight(x, c), middles[i])
		d.line("fine light", c.Colour, x.At(end(c).X)+5, y.within(end(c).Y), x.to+14, next)
		if c.Marker > 0 {
			d.mark(x.to+19, next, c, Point{})
		}
		d.paragraph(plain, "ink", x.to+endIndent, next-plain.lineHeight()/2, d.width-x.to-endIndent, c.Name)
	}
}
