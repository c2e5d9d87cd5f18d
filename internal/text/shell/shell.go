// Package shell quotes words for a POSIX shell.
package shell

import "strings"

// Quote encloses word in single quotes, so that a shell takes it literally in any position.
func Quote(word string) string { return "'" + strings.ReplaceAll(word, "'", `'\''`) + "'" }

// bare are the characters that need no quotes.
const bare = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_=.,:/+%-"

// Arg quotes an argument only if it needs quotes, for commands that people read.
func Arg(word string) string {
	if word != "" && strings.Trim(word, bare) == "" {
		return word
	}
	return Quote(word)
}
