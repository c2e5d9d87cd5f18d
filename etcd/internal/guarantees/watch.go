package guarantees

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"
)

const (
	// keptClosed is how many closed watches are still compared with changes that become known late.
	keptClosed = 64
	// keptResponses is how many responses of a watch are kept as evidence.
	keptResponses = 16
	// earlyResponses is how many responses may precede a watch's first prev_kv. etcd enables that
	// option only after it has started the watch, and can queue several responses in between. The
	// revision in its confirmation does not bound them, because 3.4 and 3.5 may read it before the start.
	earlyResponses = 128
)

// Event is a change as a watch delivers it.
type Event struct {
	Change
	// Prev is zero if the event has no prev_kv.
	Prev Change
}

// Watch is one watch on one node. A resumed watch is a new one.
type Watch struct {
	c      *Checker
	node   int
	prefix string
	// It claims to have delivered the revisions from start to next-1.
	start, next int64
	first, last int64 // the revisions of its first and last event
	recent      []response
	responses   int
	sawPrev     bool // so prev_kv is enabled
	failed      bool // further violations would only be consequences
}

// response has events from revision first to last, or notifies of progress up to last.
type response struct {
	at                time.Duration
	events            int
	from, first, last int64 // from is the watch's position before it
}

// Watch reports a watch of a prefix, with prev_kv, from a positive revision.
func (c *Checker) Watch(node int, prefix string, start int64) *Watch {
	c.mu.Lock()
	defer c.mu.Unlock()
	w := &Watch{c: c, node: node, prefix: prefix, start: start, next: start}
	c.open = append(c.open, w)
	return w
}

// Close reports that no more responses follow.
func (w *Watch) Close() {
	c := w.c
	c.mu.Lock()
	defer c.mu.Unlock()
	if i := slices.Index(c.open, w); i >= 0 {
		if c.open = slices.Delete(c.open, i, i+1); w.next > w.start {
			c.closed = appendLast(c.closed, w, keptClosed)
		}
	}
}

// Next returns the revision at which the watch would resume.
func (w *Watch) Next() int64 {
	w.c.mu.Lock()
	defer w.c.mu.Unlock()
	return w.next
}

// Failed reports whether the watch has violated a guarantee, after which it is no longer checked.
func (w *Watch) Failed() bool {
	w.c.mu.Lock()
	defer w.c.mu.Unlock()
	return w.failed
}

// Events reports the events of one response, of which there is at least one. It may reorder them.
func (w *Watch) Events(events []Event) {
	c := w.c
	c.mu.Lock()
	defer c.mu.Unlock()
	first, last := events[0].Revision, events[len(events)-1].Revision
	c.coverage.Events += len(events)
	w.record(len(events), first, last)
	if w.checkOrder(events); w.failed {
		return
	}
	w.first, w.last = cmp.Or(w.first, first), last
	for _, e := range events {
		if e.Revision <= c.forgotten {
			c.coverage.Late++
		}
		c.learn(entry{Change: e.Change, node: w.node, source: event}, w)
	}
	w.advance(last, events)
	w.sawPrev = w.sawPrev || slices.ContainsFunc(events, func(e Event) bool { return e.Prev.Revision > 0 })
	for _, e := range events {
		w.checkPrev(e)
	}
}

// Progress reports a progress notification.
func (w *Watch) Progress(revision int64) {
	w.c.mu.Lock()
	defer w.c.mu.Unlock()
	w.c.coverage.Notifications++
	w.record(0, revision, revision)
	switch {
	case revision >= w.next-1:
		w.advance(revision, nil)
	case w.next > w.start:
		w.fail(Ordered, revision, "reported progress up to revision %d after revision %d", revision, w.next-1)
	default: // a client that resumes from there receives events before its start
		w.c.fail(StartProgress, w.evidence(revision), "%v reported progress up to revision %d", w, revision)
	}
}

// Compacted reports that the node cancelled the watch because of a compaction at a revision.
func (w *Watch) Compacted(revision int64) {
	w.c.mu.Lock()
	defer w.c.mu.Unlock()
	if revision <= w.start {
		w.fail(Resumable, revision, "was cancelled for a compaction at revision %d, which retains its start", revision)
	}
}

func (w *Watch) String() string {
	return fmt.Sprintf("a watch on node %d from revision %d", w.node, w.start)
}

func (w *Watch) covers(key string) bool { return strings.HasPrefix(key, w.prefix) }

func (w *Watch) record(events int, first, last int64) {
	if w.responses++; w.responses == 1 {
		w.c.coverage.Watches++
	}
	w.recent = appendLast(w.recent, response{w.c.now(), events, w.next, first, last}, keptResponses)
}

