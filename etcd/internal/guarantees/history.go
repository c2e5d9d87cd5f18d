package guarantees

import (
	"cmp"
	"fmt"
	"slices"
	"sort"
)

// retained is the most changes that a history holds. It then forgets the older half.
const retained = 1 << 16

// Change is what a revision did to one key.
type Change struct {
	Key      string
	Revision int64
	Deleted  bool
	// Value identifies the value of a put.
	Value uint64
	// Version and Created are the key's version and create revision, or 0 if unknown.
	Version, Created int64
}

func (x Change) String() string {
	verb := "put"
	if x.Deleted {
		verb = "delete"
	}
	return fmt.Sprintf("%s of %.80q at revision %d", verb, x.Key, x.Revision)
}

func (x Change) content() string {
	switch {
	case x.Deleted:
		return "no value"
	case x.Version == 0:
		return fmt.Sprintf("value %x", x.Value)
	}
	return fmt.Sprintf("value %x, version %d and create revision %d", x.Value, x.Version, x.Created)
}

// merge completes x with another report of the same change, and returns whether the two agree.
func (x *Change) merge(y Change) bool {
	if x.Version == 0 {
		x.Version, x.Created = y.Version, y.Created
	} else if y.Version == 0 {
		y.Version, y.Created = x.Version, x.Created
	}
	return *x == y
}

// source is how a change became known.
type source uint8

const (
	acknowledgement source = iota
	event
	previous
	read
)

type entry struct {
	Change
	before int64 // the revision of the key's previous known change, or 0
	node   int
	source source
	acked  bool // so all changes of its revision are known
}

func (e entry) String() string {
	return fmt.Sprintf("%v (%s node %d)", e.Change, [...]string{"acknowledged by", "event from", "prev_kv from", "read from"}[e.source], e.node)
}

// history is the known changes above the revision forgotten, sorted by revision and key.
type history struct {
	entries   []entry
	newest    map[string]int64 // by key, the revision of its last entry
	forgotten int64
	limit     int
}

func (h *history) search(key string, revision int64) int {
	return sort.Search(len(h.entries), func(i int) bool {
		e := &h.entries[i]
		return e.Revision > revision || e.Revision == revision && e.Key >= key
	})
}

// between returns the entries of an inclusive range of revisions.
func (h *history) between(from, to int64) []entry {
	i := h.search("", from)
	return h.entries[i:max(i, h.search("", to+1))]
}

func (h *history) find(key string, revision int64) *entry {
	if i := h.search(key, revision); i < len(h.entries) && h.entries[i].Revision == revision && h.entries[i].Key == key {
		return &h.entries[i]
	}
	return nil
}

// latest returns a key's last known change up to a revision, or nil.
func (h *history) latest(key string, revision int64) *entry {
	e := h.find(key, h.newest[key])
	for e != nil && e.Revision > revision {
		e = h.find(key, e.before)
	}
	return e
}

func (h *history) insert(e entry) {
	if e.before = h.newest[e.Key]; e.before < e.Revision {
		h.newest[e.Key] = e.Revision
	}
	for e.before > e.Revision {
		later := h.find(e.Key, e.before)
		e.before, later.before = later.before, max(later.before, e.Revision)
	}
	h.entries = slices.Insert(h.entries, h.search(e.Key, e.Revision), e)
	if len(h.entries) < h.limit {
		return
	}
	h.forgotten = h.entries[h.limit/2].Revision
	old := h.between(0, h.forgotten)
	for _, e := range old {
		if h.newest[e.Key] == e.Revision {
			delete(h.newest, e.Key)
		}
	}
	h.entries = slices.Delete(h.entries, 0, len(old))
}

// around describes the changes near a revision.
func (h *history) around(revision int64) (lines []string) {
	const each = 8
	i := h.search("", revision)
	for _, e := range h.entries[max(0, i-each):min(len(h.entries), i+each)] {
		lines = append(lines, fmt.Sprintf("%v: %s", e, e.content()))
	}
	return lines
}

func compare(a, b Change) int {
	return cmp.Or(cmp.Compare(a.Revision, b.Revision), cmp.Compare(a.Key, b.Key))
}
