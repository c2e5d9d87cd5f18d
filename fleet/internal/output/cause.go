package output

import (
	"encoding/json"
	"regexp"
	"slices"
	"strings"
)

var (
	fatalRE = regexp.MustCompile(strings.Join([]string{
		`^(panic|fatal error): `, `^flag (provided but not defined|needs an argument)`, `^invalid (boolean )?value .* for `, // Go
		`^\{.*"level":"(fatal|panic)"`, `^\S+ \S+ C \| `, `\[FTL\] `, `^F\d{4} `, // zap, capnslog, NATS and glog
		`^thread '.*panicked at `, `^[Ee]rror: `, // Rust, and the Java launcher
		`^Exception in thread "main"`, `^(Unrecognized (VM )?option|Invalid \w+ heap size|Error occurred during init)`,
	}, "|"))
	// continuedRE matches a line whose message is on the next one.
	continuedRE = regexp.MustCompile(`panicked at .*:$|^Error occurred during init|^Error: LinkageError`)
	usageRE     = regexp.MustCompile(`^[Uu]sage(:| of )`)
	frameRE     = regexp.MustCompile(`^\s+(at |\.\.\. \d+ |Suppressed: )`)
)

// Cause returns the line of a log that says why its process failed, or "" if none stands out.
// A usage text or a stack trace often follows that line.
func Cause(log []byte) string {
	lines := slices.DeleteFunc(strings.Split(string(log), "\n"), func(line string) bool { return strings.TrimSpace(line) == "" })
	i := slices.IndexFunc(lines, fatalRE.MatchString)
	if i < 0 {
		i = slices.IndexFunc(lines, usageRE.MatchString) - 1
	}
	if i < 0 {
		i = finalError(lines)
	}
	if i < 0 {
		return ""
	}
	cause, rest := plain(lines[i]), lines[i+1:]
	if len(rest) > 0 && continuedRE.MatchString(cause) {
		cause = strings.TrimSuffix(cause, ":") + ": " + rest[0]
	}
	for _, line := range rest { // Java prints the root cause last
		if root, ok := strings.CutPrefix(line, "Caused by: "); ok {
			cause = root
		} else if !frameRE.MatchString(line) {
			break
		}
	}
	return strings.Join(LastLines([]byte(strings.Join(strings.Fields(cause), " ")), 1), "")
}

// finalError finds an exception or a JSON error with which the log ends, or returns -1. The
// process has survived earlier ones.
func finalError(lines []string) int {
	for i, line := range slices.Backward(lines) {
		if frameRE.MatchString(line) {
			continue
		}
		if i < len(lines)-1 || strings.Contains(line, `"error":`) {
			return i
		}
		break
	}
	return -1
}

// plain reduces a JSON line to its message and error.
func plain(line string) string {
	var entry struct{ Msg, Error string }
	if json.Unmarshal([]byte(line), &entry) != nil || entry.Msg == "" {
		return strings.TrimPrefix(line, "Caused by: ")
	}
	return strings.TrimSuffix(entry.Msg+": "+entry.Error, ": ")
}
