// Package liveness decides whether a cluster made the progress that Raft promises during a
// fault run. The rules are pure functions of the [Evidence].
//
// A busy host can delay anything, so a failure requires evidence that the nodes and the client
// were running. Without it, a property is not checked.
package liveness

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
	"time"

	"raftrig/record"
)

// PreVote is the server setting by which a product declares, with the value "false", that a
// returning follower may force an election.
const PreVote = "pre-vote"

// ErrVanished is wrapped by the status error of a node that runs, but no longer has the data
// that it once stored.
var ErrVanished = errors.New("has vanished")

const (
	// boundTimeouts allows for about six elections in a row, since each takes one to two timeouts.
	boundTimeouts = 10
	// minBound covers the timers that do not shrink with the election timeout, such as redialing.
	minBound = 10 * time.Second
	// maxBackoff limits the allowance for retries that slowed down during a fault.
	maxBackoff = 30 * time.Second
)

// Check stores the three liveness properties in p.
func Check(e *Evidence, p *record.Proof) {
	p.Serves, p.KeepsLeader, p.Recovers = e.serves(), e.keepsLeader(), e.recovers()
}

// Skip marks the three properties as not checked.
func Skip(p *record.Proof, why string) {
	x := notChecked("%s", why)
	p.Serves, p.KeepsLeader, p.Recovers = x, x, x
}

// Named is a property with the name under which it is printed.
type Named struct {
	Name string
	record.Property
}

// Properties returns the liveness properties of p, or nil if its run has none.
func Properties(p record.Proof) []Named {
	if cmp.Or(p.Serves, p.KeepsLeader, p.Recovers).Result == "" {
		return nil
	}
	return []Named{{"majority serves", p.Serves}, {"leader kept", p.KeepsLeader}, {"nodes recover", p.Recovers}}
}

// Failures describes each liveness property of p that failed.
func Failures(p record.Proof) (lines []string) {
	for _, x := range Properties(p) {
		if x.Result == record.Failed {
			lines = append(lines, x.Name+": "+x.Text)
		}
	}
	return lines
}

// Summary returns the lines of a run's summary, or "" if the run has no liveness properties.
func Summary(p record.Proof, withPassed bool) string {
	all, count, details := Properties(p), map[string]int{}, ""
	if all == nil {
		return ""
	}
	for _, x := range all {
		if count[x.Result]++; withPassed || x.Result != record.Passed {
			details += fmt.Sprintf("    %s: %s: %s\n", x.Name, x.Result, x.Text)
		}
	}
	return "  liveness check: " + Tally(count) + "\n" + details
}

// Tally formats counts of results, as in "2 passed, 1 not checked", or "passed" if all did.
func Tally(count map[string]int) string {
	var parts []string
	var last string
	for _, result := range []string{record.Failed, record.Passed, record.NotChecked} {
		if n := count[result]; n > 0 {
			parts, last = append(parts, fmt.Sprint(n, " ", result)), result
		}
	}
	if len(parts) == 1 {
		return last
	}
	return strings.Join(parts, ", ")
}

// ElectionTimeout reads the setting of that name: a duration, or a range such as "4s to 9s",
// of which it returns the minimum. It returns 0 if the setting is neither.
func ElectionTimeout(setting string) time.Duration {
	least, _, _ := strings.Cut(setting, " ")
	t, _ := time.ParseDuration(least)
	return max(t, 0)
}

func passed(format string, args ...any) record.Property {
	return record.Property{Result: record.Passed, Text: fmt.Sprintf(format, args...)}
}

func failed(format string, args ...any) record.Property {
	return record.Property{Result: record.Failed, Text: fmt.Sprintf(format, args...)}
}

func notChecked(format string, args ...any) record.Property {
	return record.Property{Result: record.NotChecked, Text: fmt.Sprintf(format, args...)}
}

// worse returns a unless b is worse. A doubt outweighs a pass, and a failure outweighs both.
func worse(a, b record.Property) record.Property {
	rank := map[string]int{record.Passed: 1, record.NotChecked: 2, record.Failed: 3}
	if rank[b.Result] > rank[a.Result] {
		return b
	}
	return a
}
