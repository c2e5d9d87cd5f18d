package cli

import (
	"flag"
	"math"

	"raftrig/internal/hdr"
	"raftrig/loadgen"
	"raftrig/record"
)

// objective watches whether a run keeps its SLO, and ends one that has no chance left,
// where that is wanted.
type objective struct {
	slo  record.SLO
	text string
	end  bool

	cfg     loadgen.Config
	planned int64 // requests of the measured window
	slow    slowCounts
	// Of the window so far: requests that were sent and not acknowledged, and that were not sent.
	lost, dropped int64
	backlog       int64 // of the warm-up, which may be acknowledged within the window
	now           record.Second
	opened        int // the window's first second
	ended         *record.Objective
}

func (o *objective) register(f *flag.FlagSet) {
	f.Func("slo", "objective for latency and throughput, such as `p99<5ms` or write.p99<10ms,rate>1000; a run that misses it exits with status 4", func(s string) (err error) {
		o.text = s
		o.slo, err = record.ParseSLO(s)
		return err
	})
}

// check refuses an SLO that the load cannot meet on any system.
func (o *objective) check(c loadgen.Config, p loadgen.Product) error {
	for _, b := range o.slo {
		if b.Of == record.OfReads && len(p.Reads) == 0 {
			return loadgen.Usagef("-slo %s: %s has no reads: remove %s", o.slo, p.Name, b)
		}
	}
	if err := o.slo.AppliesTo(c.Workload, c.Reads); err != nil {
		return loadgen.Usagef("-slo: %v", err)
	}
	if floor := o.slo.Floor(c.Reads); c.Mode == loadgen.Open && float64(c.PeakRate()) <= floor {
		return loadgen.Usagef("-slo: %s requires more than %.0f req/s, but only %d are offered: raise RATE, or lower that bound", o.slo.Rates(), floor, c.PeakRate())
	}
	return nil
}

// begin of a run.
func (o *objective) begin(c loadgen.Config) {
	o.cfg, o.slow, o.opened = c, slowCounts{}, -1
	o.planned = int64(c.Scheduled(c.Warmup, c.Warmup+c.Measure))
	o.end = o.end && len(o.slo) > 0 && c.Mode == loadgen.Open
}

func (o *objective) second(s record.Second) {
	if s.Phase == "warmup" {
		o.backlog = s.InFlight
	}
	if s.Phase != "measure" {
		return
	}
	if o.opened < 0 {
		o.opened = s.Second
	}
	o.lost, o.dropped, o.now = o.lost+s.Failed+s.Lost, o.dropped+s.Dropped, s
}

// interval adds latencies of the measured window: all, and those of reads among them. True: the
// SLO is missed, whatever comes.
func (o *objective) interval(all, reads *loadgen.Histogram) bool {
	if !o.end || o.ended != nil {
		return false
	}
	o.slow.add(o.slo, all, reads)
	now := o.slo.JudgeBy(o.bestCase)
	if now.Met || now.Undecided || o.opened < 0 {
		return false
	}
	now.EndedAtS = float64(o.now.Second + 1 - o.opened)
	o.ended = &now
	return true
}

// bestCase is the tally of the whole window if the rest of it goes well.
func (o *objective) bestCase(b record.Bound) record.Tally {
	part := b.Part(o.cfg.Reads)
	offered, unserved := part*float64(o.planned), int64(part*float64(o.dropped))
	t := record.Tally{Offered: int64(offered), Late: o.slow[b]}
	// The seconds do not say of which kind a failed or outstanding request is, so such a request
	// counts only against a bound of all.
	if part == 1 {
		unserved += o.lost
		// Those outstanding that fell due before the bound's time are late as well.
		t.Late += max(0, o.now.InFlight-int64(float64(o.cfg.PeakRate())*b.Under.Seconds()))
	}
	t.Late += unserved
	chance := 4 * math.Sqrt(offered*float64(max(1, o.cfg.Burst))) // arrivals and kinds are random
	t.Rate = (offered + chance + float64(o.backlog-unserved)) / o.cfg.Measure.Seconds()
	return t
}

// judge a run that has come to its end; nil without an SLO.
func (o *objective) judge(run *record.Run, all, reads *loadgen.Histogram) *record.Objective {
	if len(o.slo) == 0 {
		return nil
	}
	if o.ended != nil {
		return o.ended
	}
	slow := slowCounts{}
	slow.add(o.slo, all, reads)
	for _, op := range run.Operations {
		if h, err := op.Latency.Decode(); err == nil { // the rig has just encoded it
			slow.count(o.slo, h, map[string]int64{op.Name: 1})
		}
	}
	now := o.slo.JudgeBy(func(b record.Bound) record.Tally {
		k := run.KindOf(b)
		return record.Tally{Offered: k.OK + k.Unserved + k.Dropped, Late: slow[b] + k.Unserved + k.Dropped, Rate: run.RateOf(b)}
	})
	return &now
}

// slowCounts are the acknowledged requests that were not below each bound: a percentile as it
// is printed is then below its bound where the SLO is met.
type slowCounts map[record.Bound]int64

func (c slowCounts) add(slo record.SLO, all, reads *loadgen.Histogram) {
	c.count(slo, all, map[string]int64{"": 1, record.OfWrites: 1})
	if !slo.Latencies().Plain() {
		c.count(slo, reads, map[string]int64{record.OfReads: 1, record.OfWrites: -1})
	}
}

// count adds the slow requests of h to each bound, with the sign for the bound's kind.
func (c slowCounts) count(slo record.SLO, h *loadgen.Histogram, signs map[string]int64) {
	slo = slo.Latencies()
	for bar := range hdr.Buckets(h) {
		for _, b := range slo {
			if bar.To >= b.Under.Nanoseconds() {
				c[b] += signs[b.Of] * bar.Count
			}
		}
	}
}
