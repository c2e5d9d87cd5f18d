package ladder

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"

	"raftrig/internal/render/cell"
	figure "raftrig/internal/results/table"
	"raftrig/internal/text/secret"
	"raftrig/internal/text/textfile"
	"raftrig/record"
)

// ReadCSV reads one file. Its rows need not belong to one sweep; Check tests that.
func ReadCSV(path string) (Ladder, error) {
	text, err := textfile.Read(path, maxFileBytes)
	if pathErr, ok := errors.AsType[*fs.PathError](err); ok {
		err = fmt.Errorf("cannot be read: %w", pathErr.Err)
	}
	if err != nil {
		return Ladder{}, &InputError{path, 0, err.Error()}
	}
	return parseLadder(path, text)
}

// Settings that are numbers.
var (
	wholeSettings = []string{"burst", "size", "keys", "lanes", "conns", "max_inflight"}
	realSettings  = []string{"warmup_s", "reads", "nodes", "clients", "history"} // these may also be text
)

// parseCSV returns at least one row, or an error.
func parseCSV(path string, text []byte) ([]Row, error) {
	l, err := parseLadder(path, text)
	return l.Rows, err
}

func parseLadder(path string, text []byte) (Ladder, error) {
	t, err := openTable(path, text)
	if err != nil {
		return Ladder{}, err
	}
	numeric := slices.Concat(wholeSettings, realSettings, []string{"syncs_per_write", "client_cpu_us"})
	for _, c := range new(Row).columns() {
		if _, text := c.value.(*string); !text {
			numeric = append(numeric, c.name)
		}
	}
	further := figure.Further(nil)
	for _, f := range further {
		value, _ := furtherColumns(f)
		numeric = append(numeric, value)
	}
	numeric = slices.DeleteFunc(numeric, func(name string) bool { _, ok := t.columns[name]; return !ok })
	p := &rowParser{table: t, further: further, spellings: map[[2]string]string{}}
	p.targets = p.current.columns()
	n := 0
	err = t.each(func(_ int, fields []string) error {
		p.fields = fields
		n++
		for _, name := range numeric {
			p.notation.learn(p.text(name))
		}
		return nil
	})
	if err != nil {
		return Ladder{}, err
	}
	if n > planRows {
		p.shared = map[string]record.Identity{}
	}
	rows, ignored := make([]Row, 0, n), t.ignoredColumns()
	err = t.each(func(line int, fields []string) error {
		row, err := p.row(fields)
		if err != nil {
			return t.errorf(line, "%v", err)
		}
		row.File, row.Line = path, line
		rows = append(rows, row)
		ignored.add(fields, row.Offered)
		return nil
	})
	if err == nil && len(rows) == 0 {
		err = t.errorf(t.headerLine, "a header without rows")
	}
	if err != nil {
		return Ladder{}, err
	}
	return Ladder{Name: path, Product: rows[0].Product, Rows: rows, Warning: ignored.pooling(t.header)}, nil
}

// rowParser converts the lines of one table.
type rowParser struct {
	*table
	notation notation
	// further are the further figures that have columns of their own.
	further []figure.Figure
	// spellings has, per column, the first of the texts that look the same.
	spellings map[[2]string]string
	// shared has the settings by their cells, in a file above planRows. key is its buffer.
	shared map[string]record.Identity
	key    []byte
	// current is the row that targets point into.
	current Row
	targets []column
	// fields of the current line, and its first error.
	fields []string
	err    error
}

// row converts a line. An empty measurement is unknown and an empty count is 0.
func (p *rowParser) row(fields []string) (Row, error) {
	p.fields, p.err = fields, nil
	for _, c := range p.targets {
		switch v := c.value.(type) {
		case *string:
			*v = p.text(c.name)
		case *float64:
			*v = p.real(c.name)
		case *int64:
			*v = p.whole(c.name)
		case *int:
			*v = int(p.whole(c.name))
		}
	}
	row := p.current
	row.Product, row.Mode, row.SLO = p.label("product"), p.keywords("mode"), p.keywords("slo")
	row.Verdict = plainSpaces(row.Verdict)
	if word, _, _ := strings.Cut(row.Verdict, " "); strings.EqualFold(word, "VALID") || strings.EqualFold(word, "INVALID") {
		row.Verdict = strings.ToUpper(word) + row.Verdict[len(word):]
	}
	row.Verdict = secret.Hide(row.Verdict) // it may quote a log
	row.Settings, row.JIT, row.Bounds = p.settings(), p.keywords("jit"), p.keywords("bounds")
	row.optional = optionalCellsOf(p.sloCells(), p.furtherCells(p.further))
	if us := p.real("served_p50_us"); us > 0 {
		row.ServedP50US = us
	}
	if us := p.real("served_p99_us"); us > 0 {
		row.ServedP99US = us
	}
	row.SyncsPerWrite, row.ClientCPUUS = p.real("syncs_per_write"), p.real("client_cpu_us")
	if row.Mode == record.OpenLoop && p.text("offered") == "" {
		p.err = cmp.Or(p.err, errors.New("offered is empty: expected the request rate of the open-loop run"))
	}
	if p.text("dropped") == "" {
		p.err = cmp.Or(p.err, errors.New("dropped is empty: expected a count, 0 if nothing was dropped"))
	}
	return row, cmp.Or(p.err, row.check())
}

