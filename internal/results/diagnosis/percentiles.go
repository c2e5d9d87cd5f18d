package diagnosis

// typicalSecond names the latency of a part of the window, which is the median of its seconds'
// p50s. A record has no histogram from which to take the p50 of that part's requests.
const typicalSecond = "a typical second's p50 of "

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
