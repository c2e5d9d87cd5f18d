package etcd

import (
	"bytes"
	"slices"
	"strconv"
)

// histogram has its buckets in ascending order.
type histogram []bucket

type bucket struct{ upper, cumulative float64 }

// add takes the buckets in any order, and adds up those of several series.
func (h *histogram) add(labels []byte, cumulative float64) {
	upper, err := strconv.ParseFloat(string(label(labels, "le")), 64)
	if err != nil || !(upper > 0) {
		return
	}
	i := len(*h)
	for i > 0 && (*h)[i-1].upper >= upper {
		i--
	}
	switch {
	case i < len(*h) && (*h)[i].upper == upper:
		(*h)[i].cumulative += cumulative
	case *h == nil:
		*h = append(make(histogram, 0, 21), bucket{upper, cumulative}) // etcd's largest has that many
	case len(*h) < maxBuckets:
		*h = slices.Insert(*h, i, bucket{upper, cumulative})
	}
}

func (h histogram) lower(i int) float64 {
	if i == 0 {
		return 0
	}
	return h[i-1].upper
}

func (h histogram) count(i int) float64 {
	switch {
	case i >= len(h):
		return 0
	case i == 0:
		return h[0].cumulative
	}
	return max(0, h[i].cumulative-h[i-1].cumulative)
}

func (h histogram) total() float64 { return h.countFrom(0) }

// countFrom returns how many values are known to be at least that large.
func (h histogram) countFrom(least float64) (count float64) {
	for i := range h {
		if h.lower(i) >= least {
			count += h.count(i)
		}
	}
	return count
}

// longestSince returns a lower bound for the largest value that was added after old.
func (h histogram) longestSince(old histogram) (longest float64) {
	for i := range h {
		if now, before := h.count(i), old.count(i); now < before { // the server has restarted
			return h.longestSince(nil)
		} else if now > before {
			longest = h.lower(i)
		}
	}
	return longest
}

// timing is a histogram of durations, with its count and sum.
type timing struct {
	count, seconds float64
	buckets        histogram
}

func (t *timing) add(name, labels []byte, value float64) {
	switch {
	case bytes.HasSuffix(name, []byte("_bucket")):
		t.buckets.add(labels, value)
	case bytes.HasSuffix(name, []byte("_sum")):
		t.seconds += value
	default:
		t.count += value
	}
}

// byType has a timing, or only a count, for each type that a server names.
type byType map[string]*timing

// entry returns nil if there are too many types, or if the name is not fit to be printed.
func (b *byType) entry(kind []byte) *timing {
	t := (*b)[string(kind)]
	if t != nil || len(*b) == maxTypes || len(kind) == 0 || len(kind) > maxType || slices.ContainsFunc(kind, func(c byte) bool { return c < ' ' || c > '~' }) {
		return t
	}
	if t = new(timing); *b == nil {
		*b = byType{}
	}
	(*b)[string(kind)] = t
	return t
}

func (b *byType) add(kind, name, labels []byte, value float64) {
	if t := b.entry(kind); t != nil {
		t.add(name, labels, value)
	}
}

func (b *byType) count(kind []byte, value float64) {
	if t := b.entry(kind); t != nil {
		t.count += value
	}
}

// of returns an empty timing for an unknown type.
func (b byType) of(kind string) timing {
	if t := b[kind]; t != nil {
		return *t
	}
	return timing{}
}
