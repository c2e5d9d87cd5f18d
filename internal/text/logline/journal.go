package logline

import (
	"slices"
	"strings"
	"unicode"
)

// longestHeader is how far into a line the tag of journalctl or syslog may end.
const longestHeader = 160

// cutTag removes "TIME [ZONE] [HOST] NAME[PID]: ", which journalctl writes in many formats and
// languages. header is "" if the text does not begin so.
func cutTag(text string) (header, host, rest string) {
	end := strings.Index(text[:min(len(text), longestHeader)], "]: ")
	if end < 0 {
		return "", "", text
	}
	start := strings.LastIndexByte(text[:end], ' ') + 1
	name, pid, _ := strings.Cut(text[start:end], "[")
	words := strings.Fields(text[:start])
	clock := slices.IndexFunc(words, isClock)
	if name == "" || pid == "" || strings.Trim(pid, "0123456789") != "" || clock < 0 || slices.ContainsFunc(words, isServersOwn) {
		return "", "", text
	}
	after := words[clock+1:]
	if len(after) > 0 && clock > 0 && fits(words[clock-1], "dddd-dd-dd") && !strings.ContainsFunc(after[0], unicode.IsLower) {
		after = after[1:] // a zone, such as CET or +03
	}
	if len(after) > 1 {
		return "", "", text
	}
	return text[:start], strings.Join(after, ""), text[end+len("]: "):]
}

// isClock accepts a time of day, alone or after its date, and the seconds since the boot or the epoch.
func isClock(word string) bool {
	if i := strings.IndexByte(word, ':'); i >= 2 {
		return fits(word[i-2:], "dd:dd:dd")
	}
	_, fraction, _ := strings.Cut(word, ".")
	return fits(fraction, "dddddd")
}

// isServersOwn reports whether a word is a level or begins JSON, which no collector's prefix has.
func isServersOwn(word string) bool {
	return levelOf(strings.Trim(word, "[]:")) != Unknown || isObject(word)
}
