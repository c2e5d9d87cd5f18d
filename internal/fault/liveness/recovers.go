package liveness

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"raftrig/internal/fault"
	"raftrig/internal/results/proof"
	"raftrig/internal/text/crash"
	"raftrig/record"
)

// The values of record.Property.Code for a failure to recover.
const (
	codeCrash    = "crash:" // followed by the crash.Signature
	codeSilent   = "silent" // the node hangs, or never starts
	codeStuck    = "stuck"  // it responds, but applies nothing
	codeNoLeader = "no-leader"
	codeVanished = "vanished" // see ErrVanished
)

// TooEarly is the record.Property.Code of an absence that more time could decide.
const TooEarly = "too-early"

func coded(code string, p record.Property) record.Property {
	p.Code = code
	return p
}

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

// Allowance returns for how long after a time the nodes must be watched, so that the check can tell
// whether they have been stuck since then. The margin is for the polls that they may miss.
func (e *Evidence) Allowance(since, now time.Duration) time.Duration {
	from := max(since, e.retried(e.Voters, now))
	return from - since + e.bound()*4/3 + e.CPU.Starved(e.Voters, Span{from, now})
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
	return coded(codeCrash+crash.Signature(line), failed("%s", text))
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
	if found := crash.Shortage(log); found != "" {
		return fmt.Sprintf("the node logged %q", found)
	}
	return ""
}

// Damaged reports whether a step has allowed one of the nodes to stop.
func (e *Evidence) Damaged(nodes []int) bool { return e.damage(nodes, Forever) != "" }

// Absent judges a node that is out of service at a time, and its exits.
func (e *Evidence) Absent(node int, at time.Duration) record.Property {
	result := e.inEveryGroup(func(e *Evidence) record.Property { return e.absence(Absence{Node: node, At: at}) })[0]
	for _, x := range e.Exits {
		if x.Node == node {
			result = worse(result, e.exit(x))
		}
	}
	return result
}

// absence judges a node that was not back in service in time.
func (e *Evidence) absence(a Absence) record.Property {
	node, voters := []int{a.Node}, e.votersAt(a.At)
	if why := cmp.Or(e.damage(node, a.At), shortage(a.Log)); why != "" {
		return notChecked("%s: %s", why, a.Text)
	}
	for _, x := range slices.Backward(e.Exits) { // the log of a node that keeps exiting may just have been replaced
		if x.Node == a.Node && e.exits(a.Node) >= exitLoop && shortage(x.Log) != "" {
			return notChecked("%s: %s", shortage(x.Log), a.Text)
		}
	}
	everyone := slices.Concat(voters, node)
	span := Span{e.retried(everyone, a.At), a.At}
	if slices.ContainsFunc(e.Steps, func(s Step) bool { return s.overlaps(span) }) {
		return notChecked("too little time passed without a fault or a membership change: %s", a.Text)
	}
	if lacking := e.bound() - span.length(); lacking > 0 {
		return coded(TooEarly, notChecked("raftrig stopped waiting %.1f s before the limit: %s", lacking.Seconds(), a.Text))
	}
	polls := e.Polls[a.Node].within(span)
	if len(polls) == 0 {
		return notChecked("the node was not polled: %s", a.Text)
	}
	// One missed poll must not make a stuck node look silent.
	last := polls[len(polls)-1]
	for _, p := range polls.within(Span{a.At - 2*(maxPollGap+e.Margin), a.At}) {
		if p.Responds || p.Empty {
			last = p
		}
	}
	if !last.Responds && !last.Empty {
		return e.silence(a, span)
	}
	return e.standstill(a, span, last)
}

