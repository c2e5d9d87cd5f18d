package guarantees

import (
	"slices"
	"strings"
	"testing"
	"time"
)

func put(key string, revision int64) Change {
	return Change{Key: key, Revision: revision, Value: uint64(revision)}
}

func deliver(w *Watch, changes ...Change) {
	var events []Event
	for _, x := range changes {
		events = append(events, Event{Change: x})
	}
	w.Events(events)
}

func newChecker() *Checker { return New(func() time.Duration { return 0 }) }

// broken returns the violated guarantees of a cluster that retains the revisions from compacted on.
func broken(c *Checker, compacted int64) (all []Guarantee) {
	_, violations := c.Result(func(revision int64) bool { return revision >= compacted })
	for _, v := range violations {
		all = append(all, v.Guarantee)
	}
	return all
}

func TestGuarantees(t *testing.T) {
	a5, b5, b6, c7 := put("/a", 5), put("/b", 5), put("/b", 6), put("/c", 7)
	var c *Checker
	var w *Watch // on node 2, from revision 5
	ack := func(x ...Change) { c.Wrote(1, Mark{}, x...) }
	update := func(x, prev Change) { w.Events([]Event{{x, prev}}) }
	for _, tc := range []struct {
		name string
		want Guarantee
		run  func()
	}{
		{"late watch", "", func() { ack(a5); ack(b6); deliver(w, a5) }},
		{"unknown outcome", "", func() { deliver(w, a5, c7) }},
		{"other prefix", "", func() { ack(put("x", 6)); deliver(w, a5, c7); w.Progress(9); ack(put("x", 8)) }},
		{"concurrent writes", "", func() { m := c.Highest(); c.Wrote(1, m, b6); c.Wrote(2, m, a5) }},
		{"compacted start", "", func() { ack(a5); w.Compacted(6) }},
		{"compacted prev_kv", "", func() { update(a5, put("/a", 2)); deliver(w, put("/a", 6)) }},
		{"responses queued before prev_kv was enabled", "", func() { deliver(w, a5); deliver(w, put("/a", 7)); update(put("/a", 8), put("/a", 7)) }},
		{"idle progress", "", func() { w.Progress(4); w.Progress(4) }},
		{"backwards in a response", Ordered, func() { deliver(w, b6, a5) }},
		{"backwards", Ordered, func() { deliver(w, b6); deliver(w, a5) }},
		{"progress backwards", Ordered, func() { deliver(w, b6); w.Progress(5) }},
		{"replay", Unique, func() { deliver(w, a5, b6); deliver(w, a5) }},
		{"twice in a response", Unique, func() { deliver(w, a5, b5, a5) }},
		{"gap", Reliable, func() { ack(b6); deliver(w, a5, c7) }},
		{"gap found after closing", Reliable, func() { deliver(w, a5, c7); w.Close(); ack(b6) }},
		{"gap found by another watch", Reliable, func() { deliver(w, a5, c7); deliver(c.Watch(3, "/", 6), b6) }},
		{"gap found by prev_kv", Reliable, func() { deliver(w, a5); update(put("/b", 7), b6) }},
		{"gap found by a list", Reliable, func() { deliver(w, a5, c7); c.Read(1, Mark{}, 7, b6) }},
		{"delete that nobody saw", Reliable, func() { deliver(w, a5, Change{Key: "/a", Revision: 7, Version: 1, Created: 7}) }},
		{"half a transaction", Atomic, func() { deliver(w, a5); ack(a5, b5) }},
		{"split transaction", Atomic, func() { deliver(w, a5); deliver(w, b5) }},
		{"first event lost", Resumable, func() { ack(a5); deliver(w, b6) }},
		{"retained start refused", Resumable, func() { w.Compacted(5) }},
		{"progress past a write", Bookmarkable, func() { w.Progress(6); ack(a5) }},
		{"event after progress", Bookmarkable, func() { w.Progress(6); deliver(w, b6) }},
		{"early event", StartRevision, func() { deliver(w, put("/a", 4)) }},
		{"early progress", StartProgress, func() { w.Progress(3) }},
		{"wrong value", SameEvent, func() { ack(a5); deliver(w, Change{Key: "/a", Revision: 5}) }},
		{"wrong prefix", SameEvent, func() { deliver(w, put("x", 5)) }},
		{"outdated list", SameEvent, func() { ack(b6); c.Read(2, Mark{}, 6, b5) }},
		{"outdated prev_kv", PrevKV, func() { deliver(w, b6); update(put("/b", 7), put("/b", 2)) }},
		{"wrong prev_kv", PrevKV, func() { deliver(w, b5); update(b6, Change{Key: "/b", Revision: 5}) }},
		{"no prev_kv", PrevKV, func() { update(a5, put("/a", 2)); deliver(w, put("/a", 7)) }},
		{"prev_kv is never enabled", PrevKV, func() {
			for i := range int64(earlyResponses + 1) {
				deliver(w, put("/a", 5+i))
			}
		}},
		{"write goes back", Revisions, func() { deliver(w, b6); c.Wrote(1, c.Highest(), put("x", 6)) }},
		{"read goes back", Revisions, func() { deliver(w, b6); c.Read(1, c.Highest(), 5) }},
		{"reused by a write", Revisions, func() { deliver(w, a5); ack(b5) }},
		{"reused by an event", Revisions, func() { ack(put("x", 5)); deliver(w, a5) }},
	} {
		c = newChecker()
		w = c.Watch(2, "/", 5)
		tc.run()
		_, got := c.Result(func(revision int64) bool { return revision >= 6 })
		if tc.want == "" && len(got) > 0 || tc.want != "" && (len(got) != 1 || got[0].Guarantee != tc.want || !strings.Contains(got[0].Text, "node 2")) {
			t.Errorf("%s: got %+v, want %q", tc.name, got, tc.want)
		}
	}
}

func TestLeases(t *testing.T) {
	const s = time.Second
	// The lease is granted for 10 s at time 0.
	for name, tc := range map[string]struct {
		sent, acked, revoked time.Duration
		violated             bool
	}{
		"expired":          {5 * s, 5 * s, 15 * s, false},
		"within the slack": {5 * s, 5 * s, 14 * s, false},
		"slow reply":       {1 * s, 9 * s, 11 * s, false},
		"renewed too late": {9 * s, 11 * s, 12 * s, false},
		"renewal ignored":  {5 * s, 5 * s, 10 * s, true},
	} {
		var now time.Duration
		c := New(func() time.Duration { return now })
		c.Granted(1, 7, 0, 10*s)
		now = tc.acked
		c.Renewed(1, 7, tc.sent, 10*s)
		now = tc.revoked
		c.Revoked(2, 8, 99)
		c.Revoked(2, 7, 100)
		if got := broken(c, 0); slices.Contains(got, LeaseTTL) != tc.violated {
			t.Errorf("%s: %v", name, got)
		} else if tc.violated && !strings.Contains(c.violations[0].Text, "#15247") {
			t.Errorf("%s: %q does not name the known bug", name, c.violations[0].Text)
		}
	}
}
