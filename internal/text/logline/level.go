package logline

import "strings"

// Level is the severity of a line.
type Level int

// The levels, from the lowest.
const (
	Unknown Level = iota
	Debug
	Info
	Warning
	Error
	Fatal
)

func (l Level) String() string {
	return [...]string{"unknown", "debug", "info", "warning", "error", "fatal"}[l]
}

var levels = map[string]Level{}

func init() {
	for level, words := range map[Level]string{
		Debug: "trace debug trc dbg", Info: "info notice inf", Warning: "warn warning wrn", Error: "error err erro severe",
		Fatal: "fatal panic dpanic critical crit ftl fata",
	} {
		for word := range strings.FieldsSeq(words) {
			levels[word], levels[strings.ToUpper(word)] = level, level
		}
	}
}

func levelOf(word string) Level { return levels[word] }

// letters are the levels of glog and capnslog.
var letters = map[byte]Level{'T': Debug, 'D': Debug, 'I': Info, 'N': Info, 'W': Warning, 'E': Error, 'C': Fatal, 'F': Fatal}

// cutLevel finds a level among the first words, and returns what follows it. A word in lower case
// may be a part of the message, so it counts only in brackets, before a tab or after "level=".
func cutLevel(text string) (Level, string) {
	if len(text) > 3 && text[1:4] == " | " && letters[text[0]] != Unknown {
		return letters[text[0]], text[4:]
	}
	rest := text
	for range 3 {
		rest = strings.TrimLeft(rest, " \t")
		end := strings.IndexAny(rest, " \t")
		if end < 1 {
			break
		}
		word, named := strings.CutPrefix(rest[:end], "level=")
		bare := strings.Trim(word, `[]:"`)
		if level := levelOf(bare); level != Unknown && (named || word[0] == '[' || rest[end] == '\t' || bare[0] <= 'Z') {
			rest = strings.TrimLeft(rest[end:], " \t|")
			if before, after, ok := strings.Cut(rest, ".go:"); ok && !strings.Contains(before, " ") { // zap's caller
				if line, message, ok := strings.Cut(after, "\t"); ok && number(line) > 0 {
					rest = message
				}
			}
			return level, rest
		}
		if isLetter(rest[0]) { // a thread is in brackets, and anything else begins the message
			break
		}
		rest = rest[end:]
	}
	return Unknown, text
}
