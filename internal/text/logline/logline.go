// Package logline splits the lines of a server's log into source, time, level and message. It knows
// the common logging libraries, and what journalctl, kubectl and docker put before their lines.
package logline

import (
	"cmp"
	"strconv"
	"strings"
	"time"

	"raftrig/internal/text/lazyre"
)

// Line is one line of a log.
type Line struct {
	// Source is the pod, container or host that a prefix names, or "".
	Source string
	// Time is zero if the line has none. Zoned and Dated report whether it was written with a zone and a year.
	Time         time.Time
	Zoned, Dated bool
	Level        Level
	// Message is the rest of the line or, of a structured line, its message, error and constants.
	Message string
	// Own is set if the server itself wrote a time or a level, which the lines of a stack trace lack.
	Own bool
	// Collected is set if a collector, such as journald, wrote a prefix with a time or a tag.
	Collected bool
	// Indented is set if spaces preceded the message.
	Indented bool
	// object is the JSON of a structured line.
	object string
}

// Text returns the message, followed by the further fields of a structured line.
func (l Line) Text() string {
	if l.object == "" {
		return l.Message
	}
	return l.Message + fieldsText(l.object)
}

// Parser reads the lines of one file. The zero value takes times without a zone for UTC.
type Parser struct {
	// Now gives the zone, and the year, of times that lack them.
	Now time.Time
	// offset is the server's clock less that of its prefix, which often lacks the year and the zone.
	offset time.Duration
	// dated is the latest time that had a year.
	dated time.Time
	// previous is the time of the last line that had one.
	previous time.Time
}

// maxLayers bounds the prefixes and wrappers of a line.
const maxLayers = 5

var colorRE = lazyre.New("\x1b\\[[0-9;]*[A-Za-z]")

// cleaned removes colors, the line ending, and the zeros that a power failure leaves in a file.
// A log that was copied from a web page may have no-break spaces.
func cleaned(text string) string {
	text = strings.ReplaceAll(text, "\u00a0", " ")
	if text = strings.Trim(text, "\x00\r\n"); strings.IndexByte(text, '\x1b') >= 0 {
		return colorRE.ReplaceAllString(text, "")
	}
	return text
}

// Parse splits one line.
func (p *Parser) Parse(text string) (l Line) {
	text = cleaned(text)
	l.Indented, text = isIndented(text), strings.TrimLeft(text, " \t")
	var outer, inner stamp
	for range maxLayers {
		var found stamp
		var wrapped bool
		length := len(text)
		if rest, source := cutSource(text); source != "" {
			text, l.Source = rest, cmp.Or(l.Source, source)
		} else if isObject(text) {
			text, found, wrapped = p.parseObject(text, &l)
		} else if header, host, rest := cutTag(text); header != "" && inner.IsZero() {
			_, found, _ = p.findTime(header)
			text, wrapped, l.Source = rest, true, cmp.Or(l.Source, host)
		} else if inner.IsZero() {
			text, found, wrapped = p.cutHeader(cutName(text, &l), &l)
		}
		l.Collected = l.Collected || wrapped
		switch {
		case found.IsZero():
		case wrapped:
			outer = found
		case isObject(text) || p.beginsWithTime(text): // as with --timestamps
			outer = found
		default:
			inner = found
		}
		if len(text) == length || l.object != "" {
			break
		}
	}
	if l.object == "" {
		level, message := cutLevel(text)
		l.Level, l.Message, l.Indented = cmp.Or(l.Level, level), unquoted(strings.TrimLeft(message, " \t")), l.Indented || isIndented(message)
		if i := strings.Index(l.Message, "\t{\""); i > 0 { // zap's console format
			l.object = l.Message[i+1:]
			values, constants := readObject(l.object)
			l.Message = withError(l.Message[:i], values[errorKey].Str) + constants
		}
	}
	at := p.inOrder(p.reconcile(outer, inner))
	l.Time, l.Zoned, l.Dated, l.Own = at.Time, at.zoned, at.dated, l.Level != Unknown || !inner.IsZero()
	return l
}

