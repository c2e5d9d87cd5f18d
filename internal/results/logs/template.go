package logs

import (
	"regexp"
	"slices"
	"strings"

	"github.com/coroot/logparser"

	"raftrig/internal/text/crash"
	"raftrig/internal/text/logline"
)

const (
	// maxTemplates bounds those of each level. Further lines share one.
	maxTemplates = 1000
	maxShapes    = 100_000
	// longMessage is how much of a message decides its template.
	longMessage = 400
	// manyWords are needed before one may differ.
	manyWords = 5
)

// troubleRE matches the words with which a line of any level reports a problem.
var troubleRE = regexp.MustCompile(`(?i)\b(fail(ed|ure|s)?|errors?|cannot|could not|unable|timed out|too (long|many|large|slow)|exceed(ed|s)?|lost|` +
	`refused|rejected|denied|corrupt(ed)?|slow|mismatch|invalid|killed|dropped|overloaded|out of|no space|unhealthy)\b`)

// kind is what the lines of a template have in common, besides their words.
type kind struct {
	level logline.Level
	topic *Topic
	// trouble is set if the message has a word of troubleRE.
	trouble bool
}

type template struct {
	kind
	pattern *logparser.Pattern
	words   []string
	cells
}

// templates assigns lines to templates. Making a pattern takes many times as long as hashing a line's shape.
type templates struct {
	all     []*template
	byLevel [logline.Fatal + 1][]*template
	byShape map[uint64]*template
}

func (ts *templates) of(l logline.Line, topics []Topic) *template {
	message := l.Message[:min(len(l.Message), longMessage)]
	shape := shapeOf(l.Level, message)
	t := ts.byShape[shape]
	if t == nil {
		if ts.byShape == nil || len(ts.byShape) == maxShapes {
			ts.byShape = map[uint64]*template{}
		}
		t = ts.find(kindOf(l.Level, message, topics), message)
		ts.byShape[shape] = t
	}
	return t
}

// quotedRE matches what may be a client's data.
var quotedRE = regexp.MustCompile(`"(\\.|[^"\\])*"?`)

func kindOf(level logline.Level, message string, topics []Topic) kind {
	k, own := kind{level: level}, quotedRE.ReplaceAllString(message, "")
	if i := slices.IndexFunc(topics, func(t Topic) bool { return t.Pattern.MatchString(own) }); i >= 0 && level != logline.Debug {
		k.topic = &topics[i]
	}
	switch k.trouble = k.statesCause() || troubleRE.MatchString(own); {
	case level != logline.Unknown:
	case crash.IsPanic(message):
		k.level = logline.Fatal
	case k.trouble:
		k.level = logline.Warning
	default:
		k.level = logline.Info
	}
	return k
}

func (k kind) isListed() bool    { return k.topic != nil && k.topic.Listed }
func (k kind) statesCause() bool { return k.topic != nil && !k.topic.Listed }

func (ts *templates) find(k kind, message string) *template {
	pattern := logparser.NewPattern(message)
	words, peers := strings.Fields(pattern.String()), ts.byLevel[k.level]
	for _, t := range peers {
		if len(t.words) == len(words) && t.kind == k && (len(words) >= manyWords && t.pattern.WeakEqual(pattern) || t.pattern.String() == pattern.String()) {
			return t
		}
	}
	if len(peers) >= maxTemplates && len(words) > 0 {
		return ts.find(k, "")
	}
	t := &template{kind: k, pattern: pattern, words: words}
	ts.all, ts.byLevel[k.level] = append(ts.all, t), append(peers, t)
	return t
}

// shapeOf hashes the words of a message that have no digit or slash, and are not in quotes.
func shapeOf(level logline.Level, message string) uint64 {
	const prime = 1099511628211 // FNV-1a
	shape := uint64(level) + 1
	word, varies := shape, false
	for i := 0; i <= len(message); i++ {
		c := byte(' ')
		if i < len(message) {
			c = message[i]
		}
		switch {
		case '0' <= c && c <= '9' || c == '/':
			varies = true
		case 'a' <= c|0x20 && c|0x20 <= 'z' || c == '-' || c == '_' || c == '.':
			word = (word ^ uint64(c)) * prime
		default:
			if (c == '"' || c == '\'') && word == shape {
				i += 1 + strings.IndexByte(message[i+1:], c)
			}
			if !varies {
				shape = word
			}
			word, varies = shape, false
		}
	}
	return shape
}

// resembles reports whether two templates share half of their words, or begin alike.
func (t *template) resembles(other *template) bool {
	const beginning = 3
	shared, same := 0, 0
	for i, word := range t.words {
		for j, theirs := range other.words {
			if word == theirs {
				if shared++; i == j && i == same {
					same++
				}
				break
			}
		}
	}
	return same >= beginning || 2*shared > max(len(t.words), len(other.words))
}
