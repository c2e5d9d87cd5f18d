package run

import (
	"context"
	"sync"
	"time"

	"raftrig/internal/cluster"
	"raftrig/internal/host/cputime"
	"raftrig/internal/run/warmup"
	"raftrig/loadgen"
	"raftrig/record"
)

// longestSpareWarmup returns by how much a load's warm-up may be extended until the cluster has
// settled. A ramp or a script records every request, which limits the length of its run.
func longestSpareWarmup(load loadgen.Config) time.Duration {
	spare := warmup.Limit
	for spare > 0 && withSpareWarmup(load, spare).Validate() != nil {
		spare -= time.Second
	}
	return spare
}

// withSpareWarmup returns a load whose warm-up may last longer by spare. The Warmup of a rig's Config
// is the longest, whereas that of the knobs is the shortest.
func withSpareWarmup(load loadgen.Config, spare time.Duration) loadgen.Config {
	load.Warmup, load.SpareWarmup = load.Warmup+spare, spare
	return load
}

// warmupWatch ends the warm-up, at a fixed time or when the cluster has settled.
type warmupWatch struct {
	watch warmup.Watch
	// extensible says that the warm-up lasts until the cluster has settled.
	extensible bool
	// followed says that the watch runs. It also follows a fixed warm-up that may be too short, for the verdict.
	followed bool
	// outcome is set when the window opens.
	outcome warmup.Outcome
}

// newWarmupWatch returns the watch of a rig's load. servers and room are as in warmup.Watch.
func newWarmupWatch(load loadgen.Config, scripted bool, servers func(context.Context) warmup.Servers, room func(int64, time.Duration) bool) *warmupWatch {
	shortest, extensible := load.Warmup-load.SpareWarmup, load.SpareWarmup > 0
	return &warmupWatch{
		watch:      warmup.Watch{Open: load.Mode == loadgen.Open, Least: shortest, Longest: load.Warmup, Servers: servers, Room: room},
		extensible: extensible,
		followed:   extensible || shortest < warmup.Limit && !scripted,
	}
}

// observer runs the watch. It announces the end of the warm-up to the rig, the other clients and
// the observers, in that order.
func (w *warmupWatch) observer(loading context.Context, control *loadControl, clients *clients, events *observers) observer {
	end := func(origin time.Time, length time.Duration) {
		length = control.rig.EndWarmup(length) // the rig has chosen another length if the load has ended
		clients.endWarmup(length)
		events.windowDue(origin, length)
	}
	var watching sync.WaitGroup
	ctx, stop := context.WithCancel(loading)
	return observer{
		begin: func(origin time.Time) {
			w.watch.Load, w.watch.Extend = control.rig.Progress, events.warmupExtends
			if !w.extensible {
				end(origin, w.watch.Least)
			}
			if !w.followed {
				return
			}
			watching.Go(func() {
				w.outcome = w.watch.Run(ctx, origin)
				if w.extensible {
					end(origin, w.outcome.Length)
				}
			})
		},
		windowOpens: func() {
			stop()
			watching.Wait()
		},
	}
}

// record records how the warm-up ended, and how the nodes grew after it. before and after are their
// status before the load and at the end of the window.
func (w *warmupWatch) record(run *record.Run, usage *hostUsage, before, after []loadgen.NodeStatus) {
	s := &record.Settling{Awaited: w.extensible}
	s.Node, s.GrownBytes = usage.largestGrowth()
	if w.extensible {
		s.LeastS, s.Unsettled = w.watch.Least.Seconds(), w.outcome.Unsettled
	} else {
		from, to := loadgen.StatusOf(before, s.Node), loadgen.StatusOf(after, s.Node)
		compacted := to.Snapshot > from.Snapshot || from.First > 0 && to.First > from.First
		s.Filling = w.outcome.Filling && compacted
	}
	run.Settling = s
}

// serverReader reads the servers' memory, CPU time and compilers for a warmupWatch.
type serverReader struct {
	hosts    nodeHosts
	existing bool // raftrig did not start the cluster, and cannot read its processes
	// status is nil unless the warm-up also waits for the servers' JIT compilers.
	status func(context.Context) []loadgen.NodeStatus
}

func (r serverReader) read(ctx context.Context) warmup.Servers {
	ctx, cancel := context.WithTimeout(ctx, cluster.ChangeTimeout)
	defer cancel()
	s := warmup.Servers{Memory: map[int]int64{}, Available: map[string]int64{}}
	hosts := map[int]cputime.Counters{}
	if r.hosts.remote() {
		hosts = r.hosts.remoteCounters(ctx)
	} else if !r.existing {
		hosts[0] = cputime.ReadWithoutTraffic(r.hosts.product)
	}
	for _, host := range hosts {
		s.Available[host.Boot] = host.AvailableBytes
		for node, server := range host.Servers {
			if _, seen := s.Memory[node]; !seen { // nodes that share a host each report all of them
				s.Memory[node], s.CPUS = server.AnonymousBytes, s.CPUS+server.CPUS
			}
		}
	}
	if r.status != nil {
		s.Nodes = r.status(ctx)
	}
	return s
}
