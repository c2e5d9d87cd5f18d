package study

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"raftrig/internal/option"
	"raftrig/internal/text/secret"
)

// private reports whether a log must not hold a setting. That includes the plain hash that
// stands for a variable of the user's own, from which a weak password could be guessed.
func private(setting string) bool {
	v, isOption := option.ParseVar(setting)
	return isOption && !v.Shareable() || secret.Possible(setting) || secret.IsSealed(setting) || strings.Contains(setting, "=sha256:")
}

// sealed returns settings as a log stores them.
func sealed(settings []string) []string {
	settings = slices.Clone(settings)
	for i, s := range settings {
		if private(s) {
			settings[i] = secret.UserKey().Seal(s)
		}
	}
	return settings
}

// unsealed replaces each sealed setting by the current one that it was made from, if there is one.
func unsealed(stored, now []string, notes io.Writer) []string {
	stored, now = slices.Clone(stored), slices.Clone(now)
	for i, s := range stored {
		if !secret.IsSealed(s) {
			continue
		}
		key := secret.UserKey()
		for j, current := range now {
			if matches, certain := key.Matches(s, current); matches && (certain || private(current)) {
				if !certain {
					fmt.Fprintf(notes, "note: the plan's hashes have another key, so the hidden part of %s cannot be checked against it\n", secret.Shown(s))
				}
				stored[i], now = current, slices.Delete(now, j, j+1)
				break
			}
		}
	}
	return stored
}

// shown returns the value of a setting for a message.
func shown(setting string) string {
	if private(setting) {
		setting = secret.Shown(setting)
	}
	_, value, _ := strings.Cut(setting, "=")
	return value
}
