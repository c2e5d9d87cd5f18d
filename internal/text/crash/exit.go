package crash

import (
	"fmt"
	"slices"
	"strings"
	"unicode"

	"raftrig/internal/text/lazyre"
)

// A process that went on to log more entries than this has survived a message.
const (
	afterFatal    = 100 // an orderly shutdown may follow
	afterAlarm    = 10
	afterShortage = 30
	afterPort     = 3
)

var (
	// stampRE matches the time with which a logger begins an entry. A stack trace has none.
	stampRE = lazyre.New(`^.{0,50}(\d\d:\d\d:\d\d|"ts":)`)
	// infoRE and warningRE match entries by their level. Those may quote settings and the errors of peers.
	infoRE    = anyOf(`^.{0,120}\b(INFO?|DEBUG|DBG)[\] ]`, `"level":"(info|debug)"`, `^I\d{4} `, ` [IND] \| `, `^[\w-]+-server: node \d+ of \d+ ready on `)
	warningRE = anyOf(`^.{0,120}\b(WARN|WARNING|WRN)[\] ]`, `"level":"warn"`, `^W\d{4} `, ` W \| `)
	// shortageRE matches a shortage of the host, or a watchdog that ends a process after a long pause.
	shortageRE = lazyre.New(`(?i)no space left|MiB left|out ?of ?memory|cannot allocate memory|too many open files|` +
		`failed to create new OS thread|service interval exceeded|DriverTimeoutException|close-threshold`)
	portRE = lazyre.New(`(?i)address already in use`)
)

// Evidence returns the line that shows that a server ended by itself, as it was logged. The log is
// that of one process. It returns "" if its end has no such line, so that the host may have killed it.
func Evidence(log []string) string {
	i := cause(log)
	if i < 0 {
		return ""
	}
	return fmt.Sprintf("%.400s", continued(log[i], log[i+1:]))
}

// cause returns the index of the Evidence, or -1.
func cause(log []string) int {
	found, stamped, entries, last := -1, 0, 0, true
	for i, line := range slices.Backward(log) {
		routine := isRoutine(line)
		farewell := last && farewellRE.MatchString(line) && !launcherRE.MatchString(line)
		if fatalRE.MatchString(line) && (!routine || !stampRE.MatchString(line)) || !routine && entries <= afterAlarm && (farewell || alarmRE.MatchString(line)) {
			found = i
		}
		if stampRE.MatchString(line) || routine {
			stamped++
		}
		if stamped > afterFatal {
			break
		}
		if last = last && routine; !routine && !inTrace(line) {
			entries++
		}
	}
	return found
}

// isRoutine reports whether a server would omit a line at level error.
func isRoutine(line string) bool { return infoRE.MatchString(line) || warningRE.MatchString(line) }

// inTrace reports whether a line continues an entry with a stack frame of Java or C++.
func inTrace(line string) bool {
	return line == "" || strings.ContainsAny(line[:1], " \t#") || strings.HasPrefix(line, "Caused by: ")
}

// Shortage returns the words with which the end of a log blames the host, or "". A lack of space or
// memory may cause a crash a little later, whereas a port that is taken must be what the crash reports.
func Shortage(log []string) string {
	at, entries, later := cause(log), 0, 0
	for i, line := range slices.Backward(log) {
		if i == at || !infoRE.MatchString(line) {
			if found := shortageRE.FindString(line); found != "" {
				return found
			}
			reported := at < 0 && later < afterPort || at >= 0 && (i == at || i > at && !stampRE.MatchString(line))
			if found := portRE.FindString(line); found != "" && reported {
				return found
			}
		}
		// A node that has not crashed may be disabled for good, and keep logging its routine.
		if (at < 0 && !isRoutine(line) || i < at) && !inTrace(line) {
			entries++
		}
		if !inTrace(line) {
			later++
		}
		if entries >= afterShortage {
			break
		}
	}
	return ""
}

// Tail returns the last n lines of a log. The line with its Shortage replaces the first of them, if they lack it.
func Tail(log []string, n int) []string {
	tail := slices.Clone(log[max(0, len(log)-n):])
	if words := Shortage(log); words != "" && Shortage(tail) == "" {
		for _, line := range log {
			if strings.Contains(line, words) && !infoRE.MatchString(line) {
				tail[0] = line
			}
		}
	}
	return tail
}

var messageRE = lazyre.New(`"msg":"((?:\\.|[^"\\])*)`)

// Signature reduces a line of Evidence to its first words, joined by dashes. It omits numbers,
// times, addresses and paths, so that the same crash has the same signature in every run.
func Signature(line string) string {
	const maxWords = 12
	if m := messageRE.FindStringSubmatch(line); m != nil { // the JSON may have been cut off
		line = m[1]
	}
	words := strings.FieldsFunc(strings.ToLower(line), func(c rune) bool {
		return !unicode.IsLetter(c) && !unicode.IsDigit(c) && !strings.ContainsRune("/_-", c)
	})
	words = slices.DeleteFunc(words, func(w string) bool { return strings.ContainsAny(w, "/0123456789") || w == "-" || w == "panic" })
	return strings.Join(words[:min(len(words), maxWords)], "-")
}