// settings converts the columns of the line's identity.
func (p *rowParser) settings() record.Identity {
	if p.shared != nil {
		p.key = p.key[:0]
		for _, name := range record.Columns {
			text := p.text(name)
			p.key = append(binary.AppendUvarint(p.key, uint64(len(text))), text...)
		}
		if id, ok := p.shared[string(p.key)]; ok {
			return id
		}
	}
	id := record.Identity{}
	for _, name := range record.Columns {
		value := p.setting(name)
		if value != "" && slices.Contains(record.Groups, name) {
			value = labelled(value)
		}
		id.SetColumn(name, value)
	}
	if p.shared != nil && len(p.shared) < planRows {
		p.shared[string(p.key)] = id
	}
	return id
}

// labelled gives the name "label" to the free text in the cell of a group, such as a host
// called laptop. The cells that raftrig writes have only NAME=VALUE entries.
func labelled(text string) string {
	var entries, free []string
	for entry := range strings.SplitSeq(text, "; ") {
		if strings.Contains(entry, "=") {
			entries = append(entries, entry)
		} else if word := strings.ToLower(entry); word != "" && word != "unknown" && !slices.Contains(placeholders, word) {
			free = append(free, entry)
		}
	}
	return strings.Join(append(entries, "label="+strings.Join(free, ", ")), "; ")
}

func (p *rowParser) text(name string) string {
	i, ok := p.columns[name]
	if !ok {
		return ""
	}
	return cell.FromCSV(strings.TrimSpace(p.fields[i]))
}

// keywords is text that raftrig interprets, whatever its case and spacing.
func (p *rowParser) keywords(name string) string {
	s := strings.ToLower(p.text(name))
	if strings.ContainsFunc(s, unicode.IsSpace) {
		return strings.Join(strings.Fields(s), " ")
	}
	return s
}

// plainSpaces replaces no-break spaces and the like.
func plainSpaces(s string) string {
	return strings.Map(func(r rune) rune {
		if unicode.Is(unicode.Zs, r) {
			return ' '
		}
		return r
	}, s)
}

// label is text that is compared between rows. Differences in Unicode normalization
// and in spaces, which cannot be seen, do not count.
func (p *rowParser) label(name string) string {
	s := p.text(name)
	if s == "" {
		return ""
	}
	if first, seen := p.spellings[[2]string{name, s}]; seen {
		return first
	}
	key := [2]string{name, norm.NFC.String(strings.Join(strings.Fields(s), " "))}
	if _, seen := p.spellings[key]; !seen {
		p.spellings[key] = plainSpaces(s)
	}
	return p.spellings[key]
}

// setting returns a number as a record has it, so that 10.0 equals 10.
func (p *rowParser) setting(name string) string {
	s := p.label(name)
	switch {
	case s == "":
	case name == "size" && record.IsSizeMix(s):
		mix, err := record.ParseSizeMix(s)
		if err != nil {
			p.err = cmp.Or(p.err, fmt.Errorf("size %.40q: %w", s, err))
		}
		return mix.String()
	case slices.Contains(wholeSettings, name):
		return strconv.FormatInt(p.whole(name), 10)
	case slices.Contains(realSettings, name):
		if v, err := p.notation.parse(name, s, p.delimiter); err == nil {
			return fmt.Sprint(v)
		}
	}
	return s
}

// placeholders stand for an unknown value in an optional column.
var placeholders = []string{"-", "na", "n/a", "#n/a", "nan", "null"}

func (p *rowParser) real(name string) float64 {
	s := p.text(name)
	if s == "" {
		return math.NaN()
	}
	v, err := p.notation.parse(name, s, p.delimiter)
	if err == nil {
		return v
	}
	if slices.Contains(Columns, name) || slices.Contains(wholeSettings, name) || !slices.Contains(placeholders, strings.ToLower(s)) {
		p.err = cmp.Or(p.err, fmt.Errorf("%s %.40q: %w", name, s, err))
	}
	return math.NaN()
}

func (p *rowParser) whole(name string) int64 {
	v := p.real(name)
	if math.IsNaN(v) {
		return 0
	}
	if v != math.Trunc(v) {
		p.err = cmp.Or(p.err, fmt.Errorf("%s %.40q: expected a whole number", name, p.text(name)))
	}
	return int64(v)
}
