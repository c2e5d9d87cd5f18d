package record

import (
	"bufio"
	"bytes"
	jsonv1 "encoding/json"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"io"
	"slices"
	"sync"

	"raftrig/internal/text/lazyre"
)

// indenter encodes values as indented JSON into a buffer that it reuses.
type indenter struct {
	bytes.Buffer
	options json.Options
}

func newIndenter(prefix string) *indenter {
	return &indenter{options: json.JoinOptions(
		jsonv1.DefaultOptionsV1(),
		jsontext.WithIndentPrefix(prefix), jsontext.WithIndent("  "),
		jsontext.EscapeForHTML(false), // keeps >= readable
	)}
}

// text ends with a newline, and is valid until the next call.
func (x *indenter) text(v any) ([]byte, error) {
	x.Reset()
	err := json.MarshalWrite(&x.Buffer, v, x.options)
	x.WriteByte('\n')
	return x.Bytes(), err
}

var recordIndenters = sync.Pool{New: func() any { return newIndenter("") }}

// signalList matches the numbers of a Signal, which take a third of the space on one line.
var signalList = lazyre.New(`"(at_s|values)": \[\n[-+.,e\d\s]*\]`)

// Print writes the record as it would be written to a file.
func Print(w io.Writer, r *Run) error {
	// The series is streamed, so that a checkpoint's memory does not grow with the run.
	const opening, indent = "\n  \"series\": [", "    "
	rest := *r
	rest.Series = r.Series[:0]
	whole := recordIndenters.Get().(*indenter)
	defer recordIndenters.Put(whole)
	text, err := whole.text(&rest)
	if err != nil {
		return err
	}
	if r.Observed != nil {
		text = signalList.ReplaceAllFunc(text, func(list []byte) []byte {
			name, numbers, _ := bytes.Cut(list, []byte("\n"))
			return slices.Concat(name, bytes.Join(bytes.Fields(numbers), nil))
		})
	}
	out := bufio.NewWriterSize(w, 32<<10) // Flush returns its errors
	if len(r.Series) > 0 {
		at := bytes.Index(text, []byte(opening)) + len(opening)
		out.Write(text[:at])
		seconds := newIndenter(indent)
		for i := range r.Series {
			second, err := seconds.text(&r.Series[i])
			if err != nil {
				return err
			}
			if i > 0 {
				out.WriteByte(',')
			}
			out.WriteString("\n" + indent)
			out.Write(bytes.TrimSpace(second))
		}
		out.WriteString("\n  ")
		text = text[at:]
	}
	out.Write(text)
	return out.Flush()
}
