package liveness

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"raftrig/fault"
	"raftrig/internal/results/proof"
	"raftrig/internal/text/crash"
	"raftrig/record"
)

// hostRE matches a shortage of the host, or a watchdog that ends a process after a long pause.
var hostRE = regexp.MustCompile(`(?i)no space left|MiB left|out ?of ?memory|cannot allocate memory|too many open files|address already in use|` +
	`failed to create new OS thread|service interval exceeded|DriverTimeoutException|close-threshold`)

// recovers checks that no node crashed by itself, and that each returned to service.
func (e *Evidence) recovers() record.Property {
	result := passed("no node crashed or stayed out of service")
	if why := e.unknownIndex(); why != "" {
		result = passed("no node crashed, and each answers again; catching up is not covered, because %s", why)
		result.Code = proof.NoIndex
	}
	for _, x := range e.Exits {
		result = worse(result, e.exit(x))
	}
	for _, a := range e.Absences {
		result = worse(result, e.absence(a))
	}
	for _, text := range e.Behind {
		result = worse(result, notChecked("%s", text))
	}
	for _, node := range e.votersAt(e.End) {
		result = worse(result, e.unseen(node))
	}
	return result
}

// unseen returns the zero value if a node has responded since the last step that stopped it, or
// is stopped for good.
func (e *Evidence) unseen(node int) (none record.Property) {
	var since time.Duration
	for _, s := range e.Steps {
		if s.hits(node) && (s.Kind.Kills() || s.Kind == fault.Pause) {
			since = max(since, s.Certain.To)
		}
	}
	if since == Forever || len(e.Polls[node].within(Span{since, Forever}).replies()) > 0 {
		return none
	}
	return notChecked("node %d was not seen in service after the faults", node)
}

// DecidableAt returns until when a node that is out of service must be polled, so that the check
// can tell whether it is stuck. The margin is for the time that hadTime does not count.
func (e *Evidence) DecidableAt(node int, now time.Duration) time.Duration {
	from := max(e.retried(append(e.votersAt(now), node), now), e.Polls[node].lastProgress())
	return from + e.bound()*4/3
}

// exit judges a process that ended although no step had killed it.
func (e *Evidence) exit(x record.Exit) record.Property {
	text, before := fmt.Sprintf("node %d exited", x.Node), Forever
	if x.Step != "" {
		text += fmt.Sprintf(" after %q", x.Step)
	}
	// The exit preceded the first step that began after its own had ended.
	for _, own := range e.Steps {
		if own.Line == x.Step {
			before = Forever
			if i := slices.IndexFunc(e.Steps, func(s Step) bool { return s.From > own.To }); i >= 0 {
				before = e.Steps[i].From
			}
		}
	}
	line := crash.Evidence(x.Log)
	if line != "" {
		text += ": " + line
	}
	switch why := cmp.Or(e.damage([]int{x.Node}, before), shortage(x.Log), e.disturbedJoin(x)); {
	case why != "":
		return notChecked("%s: %s", why, text)
	case line == "" && lastError(x.Log) != "":
		return notChecked("%s with no known fatal message; its last error was: %.400s", text, lastError(x.Log))
	case line == "":
		return notChecked("%s without logging a reason, so the host may have killed it", text)
	}
	return failed("%s", text)
}

var errorRE = regexp.MustCompile(`(?i)\b(err|error|fatal|failed)\b`)

// lastError returns an error among a log's last lines, or "". A server may have survived it.
func lastError(log []string) string {
	const lines = 10
	for _, line := range slices.Backward(log[max(0, len(log)-lines):]) {
		if errorRE.MatchString(line) {
			return strings.TrimSpace(line)
		}
	}
	return ""
}

// disturbedJoin excuses the exit of a new member that a fault met before its first reply. Such a
// node may give up if it reaches no peer, as etcd's do.
func (e *Evidence) disturbedJoin(x record.Exit) string {
	joined := Forever
	if replies := e.Polls[x.Node].replies(); len(replies) > 0 {
		joined = replies[0].From
	}
	disturbs := func(s Step) bool {
		return s.Line == x.Step && s.From < joined && s.Kind.NeedsMaker() && !s.Kind.ChangesMembers()
	}
	if slices.Contains(e.Voters, x.Node) || !slices.ContainsFunc(e.Steps, disturbs) {
		return ""
	}
	return "a fault began before the new member had joined"
}

