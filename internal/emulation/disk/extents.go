package disk

import (
	"cmp"
	"slices"
)

// maxExtents bounds what is remembered of one file.
const maxExtents = 1 << 14

// extent is a range of pages, without its end.
type extent struct{ from, to int64 }

// extents are the dirty pages of a file.
type extents struct {
	list []extent
	// spilled is what did not fit. It counts twice if it is written again.
	spilled Write
}

// add marks the pages of a range of bytes.
func (e *extents) add(from, to int64) {
	if from < 0 || to <= from {
		return
	}
	x := extent{from / PageSize, (to-1)/PageSize + 1}
	if n := len(e.list); n > 0 && e.list[n-1].join(x) {
		return
	}
	if len(e.list) == maxExtents {
		if e.merge(); len(e.list) > maxExtents/2 {
			e.spilled = e.take()
		}
	}
	e.list = append(e.list, x)
}

// join extends x by an extent that begins in it or at its end.
func (x *extent) join(next extent) bool {
	if next.from < x.from || next.from > x.to {
		return false
	}
	x.to = max(x.to, next.to)
	return true
}

func (e *extents) merge() {
	slices.SortFunc(e.list, func(a, b extent) int { return cmp.Compare(a.from, b.from) })
	merged := e.list[:0]
	for _, x := range e.list {
		if n := len(merged); n == 0 || !merged[n-1].join(x) {
			merged = append(merged, x)
		}
	}
	e.list = merged
}

// take returns what writing the pages costs, and marks them clean.
func (e *extents) take() Write {
	w := e.spilled
	e.merge()
	for _, x := range e.list {
		bytes := (x.to - x.from) * PageSize
		w.Bytes += bytes
		w.IOs += (bytes + maxIO - 1) / maxIO
	}
	*e = extents{list: e.list[:0]}
	return w
}
