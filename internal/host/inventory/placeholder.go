package inventory

import (
	"errors"
	"slices"
	"strconv"
	"strings"

	"raftrig/internal/text/lazyre"
	"raftrig/internal/text/listing"
)

var (
	// valueRE matches {NAME} or {NAME:PORT}.
	valueRE = lazyre.New(`^\{([a-z]+)(?::([0-9]+))?\}`)
	// listNames are the placeholders with a TEXT, whose start listRE matches.
	listNames = []string{"each", "members", "first", "rest", "repeat"}
	listRE    = lazyre.New(`^\{(` + strings.Join(listNames, "|") + `):`)
)

// filler replaces placeholders, and keeps its first error.
type filler struct {
	Expander
	values map[string]string
	addrs  map[string][]string
	want   string // the usual placeholders, for a message
	inFile bool

	copyFor  int  // the node that {repeat:} stands for
	repeated bool // whether there was one
	omitted  bool // whether a {first:} or {rest:} did not apply

	wrong string // the placeholder that err is about
	err   error
}

func (f *filler) fail(placeholder, why string) string {
	if f.err == nil {
		f.wrong, f.err = placeholder, errors.New(why)
	}
	return ""
}

// copies fills in an argument or a line: once, once per node with {repeat:}, or not at all
// if it is only for other nodes.
func (f *filler) copies(text string) (out []string) {
	f.repeated, f.omitted = false, false
	for f.copyFor = 1; f.copyFor == 1 || f.repeated && f.copyFor <= len(f.Inv.Nodes); f.copyFor++ {
		if filled := f.fill(text, 0); !f.omitted || strings.TrimSpace(filled) != "" {
			out = append(out, filled)
		}
	}
	return out
}

// fill replaces the placeholders of a text. Unless node is 0, % and @ are its number and address.
func (f *filler) fill(text string, node int) string {
	var b strings.Builder
	for text != "" && f.err == nil {
		filled, length := text[:1], 1
		switch {
		case text[0] == '%' && node > 0:
			filled = strconv.Itoa(node)
		case text[0] == '@' && node > 0:
			if filled = f.Inv.Nodes[node-1].Private; strings.Contains(filled, ":") && !HasPort(filled) {
				filled = "[" + filled + "]"
			}
		case f.inFile && strings.Contains(`{$\`, text[:1]):
			filled, length = f.placeholderInFile(text)
		case text[0] == '{':
			filled, length = f.placeholder(text)
		}
		b.WriteString(filled)
		text = text[length:]
	}
	return b.String()
}

// placeholder returns the replacement of what starts at a brace, and how many bytes it replaces.
func (f *filler) placeholder(text string) (string, int) {
	if m := listRE.FindStringSubmatch(text); m != nil {
		end := closingBrace(text)
		if end < 0 {
			return f.fail(m[0], "the closing brace is missing: write one placeholder per argument or line"), 1
		}
		var all []string
		for _, node := range f.nodesOf(m[1]) {
			all = append(all, f.fill(text[len(m[0]):end], node))
		}
		return strings.Join(all, ","), end + 1
	}
	if m := valueRE.FindStringSubmatch(text); m != nil {
		return f.value(m[0], m[1], m[2]), len(m[0])
	}
	return "{", 1
}

// closingBrace returns the index of the brace that closes the first one, or -1.
func closingBrace(text string) int {
	depth := 0
	for i, c := range text {
		switch c {
		case '{':
			depth++
		case '}':
			if depth--; depth == 0 {
				return i
			}
		}
	}
	return -1
}

// nodesOf lists the nodes for which a placeholder gives its TEXT.
func (f *filler) nodesOf(name string) (nodes []int) {
	switch name {
	case "repeat":
		f.repeated = true
		return []int{f.copyFor}
	case "first", "rest":
		if (f.Node.ID == 1) == (name == "first") {
			return []int{1}
		}
		f.omitted = true
		return nil
	}
	for id := 1; id <= len(f.Inv.Nodes); id++ {
		if name == "each" || slices.Contains(f.Inv.peersAtJoin(f.Node.ID), id) {
			nodes = append(nodes, id)
		}
	}
	return nodes
}

func (f *filler) value(placeholder, name, port string) string {
	if name == "home" && f.Home == "" {
		return f.fail(placeholder, "the home directory is unknown: set HOME, or write the path out")
	}
	if v, ok := f.values[name]; ok && port == "" {
		return v
	}
	list, ok := f.addrs[name]
	if !ok {
		return f.fail(placeholder, "expected "+f.want)
	}
	n, err := strconv.ParseUint(port, 10, 16)
	if port != "" && (err != nil || n == 0) {
		return f.fail(placeholder, "a port is 1 to 65535")
	}
	return listing.JoinFunc(list, ",", func(addr string) string { return HostPort(addr, int(n)) })
}
