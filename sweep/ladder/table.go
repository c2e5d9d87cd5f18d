package ladder

import (
	"bytes"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"raftrig/internal/text/lazyre"
	"raftrig/record"
)

// planRows is the most runs that a plan has. The rows of a larger file share memory.
const planRows = 10_000

// Limits of a CSV file.
const (
	maxFileBytes = 64 << 20
	maxRows      = 500_000
	maxColumns   = 16_384 // as in Excel
	// The header is looked for in this many lines, and bytes of them.
	maxPreambleLines = 100
	maxPreambleBytes = 1 << 20
)

// table is the layout of a CSV file: its delimiter, header and data lines.
type table struct {
	path      string
	delimiter rune
	// header has the normalized column names, and columns the position of each known one.
	header     []string
	headerLine int
	columns    map[string]int
	// body is the text from the header on.
	body []byte
}

func (t *table) errorf(line int, format string, args ...any) error {
	return &InputError{t.path, line, fmt.Sprintf(format, args...)}
}

// openTable finds the header of a CSV file, below any title or comment lines, and the
// delimiter: comma, semicolon or tab.
func openTable(path string, text []byte) (*table, error) {
	t := &table{path: path, delimiter: ',', headerLine: 1}
	if len(bytes.TrimSpace(text)) == 0 {
		return nil, t.errorf(1, "empty file: expected a header with the columns %s", strings.Join(Columns, ","))
	}
	var names []string
	missing, firstRun := Columns, 0
	for rest, line := text, 1; len(missing) > 0 && len(rest) > 0 && line <= maxPreambleLines; line++ {
		for _, delimiter := range ",;\t" {
			fields, _ := reader(rest[:min(len(rest), maxPreambleBytes)], delimiter).Read()
			if len(fields) > maxColumns || rest[0] == '\n' {
				continue
			}
			header := columnNames(fields)
			lacks := slices.DeleteFunc(slices.Clone(Columns), func(name string) bool { return slices.Contains(header, name) })
			if len(lacks) < len(missing) {
				missing, names = lacks, fields
				t.delimiter, t.header, t.headerLine, t.body = delimiter, header, line, rest
			} else if firstRun == 0 && len(fields) >= len(Columns) && (slices.Contains(header, "open") || slices.Contains(header, "closed")) {
				firstRun = line
			}
		}
		_, rest, _ = bytes.Cut(rest, []byte("\n"))
	}
	switch {
	case len(missing) == len(Columns):
		return nil, t.errorf(1, "no column names: expected a header with %s, separated by commas, semicolons or tabs", strings.Join(Columns, ","))
	case len(missing) > 0:
		return nil, t.errorf(t.headerLine, "no column %s: the header needs %s", strings.Join(missing, ", "), strings.Join(Columns, ","))
	case firstRun > 0 && firstRun < t.headerLine:
		return nil, t.errorf(firstRun, "a run above the header in line %d: move the header to the top", t.headerLine)
	}
	if line := tooWide(t.body, byte(t.delimiter)); line > 0 {
		return nil, t.errorf(t.headerLine+line-1, "more than the limit of %d columns", maxColumns)
	}
	known, _ := Row{Settings: record.Identity{}}.fields()
	t.columns = map[string]int{}
	exact := func(i int) bool { return strings.TrimSpace(names[i]) == t.header[i] }
	for i, name := range t.header {
		first, twice := t.columns[name]
		switch {
		case !slices.Contains(known, name):
		case twice && exact(first) == exact(i):
			return nil, t.errorf(t.headerLine, "column %q appears twice", name)
		case !twice || exact(i): // beside our host, a Host is the user's own column
			t.columns[name] = i
		}
	}
	return t, nil
}

func reader(text []byte, delimiter rune) *csv.Reader {
	r := csv.NewReader(bytes.NewReader(text))
	r.Comma, r.FieldsPerRecord, r.ReuseRecord = delimiter, -1, true
	r.TrimLeadingSpace = delimiter != '\t' // which would swallow empty fields
	return r
}

var notInName = lazyre.New(`[^\pL\pN]+`)

// columnNames normalizes the fields of a header: "P50 (µs)" is p50_us.
func columnNames(fields []string) []string {
	names := make([]string, len(fields))
	micro := strings.NewReplacer("µ", "u", "μ", "u")
	for i, field := range fields {
		names[i] = strings.Trim(notInName.ReplaceAllString(micro.Replace(strings.ToLower(field)), "_"), "_")
	}
	return names
}

// tooWide returns the first line with more than maxColumns fields, or 0. Package csv
// would allocate tens of bytes for each of them.
func tooWide(text []byte, delimiter byte) int {
	line, fields, quoted := 1, 1, false
	for i, c := range text {
		switch {
		case c == '"' && (quoted || i == 0 || bytes.IndexByte([]byte{delimiter, '\n', '"', ' '}, text[i-1]) >= 0):
			quoted = !quoted
		case c == '\n':
			if line++; !quoted {
				fields = 1
			}
		case c == delimiter && !quoted:
			if fields++; fields > maxColumns {
				return line
			}
		}
	}
	return 0
}

// each calls f with the fields of every data line. The fields are reused.
func (t *table) each(f func(line int, fields []string) error) error {
	r := reader(t.body, t.delimiter)
	for rows := 0; ; {
		start := r.InputOffset()
		fields, err := r.Read()
		if err == io.EOF {
			return nil
		}
		comment := bytes.HasPrefix(bytes.TrimLeft(t.body[start:], " \n"), []byte("#"))
		if parse, ok := errors.AsType[*csv.ParseError](err); ok {
			if comment && parse.Line == parse.StartLine {
				continue
			}
			return t.errorf(t.headerLine+parse.StartLine-1, "%v", parse.Err)
		}
		line, _ := r.FieldPos(0)
		line += t.headerLine - 1
		switch {
		case t.noRun(fields, comment):
			continue
		case len(fields) != len(t.header):
			return t.errorf(line, "%d fields, but the header has %d: the line is truncated or has an unquoted %q", len(fields), len(t.header), t.delimiter)
		case rows == maxRows:
			return t.errorf(line, "more than the limit of %d rows", maxRows)
		}
		rows++
		if err := f(line, fields); err != nil {
			return err
		}
	}
}

// noRun reports whether a line is blank, a rule, a comment, a total or the header,
// which concatenated files repeat.
func (t *table) noRun(fields []string, comment bool) bool {
	first := slices.IndexFunc(fields, func(s string) bool { return strings.Trim(s, " \t\u00a0-=_`\x1a") != "" })
	if first < 0 {
		return true
	}
	if len(fields) != len(t.header) {
		return comment
	}
	switch mode := strings.TrimSpace(fields[t.columns["mode"]]); {
	case mode == "":
		return comment || slices.Contains([]string{"total", "sum", "average", "mean"}, columnNames(fields[first : first+1])[0])
	case len(mode) > len("closed") || strings.EqualFold(mode, "mode"): // it may carry a byte order mark
		return slices.Equal(columnNames(fields), t.header)
	}
	return false
}
