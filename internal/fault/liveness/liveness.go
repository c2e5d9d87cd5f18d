package liveness

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"raftrig/internal/results/check"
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
	boundTimeouts, boundElections = 10, 6
	// minBound covers the timers that do not shrink with the election timeout, such as redialing.
	minBound = 10 * time.Second
	// maxBackoff limits the allowance for retries that slowed down during a fault.
	maxBackoff = 30 * time.Second
)

// Check stores the three liveness properties in p.
func Check(e *Evidence, p *record.Proof) {
	all := e.inEveryGroup((*Evidence).serves, (*Evidence).keepsLeader, (*Evidence).recovers)
	p.Serves, p.KeepsLeader, p.Recovers = all[0], all[1], all[2]
}

// Skip marks the three properties as not checked.
func Skip(p *record.Proof, why string) {
	x := notChecked("%s", why)
	p.Serves, p.KeepsLeader, p.Recovers = x, x, x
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

// worse returns a unless b is less favorable. The zero value stands for no finding.
func worse(a, b record.Property) record.Property {
	if a.Result == "" || b.Result != "" && check.Parse(b.Result) < check.Parse(a.Result) || a.Code == starvedOutage && b.Code == excusedOutage {
		return b
	}
	return a
}
