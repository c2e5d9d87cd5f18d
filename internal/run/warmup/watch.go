package warmup

import (
	"context"
	"time"

	"raftrig/internal/system/wait"
	"raftrig/loadgen"
)

const (
	// Limit is how much longer than its minimum a warm-up may last.
	Limit = 30 * time.Second
	// The load is read at every tick, and the servers at every fifth.
	tick, serversEvery = 100 * time.Millisecond, 500 * time.Millisecond
	// lead is how long before a possible end of the warm-up the decision is made. It leaves a tick
	// for reading the servers.
	lead = loadgen.Notice + tick
)

// Watch follows the warm-up of a run.
type Watch struct {
	// Open is the mode of the loop.
	Open bool
	// The warm-up lasts for Least, and then for whole seconds up to Longest.
	Least, Longest time.Duration

	Load    func() loadgen.Progress
	Servers func(context.Context) Servers
	// Room reports whether the cluster can store more of the warm-up, after so many requests in
	// that time.
	Room func(answered int64, in time.Duration) bool
	// Extend is told what is still changing whenever the warm-up becomes longer.
	Extend func(to time.Duration, unsettled string)
}

// Outcome is the end of a warm-up.
type Outcome struct {
	Length time.Duration
	// Unsettled is what was still changing, if anything. Filling means that memory was, or that
	// the warm-up was too short to tell.
	Unsettled string
	Filling   bool
}

// Run returns at least loadgen.Notice before the end of the warm-up, unless that is Longest or ctx has ended.
func (w Watch) Run(ctx context.Context, origin time.Time) Outcome {
	t := trace{open: w.Open, load: []reading[loadgen.Progress]{{}}, available: map[string]int64{}}
	out := Outcome{Length: w.Least, Filling: true}
	// The readings keep their distance from the decisions, also after a Least that is no whole second.
	at := max(w.Least-lead-history, ((w.Least-lead)%tick+tick-1)%tick+1)
	for serversAt := at; ; at += tick {
		w.postpone(&out, origin)
		at = max(at, at+(time.Since(origin)-at).Truncate(tick)) // a slow reading skips ticks
		if time.Since(origin) > out.Length-loadgen.Notice || !wait.Sleep(ctx, time.Until(origin.Add(at))) {
			return out
		}
		load := w.Load()
		t.addLoad(time.Since(origin), load)
		decide := at >= out.Length-lead
		if decide || at >= serversAt {
			t.addServers(time.Since(origin), w.Servers(ctx))
			serversAt = at + serversEvery
		}
		if !decide || len(t.servers) < 2 {
			continue
		}
		out.Unsettled, out.Filling = t.unsettled(), t.filling() != ""
		if out.Unsettled == "" || out.Length >= w.Longest || t.outgrown() || !w.Room(load.OK, at) {
			w.postpone(&out, origin)
			return out
		}
		out.Length = min(w.Longest, out.Length+time.Second)
		w.Extend(out.Length, out.Unsettled)
	}
}

// postpone moves the end of the warm-up to a time for which the rig can still have notice.
func (w Watch) postpone(out *Outcome, origin time.Time) {
	for out.Length < w.Longest && time.Since(origin) > out.Length-loadgen.Notice {
		out.Length = min(w.Longest, out.Length+time.Second)
	}
}
