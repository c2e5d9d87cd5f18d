package loadgen

import (
	"github.com/HdrHistogram/hdrhistogram-go"

	"raftrig/internal/workload"
	"raftrig/record"
)

// maxSizes is the most that a record.SizeMix has.
const maxSizes = 16

// breakdown has the latencies of reads by node and of writes by size. A lane records a
// request here instead of in its kind's histogram, so each is still recorded once.
type breakdown struct {
	byNode [MaxReader]*Histogram // from node 1; nil unless it is one of the Readers
	bySize []*Histogram          // by ascending size
	// byVerb is nil without a workload. It records requests a second time.
	byVerb [workload.Watch + 1]*Histogram
	// all has those of the readers, then bySize, and then byVerb.
	all     []*Histogram
	readers Readers
}

// histograms returns empty ones, with a breakdown if the run has readers, a mix of sizes or a workload.
func (c Config) histograms() Histograms {
	h, nodes := newHistograms(c.longest()), c.Readers.Nodes()
	b := &breakdown{readers: c.Readers}
	for range len(nodes) + len(c.Sizes.Sizes()) {
		b.all = append(b.all, hdrhistogram.New(1, c.longest(), 3))
	}
	for i, node := range nodes {
		b.byNode[node-1] = b.all[i]
	}
	b.bySize = b.all[len(nodes):]
	if c.Workload != "" {
		for _, v := range workload.Verbs {
			b.byVerb[v] = hdrhistogram.New(1, c.longest(), 3)
			b.all = append(b.all, b.byVerb[v])
		}
	}
	if len(b.all) > 0 {
		h.breakdown = b
	}
	return h
}

// histograms returns none for nil.
func (b *breakdown) histograms() []*Histogram {
	if b == nil {
		return nil
	}
	return b.all
}

// fits reports whether b has the histograms that a run needs.
func (b *breakdown) fits(c Config) bool {
	if b == nil {
		return c.Readers == Readers{} && c.Sizes == nil && c.Workload == ""
	}
	return b.readers == c.Readers && len(b.bySize) == len(c.Sizes.Sizes()) && (b.byVerb[workload.Watch] != nil) == (c.Workload != "")
}

// addTo adds the latencies to those of their kinds.
func (b *breakdown) addTo(h Histograms) {
	if b == nil {
		return
	}
	for _, part := range b.byNode {
		if part != nil {
			h.Latency.Merge(part)
			h.reads.Merge(part)
		}
	}
	for _, part := range b.bySize {
		h.Latency.Merge(part)
	}
}

// describe adds the distributions to a run that has those of its kinds. Unacknowledged
// writes took at least beyondNS.
func (b *breakdown) describe(run *record.Run, c Config, t *tally, beyondNS int64) {
	if b == nil {
		return
	}
	distribution := func(h *Histogram, beyond int64) record.Distribution {
		return record.NewDistribution(h, min(h.Max(), t.latencyMax), beyond, beyondNS)
	}
	for i, x := range run.Readers {
		if h := b.byNode[x.Node-1]; h != nil && x.Served > 0 {
			d := distribution(h, 0)
			run.Readers[i].Latency = &d
		}
	}
	if c.Workload != "" {
		run.Operations = b.operations(run.Measured, t.verbs, beyondNS)
	}
	if c.Reads == 1 {
		return
	}
	// These writes were not sent, or have not ended.
	unsized := run.Latency.Beyond - run.Kinds["reads"].Latency.Beyond
	for _, n := range t.unservedSizes {
		unsized = max(0, unsized-n)
	}
	var divided int64
	for i, size := range c.Sizes.Sizes() {
		upTo := int64(c.Sizes.MeanOf(func(other int) int {
			if other > size {
				return 0
			}
			return int(unsized)
		}))
		run.Sizes = append(run.Sizes, record.SizeLatency{Bytes: size, Latency: distribution(b.bySize[i], t.unservedSizes[i]+max(0, upTo-divided))})
		divided = upTo
	}
}
