package secret

import (
	"encoding/base64"
	"net/url"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"raftrig/internal/text/lazyre"
)

// maxKnown is the length of the parts in which a longer value is matched.
const maxKnown = 4096

var (
	wordsRE = lazyre.New(`^[A-Za-z][a-z]{0,13}([-_/ ][a-z]{1,14})?$`)
	// numberRE also matches durations, sizes, versions, dates and IPv4 addresses.
	numberRE = lazyre.New(`^v?\d{1,5}((\.\d{1,3}){0,3}(:\d{1,5})?|([-:]\d\d?){1,2})(|[mun]?s|[mh]|[kKMG]i?B?)$`)
	pathRE   = lazyre.New(`^[.~]*/([a-z0-9_./-]+|[\w./-]+\.[a-z]+)$`)
	// publicHeaderRE matches the headers that describe a request instead of its sender.
	publicHeaderRE = lazyre.New(`^(accept(-.*)?|content-.*|user-agent|connection|keep-alive|cache-control|pragma|prefer)$`)

	settingWords = strings.Fields("true false none null auto default leader follower local stale weak strong consistent " +
		"linearizable serializable quorum lease memory written synced json raft raftrig")
)

// isSetting reports whether a value is evidently no secret, unless its name says so.
func isSetting(value string) bool {
	return numberRE.MatchString(value) || pathRE.MatchString(value) || slices.Contains(settingWords, strings.ToLower(value))
}

// isOrdinary reports whether a value may well occur in a text by chance.
func isOrdinary(value string) bool {
	return len(value) < 6 || wordsRE.MatchString(value) || isSetting(value) || len(value) < 12 && strings.Trim(value, "0123456789") == ""
}

// noSecretRE matches a count or a bracket, which every text has.
var noSecretRE = lazyre.New(`^(\d{0,2}|\W{1,3})$`)

// usable returns the lines of values, because logs are filtered by line.
func usable(values []string) (lines []string) {
	for _, value := range values {
		for line := range strings.FieldsFuncSeq(value, unicode.IsControl) {
			for line = strings.TrimSpace(line); !noSecretRE.MatchString(line) && !strings.Contains(Mask, line); {
				end := min(len(line), maxKnown)
				lines, line = append(lines, line[:end]), line[end:]
			}
		}
	}
	return lines
}

// ofNamed returns what to mask for a value whose name is that of a secret.
func ofNamed(name, value string) []string {
	if name == "-key" || name == "-login" { // the clients' files, which errors must be able to name
		return nil
	}
	if _, password, isLogin := strings.Cut(value, ":"); isLogin {
		return []string{value, password}
	} else if isUser(name) {
		return nil // a name such as root is also in paths
	}
	return []string{strings.TrimPrefix(strings.TrimPrefix(value, "Bearer "), "Basic ")}
}

func isUser(name string) bool {
	return strings.HasSuffix(strings.TrimSuffix(strings.ToLower(name), "name"), "user")
}

// decoded adds what a server makes of the values that are percent-encoded.
func decoded(values []string) []string {
	for _, value := range values {
		if plain, err := url.PathUnescape(value); err == nil && plain != value {
			values = append(values, plain)
		}
	}
	return values
}

// OfArgs returns the secrets in a program's arguments.
func OfArgs(args ...string) (values []string) {
	for i := range args {
		if name, value := flagAt(args, i); holds(name, value) {
			values = append(values, ofNamed(name, value)...)
		}
	}
	line := strings.Join(args, " ")
	for _, s := range find(line) {
		values = append(values, ofNamed(s.name, line[s.from:s.to])...)
	}
	return decoded(values)
}

// IsPublicHeader reports whether an HTTP header, such as Content-Type, never has a secret.
func IsPublicHeader(name string) bool { return publicHeaderRE.MatchString(strings.ToLower(name)) }

// OfHeader returns the value of an HTTP header and the parts that a server may quote alone: a
// token without its scheme, each cookie, and the password of a basic login.
func OfHeader(name, value string) []string {
	value = strings.Trim(value, " \t\"'")
	if IsPublicHeader(name) || isSetting(value) && !holds(name, value) {
		return nil
	}
	values := []string{value}
	parts := strings.FieldsFunc(value, func(r rune) bool { return strings.ContainsRune(" ,;|", r) })
	for i, part := range parts {
		if i == 0 && wordsRE.MatchString(part) && strings.HasPrefix(value, part+" ") { // a scheme
			continue
		}
		if login, err := base64.StdEncoding.DecodeString(part); err == nil && strings.EqualFold(parts[0], "basic") && utf8.Valid(login) {
			values = append(values, ofNamed("", string(login))...)
		}
		if _, assigned, _ := strings.Cut(part, "="); strings.Trim(assigned, "=") != "" {
			part = assigned
		}
		if part = strings.Trim(part, `"'`); !isSetting(part) {
			values = append(values, ofNamed("", part)...)
		}
	}
	return decoded(values)
}

// OfLogin returns the secrets in a file that holds name:password, a token, or NATS credentials.
func OfLogin(text string) (values []string) {
	text = strings.TrimSpace(text)
	if !strings.Contains(text, "\n") {
		return ofNamed("", text)
	}
	for line := range strings.Lines(text) {
		if line = strings.TrimSpace(line); !strings.Contains(line, " ") && strings.Trim(line, "*-") != "" { // no heading or advice
			values = append(values, ofNamed("", line)...)
		}
	}
	return values
}
