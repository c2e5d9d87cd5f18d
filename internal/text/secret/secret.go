// Package secret is the one filter that keeps passwords and tokens out of outputs.
//
// Whoever reads an input passes its secrets to [Learn], and [Environ] passes them on to other
// processes. They are then masked by value, also when escaped or in base64. Any other secret is
// recognized by the name in front of it, or as the login of an address.
//
// A server's text goes through [Quoted] or [Head] before it is shortened. The other functions
// leave a learned value alone if it is an ordinary word or number; see [Known].
package secret

import (
	"maps"
	"slices"
	"strings"

	"raftrig/internal/text/lazyre"
)

// Mask stands in place of a secret.
const Mask = "REDACTED"

var (
	camelRE = lazyre.New(`([a-z0-9])([A-Z])`)
	// These two match names in lower case, with dashes between their words.
	secretNameRE = lazyre.New(`passw|passphrase|passcode|secret|credential|authorization|` +
		`(pass|pwd?|tokens?|auth|\bcreds?|\blogin|bearer|jwt|dsn)\d*\b|(key(-?id)?|user(name)?|\bencrypt)\d*$`)
	// etcd's cluster token only tells clusters apart.
	harmlessNameRE = lazyre.New(`\b(ttl|timeout|interval|ms|size|count|rate|file|dir|path|mode|type|initial-cluster-token)$`)
	wordBreaks     = strings.NewReplacer("_", "-", ".", "-", "bypass", "")

	// nameRE matches name=, "name": and a -flag that another word follows, also in a JSON list.
	nameRE  = lazyre.New(`([\w.-]+)(=|\\?": ?|", ?|[ \t]+)`)
	valueRE = lazyre.New(`^(?:"((?:[^"\\]|\\.)*)"(?:$|[\s,;:\]})])|'([^']*)'(?:$|\s)|((?:Bearer |Basic )?\S+?)["']?[,;:]?(?:$|\s))`)
	// assignedRE matches a line of a configuration file or a header, up to its value. It takes fewer
	// names than nameRE, because a colon also follows ordinary words in messages.
	assignedRE = lazyre.New(`(?i)(?:^\s*|[{"'=]\s*|[,;:\]]\s+)([\w.-]*(?:password|passwd|passphrase|secret|token|authorization))(?::| +=) +`)
	// harmlessRE matches name=value for settings that only resemble a secret, and distinguish runs.
	// It also matches the start of the message after an error code of AWS, such as ExpiredToken.
	harmlessRE = lazyre.New(`\bauth-token=(simple|jwt(,[\w-]+=\S*)?)$|tokens=\d{1,7}$|token=The$`)
	// loginRE matches scheme://login@ and name:password@host.
	loginRE = lazyre.New(`://([^\s"@]+(?:@[^\s"@,]*)*)@|(?:^|[\s=,"'])([\w.-]+:/?[^\s"/][^\s"]*)@[\w\[(]`)

	flagRE     = lazyre.New(`(^|[\s=@])--?[A-Za-z]`)
	possibleRE = lazyre.New(`(?i)pass|pwd?\b|secret|token|auth|cred|login|user\b|bearer|jwt|dsn|key(\b|_?id)|:\S*@`)
)

// ownNames are raftrig's options and client settings for files and ssh. In a log, key is a key of the store.
var ownNames = []string{"KEY", "LOGIN", "SSH_KEY", "SSH_USER", "key", "login"}

// hints spare most texts the regular expressions. Each match of secretNameRE has one.
var hints = strings.Fields("pass pw secret cred auth token login bearer jwt dsn key user encrypt")

// assignedHints do the same for assignedRE, which is the slowest. Many lines of a log name a key.
var assignedHints = strings.Fields("pass secret token authorization")

func hasHint(text string, hints []string) bool {
	text = strings.ToLower(text)
	return slices.ContainsFunc(hints, func(hint string) bool { return strings.Contains(text, hint) })
}

// holds reports whether a flag, property, setting or variable has a secret as its value.
func holds(name, value string) bool {
	if !hasHint(name, hints) || slices.Contains(ownNames, name) || slices.Contains([]string{"", "true", "false"}, value) {
		return false
	}
	name = words(name)
	return secretNameRE.MatchString(name) && !harmlessNameRE.MatchString(name) && !harmlessRE.MatchString(name+"="+value)
}

// words returns a name in lower case, with dashes between its words.
func words(name string) string {
	return wordBreaks.Replace(strings.ToLower(camelRE.ReplaceAllString(name, "$1-$2")))
}

// span is the place of a secret in a text. The login of an address has no name.
type span struct {
	from, to int
	name     string
}

func byStart(a, b span) int { return a.from - b.from }

