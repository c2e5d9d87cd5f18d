// Package shell quotes words for a POSIX shell.
package shell

import (
	"regexp"
	"strings"
)

// Quote encloses word in single quotes, so that a shell takes it literally in any position.
func Quote(word string) string { return "'" + strings.ReplaceAll(word, "'", `'\''`) + "'" }

var bareRE = regexp.MustCompile(`^[\w=.,:/+%-]+$`)

// Arg quotes an argument only if it needs quotes, for commands that people read.
func Arg(word string) string {
	if bareRE.MatchString(word) {
		return word
	}
	return Quote(word)
}
