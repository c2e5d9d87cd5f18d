package record

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"strings"
	"time"

	"raftrig/internal/text/textfile"
)

// Limits of a record. The longest run has 24 hours each of warm-up, measurement and
// drain; with a fault script its record stays below 450 MiB.
const (
	maxRecordBytes = 512 << 20
	maxSeconds     = 3*24*60*60 + 60
	// maxValues bounds the JSON values outside the lists of maxEntries.
	maxValues = 1 << 20
)

// maxEntries bounds the lists at the top level of a record. An empty entry takes three
// bytes in the file and hundreds in memory, so the file size alone is no bound.
var maxEntries = map[string]int{"series": maxSeconds, "tenths": 10 * maxSeconds, "clients": 64, "kinds": 16}

// Read reads a record. An error names the file and what is wrong with it.
func Read(path string) (*Run, error) {
	read := textfile.Read
	if IsName(path) && strings.HasSuffix(path, ".gz") {
		read = textfile.ReadGzip
	}
	data, err := read(path, maxRecordBytes)
	if _, named := errors.AsType[*fs.PathError](err); named {
		return nil, fmt.Errorf("read record: %w", err)
	}
	var r *Run
	if err == nil {
		r, err = decode(data)
	}
	if err != nil {
		return nil, fmt.Errorf("read record %s: %w", path, err)
	}
	return r, nil
}

// ReadFrom is Read for a stream that is not compressed.
func ReadFrom(in io.Reader) (*Run, error) {
	data, err := textfile.ReadFrom(in, maxRecordBytes)
	if err != nil {
		return nil, err
	}
	return decode(data)
}

// IsName reports whether a path ends as a record's does, in .json or .json.gz.
func IsName(path string) bool {
	return strings.HasSuffix(strings.ToLower(strings.TrimSuffix(path, ".gz")), ".json")
}

// SyntaxError is a record that is not valid JSON.
type SyntaxError struct {
	Line int // from 1
	Text string
}

func (e *SyntaxError) Error() string { return fmt.Sprintf("line %d: %s", e.Line, e.Text) }

// decode is Read without the file.
func decode(data []byte) (*Run, error) {
	entries, err := countEntries(data)
	if err != nil {
		return nil, err
	}
	// The long lists are allocated once.
	r := new(Run)
	r.Series, r.Tenths = slices.Grow(r.Series, entries["series"]), slices.Grow(r.Tenths, entries["tenths"])
	err = json.Unmarshal(data, r)
	if err != nil || r.Schema < 1 || r.Schema > Schema || r.Product == "" { // only then is a second pass worth its time
		if err := checkHead(data); err != nil {
			return nil, err
		}
	}
	if err != nil {
		return nil, explain(err, data)
	}
	r.hideSecrets()
	r.Cluster.dropIgnored()
	return r, nil
}

// checkHead tells other JSON, and a record of a newer release, from a damaged record.
func checkHead(data []byte) error {
	var head struct {
		Schema  *int    `json:"schema"`
		Product *string `json:"product"`
	}
	switch err := json.Unmarshal(data, &head); {
	case err != nil:
		return explain(err, data)
	case head.Schema == nil || head.Product == nil:
		return errors.New("not a run record: it has no schema or no product")
	case *head.Schema < 1:
		return fmt.Errorf("schema %d is unknown, schemas count from 1", *head.Schema)
	case *head.Schema > Schema:
		return fmt.Errorf("schema %d is newer than %d, the newest this raftrig reads: use a newer raftrig", *head.Schema, Schema)
	}
	return nil
}

// explain rewrites an error of package json in the terms of the file.
func explain(err error, data []byte) error {
	if wrong, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
		if wrong.Field == "" {
			return fmt.Errorf("not a run record: expected one JSON object, found a JSON %s", wrong.Value)
		}
		return fmt.Errorf("not a run record: field %q is a JSON %.40s, expected %s", wrong.Field, wrong.Value, wrong.Type.Kind())
	}
	if wrong, ok := errors.AsType[*time.ParseError](err); ok {
		return fmt.Errorf("not a run record: time %.40q: expected RFC 3339, such as 2026-01-31T12:00:00+01:00", wrong.Value)
	}
	syntax, ok := errors.AsType[*json.SyntaxError](err)
	if !ok {
		return fmt.Errorf("not a run record: %s", oneLine(err.Error()))
	}
	at := min(int(syntax.Offset), len(data))
	text := "not a run record: " + err.Error()
	switch before := bytes.TrimSpace(data[:max(0, at-1)]); {
	case strings.HasPrefix(err.Error(), "unexpected end"):
		text = fmt.Sprintf("truncated after %d bytes", len(data))
	case at == 0:
	case data[at-1] == '/' || data[at-1] == '#':
		text = "not a run record: JSON does not allow comments"
	case (data[at-1] == '}' || data[at-1] == ']') && bytes.HasSuffix(before, []byte(",")):
		text = "not a run record: JSON does not allow a comma after the last entry"
	case strings.HasSuffix(err.Error(), "after top-level value"):
		text = "not a run record: more text follows the JSON object; a file holds one record"
	}
	return &SyntaxError{1 + bytes.Count(data[:at], []byte("\n")), text}
}

// countEntries returns the lengths of the lists in maxEntries, and applies that and
// maxValues before anything is allocated. It counts commas and opening brackets outside
// strings, and leaves syntax errors to package json.
func countEntries(data []byte) (map[string]int, error) {
	var (
		depth, values int
		last          []byte // the last string
		list          string // the current field, if it is in maxEntries
		entries       = map[string]int{}
	)
	for i := 0; i < len(data); i++ {
		switch c := data[i]; c {
		case '"':
			start := i + 1
			i = closingQuote(data, i)
			last = data[start:i]
		case ':':
			if depth == 1 {
				if list = ""; maxEntries[string(last)] > 0 {
					list = string(last)
				}
			}
		case '}', ']':
			depth--
		case '{', '[', ',':
			if c != ',' {
				depth++
			}
			if depth == 2 && list != "" {
				if entries[list]++; entries[list] > maxEntries[list] {
					return nil, fmt.Errorf("%s has more than the limit of %d entries", list, maxEntries[list])
				}
			} else if depth < 2 || list != "series" && list != "tenths" { // their entries are flat
				if values++; values > maxValues {
					return nil, fmt.Errorf("more than the limit of %d values outside series and tenths", maxValues)
				}
			}
		}
	}
	return entries, nil
}

// closingQuote returns the end of the string that opens at i, or len(data).
func closingQuote(data []byte, i int) int {
	for i++; i < len(data) && data[i] != '"'; i++ {
		if data[i] == '\\' {
			i++
		}
	}
	return min(i, len(data))
}
