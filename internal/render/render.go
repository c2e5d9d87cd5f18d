// Package render writes the result of a command for a terminal, a pipe, Markdown, CSV or JSON.
// A command builds a [Document] of plain text and of tables of figures, and leaves layout and escaping to [Write].
package render

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"slices"

	"raftrig/internal/render/cell"
	"raftrig/internal/render/terminal"
	"raftrig/internal/text/display"
)

// Result is what a command returns. Its JSON form is the value itself.
type Result interface{ Document() Document }

// Composed is a Result whose forms are built separately.
type Composed struct {
	// Value is the JSON form.
	Value any
	Text  Document
	// Rows are the CSV form, if that is not the tables of Text.
	Rows Table
}

// With returns a Result that has the JSON form of value.
func With(value any, document Document) Composed { return Composed{Value: value, Text: document} }

// Append returns r with further blocks, which leave its JSON and CSV as they are.
func Append(r Result, blocks ...Block) Composed {
	return Composed{r, slices.Concat(r.Document(), blocks), csvTable(r)}
}

// Document implements Result.
func (c Composed) Document() Document { return c.Text }

// MarshalJSON implements json.Marshaler.
func (c Composed) MarshalJSON() ([]byte, error) {
	var b bytes.Buffer
	err := JSON(&b, c.Value)
	return b.Bytes(), err
}

// Write writes r as "text" (also ""), "md", "csv" or "json". Text fits the width of a
// terminal. Markdown that was not asked for, and so goes to the screen, is shown as text.
// Control characters are replaced, because results quote servers and records.
func Write(w io.Writer, format string, r Result) error {
	var text string
	switch {
	case format == "json":
		return JSON(w, r)
	case format == "csv":
		return cell.WriteCSV(display.Printable(w), csvTable(r)...)
	case format == "md" && !terminal.OnScreen(w):
		text = r.Document().Markdown()
	case format == "md", format == "text", format == "":
		text = r.Document().Text(terminal.Width(w))
	default:
		return fmt.Errorf("unknown format %q: use text, md, csv or json", format)
	}
	_, err := io.WriteString(display.Printable(w), text)
	return err
}

// JSON writes v indented, without escaping HTML.
func JSON(w io.Writer, v any) error {
	enc := json.NewEncoder(display.Printable(w))
	enc.SetIndent("", "  ")
	enc.SetEscapeHTML(false)
	return enc.Encode(v)
}

func csvTable(r Result) (rows Table) {
	if c, ok := r.(Composed); ok && c.Rows != nil {
		return c.Rows
	}
	for _, block := range r.Document() {
		if t, ok := block.(Tabular); ok {
			rows = append(rows, t.Print()...)
		}
	}
	return rows
}
