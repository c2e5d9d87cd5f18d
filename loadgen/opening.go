package loadgen

import (
	"sync/atomic"
	"time"
)

// Notice is how long before the measured window Options.BeforeMeasure is called, so that its
// cost does not fall into the window.
const Notice = 300 * time.Millisecond

// publishEvery keeps the atomic stores of a lane's progress from slowing the warm-up.
const publishEvery = int64(time.Millisecond)

// Progress is what a client's lanes have had acknowledged since the run began.
type Progress struct {
	OK int64
	// Latency is the sum of those requests' latencies.
	Latency time.Duration
}

// laneProgress is a lane's Progress, which it publishes until the window opens.
type laneProgress struct {
	latency, publishAt int64 // the lane's own

	ok, publishedLatency atomic.Int64
}

func (p *laneProgress) publish(now, acked int64) {
	if now >= p.publishAt {
		p.publishAt = now + publishEvery
		p.ok.Store(acked)
		p.publishedLatency.Store(p.latency)
	}
}

// Progress may be called from any goroutine. It no longer changes once the window has opened.
func (r *Rig) Progress() (p Progress) {
	for _, l := range r.lanes {
		p.OK += l.meter.progress.ok.Load()
		p.Latency += time.Duration(l.meter.progress.publishedLatency.Load())
	}
	return p
}

// EndWarmup opens the measured window at a time from the run's first instant, which it keeps within
// the Config's SpareWarmup. Only the first call counts, and all clients of a run require the same
// one. It may be called from any goroutine, at least Notice before that time. It returns
// the length of the warm-up.
func (r *Rig) EndWarmup(at time.Duration) time.Duration {
	r.endWarmup.Do(func() {
		r.halt.warmupSaved.Store(min(max(0, r.cfg.Warmup-at), r.cfg.SpareWarmup).Nanoseconds())
		close(r.warmupEnds)
	})
	return r.warmup()
}

// warmup is the length of the warm-up. While that is undecided, it is the least that it can still be.
func (r *Rig) warmup() time.Duration {
	select {
	case <-r.warmupEnds:
		return r.cfg.Warmup - time.Duration(r.halt.warmupSaved.Load())
	default:
		return min(r.cfg.Warmup, max(r.cfg.Warmup-r.cfg.SpareWarmup, time.Duration(len(r.coll.rows))*time.Second))
	}
}

// decided is the Config with the warm-up that the run has.
func (r *Rig) decided() Config {
	c := r.cfg
	c.Warmup, c.SpareWarmup = r.warmup(), 0
	return c
}

// awaitNotice returns Notice before the window opens, or when the run has ended.
func (r *Rig) awaitNotice(ended <-chan struct{}) {
	select {
	case <-r.warmupEnds:
	case <-time.After(time.Until(r.started.Add(r.cfg.Warmup - Notice))):
		r.EndWarmup(r.cfg.Warmup)
	case <-ended:
		r.EndWarmup(time.Since(r.started).Truncate(time.Second) + time.Second)
	}
	select {
	case <-time.After(time.Until(r.started.Add(r.warmup() - Notice))):
	case <-ended:
	}
}
