package table

import (
	"slices"
	"strings"
	"unicode"

	"raftrig/internal/render"
	"raftrig/internal/results"
)

// Part is a piece of a cell: a [Value], or the [Text] around one.
type Part interface {
	String() string
	isPart()
}

// Text is words or punctuation in a cell.
type Text string

func (t Text) String() string { return string(t) }

func (Text) isPart()  {}
func (Value) isPart() {}

// Cell is printed as its parts in order. Most have one value, but "0.5 / 2.1, cold" has two with their text.
type Cell []Part

// Plain returns a cell without a value, such as a verdict.
func Plain(text string) Cell { return Cell{Text(text)} }

// Unknown returns the cell of a figure that was not measured.
func Unknown() Cell { return Plain(unknown) }

// Join returns one cell with a separator between several.
func Join(separator string, cells ...Cell) (joined Cell) {
	for i, c := range cells {
		if i > 0 {
			joined = append(joined, Text(separator))
		}
		joined = append(joined, c...)
	}
	return joined
}

// Then returns the cell followed by a text, which may be empty.
func (c Cell) Then(text string) Cell {
	if text == "" {
		return c
	}
	return append(slices.Clip(c), Text(text))
}

// Values returns those among its parts.
func (c Cell) Values() (all []Value) {
	for _, part := range c {
		if v, isValue := part.(Value); isValue {
			all = append(all, v)
		}
	}
	return all
}

func (c Cell) String() string { return strings.Join(results.Map(c, Part.String), "") }

// Row has the settings that tell it from the others, such as a product and a load, and then what was measured with them.
type Row struct {
	Settings []string `json:"settings,omitempty"`
	Cells    []Cell   `json:"cells"`
}

// Table is a block of a render.Document. One without rows is not printed.
type Table struct {
	// Header has the names of the settings, and then the headings of the cells.
	Header []string `json:"header"`
	Rows   []Row    `json:"rows"`
}

// New returns a table with a column for each setting, and then for each figure.
func New(settings []string, figures ...Figure) Table {
	return Table{Header: slices.Concat(settings, results.Map(figures, func(f Figure) string { return f.Heading }))}
}

// Add appends a row.
func (t *Table) Add(settings []string, cells ...Cell) { t.Rows = append(t.Rows, Row{settings, cells}) }

// Print is the last step of every output: it turns the values into text.
func (t Table) Print() render.Table {
	if len(t.Rows) == 0 {
		return nil
	}
	printed := render.Table{slices.Clone(t.Header)}
	for _, row := range t.Rows {
		printed = append(printed, slices.Concat(row.Settings, results.Map(row.Cells, Cell.String)))
	}
	return printed
}

// TextLines implements render.Block.
func (t Table) TextLines(width int) []string { return t.Print().TextLines(width) }

// MarkdownLines implements render.Block.
func (t Table) MarkdownLines() []string { return t.Print().MarkdownLines() }

// MapText returns a copy with each text passed through change, which may hide the names of hosts.
func (t Table) MapText(change func(string) string) Table {
	return Table{results.Map(t.Header, change), results.Map(t.Rows, func(row Row) Row {
		return Row{results.Map(row.Settings, change), results.Map(row.Cells, func(c Cell) Cell { return c.mapText(change) })}
	})}
}

// mapText joins neighboring texts first, so that change sees a name whole. It keeps mere punctuation,
// because the slashes between values would be taken for a path.
func (c Cell) mapText(change func(string) string) (changed Cell) {
	var pending string
	flush := func() {
		if strings.ContainsFunc(pending, func(r rune) bool { return unicode.IsLetter(r) || unicode.IsDigit(r) }) {
			pending = change(pending)
		}
		changed, pending = changed.Then(pending), ""
	}
	for _, part := range c {
		if text, isText := part.(Text); isText {
			pending += string(text)
			continue
		}
		flush()
		changed = append(changed, part)
	}
	flush()
	return changed
}

// Styled is a table with a layout of its own in text and Markdown. Like a render.Styled, it is no part of the CSV form.
type Styled struct {
	Table Table
	// RightAligned counts the first columns, which are aligned to the right.
	RightAligned int
	// Prose means that the last column has sentences, which are wrapped within it.
	Prose bool
}

func (s Styled) printed() render.Styled {
	return render.Styled{Rows: s.Table.Print(), End: s.RightAligned, Prose: s.Prose}
}

// TextLines implements render.Block.
func (s Styled) TextLines(width int) []string { return s.printed().TextLines(width) }

// MarkdownLines implements render.Block.
func (s Styled) MarkdownLines() []string { return s.printed().MarkdownLines() }
