package run

import (
	"context"
	"sync"
	"time"

	"raftrig/internal/cluster"
	"raftrig/internal/host/cputime"
	"raftrig/internal/run/jit"
	"raftrig/internal/run/warmup"
	"raftrig/loadgen"
	"raftrig/record"
)

// spareBytes is how much a warm-up may write before it ends unsettled, if the product's storage
// only grows. The rest of that storage is for the measured window.
const spareBytes = 1 << 30

// settling follows the warm-up of a run.
type settling struct {
	// spare is how much longer than WARMUP it may last.
	spare time.Duration
	// outcome is set when the window opens.
	outcome warmup.Outcome
}

// allowSettling lets a warm-up that the user has not fixed last longer. An existing cluster gets
// no more load than the run has announced.
func (r *Run) allowSettling(context.Context) error {
	if !r.knobs.Settle || r.target.IsExisting(r.nodes) {
		return nil
	}
	r.settling.spare = warmup.Limit
	for r.settling.spare > 0 && r.load().Validate() != nil { // a ramp or a script records every request
		r.settling.spare -= time.Second
	}
	return nil
}

// load is the Config of the run's rigs.
func (r *Run) load() loadgen.Config {
	c := r.knobs.Config
	c.Warmup, c.SpareWarmup = c.Warmup+r.settling.spare, r.settling.spare
	return c
}

// watchWarmup ends the warm-up, and tells the observers when that will be. It also follows a fixed
// warm-up that may be too short, for the verdict.
func (r *Run) watchWarmup(context.Context) (observer, error) {
	s, k := &r.settling, r.knobs
	w := warmup.Watch{
		Open: k.Mode == loadgen.Open, Least: k.Warmup, Longest: k.Warmup + s.spare,
		Servers: r.readServers, Room: r.roomToSettle(),
		Extend: func(to time.Duration, why string) {
			for _, o := range r.observers {
				if o.warmupExtends != nil {
					o.warmupExtends(to, why)
				}
			}
		},
	}
	var watching sync.WaitGroup
	ctx, stop := context.WithCancel(r.loading)
	r.onClose(stop)
	return observer{
		begin: func(origin time.Time) {
			w.Load = r.rig.Progress
			if s.spare == 0 {
				r.endWarmup(origin, k.Warmup)
			}
			if s.spare > 0 || k.Warmup < warmup.Limit && r.script == nil {
				watching.Go(func() {
					if s.outcome = w.Run(ctx, origin); s.spare > 0 {
						r.endWarmup(origin, s.outcome.Length)
					}
				})
			}
		},
		windowOpens: func() {
			stop()
			watching.Wait()
		},
	}, nil
}

func (r *Run) endWarmup(origin time.Time, length time.Duration) {
	length = r.rig.EndWarmup(length) // which the rig may have decided, if the load has ended
	r.clients.endWarmup(length)
	for _, o := range r.observers {
		if o.windowDue != nil {
			o.windowDue(origin, length)
		}
	}
}

func (r *Run) readServers(ctx context.Context) warmup.Servers {
	ctx, cancel := context.WithTimeout(ctx, cluster.ChangeTimeout)
	defer cancel()
	s := warmup.Servers{Memory: map[int]int64{}, Available: map[string]int64{}}
	hosts := map[int]cputime.Counters{}
	if r.nodeHosts != nil {
		hosts = decodeAnswers[cputime.Counters](r.nodeHosts.Ask(ctx, "counters", r.product, "0"))
	} else if !r.target.IsExisting(r.nodes) {
		hosts[0] = cputime.ReadWithoutTraffic(r.product)
	}
	for _, host := range hosts {
		s.Available[host.Boot] = host.AvailableBytes
		for node, server := range host.Servers {
			if _, seen := s.Memory[node]; !seen { // nodes that share a host each report all of them
				s.Memory[node], s.CPUS = server.AnonymousBytes, s.CPUS+server.CPUS
			}
		}
	}
	if r.settling.spare > 0 && jit.Present(r.nodes) && r.jit.result.Cold == "" {
		s.Nodes = r.cluster.Ask(ctx)
	}
	return s
}

// roomToSettle returns warmup.Watch.Room.
func (r *Run) roomToSettle() func(answered int64, in time.Duration) bool {
	k := r.knobs
	if r.settling.spare == 0 || r.can.Storage.LogGrower == nil {
		return func(int64, time.Duration) bool { return true }
	}
	fits := r.logSpace()
	return func(answered int64, in time.Duration) bool {
		rate := max(float64(answered)/in.Seconds(), float64(k.PeakRate()))
		const speedUp = 1.5 // of a closed loop that has not settled
		ahead := speedUp * rate * (k.Measure + 2*time.Second).Seconds()
		return float64(answered)*(1-k.Reads)*float64(k.MeanSize()) < spareBytes && fits(float64(answered)+ahead) == nil
	}
}

// recordSettling records how the warm-up ended, and how the nodes grew after it.
func (r *Run) recordSettling(_ context.Context, run *record.Run) {
	s := &record.Settling{Awaited: r.settling.spare > 0}
	s.Node, s.GrownBytes = r.usage.largestGrowth()
	if out := r.settling.outcome; s.Awaited {
		s.LeastS, s.Unsettled = r.knobs.Warmup.Seconds(), out.Unsettled
	} else {
		before, after := loadgen.StatusOf(r.nodes, s.Node), loadgen.StatusOf(r.window.closed, s.Node)
		s.Filling = out.Filling && (after.Snapshot > before.Snapshot || before.First > 0 && after.First > before.First)
	}
	run.Settling = s
}
