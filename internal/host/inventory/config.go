package inventory

import (
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"raftrig/internal/host/files"
	"raftrig/internal/host/output"
	"raftrig/internal/host/started"
	"raftrig/internal/text/lazyre"
	"raftrig/internal/text/typed"
)

// ConfigFile is {config}. It is outside the node's folder, which faults fill, damage and power off.
func (x Expander) ConfigFile() string {
	return filepath.Join(x.Dir+".config", filepath.Base(x.Setup.File))
}

// Config fills in the template of the Setup. An error quotes only a placeholder, because its line
// may hold a secret.
func (x Expander) Config() (string, error) {
	var b strings.Builder
	f := x.filler()
	f.inFile = true
	for i, line := range strings.Split(strings.TrimSuffix(x.Setup.Template, "\n"), "\n") {
		if started.CommentRE.MatchString(line) {
			b.WriteString(line + "\n")
			continue
		}
		copies, comment := f.copies(line), ""
		if m := started.TrailingCommentRE.FindStringSubmatch(line); f.err != nil && m != nil { // a comment may have any braces
			f.err = nil
			copies, comment = f.copies(m[1]), m[2]
		}
		for _, filled := range copies {
			b.WriteString(filled + comment + "\n")
		}
		if f.err != nil {
			return "", fmt.Errorf("%s:%d: %s: %w", x.Setup.File, i+1, output.Shorten(f.wrong), f.err)
		}
	}
	return b.String(), nil
}

var (
	// literalRE matches what only resembles a placeholder: \{name, ${name} and {{name}}.
	literalRE = lazyre.New(`^(?:\\\{[A-Za-z]|\$\{\w+|\{\{\w+\}\})`)
	// nameRE matches {name} and the start of {name:TEXT}. YAML has a space after its colon.
	nameRE = lazyre.New(`^\{([A-Za-z][\w-]*)(?:\}|:(\S))`)
)

// placeholderInFile is placeholder for a text in which most braces belong to the file's own syntax.
func (f *filler) placeholderInFile(text string) (string, int) {
	if literal := literalRE.FindString(text); literal != "" {
		return strings.TrimPrefix(literal, `\`), len(literal)
	}
	m := nameRE.FindStringSubmatch(text)
	if m == nil {
		return text[:1], 1
	}
	name, bare, shown := m[1], m[2] == "", m[0]
	if value, ok := f.Setup.Options[name]; ok && bare {
		return value, len(m[0])
	}
	names := slices.Sorted(maps.Keys(f.addrs))
	if bare {
		names = slices.Concat(names, slices.Sorted(maps.Keys(f.values)))
	} else {
		shown = "{" + name + ":"
		switch inner := text[:closingBrace(text)+1]; {
		case listRE.MatchString(text):
			return f.placeholder(text)
		case strings.ContainsAny(inner, "@%"):
			names = listNames
		case !portRE.MatchString(inner):
			return "{", 1
		}
	}
	keep := `, or write \` + shown + " to keep it"
	switch near := typed.Nearest(name, names); {
	case near == name && !bare:
		end := closingBrace(text)
		return f.value(shown, name, f.fill(text[len(shown):end], 0)), end + 1
	case near == name:
		return f.placeholder(text)
	case near != "":
		return f.fail(shown, "unknown placeholder: use "+strings.Replace(shown, name, near, 1)+keep), 1
	case bare && name == strings.ToUpper(name):
		return f.fail(shown, "no option or variable of the Makefile has that name and a value: set it"+keep), 1
	case bare:
		return f.fail(shown, "unknown placeholder: use one of docs/server-config.md"+keep), 1
	}
	return "{", 1
}

// portRE matches {name:8500}, {name:{PORT}} and the mistake {name:PORT}.
var portRE = lazyre.New(`^\{\w+:(\d+|\{\w+\}|[A-Z_]*PORT)\}$`)

func setupFile(dir string) string { return filepath.Join(dir, "setup") }

// keepSetup checks a Setup for all nodes, and stores it where only this user can read it.
func (inv Inventory) keepSetup(dir string, s *started.Setup) error {
	if s == nil {
		return os.RemoveAll(setupFile(dir))
	}
	for _, n := range inv.Nodes {
		d, err := Expander{Inv: inv, Node: n, Root: "/raftrig", Dir: "/raftrig/node", Home: "/raftrig/home", Setup: s}.Declared()
		if err != nil {
			return err
		}
		s.Declared = d // the last node's stands for the spares that have not started
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	return files.Replace(setupFile(dir), 0o600, func(w io.Writer) error { return json.NewEncoder(w).Encode(s) })
}

// keptSetup returns nil if the cluster has none, or is another user's.
func keptSetup(dir string) (s *started.Setup) {
	if text, err := os.ReadFile(setupFile(dir)); err != nil || json.Unmarshal(text, &s) != nil {
		return nil
	}
	return s
}
