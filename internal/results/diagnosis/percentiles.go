package diagnosis

import (
	"regexp"

	"raftrig/record"
)

// typicalSecond names the latency of a part of the window, which is the median of its seconds'
// p50s. A record has no histogram from which to take the p50 of that part's requests.
const typicalSecond = "a typical second's p50 of "

// mislabelled matches that figure as release aefe450 stored it.
var mislabelled = regexp.MustCompile(`^p50 (\S+ \S+ from \d+ s to )`)

// Relabelled returns a stored diagnosis with the right name for its latency.
func Relabelled(stored record.Diagnosis) *record.Diagnosis {
	stored.Latency = mislabelled.ReplaceAllString(stored.Latency, typicalSecond+"$1")
	return &stored
}

// tailText states v.p99, which is a percentile only if a client's requests were served.
func (v *view) tailText() string {
	switch {
	case !v.loaded:
		return "the mean latency of a reading reaches " + duration(v.p99)
	case v.unserved > 0.01:
		return "p99 is among the unserved requests"
	case v.fewForP99:
		return "the slowest request took " + duration(v.worst)
	}
	return "p99 is " + duration(v.p99)
}

// shownTail is the latency that tailText states.
func (v *view) shownTail() float64 {
	if v.fewForP99 {
		return v.worst
	}
	return v.p99
}
