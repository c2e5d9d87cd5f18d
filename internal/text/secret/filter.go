package secret

import (
	"bytes"
	"io"
	"os"
	"slices"
	"strings"
)

// Filter also hides known secrets where they appear without their names, as in a server's
// complaint about a value. The zero Filter knows none, so its results are the same in every
// process, as a hash requires.
type Filter struct {
	forms     []form
	variables []string
}

// With returns a Filter that also knows these values.
func (f Filter) With(values ...string) Filter {
	f.forms = slices.Clip(f.forms)
	for _, value := range slices.Compact(slices.Sorted(slices.Values(usable(values)))) {
		f.forms = append(f.forms, formsOf(value)...)
	}
	return f
}

// IsZero reports whether the Filter knows no secret.
func (f Filter) IsZero() bool { return f.forms == nil && f.variables == nil }

// In returns Known with the secrets in a program's arguments.
func In(args ...string) Filter { return Known().With(OfArgs(args...)...) }

// WithEnvironment returns the Filter for the log of a server that has these arguments and this
// process's environment. It knows every learned secret.
func WithEnvironment(args ...string) Filter { return ForServer(os.Environ(), args) }

// ForServer is WithEnvironment for a server that has inherited another environment.
func ForServer(environ, args []string) Filter {
	// Variables such as PWD and SSH_AUTH_SOCK hold paths, and a short number is rather a limit.
	return current().all.With(OfArgs(slices.Concat(slices.DeleteFunc(slices.Clone(environ), func(v string) bool {
		name, value, _ := strings.Cut(v, "=")
		return name == Env || strings.HasPrefix(value, "/") || len(value) < 8 && strings.Trim(value, "0123456789") == ""
	}), args)...)...)
}

// Hide masks the known secrets, and those that follow their names.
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

func (f Filter) hideLine(text string) string { return mask(text, f.find(text)) }

func (f Filter) find(text string) []span {
	found := find(text)
	for _, form := range f.forms {
		found = append(found, form.find(text)...)
	}
	if slices.ContainsFunc(f.variables, func(name string) bool { return strings.Contains(text, name+"=") }) {
		for _, m := range nameRE.FindAllStringSubmatchIndex(text, -1) {
			if name := text[m[2]:m[3]]; text[m[4]] == '=' && slices.Contains(f.variables, name) {
				if s, _ := valueAt(text, m[1], name); s.to > s.from {
					found = append(found, s)
				}
			}
		}
	}
	return found
}

// cut masks the first n bytes of a text, and as many more as belong to a secret that begins in them.
func (f Filter) cut(text string, n int) (head, rest string) {
	ahead := 256 // for a secret that follows its name
	for _, form := range f.forms {
		ahead = max(ahead, form.length*maxEscaped)
	}
	n = min(n, len(text))
	found := f.find(text[:min(len(text), n+ahead)])
	slices.SortFunc(found, byStart)
	within := 0
	for ; within < len(found) && found[within].from < n; within++ {
		n = max(n, found[within].to)
	}
	return mask(text[:n], found[:within]), text[n:]
}

// Writer filters whole lines, so that no secret is split between writes. Close writes a last
// line that has no end, and leaves w open.
func (f Filter) Writer(w io.Writer) io.WriteCloser { return &writer{filter: f, to: w} }

// maxLine is the length at which the first half of a line is filtered without waiting for its end.
const maxLine = 1 << 20

type writer struct {
	filter Filter
	to     io.Writer
	line   []byte
}

func (w *writer) Write(b []byte) (int, error) {
	var out bytes.Buffer
	for part := range bytes.Lines(b) {
		if w.line = append(w.line, part...); part[len(part)-1] == '\n' {
			out.WriteString(w.filter.Hide(string(w.line)))
			w.line = w.line[:0]
		} else if len(w.line) >= maxLine {
			head, rest := w.filter.cut(string(w.line), len(w.line)-maxLine/2)
			out.WriteString(head)
			w.line = append(w.line[:0], rest...)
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
