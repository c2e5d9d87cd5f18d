package chart

import "strings"

// Bar is one row of Bars: a median, the range of its repeats, and the text beside it.
type Bar struct {
	Label, Text      string
	Value, Low, High float64
}

// Bars draws horizontal bars from 0 as an SVG file that is narrow enough to be read on a phone.
func Bars(title, caption string, bars []Bar) []byte {
	const width, pitch, thickness = 460, 26, 16
	var figures []string
	var labels, texts float64
	x := Scale{Max: 1e-9}
	for _, b := range bars {
		figures = append(figures, b.Label+" "+b.Text)
		labels, texts = max(labels, min(strong.width(b.Label), width/3)), max(texts, plain.width(b.Text))
		x.Max = max(x.Max, b.Value, b.High)
	}
	return figure{title, caption + " " + strings.Join(figures, ", ") + ".", func(d *drawing, y float64) float64 {
		x = x.Onto(labels+8, d.width-texts-7)
		y = d.heading(y, title, caption)
		top := y
		for _, b := range bars {
			middle := y + pitch/2
			d.rect(box{x.from, middle - thickness/2, x.within(b.Value), middle + thickness/2}, "p0", "")
			if b.High > b.Low {
				d.line("fine", "ink", x.within(b.Low), middle, x.within(b.High), middle)
			}
			d.text(plain, "ink", x.within(max(b.Value, b.High))+7, middle+4, "start", b.Text)
			y = max(y+pitch, d.paragraph(strong, "ink", 0, middle-strong.lineHeight()/2, labels, b.Label))
		}
		d.line("", "muted", x.from, top, x.from, y)
		return y
	}}.file(width)
}
