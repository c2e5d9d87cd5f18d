package logline

import (
	"slices"
	"strings"
	"time"
)

// elapsedWords precede a time that has passed, unlike a setting such as an interval or a lifetime.
var elapsedWords = []string{"took", "duration", "elapsed", "waited", "processing time"}

// Durations returns the longest duration that the line states, such as 1.5s, and the longest of
// which it says that it has passed. Each may be 0.
func (l Line) Durations() (longest, elapsed time.Duration) {
	const reach = len(`took too long to apply (`)
	for _, text := range [...]string{l.Message, l.object} {
		for i := 0; i < len(text); i++ {
			if !isDigit(text[i]) {
				continue
			}
			start := i
			for i < len(text) && (isDigit(text[i]) || isLetter(text[i]) || text[i] == '.') {
				i++
			}
			word, before := strings.TrimRight(text[start:i], "."), text[max(0, start-reach):start]
			if word[len(word)-1] != 's' || start > 0 && isLetter(text[start-1]) {
				continue
			}
			d, _ := time.ParseDuration(word) // 0 for another word
			longest = max(longest, d)
			if d > elapsed && slices.ContainsFunc(elapsedWords, func(w string) bool { return strings.Contains(before, w) }) {
				elapsed = d
			}
		}
	}
	return longest, elapsed
}
