package secret

import (
	"encoding/base64"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"
)

// form matches one spelling of a secret, however its punctuation is escaped. Encoders disagree on
// which characters they escape, so their results cannot be listed.
type form struct {
	length  int
	anchor  string // is in every match, and spares most texts the pattern
	pattern func() *regexp.Regexp
	whole   bool // it does not match within a longer word
}

const (
	// minPart is the length below which a value would match within too many other words.
	minPart = 4
	// minEncoded is the length below which base64 would match other text.
	minEncoded = 6
	// maxEscaped is the most bytes that one byte takes in a match.
	maxEscaped = 16
)

// formsOf returns a value itself, and its base64 both alone and within a longer text.
func formsOf(value string) []form {
	var texts []string
	for _, encoding := range []*base64.Encoding{base64.RawStdEncoding, base64.RawURLEncoding} {
		texts = append(texts, encoding.EncodeToString([]byte(value)))
		for before := range 3 {
			text := encoding.EncodeToString(append(make([]byte, before), value...))
			texts = append(texts, text[(before*8+5)/6:(before+len(value))*8/6]) // the rest depends on the neighbors
		}
	}
	slices.Sort(texts)
	all := []form{newForm(value)}
	for _, text := range slices.Compact(texts) {
		if len(text) >= minEncoded {
			all = append(all, newForm(text))
		}
	}
	return all
}

func mayBeEscaped(r rune) bool {
	return !('0' <= r && r <= '9' || 'a' <= r && r <= 'z' || 'A' <= r && r <= 'Z')
}

func newForm(text string) form {
	f := form{length: len(text), whole: len(text) < minPart}
	for run := range strings.FieldsFuncSeq(text, mayBeEscaped) {
		if len(run) > len(f.anchor) {
			f.anchor = run
		}
	}
	f.pattern = sync.OnceValue(func() *regexp.Regexp {
		var pattern strings.Builder
		for _, r := range text {
			pattern.WriteString(spellings(r))
		}
		re := regexp.MustCompile(pattern.String())
		re.Longest()
		return re
	})
	return f
}

// spellings matches a character as it is, or escaped up to twice for JSON, a URL, HTML or a string literal.
func spellings(r rune) string {
	if !mayBeEscaped(r) {
		return string(r)
	}
	bytes, units := "", fmt.Sprintf(`\\{1,2}u%04x`, r)
	for _, b := range []byte(string(r)) {
		bytes += fmt.Sprintf(`(?:%%|%%25|\\{1,2}x)%02x`, b)
	}
	switch {
	case r == ' ':
		units += `|\+|%2b`
	case r > 0xffff:
		units = `(?:\\{1,2}ud[0-9a-f]{3}){2}`
	}
	return fmt.Sprintf(`(?:\\{0,3}%s|(?i:%s|%s)|&#?\w{2,6};)`, regexp.QuoteMeta(string(r)), bytes, units)
}

func (f form) find(text string) (found []span) {
	if strings.Contains(text, f.anchor) {
		for _, m := range f.pattern().FindAllStringIndex(text, -1) {
			if !f.whole || !continuesWord(text, m[0]-1) && !continuesWord(text, m[1]) {
				found = append(found, span{from: m[0], to: m[1]})
			}
		}
	}
	return found
}

func continuesWord(text string, at int) bool {
	return at >= 0 && at < len(text) && isAlphanumeric(rune(text[at]))
}
