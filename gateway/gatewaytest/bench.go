package gatewaytest

import (
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"raftrig/gateway/kv"
	"raftrig/internal/host/cpuidle"
	"raftrig/internal/results"
	"raftrig/loadgen/clienttest"
	"raftrig/loadgen/clustertest"
)

const benchSize = 64 // bytes of a value

// Benchmark compares the library by itself, three nodes in this process over
// loopback TCP, and the same behind the gateway: three server processes, and the
// rig's own client. Both go in turn, so that other work on the machine falls on
// either, and what is reported are medians of the rounds.
//
// With 100 outstanding that is the gateway's rate, and its share of the rate in
// process. cpu-% is the same of the operations for a second of CPU, client
// included; unlike the rate it does not gain from having more processes than others
// on a busy machine.
//
// With one outstanding it is the median latency, and how often the one in process
// goes into the gateway's. Most of the difference is the host's: a CPU without work
// sleeps, and is woken for each message, as it never is with all nodes in one
// process. So it is measured with idle CPUs that stay awake too (idle=poll), where
// the user may have that.
//
// A product with several Raft groups also reports how long a thousand of them take to start.
func Benchmark(b *testing.B, p Product) {
	b.Run("groups=1000", func(b *testing.B) { benchmarkStart(b, p, 1000) })
	b.Run("outstanding=100", func(b *testing.B) {
		compare(b, p, 100, 30_000, func(in, through figures) map[string]float64 {
			return map[string]float64{"in-process-ops/s": in.rate, "gateway-ops/s": through.rate, "%": 100 * through.rate / in.rate,
				"cpu-%": 100 * in.cpu / through.cpu, "client-cpu-us/op": through.client}
		})
	})
	latency := func(b *testing.B) {
		compare(b, p, 1, 3000, func(in, through figures) map[string]float64 {
			return map[string]float64{"in-process-p50-us": in.p50, "gateway-p50-us": through.p50, "times": through.p50 / in.p50}
		})
	}
	b.Run("outstanding=1/idle=kernel", latency)
	b.Run("outstanding=1/idle=poll", func(b *testing.B) {
		release, err := cpuidle.Poll()
		if err != nil {
			b.Skip(err)
		}
		defer release()
		latency(b)
	})
}

// figures of one round.
type figures struct {
	rate        float64 // a second
	cpu, client float64 // us an operation, of all processes and of the client's thread
	p50         float64 // us
}

// compare reports the medians of what report makes of each round.
func compare(b *testing.B, p Product, outstanding, ops int, report func(in, through figures) map[string]float64) {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	library, leader := start(b, p)
	c := clustertest.Start(b, p.Servers())
	lane := clienttest.NewClosedLoop(b, outstanding, benchSize, c.Sys.Dial)
	defer lane.Client.Close()
	latency := make([]float64, ops) // us
	lane.Ended = func(ns int64) { latency = append(latency, float64(ns)/1e3) }

	measure := func(f func()) figures {
		thread, all, began := clienttest.CPU(unix.RUSAGE_THREAD), cpu(c), time.Now()
		f()
		took := time.Since(began)
		each := func(d time.Duration) float64 { return float64(d) / 1e3 / float64(ops) }
		return figures{float64(ops) / took.Seconds(), each(cpu(c) - all), each(clienttest.CPU(unix.RUSAGE_THREAD) - thread), results.Median(latency)}
	}
	inProcess := func() {
		latency = latency[:ops]
		var next atomic.Int64
		var wg sync.WaitGroup
		for range outstanding {
			wg.Go(func() { // goroutines without threads of their own, as users have them
				for n := next.Add(1); n <= int64(ops); n = next.Add(1) {
					sent := time.Now()
					if err := p.Apply(library.nodes[leader-1].Replica, kv.Append(nil, uint64(n)%clienttest.Keys, make([]byte, benchSize))); err != nil {
						b.Error(err)
						return
					}
					latency[n-1] = float64(time.Since(sent)) / 1e3
				}
			})
		}
		wg.Wait()
	}
	through := func() {
		latency = latency[:0]
		lane.Run(ops, 0)
	}
	rounds := make(map[string][]float64)
	for b.Loop() {
		for range 7 {
			for unit, v := range report(measure(inProcess), measure(through)) {
				rounds[unit] = append(rounds[unit], v)
			}
		}
	}
	if lane.Bad() > 0 {
		b.Errorf("requests ended %v", lane.Ends)
	}
	for unit, v := range rounds {
		b.ReportMetric(results.Median(v), unit)
	}
	b.ReportMetric(0, "ns/op")
}

// cpu is what this process and the cluster's have used.
func cpu(c *clustertest.Cluster) time.Duration {
	sum := clienttest.CPU(unix.RUSAGE_SELF)
	for id := range clustertest.Nodes {
		st, err := c.Local.Status(id + 1)
		c.Must(err)
		sum += time.Duration(st.CPUS * float64(time.Second))
	}
	return sum
}
