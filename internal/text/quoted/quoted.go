// Package quoted splits a list of settings, such as TRY or a side of ab, and removes its quotes.
package quoted

import (
	"errors"
	"fmt"
	"strings"
	"unicode"
)

// Word is a list with commas, without its quotes. head is the length of its first item before any quote.
type Word struct {
	Items []string
	head  int
}

// Split separates words at spaces and their items at commas, except within quotes.
func Split(text string) (words []Word, err error) {
	var quote rune
	ended := true
	for _, r := range strings.TrimSpace(text) {
		if unicode.IsControl(r) && (quote != 0 || !unicode.IsSpace(r)) {
			return nil, errors.New("it contains a control character: remove it")
		}
		if quote == 0 && unicode.IsSpace(r) {
			items := words[len(words)-1].Items
			ended = len(items) == 1 || items[len(items)-1] != "" // a list goes on after "1, "
			continue
		}
		if ended && (r != ',' || words == nil) {
			words = append(words, Word{[]string{""}, -1})
		}
		w := &words[len(words)-1]
		switch ended = false; {
		case r == quote:
			quote = 0
		case quote == 0 && (r == '"' || r == '\''):
			if quote = r; w.head < 0 {
				w.head = len(w.Items[0])
			}
		case quote == 0 && r == ',':
			w.Items = append(w.Items, "")
		default:
			w.Items[len(w.Items)-1] += string(r)
		}
	}
	if quote != 0 {
		return nil, fmt.Errorf("a %c is not closed: add one after the value", quote)
	}
	return words, nil
}

// Unquoted returns the part of the first item in which an equals sign separates.
func (w Word) Unquoted() string {
	if w.head < 0 {
		return w.Items[0]
	}
	return w.Items[0][:w.head]
}

// Cut returns the first n bytes of a word, and the values after them.
func (w Word) Cut(n int) (string, []string) {
	return w.Items[0][:n], append([]string{w.Items[0][n:]}, w.Items[1:]...)
}

func (w Word) String() string { return strings.Join(w.Items, ",") }
