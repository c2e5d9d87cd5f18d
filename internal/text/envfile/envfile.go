// Package envfile reads and edits .env files.
//
// A file holds one KEY=VALUE assignment per line. The syntax is the common
// subset of make, the shell and dotenv:
//
//   - "export" before the key, and spaces around key and value, are ignored.
//   - A key may begin with "SERVER_ENV.", although a shell refuses that.
//   - := and ::= mean =. ?= sets a key that the file has not set yet, and +=
//     appends to it.
//   - Outside quotes, # starts a comment anywhere in the line, as in make;
//     \# is a literal #.
//   - One pair of quotes around a value is removed.
//   - Nothing is expanded. $ and \ mean different things to make and the shell,
//     so they are errors unless the value is in single quotes.
//
// The text is UTF-8, or UTF-16 with a byte order mark, and may have LF, CRLF or CR line endings.
package envfile

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"strings"
	"unicode"
	"unicode/utf8"

	"raftrig/internal/text/display"
	"raftrig/internal/text/lazyre"
)

// MaxBytes is the size limit of a file.
const MaxBytes = 1 << 20

// Entry is one assignment. Line counts from 1.
type Entry struct {
	Key, Value string
	Line       int
}

// Text returns the content of the file at path, or "" if it does not exist.
func Text(path string) (string, error) {
	f, err := os.Open(path)
	if errors.Is(err, fs.ErrNotExist) {
		return "", nil
	}
	if err != nil {
		return "", err
	}
	defer f.Close()
	text, err := io.ReadAll(io.LimitReader(f, MaxBytes+1))
	if err == nil && len(text) > MaxBytes {
		err = tooLong(path)
	}
	return string(text), err
}

func tooLong(name string) error {
	return fmt.Errorf("%s: longer than %d bytes: not a .env file", name, MaxBytes)
}

// Parse returns the entries of text in file order, one per key. A key that is
// assigned twice is an error. Errors start with "name:line: ".
func Parse(name, text string) ([]Entry, error) {
	entries, problems := Scan(name, text)
	if len(problems) > 0 {
		return nil, problems[0].Err
	}
	return entries, nil
}

// Problem is a line that Parse refuses. Key is empty if the line is no assignment.
type Problem struct {
	Key string
	Err error
}

// Scan is Parse for a file that other programs also read: it skips the lines that it
// cannot parse, and returns them as problems.
func Scan(name, text string) (entries []Entry, problems []Problem) {
	if len(text) > MaxBytes {
		return nil, []Problem{{Err: tooLong(name)}}
	}
	index := map[string]int{}
	line := 0
	for raw := range strings.Lines(decode(text)) {
		line++
		key, op, value, err := parseLine(raw)
		i, seen := index[key]
		switch {
		case err != nil:
			problems = append(problems, Problem{key, fmt.Errorf("%s:%d: %w", name, line, err)})
		case key == "", seen && op == "?=":
		case !seen:
			index[key] = len(entries)
			entries = append(entries, Entry{key, value, line})
		case op == "+=":
			entries[i].Value = strings.TrimSpace(entries[i].Value + " " + value)
		default:
			problems = append(problems, Problem{key, fmt.Errorf("%s:%d: %s is already set in line %d: remove one", name, line, key, entries[i].Line)})
		}
	}
	return entries, problems
}

var assignmentRE = lazyre.New(`(?s)^(?:export[\s\pZ]+)?((?:SERVER_ENV\.)?[A-Za-z_][A-Za-z0-9_]*)[\s\pZ]*(=|::?=|\?=|\+=)(.*)$`)

// parseLine returns an empty key for a blank line or a comment.
func parseLine(line string) (key, op, value string, err error) {
	line = trim(line)
	if line == "" || line[0] == '#' {
		return "", "", "", nil
	}
	m := assignmentRE.FindStringSubmatch(line)
	if m == nil {
		if err := checkText(line); err != nil {
			return "", "", "", err
		}
		return "", "", "", fmt.Errorf("expected KEY=VALUE, got %q", shorten(line))
	}
	if value, err = parseValue(trim(m[3])); err == nil {
		err = checkText(value)
	}
	if err != nil {
		return m[1], "", "", fmt.Errorf("%s: %w", m[1], err)
	}
	return m[1], m[2], value, nil
}

// closing maps opening to closing quotes. Word processors produce the curly ones.
var closing = map[rune]string{'"': `"`, '\'': `'`, '“': "”", '‘': "’"}

func parseValue(s string) (string, error) {
	open, size := utf8.DecodeRuneInString(s)
	end, quoted := closing[open]
	if !quoted {
		parts := strings.Split(s, `\#`)
		for i, part := range parts {
			if before, _, comment := strings.Cut(part, "#"); comment {
				parts = append(parts[:i], before)
				break
			}
		}
		value := trim(strings.Join(parts, "#"))
		return value, checkLiteral(value)
	}
	value, rest, closed := strings.Cut(s[size:], end)
	if rest = trim(rest); !closed || rest != "" && rest[0] != '#' {
		return "", fmt.Errorf("unbalanced quote %c: quote the whole value or none of it", open)
	}
	if open == '\'' {
		return value, nil
	}
	return value, checkLiteral(value)
}

func checkLiteral(value string) error {
	if i := strings.IndexAny(value, `$\`); i >= 0 {
		return fmt.Errorf("%q is not expanded: write the value out on one line, or put it in single quotes to keep the character", value[i])
	}
	return nil
}

func checkText(s string) error {
	if !utf8.ValidString(s) || strings.ContainsRune(s, 0) {
		return errors.New("not UTF-8 text: save the file as UTF-8")
	}
	if i := strings.IndexFunc(s, func(r rune) bool { return r != '\t' && unicode.IsControl(r) }); i >= 0 {
		r, _ := utf8.DecodeRuneInString(s[i:])
		return fmt.Errorf("control character %q: save the file as plain text", r)
	}
	return nil
}

// trim removes white space, and the invisible characters that come with pasted
// text or concatenated files.
func trim(s string) string {
	return strings.TrimFunc(s, func(r rune) bool { return unicode.IsSpace(r) || r == '\ufeff' || r == '\u200b' })
}

func shorten(s string) string { return display.Shorten(s, 60) }
