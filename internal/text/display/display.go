// Package display makes text safe to show, and fits it to a width.
package display

import (
	"io"
	"math"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/mitchellh/go-wordwrap"
	"golang.org/x/text/runes"
	"golang.org/x/text/transform"

	"raftrig/internal/text/lazyre"
)

// Writer replaces the characters that could control a terminal.
type Writer struct {
	io.Writer
	// Target receives the text.
	Target io.Writer
}

// Printable returns a Writer to w.
func Printable(w io.Writer) Writer {
	if already, ok := w.(Writer); ok {
		return already
	}
	return Writer{transform.NewWriter(w, runes.Map(Rune)), w}
}

// Rune returns r if it is printable, a tab or a newline, and otherwise its replacement.
func Rune(r rune) rune {
	// Emoji and several scripts require the zero-width joiner and non-joiner.
	if r == '\n' || r == '\t' || unicode.IsPrint(r) || unicode.Is(unicode.Join_Control, r) {
		return r
	}
	if unicode.Is(unicode.Zs, r) { // such as a no-break space
		return ' '
	}
	return '?'
}

// Shorten cuts text to at most width characters, and marks the cut with an ellipsis.
func Shorten(text string, width int) string {
	const ellipsis = "..."
	if utf8.RuneCountInString(text) <= width {
		return text
	}
	if width <= len(ellipsis) {
		return string([]rune(text)[:max(0, width)])
	}
	return string([]rune(text)[:width-len(ellipsis)]) + ellipsis
}

// noBreak is a space at which package wordwrap does not break.
const noBreak = "\u00a0"

// figureRE matches the spaces within a figure: after its percentile, and before its unit.
var figureRE = lazyre.New(`\bp[\d.]+ | (?:%|(?:s|ms|us|req/s|MiB)\b)`)

// Wrap breaks a line at spaces, and indents the further lines by hang. A word that is longer than
// the width stays whole, so that a path can be copied.
func Wrap(line string, width, hang int) []string {
	if utf8.RuneCountInString(line) <= width {
		return []string{line}
	}
	glue := func(text string) string { return strings.ReplaceAll(text, " ", noBreak) }
	text := strings.TrimLeft(line, " ")
	line = glue(line[:len(line)-len(text)]) + figureRE.ReplaceAllStringFunc(text, glue)
	first, _, _ := strings.Cut(wordwrap.WrapString(line, uint(width)), "\n")
	wrapped := first
	if rest := strings.TrimSpace(line[len(first):]); rest != "" {
		rest = "\n" + wordwrap.WrapString(rest, uint(max(1, width-hang)))
		wrapped += strings.ReplaceAll(rest, "\n", "\n"+strings.Repeat(" ", hang))
	}
	return strings.Split(strings.ReplaceAll(wrapped, noBreak, " "), "\n")
}

// Narrowest is the least width to which text is fitted. Below it, the terminal's own wrapping
// reads better.
const Narrowest = 30

// Fit wraps a line for a terminal, with a hanging indent.
func Fit(line string, width int) []string {
	if width < Narrowest {
		return []string{line}
	}
	indent := len(line) - len(strings.TrimLeft(line, " "))
	return Wrap(line, width, min(indent+4, width/3))
}

// Latency formats microseconds in a readable unit: 9.1 us, 349 us, 12.9 ms, 5.00 s. NaN is a dash.
func Latency(us float64) string {
	v, unit := us, "us"
	switch {
	case math.IsNaN(us):
		return "-"
	case us >= 999.5e3:
		v, unit = us/1e6, "s"
	case us >= 999.5:
		v, unit = us/1e3, "ms"
	}
	decimals := 0
	switch {
	case v < 9.995 && unit != "us":
		decimals = 2
	case v < 99.95:
		decimals = 1
	}
	return strconv.FormatFloat(v, 'f', decimals, 64) + " " + unit
}
