package results

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"raftrig/internal/hdr"
	"raftrig/record"
)

// SLOPercentile is a percentile that an SLO bounds. Its fields are those of record.Bound.
type SLOPercentile struct {
	Of   string
	Rank float64
}

// SLOPercentiles returns those of a run's SLO, in its order.
func SLOPercentiles(r *record.Run) []SLOPercentile {
	if r.SLO == nil {
		return nil
	}
	slo, _ := record.ParseSLO(r.SLO.SLO) // one that cannot be read has none
	return Map(slo.Latencies(), func(b record.Bound) SLOPercentile { return SLOPercentile{b.Of, b.Rank} })
}

// String returns the name that it has in an SLO, such as write.p99.5.
func (s SLOPercentile) String() string {
	return strings.TrimPrefix(fmt.Sprintf("%s.p%g", s.Of, s.Rank), ".")
}

// ParseSLOPercentile is the inverse of [SLOPercentile.String]. It reports whether the text is such a name.
func ParseSLOPercentile(name string) (SLOPercentile, bool) {
	of, digits, _ := strings.CutLast(name, "p")
	rank, err := strconv.ParseFloat(digits, 64)
	s := SLOPercentile{strings.TrimSuffix(of, "."), rank}
	return s, err == nil && s.String() == name
}

// Latency is [Latency] for this percentile.
func (s SLOPercentile) Latency(runs ...*record.Run) Value {
	return Pool(runs, s.Sample)
}

// Sample is [Requests.Sample] for this percentile.
func (s SLOPercentile) Sample(r *record.Run) (Sample, bool) {
	return latencySample(r, s.distribution(r), s.Rank, r.Floor())
}

// Figure is record.Distribution.Figure for this percentile, whose rank the record need not list.
func (s SLOPercentile) Figure(r *record.Run) (record.Percentile, bool) {
	return percentile(s.distribution(r), s.Rank)
}

// at is Figure for any number of requests.
func (s SLOPercentile) at(r *record.Run) (record.Percentile, bool) {
	return atRank(s.distribution(r), s.Rank)
}

func (s SLOPercentile) distribution(r *record.Run) record.Distribution {
	return r.KindOf(record.Bound{Of: s.Of}).Latency
}

// percentile is record.Distribution.Figure for any rank, whether the record lists it or not.
func percentile(d record.Distribution, rank float64) (record.Percentile, bool) {
	p, ok := atRank(d, rank)
	if !ok {
		return p, false
	}
	d.Percentiles = []record.Percentile{p}
	return d.Figure(rank)
}

// atRank is percentile for any number of requests.
func atRank(d record.Distribution, rank float64) (record.Percentile, bool) {
	if p, listed := d.At(rank); listed {
		return p, true
	}
	return fromHistogram(d, rank)
}

// fromHistogram computes a percentile as record.NewDistribution does. The histogram does not show
// the client's stalls, so the result is an upper bound if one of its listed neighbors is.
func fromHistogram(d record.Distribution, rank float64) (record.Percentile, bool) {
	p := record.Percentile{Rank: rank}
	above := slices.IndexFunc(d.Percentiles, func(listed record.Percentile) bool { return listed.Rank > rank })
	h, err := d.Decode()
	if above < 1 || err != nil {
		return p, false
	}
	left := int64(math.Ceil(math.Round(rank*1e3) * float64(d.Count+d.Beyond) / 1e5))
	for bar := range hdr.Buckets(h) {
		if left -= bar.Count; left <= 0 {
			p.US, p.AtMost = min(float64(bar.To)/1e3, d.MaxUS), d.Percentiles[above-1].AtMost || d.Percentiles[above].AtMost
			return p, true
		}
	}
	p.US, p.AtLeast = d.BeyondUS, true
	return p, true
}
