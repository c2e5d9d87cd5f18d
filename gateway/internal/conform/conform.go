// Package conform tests a running server or cluster, in any language, against the rules of
// the common front end (docs/frontend.md). It writes to the cluster, and moves the leader.
package conform

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"slices"
	"time"

	"raftrig/record"
)

// Options of Run.
type Options struct {
	// Timeout bounds each rule; the default is a minute.
	Timeout time.Duration
	// Only names the rules to test; nil is all.
	Only []string
	// Quick omits the rules that add megabytes to the state.
	Quick bool
	// Emulation is required for the rule commit-cost.
	Emulation *Emulation
	// Tested, if not nil, receives the outcome of each rule.
	Tested func(Outcome)
	// Version, if not nil, receives the version that the leader reports.
	Version *string
}

// Outcome of one rule.
type Outcome struct {
	Rule string `json:"rule"`
	Text string `json:"text"`
	// Result is ok, n/a, slow or FAIL. Why explains n/a and FAIL.
	Result       string   `json:"result"`
	Why          string   `json:"why,omitempty"`
	Measurements []string `json:"measurements,omitempty"`
}

type rule struct {
	name, text string
	check      func(*session) error
	heavy      bool
}

// The rules run in this order; the one that moves the leader comes last. With several Raft groups,
// those that are not grouped test the last one, because a server that ignores groups would serve the first.
var rules = []rule{
	{name: "status", text: "each node reports its number, leader, state and settings", check: (*session).checkStatus},
	{name: "hello", text: "a proposal connection first reports the leadership", check: (*session).checkHello},
	{name: "framing", text: "frames may be split or joined, and unknown fields are ignored", check: connected((*session).checkFraming)},
	{name: "bad-frames", text: "a malformed or oversized frame closes the connection", check: connected((*session).checkBadFrames)},
	{name: "errors", text: "an unknown or failed call is answered with Error", check: (*session).checkErrors},
	{name: "ids", text: "each id is answered exactly once, on its own connection", check: connected((*session).checkIDs)},
	{name: "entries", text: "each write is one log entry", check: (*session).checkEntries},
	{name: "acknowledged", text: "the leader has applied an acknowledged write", check: connected((*session).checkAcknowledged)},
	{name: "apply", text: "every node spends APPLY on each write, and the leader before it acknowledges", check: connected((*session).checkApply)},
	{name: "commit-cost", text: "a commit takes one round trip and one sync, which concurrent writes share", check: (*session).checkCost},
	{name: "sizes", text: "values of 0 B to 1 MiB are accepted, other commands rejected", check: connected((*session).checkSizes)},
	{name: "reads", text: "supported read levels return the value, others are rejected", check: connected((*session).checkReads)},
	{name: "large", text: "responses with large values stay within 4 MiB", check: connected((*session).checkLarge)},
	{name: "writes", text: "Writes lists the applied write numbers and counts duplicates", check: connected((*session).checkWrites)},
	{name: "pages", text: "Writes encodes full chunks and pages long answers", check: connected((*session).checkPages), heavy: true},
	{name: "replicas", text: "the digest follows the state, and all nodes agree", check: (*session).checkReplicas},
	{name: "follower", text: "a follower rejects writes and does not claim to lead", check: (*session).checkFollower},
	{name: "groups", text: "the status and the first response report each group's leader", check: grouped((*session).checkGroups)},
	{name: "routing", text: "a key belongs to group key mod N, which only its leader serves", check: grouped((*session).checkRouting)},
	{name: "all-groups", text: "Values and Writes cover all groups", check: grouped((*session).checkAllGroups)},
	{name: "members", text: "repeating a membership change succeeds", check: (*session).checkMembers},
	{name: "transfer", text: "a change of leader is pushed to every connection", check: (*session).checkGroupTransfer},
}

// connected gives a check a proposal connection to the leader.
func connected(check func(*session, *stream) error) func(*session) error {
	return func(s *session) error {
		st, err := s.connect(s.leader)
		if err != nil {
			return err
		}
		return check(s, st)
	}
}

// Names lists the rules.
func Names() (names []string) {
	for _, r := range rules {
		names = append(names, r.name)
	}
	return names
}

// notApplicable is why a rule cannot be tested on this cluster.
type notApplicable string

func (n notApplicable) Error() string { return string(n) }

// Run tests the nodes at addrs, node i at addrs[i-1], and prints one line per rule, and its
// measurements indented. Spares may be down.
//
// The error reports how many rules failed, or that no leader was found.
func Run(ctx context.Context, addrs []netip.AddrPort, o Options, out io.Writer) error {
	var failed []string
	w := newWrites()
	for _, r := range rules {
		if o.Only != nil && !slices.Contains(o.Only, r.name) || o.Quick && r.heavy {
			continue
		}
		details, err := r.run(ctx, addrs, w, o)
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if (errors.Is(err, errOneGroup) || errors.Is(err, errNoApply)) && o.Only == nil {
			continue
		}
		x := Outcome{Rule: r.name, Text: r.text, Result: "ok", Measurements: details}
		switch {
		case err == nil:
		case errors.As(err, new(notApplicable)):
			x.Result, x.Why = "n/a", err.Error()
		case errors.Is(err, errSlow):
			x.Result = "slow"
		case errors.Is(err, errNoLeader):
			return err
		default:
			x.Result, x.Why = "FAIL", err.Error()
			failed = append(failed, r.name)
		}
		if o.Tested != nil {
			o.Tested(x)
		}
		text := r.text
		if x.Why != "" {
			text += ": " + x.Why
		}
		fmt.Fprintf(out, "%-4s  %-12s  %s\n", x.Result, r.name, text)
		for _, line := range details {
			fmt.Fprintf(out, "        %s\n", line)
		}
	}
	if failed != nil {
		return fmt.Errorf("failed rules: %v: see docs/frontend.md", failed)
	}
	return nil
}

// attempts bounds how often a rule is tested while elections disturb it.
const attempts = 3

func (r rule) run(ctx context.Context, addrs []netip.AddrPort, w *writes, o Options) (details []string, err error) {
	// Without group commit it would fail by its timeout, which commit-cost explains better.
	if r.heavy && o.Only == nil && o.Emulation != nil && len(o.Emulation.Conditions.SyncUS) > 0 {
		return nil, notApplicable("it can take minutes with SYNC_LATENCY: name it in RULES, or test without")
	}
	timeout := cmp.Or(o.Timeout, time.Minute)
	for attempt := 1; ; attempt++ {
		s, err := open(ctx, addrs, w, timeout)
		if err != nil {
			return nil, err
		}
		if r.heavy && o.Only == nil && record.ApplyOf(s.initial.Settings) > 0 {
			s.cancel()
			return nil, notApplicable("it can take minutes with APPLY: name it in RULES, or test without")
		}
		if o.Version != nil {
			*o.Version = cmp.Or(*o.Version, s.initial.Version)
		}
		s.emulation = o.Emulation
		err = r.check(s)
		s.cancel()
		if err == nil || errors.As(err, new(notApplicable)) || attempt == attempts {
			return s.details, err
		}
		after, gone := open(ctx, addrs, w, timeout)
		if gone != nil {
			return s.details, err
		}
		after.cancel()
		if after.term == s.term && after.leader == s.leader && slices.EqualFunc(after.initial.Groups, s.initial.Groups, sameReign) {
			return s.details, err
		}
	}
}
