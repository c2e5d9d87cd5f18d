// Package served gives the latency of the acknowledged requests alone, which is what most load
// generators report. It omits the requests that fared worst, and past the knee it follows the
// in-flight cap. Outputs show it under that label, and nothing is judged or ranked by it.
package served

import (
	"math"

	"raftrig/record"
)

// Of returns a run's latency without the unacknowledged requests, and without a histogram of its
// own. It returns nil if all or none were acknowledged. It accepts records of every release.
func Of(r *record.Run) *record.Distribution {
	if r.Latency.Beyond <= 0 || r.Latency.Count <= 0 {
		return nil
	}
	h, err := r.Latency.Decode()
	if err != nil {
		return nil
	}
	d := record.NewDistribution(h, int64(math.Round(1e3*r.Latency.MaxUS)), 0, 0)
	d.Histogram = ""
	return &d
}

// Percentiles returns p50 and p99 of [Of] in microseconds. Each is 0 if there is none, or too few
// requests were served for it.
func Percentiles(r *record.Run) (p50US, p99US float64) {
	if d := Of(r); d != nil {
		if p, ok := d.Figure(50); ok {
			p50US = p.US
		}
		if p, ok := d.Figure(99); ok {
			p99US = p.US
		}
	}
	return p50US, p99US
}