// standstill judges a node that responded at the end of a period without faults.
func (e *Evidence) standstill(a Absence, span Span, last Poll) record.Property {
	voters := e.votersAt(a.At)
	everyone := append([]int{a.Node}, voters...)
	if why := cmp.Or(e.damage(voters, a.At), e.unknownTimeout(), e.unknownIndex(), e.unknownMember(a.Node, span)); why != "" && !last.Empty {
		return notChecked("%s: %s", why, a.Text)
	}
	if replies := e.Polls[a.Node].within(span).replies(); len(replies) > 0 {
		// Its peers have backed off during a slow start as they do during a fault.
		up := replies[0].From
		span.From = max(up+min(up-span.From, maxBackoff), replies.lastProgress())
	}
	// since returns when a voter was first seen in some state.
	since := func(is func(Poll) bool) time.Duration {
		at := Forever
		for _, id := range voters {
			polls := e.Polls[id].within(span)
			if i := slices.IndexFunc(polls, is); i >= 0 {
				at = min(at, polls[i].From)
			}
		}
		return at
	}
	led, overtaken := since(func(p Poll) bool { return p.Leads }), since(func(p Poll) bool { return p.Applied > last.Applied })
	code, undecided := codeStuck, TooEarly
	switch {
	case last.Empty:
		code = codeVanished
	case led == Forever:
		code = codeNoLeader
		for _, id := range voters { // one may still be replaying its log
			span.From = max(span.From, e.Polls[id].within(span).lastProgress())
		}
	case overtaken < Forever:
		span.From = max(led, overtaken)
	case span.length() >= e.bound():
		span.To, undecided = min(span.To, e.End), "" // it had nothing to apply after that
	}
	var overload string
	if !last.Empty {
		span, overload = e.unloaded(everyone, span)
	}
	switch {
	case span.length() < e.bound():
		return coded(undecided, notChecked("%s: %s", cmp.Or(overload, "the node was still making progress"), a.Text))
	case !e.hadTime(everyone, everyone, span):
		return coded(undecided, notChecked("a node or the client was unresponsive: %s", a.Text))
	}
	return coded(code, failed("%s", a.Text))
}

// unloaded returns the part of a period that overload cannot explain, and why it explains the rest.
func (e *Evidence) unloaded(nodes []int, span Span) (_ Span, why string) {
	if why = e.overload(nodes, span); why != "" {
		span.From = max(span.From, e.End)
	}
	return span, why
}

// silence judges a node that did not respond at the end of a period without faults.
func (e *Evidence) silence(a Absence, span Span) record.Property {
	node, violation := []int{a.Node}, coded(codeSilent, failed("%s", a.Text))
	if line := crash.Evidence(a.Log); line != "" {
		violation = coded(codeCrash+crash.Signature(line), failed("%s: %s", a.Text, line))
		if !e.CPU.covers(node, span) || e.exits(a.Node) > 0 { // otherwise it has survived that
			return violation
		}
	}
	// A status request may fail for as long as the node knows no leader, as after its removal. That
	// does not explain a hang which a restart has cured.
	removed := e.unknownMember(a.Node, span)
	if a.Hung && len(e.Polls[a.Node].within(Span{a.At, Forever}).replies()) > 0 {
		removed = ""
	}
	if why := cmp.Or(e.unknownTimeout(), removed); why != "" {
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
	everyone := slices.Concat(node, peers)
	span, overload := e.unloaded(everyone, span)
	busy := notChecked("the host may have been too busy: %s", a.Text)
	// Starting takes far more CPU time than a reply, so the peers' replies say nothing about it.
	starting := len(replies) == 0 || e.exits(a.Node) > 0 || len(peers) == 0
	involved := everyone
	if e.Refusing&SetOf(node) == 0 { // the polls of a starved client time out by themselves
		involved = append([]int{0}, everyone...)
	}
	switch {
	case span.length() < e.bound() && overload != "":
		return coded(TooEarly, notChecked("%s: %s", overload, a.Text))
	case span.length() < e.bound():
	case starting && e.BusyHost && (e.Throttled || !e.CPU.covers(node, span)) && e.exits(a.Node) < exitLoop:
		return busy
	case e.hadTime(peers, everyone, span):
		return violation
	case e.Damaged(peers): // it may be waiting for them
		return notChecked("%s: %s", e.damage(peers, Forever), a.Text)
	case e.CPU.covers(involved, span) && e.hadTime(nil, involved, span) && !slices.ContainsFunc(e.Absences, func(x Absence) bool { return shortage(x.Log) != "" }):
		return violation // several nodes are silent, although all of them could run
	}
	return coded(TooEarly, busy)
}

// exitLoop is the number of exits which shows that a node fails to start, however busy its host is.
const exitLoop = 3

func (e *Evidence) exits(node int) (n int) {
	for _, x := range e.Exits {
		if x.Node == node {
			n++
		}
	}
	return n
}
