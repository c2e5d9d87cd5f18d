package secret

import (
	"os"
	"slices"
	"strconv"
	"strings"

	"raftrig/internal/text/lazyre"
)

var (
	// keyRE matches a name and what separates it from its value in YAML, JSON, HCL, TOML, XML and the like.
	keyRE = lazyre.New(`([A-Za-z_][\w.-]*)["']?(\s*[:=>]\s*|\s+)`)
	// blockRE matches the start of a value that has parts, or continues on further lines.
	blockRE = lazyre.New(`^([{\[]|([|>][-+\d]*|<<-?\w+|"""|''')?\s*(#\s.*)?$)`)
	// itemRE matches a value in a block, with its name if it has one.
	itemRE      = lazyre.New(`(?:["']?([\w.-]+)["']?(?:\s*:\s+|\s+=\s*|[:=]))?("(?:[^"\\]|\\.)*"|'[^']*'|[^\s,=\]}][^\s,\]}]*)`)
	quotedRE    = lazyre.New(`^("(?:[^"\\]|\\.)*"|'(?:[^']|'')*')`)
	remarkRE    = lazyre.New(`\s+(#|//).*`)
	referenceRE = lazyre.New(`^\$\{?([A-Z_][A-Z0-9_]*)\}?$`)
	// generatedRE matches a UUID, and a long text in hexadecimal or base64.
	generatedRE = lazyre.New(`[[:xdigit:]]{8}(-[[:xdigit:]]{4}){3}-[[:xdigit:]]{12}|[A-Za-z0-9+/]{22,}={0,2}`)
)

// OfConfig returns the secrets in a configuration file, an environment or a request of any syntax:
// the values under a name such as password or tokens, and those that look generated. Comments
// count, because a server may log the whole file.
func OfConfig(text string) (values []string) {
	block := -1 // the indentation of the line that has opened a block of secrets
	for line := range strings.Lines(text) {
		indent := len(line) - len(strings.TrimLeft(line, " \t-"))
		if line = strings.TrimSpace(line); line == "" {
			continue
		}
		if block >= 0 && indent > block {
			values = append(values, ofBlock(line)...)
		} else {
			block = -1
		}
		found, opens := ofLine(line)
		if opens && block < 0 {
			block = indent
		}
		values = append(values, found...)
	}
	for i, value := range values {
		if m := referenceRE.FindStringSubmatch(value); m != nil && os.Getenv(m[1]) != "" {
			values[i] = os.Getenv(m[1])
		}
	}
	return slices.DeleteFunc(usable(decoded(values)), pathRE.MatchString)
}

// ofLine also reports whether the line opens a block of secrets.
func ofLine(line string) (values []string, opens bool) {
	for _, s := range find(line) {
		if s.name == "" || s.name[0] == '-' { // an address or a flag
			values = append(values, ofNamed(s.name, line[s.from:s.to])...)
		}
	}
	for _, text := range generatedRE.FindAllString(line, -1) {
		if looksGenerated(text) {
			values = append(values, text)
		}
	}
	for _, m := range keyRE.FindAllStringSubmatchIndex(line, -1) {
		name, rest := line[m[2]:m[3]], line[m[1]:min(len(line), m[1]+maxKnown)]
		if strings.EqualFold(name, "key") || strings.EqualFold(name, "login") { // here they are not raftrig's options
			name = "secret"
		}
		switch {
		case !holds(name, "?") || strings.HasSuffix(line[:m[2]], "</"):
		case blockRE.MatchString(rest):
			if end := strings.IndexAny(rest, "]}"); end >= 0 {
				rest = rest[:end]
			} else {
				opens = true
			}
			values = append(values, ofBlock(strings.TrimLeft(rest, "{["))...)
		case m[0] > 0 && strings.TrimSpace(line[m[4]:m[5]]) == "" && !quotedRE.MatchString(rest): // prose
		default:
			for _, value := range readings(rest) {
				if holds(name, value) && !slices.Contains([]string{"null", "none", "true", "false"}, strings.ToLower(value)) {
					values = append(values, ofNamed(name, value)...)
				}
			}
		}
	}
	return values, opens
}

// looksGenerated tells a random text from a path or a long name, in which digits, capitals and small
// letters seldom alternate.
func looksGenerated(text string) bool {
	changes := 0
	for i := 1; i < len(text); i++ {
		if text[i]>>5 != text[i-1]>>5 && text[i] != '/' && text[i-1] != '/' { // ASCII has each class in its own 32 codes
			changes++
		}
	}
	return changes*4 >= len(text) && strings.ContainsAny(text, "0123456789=")
}

// ofBlock omits ordinary words, because a block such as auth also has settings.
func ofBlock(text string) (values []string) {
	for _, m := range itemRE.FindAllStringSubmatch(remarkRE.ReplaceAllString(" "+text, ""), -1) {
		if !isUser(m[1]) && !harmlessNameRE.MatchString(words(m[1])) && !strings.HasSuffix(m[2], ":") {
			values = append(values, slices.DeleteFunc(readings(m[2]), isOrdinary)...)
		}
	}
	return values
}

// readings returns what the value at the start of a text may be, depending on the file's syntax.
func readings(text string) []string {
	if quoted := quotedRE.FindString(text); quoted != "" {
		written := quoted[1 : len(quoted)-1]
		unescaped, _ := strconv.Unquote(strings.ReplaceAll(quoted, `\/`, "/"))
		return []string{written, unescaped, strings.ReplaceAll(written, "''", "'")}
	}
	text = remarkRE.ReplaceAllString(text, "")
	return []string{text, text[:strings.IndexAny(text+" ", " \t,;]}<&")]}
}
