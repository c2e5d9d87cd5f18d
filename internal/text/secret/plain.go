package secret

import (
	"slices"
	"strings"

	"raftrig/internal/text/lazyre"
)

var (
	// settingNameRE matches a flag, such as -XX:+UseG1GC or -Xmx2g, or a name before its value.
	settingNameRE = lazyre.New(`^(--?[A-Za-z][A-Za-z.:+_-]*(\d{1,4}[A-Za-z]{0,2})?|[A-Za-z][\w.-]*=)$`)
	// wordRE matches a value in a command, a request or a configuration, or a part between its punctuation.
	wordRE = lazyre.New(`[^\s\pC"'=,;:&?@/\\|{}\[\]()<>]+`)
	// namedRE matches what follows a name that has a value.
	namedRE = lazyre.New(`^["']:|^["']?\s*(=\s*[^=\s"']|=\s*["'][^\s,]|:(\s|$|["{\[])|\{)`)
	// alphabeticRE matches the words of which sentences and paths are made.
	alphabeticRE = lazyre.New(`^([A-Za-z][a-z]*([_-][a-z]+)?|[A-Z]+)$`)
	// placeholderRE matches one such as {id} or {addr:80}.
	placeholderRE = lazyre.New(`\{\w+(:\w+)?\}`)
	addressRE     = lazyre.New(`^\d{1,3}(\.\d{1,3}){3}(:\d+)?$`)
	commentRE     = lazyre.New(`(?m)(^|[ \t])(#|//).*`)

	plainWords = strings.Fields("on off yes no trace debug info warn warning error " +
		"run start serve server agent client node cluster data log http https tcp localhost " +
		"stock tuned custom native common always never")
)

// Plain is the allowlist for values of unknown meaning. It reports whether a value has nothing but
// small numbers, durations, sizes, a few words such as true or info, and the names of flags for those.
func Plain(value string) bool {
	for word := range strings.FieldsFuncSeq(value, func(r rune) bool { return r == ' ' || r == ',' }) {
		name, assigned, ok := strings.Cut(word, "=")
		switch {
		case isPlainWord(word) || word[0] == '-' && !ok && settingNameRE.MatchString(word):
		case ok && isPlainWord(assigned) && (settingNameRE.MatchString(name) || settingNameRE.MatchString(name+"=")):
		default:
			return false
		}
	}
	return true
}

func isPlainWord(word string) bool {
	if addressRE.MatchString(word) { // which numberRE takes for a version
		return false
	}
	lower := strings.ToLower(word)
	return len(word) == 1 || numberRE.MatchString(strings.TrimPrefix(word, "-")) || slices.Contains(settingWords, lower) || slices.Contains(plainWords, lower)
}

// Values returns the words of a command or a configuration that are neither names nor Plain. Any
// of them may be a secret.
func Values(text string) (values []string) {
	text = placeholderRE.ReplaceAllString(text, "\x00")
	for _, at := range wordRE.FindAllStringIndex(text, -1) {
		word := text[at[0]:at[1]]
		if !Plain(word) && !namedRE.MatchString(text[at[1]:]) && strings.IndexFunc(word, isAlphanumeric) >= 0 {
			values = append(values, word)
		}
	}
	return values
}

// ConfigValues is Values for a file. Its comments are mostly prose, so they count as requests do.
func ConfigValues(text string) []string {
	return append(Values(commentRE.ReplaceAllString(text, "")), RequestValues(strings.Join(commentRE.FindAllString(text, -1), "\n"))...)
}

// RequestValues is Values for a request or a shell command. Those have many words of their own
// language, so an alphabetic word counts only after an equals sign or a colon.
func RequestValues(text string) []string {
	return slices.DeleteFunc(Values(text), func(word string) bool {
		return alphabeticRE.MatchString(word) && !slices.ContainsFunc([]string{"=", ":", ": ", `:"`, `: "`}, func(before string) bool { return strings.Contains(text, before+word) })
	})
}

func isAlphanumeric(r rune) bool { return !mayBeEscaped(r) }

// HideValues masks the Values of a text, except those of another.
func HideValues(text, except string) string {
	var f Filter
	kept := Values(except)
	for _, value := range usable(Values(text)) {
		if !slices.Contains(kept, value) {
			f = f.withWord(value)
		}
	}
	return f.Hide(text)
}