func isIndented(text string) bool {
	return strings.HasPrefix(text, " ") || strings.HasPrefix(text, "\t")
}

func isObject(text string) bool {
	return strings.HasPrefix(text, `{"`) || strings.HasPrefix(text, `{ "`)
}

// cutName removes what grep or stern put before a line in JSON: a file, or a pod and its container.
func cutName(text string, l *Line) string {
	name, _, ok := strings.Cut(text[:min(len(text), longestPrefix)], `{"level"`)
	if !ok {
		return text
	}
	if words := strings.Fields(name); len(words) > 0 && len(words) <= 2 && !strings.Contains(strings.TrimRight(name, ": "), ":") {
		l.Source = cmp.Or(l.Source, strings.TrimSuffix(words[0], ":"))
		return text[len(name):]
	}
	return text
}

// reconcile prefers the server's own time, unless only its prefix has a zone.
func (p *Parser) reconcile(outer, inner stamp) stamp {
	for _, at := range [...]stamp{outer, inner} {
		if at.dated {
			p.dated = at.Time
		}
	}
	switch outer, inner = p.withYear(outer), p.withYear(inner); {
	case outer.IsZero():
		return inner
	case inner.IsZero():
		outer.Time = outer.Add(p.offset)
		return outer
	case outer.zoned && !inner.zoned, outer.dated && !inner.dated:
		return outer
	}
	p.offset = inner.Sub(outer.Time).Round(15 * time.Minute)
	return inner
}

// cutSource removes "[pod/NAME/CONTAINER] " of kubectl, or "NAME | " of docker compose and raftrig.
func cutSource(text string) (rest, source string) {
	first, rest, _ := strings.Cut(text, " ")
	if pod, ok := strings.CutPrefix(first, "[pod/"); ok {
		source, _, _ = strings.Cut(strings.TrimSuffix(pod, "]"), "/")
		return rest, source
	}
	if rest, ok := strings.CutPrefix(strings.TrimLeft(rest, " "), "|"); ok && len(first) > 1 && isLetter(first[0]) && levelOf(first) == Unknown {
		return strings.TrimPrefix(rest, " "), first
	}
	return text, ""
}

// cutHeader removes a time with what surrounds it. wrapped is set if a collector wrote those.
func (p *Parser) cutHeader(text string, l *Line) (rest string, at stamp, wrapped bool) {
	if isObject(text) {
		return text, stamp{}, false
	}
	before, at, rest := p.findTime(text)
	if at.IsZero() {
		return text, stamp{}, false
	}
	if at.level != Unknown { // glog continues with a thread and a file
		if _, message, ok := strings.Cut(rest, "] "); ok {
			rest = message
		}
	}
	l.Level = cmp.Or(at.level, levelOf(strings.TrimPrefix(strings.Trim(before, "[]: "), "level=")), l.Level)
	if rest = strings.TrimLeft(rest, `]":`); rest != "" && (rest[0] == ' ' || rest[0] == '\t') {
		rest = rest[1:]
	}
	first, after, _ := strings.Cut(rest, " ")
	second, message, _ := strings.Cut(after, " ")
	switch {
	case (first == "stdout" || first == "stderr") && len(second) == 1: // a container runtime's file
		return message, at, true
	case levelOf(strings.Trim(first, "[]:")) == Unknown && at.syslog && strings.HasSuffix(second, ":"): // a tag without a PID
		l.Source = cmp.Or(l.Source, first)
		return message, at, true
	}
	return rest, at, false
}

// unquoted turns msg="text" key=value into text key=value.
func unquoted(message string) string {
	rest := strings.TrimPrefix(message, "msg=")
	if !strings.HasPrefix(rest, `"`) {
		return rest
	}
	quoted, err := strconv.QuotedPrefix(rest)
	if err != nil {
		return rest
	}
	text, _ := strconv.Unquote(quoted) // QuotedPrefix has checked it
	return text + rest[len(quoted):]
}

func isLetter(c byte) bool { return 'a' <= c|0x20 && c|0x20 <= 'z' }
func isDigit(c byte) bool  { return '0' <= c && c <= '9' }
