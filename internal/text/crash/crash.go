// Package crash finds the line of a server's log that says why its process ended. It knows the
// runtimes and logging libraries of Go, Rust, Java and C++.
//
// Both variants know the same fatal lines. Evidence blames the server, so it ignores errors that a
// server may survive. StartFailure only explains a failure, so it also takes the likeliest error.
package crash

import (
	"encoding/json"
	"slices"
	"strings"

	"raftrig/internal/text/lazyre"
)

const ratisExit = "Terminating with exit status"

var (
	// runtimeRE matches the line with which a runtime ends a process.
	runtimeRE = anyOf(
		`^(panic|fatal error): `, `^SIGSEGV: `, // Go
		`panicked at `,                                // Rust
		`^Exception in thread "main"`, `^# +SIGSEGV `, // Java and the JVM
		`^terminate called`, `Assertion .* failed`, // C++
	)
	// fatalRE matches that of any runtime or logging library.
	fatalRE = anyOf(
		runtimeRE.String(), ratisExit,
		`"level":"(panic|fatal)"`, ` C \| `, `\[FTL\]`, `^F\d{4} `, // zap, capnslog, NATS and glog
	)
	// alarmRE matches a line that reports a crash, unless it is part of a usage text or concerns
	// only one thread. A failed start usually has a better explanation.
	alarmRE = anyOf(`\bFATAL\b`, `Check failed`, `SIGSEGV`, `^Exception in thread`)
	// farewellRE matches what a program prints as it gives up: "etcdraft-server: the log has a gap",
	// or the error that Rust's main returns. Such a line is harmless unless it is the last.
	farewellRE = anyOf(`^[\w-]+-server: `, `^Error: `)
	// launcherRE matches the errors of Java's launcher, which look like Rust's but precede the server.
	launcherRE = lazyre.New(`^Error: (Unable to |Could not (find|create|open) |Invalid or corrupt |LinkageError |A JNI error |A fatal exception )`)
	// refusalRE matches the line with which a program rejects its command line.
	refusalRE = anyOf(
		`^flag (provided but not defined|needs an argument)`, `^invalid (boolean )?value .* for `, // Go
		`^[Ee]rror: `, // Rust, and the Java launcher
		`^(Unrecognized (VM )?option|Invalid \w+ heap size|Error occurred during init)`, // the JVM
	)
	// continuedRE matches a line whose message is on the next one.
	continuedRE = anyOf(`:$`, `^Error occurred during init`, `^Error: LinkageError`, `^terminate called after`)
	usageRE     = lazyre.New(`^[Uu]sage(:| of )`)
	frameRE     = lazyre.New(`^\s+(at |\.\.\. \d+ |Suppressed: )`)
)

func anyOf(patterns ...string) *lazyre.Regexp { return lazyre.New(strings.Join(patterns, "|")) }

// IsPanic reports whether a runtime ends the process with this line.
func IsPanic(line string) bool { return runtimeRE.MatchString(line) }

// StartFailure returns why a process failed to start, or "" if no line stands out. A usage text or
// a stack trace often follows that line.
func StartFailure(log []string) string {
	lines := slices.DeleteFunc(slices.Clone(log), func(line string) bool { return strings.TrimSpace(line) == "" })
	i, usage := first(lines, fatalRE, refusalRE), first(lines, usageRE)
	if i < 0 {
		i = usage - 1
	}
	if i < 0 {
		i = finalError(lines)
	}
	if i < 0 && usage < 0 && len(lines) > 0 && !farewellRE.MatchString(lines[len(lines)-1]) {
		i = first(lines, alarmRE)
	}
	if i < 0 {
		return ""
	}
	cause := continued(plain(lines[i]), lines[i+1:])
	rest := lines[i+1:]
	if len(rest) > 1 && strings.Contains(lines[i], ratisExit) && frameRE.MatchString(rest[1]) {
		cause, rest = rest[0], rest[1:] // the exception that it has logged
	}
	for _, line := range rest { // Java prints the root cause last
		if root, ok := strings.CutPrefix(line, "Caused by: "); ok {
			cause = root
		} else if !frameRE.MatchString(line) {
			break
		}
	}
	return strings.Join(strings.Fields(cause), " ")
}

// first returns the index of the first line that matches one of the patterns, or -1.
func first(lines []string, patterns ...*lazyre.Regexp) int {
	return slices.IndexFunc(lines, func(line string) bool {
		return slices.ContainsFunc(patterns, func(p *lazyre.Regexp) bool { return p.MatchString(line) })
	})
}

// continued completes a line whose message is the first of the following lines.
func continued(line string, following []string) string {
	if len(following) == 0 || !continuedRE.MatchString(line) {
		return line
	}
	return strings.TrimSuffix(line, ":") + ": " + following[0]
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