// group returns the first group of a match that took part in it.
func group(match []int) (from, to int) {
	i := 2 + slices.IndexFunc(match[2:], func(at int) bool { return at >= 0 })
	return match[i], match[i+1]
}

// find returns the secrets of a text. They may overlap.
func find(text string) (found []span) {
	if strings.Contains(text, "@") {
		for _, m := range loginRE.FindAllStringSubmatchIndex(text, -1) {
			if from, to := group(m); !strings.HasPrefix(text[to:], "@sha256:") { // an image's digest
				found = append(found, span{from: from, to: to})
			}
		}
	}
	if !strings.ContainsAny(text, "=:\" \t") || !hasHint(text, hints) { // a name needs one of these before its value
		return found
	}
	if hasHint(text, assignedHints) {
		for _, m := range assignedRE.FindAllStringSubmatchIndex(text, -1) {
			if s, ok := valueAt(text, m[1], text[m[2]:m[3]]); ok {
				found = append(found, s)
			}
		}
	}
	end := 0 // of the last value
	for _, m := range nameRE.FindAllStringSubmatchIndex(text, -1) {
		name, separator, rest := text[m[2]:m[3]], text[m[4]:m[5]], text[m[1]:]
		switch {
		case m[1] < end || !holds(name, rest):
			continue
		case strings.Contains(separator, ":") && strings.IndexAny(rest, `"\`) != 0: // no JSON string
			continue
		case !strings.ContainsAny(separator, "=:") && (name[0] != '-' || strings.HasPrefix(strings.TrimPrefix(rest, `"`), "--")):
			continue
		}
		if s, ok := valueAt(text, m[1], name); ok {
			found, end = append(found, s), s.to
		}
	}
	return found
}

// valueAt returns the value that begins at an offset of a text, if it is a secret under that name.
func valueAt(text string, offset int, name string) (span, bool) {
	value := valueRE.FindStringSubmatchIndex(text[offset:])
	if value == nil {
		return span{}, false
	}
	from, to := group(value)
	return span{offset + from, offset + to, name}, holds(name, text[offset+from:offset+to])
}

func mask(text string, secrets []span) string {
	if secrets == nil {
		return text
	}
	slices.SortFunc(secrets, byStart)
	var b strings.Builder
	end := 0
	for _, s := range secrets {
		if s.from >= end {
			b.WriteString(text[end:s.from] + Mask)
		}
		end = max(end, s.to)
	}
	return b.String() + text[end:]
}

// Hide masks the secrets in a command line, a message or a line of a log.
func Hide(text string) string { return Known().hideLine(text) }

// Setting returns the value of a flag or setting without its secrets.
func Setting(name, value string) string { return Known().Setting(name, value) }

// Setting is the function of that name with this Filter's knowledge.
func (f Filter) Setting(name, value string) string {
	if holds(name, value) || slices.Contains(f.variables, name) {
		return Mask
	}
	if slices.Contains(hashedSettings, name) && plainHashRE.MatchString(value) {
		return Digest(value)
	}
	return f.hideLine(value)
}

// Settings returns a copy of settings without their secrets.
func Settings(settings map[string]string) map[string]string {
	settings = maps.Clone(settings)
	for name, value := range settings {
		settings[name] = Setting(name, value)
	}
	return settings
}

// Args returns a copy of a program's arguments without their secrets, which may contain spaces.
func Args(args []string) []string { return Known().Args(args) }

// Args is the function of that name with this Filter's knowledge.
func (f Filter) Args(args []string) []string {
	hidden := slices.Clone(args)
	for i, arg := range args {
		if name, value := flagAt(args, i); holds(name, value) {
			hidden[i] = strings.TrimSuffix(arg, value) + Mask
		} else {
			hidden[i] = f.hideLine(arg)
		}
	}
	return hidden
}

// flagAt returns the value with which args[i] ends, and the name that it has there or in the argument before.
func flagAt(args []string, i int) (name, value string) {
	if i > 0 && strings.HasPrefix(args[i-1], "-") && !strings.Contains(args[i-1], "=") && !strings.HasPrefix(args[i], "--") && holds(args[i-1], args[i]) {
		return args[i-1], args[i]
	}
	if name, value, _ = strings.Cut(args[i], "="); strings.ContainsAny(name, " :") {
		return "", ""
	}
	return name, value
}

// Possible reports whether an option, as NAME=value, has a secret or only resembles one that
// does. Files that are passed on omit its value.
func Possible(option string) bool {
	f := Known()
	if flagRE.MatchString(option) || strings.HasPrefix(option, "SERVER_FLAGS=") { // among a server's flags, an ordinary word may be the password
		f = InQuotes()
	}
	return possibleRE.MatchString(option) || f.find(option) != nil
}
