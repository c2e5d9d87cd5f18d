package chart

import (
	"encoding/xml"
	"fmt"
	"regexp"
	"strings"
	"unicode"

	"raftrig/internal/text/display"
)

type font struct {
	size float64
	bold bool
}

var plain, strong, large = font{12, false}, font{12, true}, font{15, true}

func (f font) lineHeight() float64 { return f.size + 4 }

// width is at least that of the text in DejaVu Sans, the widest of the usual fallbacks for the charts' fonts.
func (f font) width(text string) (ems float64) {
	for _, r := range text {
		switch {
		case strings.ContainsRune("ijlI.,:;'|/ \u00a0", r):
			ems += 0.34
		case strings.ContainsRune("frt-()[]!", r):
			ems += 0.42
		case strings.ContainsRune("mwMW%@", r):
			ems += 1
		case r == 'µ' || r <= unicode.MaxASCII && (unicode.IsLower(r) || unicode.IsDigit(r)):
			ems += 0.64
		case r <= unicode.MaxLatin1:
			ems += 0.84
		default:
			ems += 1.2
		}
	}
	if f.bold {
		ems *= 1.14
	}
	return ems * f.size
}

// unitRE matches a number and its unit, which stay on one line.
var unitRE = regexp.MustCompile(`(\d) (s|ms|B)\b`)

// wrap breaks text into lines at its spaces, and within a word that is longer than a line.
func (f font) wrap(text string, width float64) (lines []string) {
	text = unitRE.ReplaceAllString(text, "$1\u00a0$2")
	line := ""
	for word := range strings.FieldsFuncSeq(text, func(r rune) bool { return r == ' ' || r == '\n' || r == '\t' }) {
		if line != "" && f.width(line+" "+word) <= width {
			line += " " + word
			continue
		}
		if f.width(word) <= width {
			if line != "" {
				lines = append(lines, line)
			}
			line = word
			continue
		}
		for i, r := range word {
			if line != "" && (i == 0 || f.width(line+string(r)) > width) {
				lines, line = append(lines, line), ""
			}
			line += string(r)
		}
	}
	if line != "" {
		lines = append(lines, line)
	}
	return lines
}

func escape(text string) string {
	var b strings.Builder
	_ = xml.EscapeText(&b, []byte(strings.Map(display.Rune, text))) // a Builder does not fail
	return b.String()
}

// box is the place of a label or a mark.
type box struct{ left, top, right, bottom float64 }

func (a box) overlaps(b box) bool {
	return a.left < b.right && b.left < a.right && a.top < b.bottom && b.top < a.bottom
}

// text has its baseline at y. It begins at x, or has its middle or its end there.
func (d *drawing) text(f font, colour string, x, y float64, anchor, s string) {
	if s == "" {
		return
	}
	fmt.Fprintf(d, `<text x="%s" y="%s" fill="%s"`, px(x), px(y), light(colour))
	if anchor != "start" {
		fmt.Fprintf(d, ` text-anchor="%s"`, anchor)
	}
	if f.size != plain.size {
		fmt.Fprintf(d, ` font-size="%s"`, px(f.size))
	}
	if f.bold {
		d.WriteString(` font-weight="bold"`)
	}
	fmt.Fprintf(d, `>%s</text>`, escape(s))
}

// paragraph writes text from top within a width, and returns the y below it.
func (d *drawing) paragraph(f font, colour string, x, top, width float64, text string) float64 {
	for _, line := range f.wrap(text, width) {
		d.text(f, colour, x, top+f.size, "start", line)
		top += f.lineHeight()
	}
	return top
}

// centered returns the x nearest to middle at which text of a width is inside the drawing.
func (d *drawing) centered(middle, width float64) float64 {
	return max(width/2, min(middle, d.width-width/2))
}

func (d *drawing) heading(top float64, title, subtitle string) float64 {
	return d.paragraph(plain, "muted", 0, d.paragraph(large, "ink", 0, top, d.width, title), d.width, subtitle) + 6
}