// shortage quotes a log's evidence that the host is to blame, or returns "".
func shortage(log []string) string {
	if found := hostRE.FindString(strings.Join(log, "\n")); found != "" {
		return fmt.Sprintf("the node logged %q", found)
	}
	return ""
}

// absence judges a node that was not back in service in time.
func (e *Evidence) absence(a Absence) record.Property {
	node, voters := []int{a.Node}, e.votersAt(a.At)
	if why := cmp.Or(e.damage(node, a.At), shortage(a.Log)); why != "" {
		return notChecked("%s: %s", why, a.Text)
	}
	everyone := slices.Concat(voters, node)
	span := Span{e.retried(everyone, a.At), a.At}
	if slices.ContainsFunc(e.Steps, func(s Step) bool { return s.overlaps(span) }) {
		return notChecked("too little time passed without a fault or a membership change: %s", a.Text)
	}
	if lacking := e.bound() - span.length(); lacking > 0 {
		return notChecked("raftrig stopped waiting %.1f s before the limit: %s", lacking.Seconds(), a.Text)
	}
	polls := e.Polls[a.Node].within(span)
	if len(polls) == 0 {
		return notChecked("the node was not polled: %s", a.Text)
	}
	last := polls[len(polls)-1]
	if !last.Responds && !last.Empty {
		return e.silence(a, span)
	}
	unknown := cmp.Or(e.unknownTimeout(), e.unknownIndex(), e.unknownMember(a.Node, span))
	span.From = max(span.From, polls.lastProgress())
	ahead := func(id int) bool {
		return slices.ContainsFunc(e.Polls[id].within(span), func(p Poll) bool { return p.Applied > last.Applied })
	}
	if !last.Empty && !slices.ContainsFunc(voters, ahead) {
		span.To = min(span.To, e.End) // it had nothing to apply after that
	}
	switch why := cmp.Or(e.damage(voters, a.At), e.overload(a.At)); {
	case why != "" && !last.Empty:
		return notChecked("%s: %s", why, a.Text)
	case unknown != "" && !last.Empty:
		return notChecked("%s: %s", unknown, a.Text)
	case span.length() < e.bound():
		return notChecked("the node was still making progress: %s", a.Text)
	case !e.hadTime(everyone, span):
		return notChecked("a node or the client was unresponsive: %s", a.Text)
	}
	return failed("%s", a.Text)
}

// silence judges a node that did not respond at the end of a period without faults.
func (e *Evidence) silence(a Absence, span Span) record.Property {
	if line := crash.Evidence(a.Log); line != "" {
		return failed("%s: %s", a.Text, line)
	}
	// A status request may fail for as long as the node knows no leader.
	if why := cmp.Or(e.unknownTimeout(), e.unknownMember(a.Node, span)); why != "" {
		return notChecked("%s: %s", why, a.Text)
	}
	life := Span{0, a.At}
	for _, s := range e.Steps {
		if s.Kind.Kills() && s.hits(a.Node) && s.To <= a.At {
			life.From = s.Certain.To
		}
	}
	replies := e.Polls[a.Node].within(life).replies()
	if len(replies) > 0 {
		span.From = max(span.From, replies[len(replies)-1].To)
	}
	peers := slices.DeleteFunc(e.votersAt(a.At), func(id int) bool { return id == a.Node })
	exited := slices.ContainsFunc(e.Exits, func(x record.Exit) bool { return x.Node == a.Node })
	// Starting takes far more CPU time than a reply, so the peers' replies say nothing about it.
	if e.BusyHost && (len(replies) == 0 || exited || len(peers) == 0) || !e.hadTime(peers, span) {
		return notChecked("the host may have been too busy: %s", a.Text)
	}
	if why := e.overload(a.At); why != "" {
		return notChecked("%s: %s", why, a.Text)
	}
	return failed("%s", a.Text)
}
