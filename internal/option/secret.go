package option

import "regexp"

var secretRE = regexp.MustCompile(`(?i)pass|pwd?\b|secret|token|auth|cred|login|user\b|bearer|jwt|dsn|key(\b|_?id)|:\S*@`)

// MaybeSecret reports whether NAME=value must be kept out of files that are passed on.
func MaybeSecret(assignment string) bool { return secretRE.MatchString(assignment) }
