package secret

import (
	"bytes"
	"io"
	"os"
	"slices"
	"strconv"
	"strings"
)

// Filter also hides known secrets where they appear without their names, as in a server's
// complaint about a value. The zero Filter knows none.
type Filter struct{ known []string }

// minKnown is the length below which a value would match too much other text.
const minKnown = 4

// In returns the Filter for the secrets in a program's arguments.
func In(args ...string) Filter {
	var f Filter
	for i := range args {
		if name, value := flagAt(args, i); holds(name, value) {
			f.add(name, value)
		}
	}
	line := strings.Join(args, " ")
	for _, s := range find(line) {
		f.add(s.name, line[s.from:s.to])
	}
	return f
}

// WithEnvironment is like In, for a program that also has this process's environment.
func WithEnvironment(args ...string) Filter {
	// Variables such as PWD and SSH_AUTH_SOCK hold paths, and a short number is rather a limit.
	return In(slices.Concat(slices.DeleteFunc(os.Environ(), func(v string) bool {
		_, value, _ := strings.Cut(v, "=")
		return strings.HasPrefix(value, "/") || len(value) < 8 && strings.Trim(value, "0123456789") == ""
	}), args)...)
}

func (f *Filter) add(name, value string) {
	if name == "-key" || name == "-login" { // the clients' files, which errors must be able to name
		return
	}
	if _, password, isLogin := strings.Cut(value, ":"); isLogin {
		f.known = append(f.known, password)
	} else if strings.HasSuffix(strings.TrimSuffix(strings.ToLower(name), "name"), "user") {
		return // a name such as root is also in paths
	}
	quoted := strconv.Quote(value)
	f.known = slices.DeleteFunc(append(f.known, value, quoted[1:len(quoted)-1]), func(s string) bool { return len(s) < minKnown })
	slices.Sort(f.known)
	f.known = slices.Compact(f.known)
}

// Hide masks the known secrets, and those that the function Hide does.
func (f Filter) Hide(text string) string {
	if !strings.Contains(strings.TrimSuffix(text, "\n"), "\n") {
		return f.hideLine(text)
	}
	var hidden strings.Builder
	for line := range strings.Lines(text) {
		hidden.WriteString(f.hideLine(line))
	}
	return hidden.String()
}

func (f Filter) hideLine(text string) string {
	found := find(text)
	for _, value := range f.known {
		for end := 0; ; {
			at := strings.Index(text[end:], value)
			if at < 0 {
				break
			}
			end += at + len(value)
			found = append(found, span{from: end - len(value), to: end})
		}
	}
	return mask(text, found)
}

// Writer filters whole lines, so that no secret is split between writes. Close writes a last
// line that has no end, and leaves w open.
func (f Filter) Writer(w io.Writer) io.WriteCloser { return &writer{filter: f, to: w} }

// maxLine is the length at which a line is filtered without waiting for its end.
const maxLine = 1 << 20

type writer struct {
	filter Filter
	to     io.Writer
	line   []byte
}

func (w *writer) Write(b []byte) (int, error) {
	var out bytes.Buffer
	for part := range bytes.Lines(b) {
		if w.line = append(w.line, part...); part[len(part)-1] == '\n' || len(w.line) >= maxLine {
			out.WriteString(w.filter.Hide(string(w.line)))
			w.line = w.line[:0]
		}
	}
	if _, err := out.WriteTo(w.to); err != nil {
		return 0, err
	}
	return len(b), nil
}

func (w *writer) Close() error {
	_, err := bytes.NewBufferString(w.filter.Hide(string(w.line))).WriteTo(w.to)
	w.line = nil
	return err
}

// Message filters what this program reports, which may quote any part of its command line.
func Message(text string) string { return In(os.Args[1:]...).Hide(text) }
