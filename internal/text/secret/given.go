package secret

import "slices"

// LearnGiven adds values that a server was given and that may be secret, whatever their names.
// Records omit them where they quote the server.
func LearnGiven(values ...string) {
	learning.Lock()
	defer learning.Unlock()
	learned.Store(current().withGiven(values))
}

func (k knowledge) withGiven(values []string) *knowledge {
	for _, value := range usable(values) {
		if slices.Contains(k.given, value) {
			continue
		}
		k.given, k.anyGiven = append(slices.Clip(k.given), value), k.anyGiven.withWord(value)
		if !alphabeticRE.MatchString(value) {
			k.unusualGiven = k.unusualGiven.withWord(value)
		}
	}
	return &k
}

// withWord is With for a value that counts only as a whole word, unless it is distinctive.
func (f Filter) withWord(value string) Filter {
	if !isOrdinary(value) {
		return f.With(value)
	}
	word := newForm(value)
	word.whole = true
	return f.and(Filter{forms: []form{word}})
}

func (f Filter) and(other Filter) Filter {
	if other.forms != nil {
		f.forms = slices.Concat(f.forms, other.forms)
	}
	return f
}

// InQuotes returns the Filter for a server's own text in a file that is meant for others.
func InQuotes() Filter { return current().all.and(current().anyGiven) }

// InSentences is InQuotes for raftrig's sentences, which may include such a text.
func InSentences() Filter { return current().distinctive.and(current().unusualGiven) }
