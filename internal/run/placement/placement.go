// Package placement decides on which cores a client's lanes run, and whether they spin or park
// while they wait.
package placement

import (
	"fmt"
	"runtime"
	"slices"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"raftrig/internal/host/cputime"
	"raftrig/internal/run/join"
	"raftrig/internal/system/cores"
	"raftrig/internal/text/plural"
	"raftrig/loadgen"
	"raftrig/loadgen/sock"
)

// Placement is where the lanes run and how they wait.
type Placement struct {
	Pace loadgen.Pace
	// Reason explains Pace, for the record.
	Reason string
	// Warning is set if the lanes were told to spin on cores that others need.
	Warning string

	cores    []int        // one for each lane; empty if they are not pinned
	physical []cores.Core // of this host
	lanes    int          // of all clients on this host
	urgent   bool         // see IsUrgent
	realTime atomic.Bool
}

// Choose decides between spin and park; want is the value of -pace. A spinning lane takes a core
// from whatever else runs on this host. It therefore spins only if a core is left beside the
// local servers, the host's current load, and one vCPU for the kernel and the client's other
// threads. Clients that share this host share its cores.
func Choose(want string, urgent bool, lanes, servers int, beside join.Beside) *Placement {
	own := lanes
	lanes *= max(1, beside.Clients)
	physical := cores.Allowed()
	p := decide(want, lanes, physical, servers, 0)
	if p.Pace == loadgen.Spin { // the host's load can only take a spare core away
		p = decide(want, lanes, physical, servers, cputime.Busy(allowedCores(), 100*time.Millisecond))
	}
	p.urgent = urgent
	p.cores = coresOf(p.cores, own, beside)
	return p
}

// bulkSize is the mean size of requests, in bytes, from which a closed loop's bursts have megabytes.
const bulkSize = 1024

// denseRate is the number of bursts per second and lane above which real-time priority costs the
// servers as much latency as it saves the lane, or more.
const denseRate = 5000

// IsUrgent reports whether a run is disturbed more if its lanes wait for a core than if they preempt
// the servers. That holds for a sparse schedule, and for any schedule that has to be kept beside the
// emulator or faults. A closed loop has none, but the emulator forwards a burst of large requests
// at real-time priority, which keeps an ordinary thread on the same core waiting for 10 to 30 ms.
func IsUrgent(k loadgen.Config, emulated, faults bool) bool {
	if k.Mode == loadgen.Open {
		return emulated || faults || k.PeakRate() <= denseRate*int64(k.Burst)*int64(k.Lanes)
	}
	return emulated && k.MeanSize() >= bulkSize
}

// firstThreads names each physical core by its first CPU, so that no two lanes
// share a core.
func firstThreads(physical []cores.Core) (cpus []int) {
	for _, core := range physical {
		cpus = append(cpus, core[0])
	}
	return cpus
}

// spareThreads are the CPUs of all cores that have no lane.
func (p *Placement) spareThreads() (cpus []int) {
	for _, core := range p.physical {
		if !slices.Contains(p.cores, core[0]) {
			cpus = append(cpus, core...)
		}
	}
	return cpus
}

// coresOf returns one client's share of the cores of all clients on this host.
func coresOf(all []int, lanes int, beside join.Beside) []int {
	if len(all) == 0 {
		return nil
	}
	return all[beside.Place*lanes:][:lanes]
}

// decide counts in vCPUs, the unit of busy. A lane and a server take all vCPUs of a core.
func decide(want string, lanes int, physical []cores.Core, servers int, busy float64) *Placement {
	// Lanes get the last cores: interrupts tend to go to the first.
	rest := physical[:max(0, len(physical)-lanes)]
	ofServers, working := vcpus(rest[:min(servers, len(rest))]), int(busy+0.5)
	spare := max(ofServers, working) < vcpus(rest)
	beside := fmt.Sprintf("%s here", plural.Count(servers, "server"))
	switch {
	case working <= max(servers, ofServers):
	case vcpus(physical) == len(physical):
		beside = fmt.Sprintf("%.1f of them busy", busy)
	default:
		beside = fmt.Sprintf("%.1f of their %d vCPUs busy", busy, vcpus(physical))
	}
	why := fmt.Sprintf("%s for %s, %s", plural.Count(len(physical), "core"), plural.Count(lanes, "lane"), beside)
	p := &Placement{physical: physical, lanes: lanes}
	switch {
	case want == "park":
		p.Pace, p.Reason = loadgen.Park, "asked for"
	case want == "spin":
		p.Pace, p.Reason = loadgen.Spin, "asked for"
	case spare:
		p.Pace, p.Reason = loadgen.Spin, why
	default:
		p.Pace, p.Reason = loadgen.Park, why+": none to spare"
	}
	if spare && p.Pace == loadgen.Spin {
		p.cores = firstThreads(physical[len(rest):])
	} else if p.Pace == loadgen.Spin {
		p.Warning = "PACE=spin had no core of its own (" + why + "), which can add milliseconds to the latency: use PACE=park, or more cores"
	}
	return p
}

func vcpus(physical []cores.Core) int { return len(slices.Concat(physical...)) }

// wantsRealTime reports whether the lanes should have real-time priority; see SetUpLane.
func (p *Placement) wantsRealTime() bool {
	return p.urgent && p.Pace == loadgen.Park && p.lanes < vcpus(p.physical)
}

// ConfineProcess keeps the process's threads off the lanes' cores. Each lane moves to its core in
// SetUpLane.
func (p *Placement) ConfineProcess() {
	// Lanes hold a P each while they spin; the reporter, signals and a
	// product's own goroutines must not wait for one.
	runtime.GOMAXPROCS(max(runtime.NumCPU(), p.lanes+3))
	if len(p.cores) == 0 {
		return
	}
	var rest unix.CPUSet
	for _, c := range p.spareThreads() {
		rest.Set(c)
	}
	if rest.Count() > 0 {
		cores.Confine(rest)
	}
}

// SetUpLane tunes the calling thread for lane i, and pins it where it has a core.
func (p *Placement) SetUpLane(i int) error {
	if err := sock.TuneThread(); err != nil {
		return err
	}
	// Closed loops that are not urgent get no real-time priority, because a lane that preempts
	// the servers for every reply costs 8.8-10.3 us of CPU per request instead of 6.1-6.6, with
	// no better median (braft on 2 cores, 100 outstanding, two interleaved pairs).
	// A spinning lane would lock everything else out of its core. So would a parked one that
	// is behind its schedule, and some core must therefore have no lane.
	if p.wantsRealTime() && sock.RealTime() {
		p.realTime.Store(true)
	}
	if i >= len(p.cores) {
		return nil
	}
	var set unix.CPUSet
	set.Set(p.cores[i])
	if err := unix.SchedSetaffinity(0, &set); err != nil {
		return fmt.Errorf("pin to core %d: %w", p.cores[i], err)
	}
	return nil
}

// RealTime reports whether SetUpLane has given a lane real-time priority.
func (p *Placement) RealTime() bool { return p.realTime.Load() }

func allowedCores() []int { return slices.Concat(cores.Allowed()...) }
