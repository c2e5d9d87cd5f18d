package render

import (
	"strings"

	"raftrig/internal/render/cell"
	"raftrig/internal/text/display"
)

// Document is a sequence of blocks, which are separated by empty lines. Empty blocks are left out.
type Document []Block

// Block is a [Heading], [Table], [Styled], [Lines], [Notes], [Code] or [Source], or a table of package
// results/table.
type Block interface {
	// TextLines fits the block to width, unless that is 0.
	TextLines(width int) []string
	MarkdownLines() []string
}

// Document implements Result.
func (d Document) Document() Document { return d }

// Text returns the document as plain text within width. A width of 0 has no limit.
func (d Document) Text(width int) string {
	var b strings.Builder
	attached := true
	for _, block := range d {
		lines := block.TextLines(width)
		if len(lines) == 0 {
			continue
		}
		if !attached {
			b.WriteByte('\n')
		}
		b.WriteString(strings.Join(lines, "\n") + "\n")
		_, attached = block.(Heading)
	}
	return b.String()
}

// Markdown returns the document as Markdown.
func (d Document) Markdown() string {
	var blocks []string
	for _, block := range d {
		if lines := block.MarkdownLines(); len(lines) > 0 {
			blocks = append(blocks, strings.Join(lines, "\n")+"\n")
		}
	}
	return strings.Join(blocks, "\n")
}

// Heading is the title of the blocks after it. It has no final punctuation.
type Heading string

func (h Heading) TextLines(width int) []string { return Lines{string(h) + ":"}.TextLines(width) }
func (h Heading) MarkdownLines() []string      { return []string{"### " + cell.Markdown(string(h))} }

// Lines are sentences. Each is a line of text, and a paragraph in Markdown.
type Lines []string

func (l Lines) TextLines(width int) (lines []string) {
	for _, line := range l {
		lines = append(lines, display.Fit(line, width)...)
	}
	return lines
}

func (l Lines) MarkdownLines() (lines []string) {
	for i, line := range l {
		if i > 0 {
			lines = append(lines, "")
		}
		lines = append(lines, cell.Markdown(strings.TrimSpace(line)))
	}
	return lines
}

// Notes are lines of text, and a list in Markdown. An indented note belongs to the one before it.
type Notes []string

func (n Notes) TextLines(width int) []string { return Lines(n).TextLines(width) }

func (n Notes) MarkdownLines() (lines []string) {
	for i, note := range n {
		bullet := "- "
		if i > 0 && strings.HasPrefix(note, " ") {
			bullet = "  - "
		}
		lines = append(lines, bullet+cell.Markdown(strings.TrimSpace(note)))
	}
	return lines
}

// Code is indented lines that keep their layout, such as commands to copy.
type Code []string

func (c Code) TextLines(int) []string { return c.MarkdownLines() }

// Unlike a fence, indentation cannot be ended by the text.
func (c Code) MarkdownLines() (lines []string) {
	for _, line := range c {
		lines = append(lines, "    "+strings.ReplaceAll(line, "\n", "\n    "))
	}
	return lines
}

// Source is Markdown for the manual, which is written as it is.
type Source string

func (s Source) TextLines(int) []string  { return s.MarkdownLines() }
func (s Source) MarkdownLines() []string { return []string{strings.TrimSpace(string(s))} }