// checkOrder checks a response against the watch's position, and sorts it as the history is sorted.
func (w *Watch) checkOrder(events []Event) {
	for i, e := range events {
		switch {
		case !w.covers(e.Key):
			w.fail(SameEvent, e.Revision, "delivered the %v, outside its prefix %q", e.Change, w.prefix)
		case e.Revision < w.start:
			w.fail(StartRevision, e.Revision, "delivered the %v", e.Change)
		case i > 0 && e.Revision < events[i-1].Revision:
			w.fail(Ordered, e.Revision, "delivered revision %d after revision %d", e.Revision, events[i-1].Revision)
		case e.Revision >= w.next:
		case e.Revision > w.last:
			w.fail(Bookmarkable, e.Revision, "reported progress up to revision %d before it delivered the %v", w.next-1, e.Change)
		case w.c.find(e.Key, e.Revision) != nil:
			w.fail(Unique, e.Revision, "delivered the %v again, after revision %d", e.Change, w.last)
		case e.Revision == w.last:
			w.fail(Atomic, e.Revision, "split revision %d over two responses", e.Revision)
		default:
			w.fail(Ordered, e.Revision, "delivered revision %d after revision %d", e.Revision, w.last)
		}
	}
	slices.SortFunc(events, func(a, b Event) int { return compare(a.Change, b.Change) })
	for i, e := range events[1:] {
		if compare(e.Change, events[i].Change) == 0 {
			w.fail(Unique, e.Revision, "delivered the %v twice in one response", e.Change)
		}
	}
}

// advance moves the watch past a revision. It must have delivered every known change on the way.
func (w *Watch) advance(to int64, delivered []Event) {
	for _, e := range w.c.between(w.next, to) {
		if !w.covers(e.Key) {
			continue
		}
		if _, ok := slices.BinarySearchFunc(delivered, e.Change, func(a Event, b Change) int { return compare(a.Change, b) }); !ok {
			w.missed(e)
		}
	}
	w.next = to + 1
}

// missed reports a change that the watch has passed, under the guarantee that fits best.
func (w *Watch) missed(e entry) {
	var passed response
	if i := slices.IndexFunc(w.recent, func(r response) bool { return r.from <= e.Revision && e.Revision <= r.last }); i >= 0 {
		passed = w.recent[i]
	}
	switch {
	case passed.last > 0 && passed.events == 0:
		w.fail(Bookmarkable, e.Revision, "reported progress up to revision %d before it delivered the %v", passed.last, e)
	case e.Revision == passed.first || e.Revision == passed.last:
		w.fail(Atomic, e.Revision, "delivered revision %d without the %v", e.Revision, e)
	case e.Revision == w.start:
		w.fail(Resumable, e.Revision, "began at revision %d, without the %v", w.first, e)
	default:
		w.fail(Reliable, e.Revision, "reached revision %d without the %v", cmp.Or(passed.last, w.next-1), e)
	}
}

// checkPrev checks that an event continues its key's history.
func (w *Watch) checkPrev(e Event) {
	c := w.c
	var before entry
	if known := c.find(e.Key, e.Revision); known != nil {
		if b := c.find(e.Key, known.before); b != nil {
			before = *b
		}
	}
	existed := before.Revision >= w.start && !before.Deleted // by this watch's own events
	switch p := e.Prev; {
	case w.failed:
	case existed && e.Version == 1:
		w.fail(Reliable, e.Revision, "delivered the %v as a new key, but no delete since revision %d", e.Change, before.Revision)
	case p.Revision == 0:
		enabled := w.sawPrev || w.responses > earlyResponses
		if (existed || e.Deleted || e.Version > 1) && enabled && e.Revision > c.bareRevision {
			c.bareRevision = e.Revision
			c.bare = Violation{Guarantee: PrevKV, At: c.now(), Text: fmt.Sprintf("%v delivered the %v without its previous value, which is not compacted", w, e.Change)}
		}
	case p.Key != e.Key || p.Revision >= e.Revision || e.Version > 0 && (e.Version != p.Version+1 || e.Created != p.Created):
		w.fail(PrevKV, e.Revision, "delivered the %v (%s) as the successor of the %v (%s)", e.Change, e.content(), p, p.content())
	case p.Revision < before.Revision:
		w.fail(PrevKV, e.Revision, "delivered the %v as the successor of revision %d, despite the %v", e.Change, p.Revision, before)
	case p.Revision >= w.start || p.Revision == before.Revision: // older ones would only fill the history
		c.learn(entry{Change: p, node: w.node, source: previous}, nil)
	}
}

func (w *Watch) fail(g Guarantee, revision int64, format string, args ...any) {
	if !w.failed {
		w.failed = true
		w.c.fail(g, w.evidence(revision), "%v %s", w, fmt.Sprintf(format, args...))
	}
}

func (w *Watch) evidence(revision int64) []string {
	lines := []string{fmt.Sprintf("the watch has the prefix %q", w.prefix)}
	for _, r := range w.recent {
		what := fmt.Sprintf("revisions %d to %d, events: %d", r.first, r.last, r.events)
		if r.events == 0 {
			what = fmt.Sprintf("progress up to revision %d", r.last)
		}
		lines = append(lines, fmt.Sprintf("response at %.3f s: %s", r.at.Seconds(), what))
	}
	return append(lines, w.c.around(revision)...)
}

// appendLast appends x and keeps the last n elements.
func appendLast[T any](s []T, x T, n int) []T {
	return append(slices.Delete(s, 0, max(0, len(s)+1-n)), x)
}
