package render

import (
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"raftrig/internal/render/cell"
	"raftrig/internal/render/terminal"
	"raftrig/internal/text/display"
)

// Table is rows of plain text. The first row is the header. The last cell of a shorter row
// spans the remaining columns.
type Table [][]string

// Document implements Result.
func (t Table) Document() Document { return Document{t} }

// Tabular is a block whose rows are also the CSV form of its document.
type Tabular interface {
	Block
	Print() Table
}

// Print implements Tabular.
func (t Table) Print() Table { return t }

const gap = "  "

var oneLine = strings.NewReplacer("\t", " ", "\n", " ")

func (t Table) TextLines(width int) []string { return Styled{Rows: t}.TextLines(width) }
func (t Table) MarkdownLines() []string      { return Styled{Rows: t}.MarkdownLines() }

// Styled is a Table with a layout of its own.
type Styled struct {
	Rows Table
	// The columns from First up to End are aligned to the right.
	First, End int
	// Escaped means that the cells are Markdown already, such as the links in the manual's tables.
	Escaped bool
	// Prose means that the last column has sentences, which are wrapped within it.
	Prose bool
}

// Linked returns a table whose cells are Markdown already.
func Linked(rows Table) Styled { return Styled{Rows: rows, Escaped: true} }

// Document implements Result.
func (s Styled) Document() Document { return Document{s} }

func (s Styled) right(column int) bool { return s.First <= column && column < s.End }

// TextLines divides the columns into parts that fit the width. Each part repeats the first column.
func (s Styled) TextLines(width int) (lines []string) {
	t := s.Rows
	if s.Prose && len(t) > 0 {
		t = t.wrapped(width)
	}
	var widths []int
	for _, row := range t {
		for i, text := range row {
			if i == len(widths) {
				widths = append(widths, 0)
			}
			if spans := i == len(row)-1 && len(row) < len(t[0]); !spans {
				widths[i] = max(widths[i], utf8.RuneCountInString(text))
			}
		}
	}
	for i, columns := range parts(widths, width) {
		if i > 0 {
			lines = append(lines, "")
		}
		for _, row := range t {
			var cells []string
			for _, c := range columns {
				if c < len(row) && s.right(c) {
					cells = append(cells, fmt.Sprintf("%*s", widths[c], oneLine.Replace(row[c])))
				} else if c < len(row) {
					cells = append(cells, fmt.Sprintf("%-*s", widths[c], oneLine.Replace(row[c])))
				}
			}
			if i > 0 && (len(cells) < 2 || strings.TrimSpace(strings.Join(cells[1:], "")) == "") {
				continue // the row has nothing in this part
			}
			lines = append(lines, display.Fit(strings.TrimRight(strings.Join(cells, gap), " "), width)...)
		}
	}
	return lines
}

// wrapped continues the last cell of each row in further rows, if the width leaves it enough room.
func (t Table) wrapped(width int) (rows Table) {
	const leastRoom = 20
	last := len(t[0]) - 1
	for c := range last {
		widest := 0
		for _, row := range t {
			widest = max(widest, utf8.RuneCountInString(row[c]))
		}
		width -= widest + len(gap)
	}
	if width < leastRoom {
		return t
	}
	for _, row := range t {
		before := row[:last]
		for _, line := range display.Wrap(row[last], width, 2) {
			rows, before = append(rows, append(slices.Clone(before), line)), make([]string, last)
		}
	}
	return rows
}

// parts returns the indexes of the columns of each part.
func parts(widths []int, limit int) (all [][]int) {
	if len(widths) == 0 {
		return nil
	}
	part, used := []int{0}, widths[0]
	for c := 1; c < len(widths); c++ {
		if limit >= display.Narrowest && len(part) > 1 && used+len(gap)+widths[c] > limit {
			all = append(all, part)
			part, used = []int{0}, widths[0]
		}
		part = append(part, c)
		used += len(gap) + widths[c]
	}
	return append(all, part)
}

func (s Styled) MarkdownLines() (lines []string) {
	if len(s.Rows) == 0 {
		return nil
	}
	for _, row := range s.Rows {
		line := "|"
		for _, text := range row {
			if !s.Escaped {
				text = cell.Markdown(text)
			}
			line += " " + text + " |"
		}
		lines = append(lines, line)
	}
	ruler := "|"
	for c := range s.Rows[0] {
		if s.right(c) {
			ruler += "--:|"
		} else {
			ruler += "---|"
		}
	}
	return slices.Insert(lines, 1, ruler)
}

// Panel lays out a table of preliminary results for the screen. Without rows the panel is empty.
func Panel(title string, t Table) terminal.Panel {
	const widestCell = 60 // a long name must leave room for its figures
	if len(t) < 2 {
		return terminal.Panel{}
	}
	short := make(Table, len(t))
	for i, row := range t {
		for _, text := range row {
			short[i] = append(short[i], display.Shorten(text, widestCell))
		}
	}
	return terminal.Panel{Lines: append([]string{title}, short.TextLines(0)...)}
}
