// Package saved has the result of a command that makes several runs, as it is kept for the report
// page: the tables and texts that the terminal showed, its charts, and the records behind it.
// Its texts name no host.
package saved

import (
	"encoding/json/jsontext"
	"encoding/json/v2"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"raftrig/internal/render"
	"raftrig/internal/results"
	"raftrig/internal/results/table"
	"raftrig/internal/text/textfile"
	"raftrig/record"
)

const (
	// Suffix ends the name of its file.
	Suffix = ".result"
	// TuningSuffix ends that of the file in which tune also keeps its JSON.
	TuningSuffix = ".tuning"
	// RunsSuffix ends that of a folder with the records of a search. Readers of records skip it, because
	// those runs are short and have settings that nobody chose.
	RunsSuffix = ".runs"
)

// Suffixes are those of all files that contain a result, and no record.
var Suffixes = []string{Suffix, TuningSuffix}

// maxBytes holds a plan of the most runs.
const maxBytes = 16 << 20

// Result is that of one command.
type Result struct {
	Command string `json:"command"`
	// Title names the kind of result, if the command has several.
	Title string `json:"title,omitempty"`
	// Name is the plan's NAME, if the user gave one.
	Name     string   `json:"name,omitempty"`
	Products []string `json:"products"`
	// Started is the start of the first run, so a resumed plan replaces its earlier file.
	Started time.Time `json:"started"`
	// Answer is one sentence. Problem says why the command did not succeed.
	Answer  string `json:"answer"`
	Problem string `json:"problem,omitempty"`
	// Repeat is the command line, and Lacks what it needs besides.
	Repeat string   `json:"repeat"`
	Lacks  []string `json:"lacks,omitempty"`
	Blocks []Block  `json:"blocks"`
	Runs   []Run    `json:"runs"`
	// Charts are the command's own. Without any, the page draws the figures of its runs.
	Charts []table.Chart `json:"charts,omitempty"`
	// Unknown has the keys that only other releases write, as a JSON object.
	Unknown jsontext.Value `json:",embed"`
}

// Run names a record. In the file, its path is relative to the file's folder.
type Run struct {
	// Subject is the product, or the side of ab.
	Subject string `json:"subject"`
	Record  string `json:"record"`
}

// Block is a [render.Block]. One of its fields is set.
type Block struct {
	Heading string   `json:"heading,omitempty"`
	Lines   []string `json:"lines,omitempty"`
	Notes   []string `json:"notes,omitempty"`
	Code    []string `json:"code,omitempty"`
	// Figures is a table of figures, and Table one of text.
	Figures *table.Table `json:"figures,omitempty"`
	Table   [][]string   `json:"table,omitempty"`
}

// Printed returns the rows of either kind of table as text, with the header first.
func (b Block) Printed() [][]string {
	if b.Figures != nil {
		return b.Figures.Print()
	}
	return b.Table
}

// Blocks returns those of a document that are not empty, with each text passed through hide.
func Blocks(d render.Document, hide func(string) string) (all []Block) {
	texts := func(lines []string) []string { return results.Map(lines, hide) }
	for _, block := range d {
		var b Block
		switch block := block.(type) {
		case render.Heading:
			b.Heading = hide(string(block))
		case render.Lines:
			b.Lines = texts(block)
		case render.Notes:
			b.Notes = texts(block)
		case render.Code:
			b.Code = texts(block)
		case render.Source:
			b.Code = texts([]string{string(block)})
		case table.Table:
			b.Figures = new(block.MapText(hide))
		case table.Styled:
			b.Figures = new(block.Table.MapText(hide))
		case render.Table:
			b.Table = results.Map(block, texts)
		case render.Styled:
			b.Table = results.Map(block.Rows, texts)
		}
		if len(b.Heading)+len(b.Lines)+len(b.Notes)+len(b.Code)+len(b.Printed()) > 0 {
			all = append(all, b)
		}
	}
	return all
}

// Write stores the result in a folder.
func (r Result) Write(dir string) error {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return err
	}
	r.Runs = results.Map(r.Runs, func(run Run) Run {
		whole, _ := filepath.Abs(run.Record) // it fails only where that of dir has
		run.Record, _ = filepath.Rel(dir, whole)
		return run
	})
	data, err := json.Marshal(r, jsontext.Multiline(true), jsontext.AllowInvalidUTF8(true))
	if err == nil {
		err = os.MkdirAll(dir, 0o755)
	}
	if err != nil {
		return err
	}
	return record.WriteFile(filepath.Join(dir, r.Started.UTC().Format("20060102T150405-")+r.Command+Suffix), append(data, '\n'))
}

// Read reads a stored result. The paths of its records can then be opened.
func Read(path string) (*Result, error) {
	data, err := textfile.Read(path, maxBytes)
	if err != nil {
		return nil, err
	}
	r := new(Result)
	if json.Unmarshal(data, r) != nil || r.Command == "" {
		return nil, fmt.Errorf("%s: not the result of a command: remove it", path)
	}
	for i, run := range r.Runs {
		r.Runs[i].Record = filepath.Join(filepath.Dir(path), run.Record)
	}
	return r, nil
}
