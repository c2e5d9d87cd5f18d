package cli

import (
	"fmt"
	"net"
	"os"
	"runtime"
	"slices"
	"strconv"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"raftrig/internal/system/cores"
	"raftrig/loadgen"
	"raftrig/loadgen/host"
	"raftrig/loadgen/join"
	"raftrig/loadgen/report"
	"raftrig/loadgen/sock"
)

// placing is where lanes run and how they wait.
type placing struct {
	pace   loadgen.Pace
	reason string
	// cores for the lanes, one each; empty where they are not pinned.
	cores    []int
	physical []cores.Core // of this host
	lanes    int          // of all clients on this host
	// urgent says that the lanes must not wait for a core; see isUrgent.
	urgent bool
	// realTime says that the lanes' threads have real-time priority, once they
	// are set up.
	realTime atomic.Bool
}

// place decides between spin and park. A spinning lane takes a core from
// whatever else runs on this host: it has one to itself only when there is one
// left beside the servers here, what keeps cores busy now, and one vCPU for
// the kernel and the client's other threads.
// Clients that share this host share its cores.
func place(want string, urgent bool, lanes, servers int, beside join.Beside) *placing {
	own := lanes
	lanes *= max(1, beside.Clients)
	physical := cores.Allowed()
	busy := 0.0
	if want != "park" { // which does not depend on it
		busy = host.Busy(allowedCores(), 100*time.Millisecond)
	}
	p := decide(want, lanes, physical, servers, busy)
	p.urgent = urgent
	p.cores = coresOf(p.cores, own, beside)
	return p
}

// bulkSize is the mean size of requests, in bytes, from which a closed loop's bursts have megabytes.
const bulkSize = 1024

// isUrgent reports whether a run is disturbed if its lanes wait for a core. An open loop has a
// schedule to keep. A closed loop has none, but the emulator forwards a burst of large requests
// at real-time priority, which keeps an ordinary thread on the same core waiting for 10 to 30 ms.
func isUrgent(k loadgen.Config, emulated bool) bool {
	return k.Mode == loadgen.Open || emulated && k.MeanSize() >= bulkSize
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
func (p *placing) spareThreads() (cpus []int) {
	for _, core := range p.physical {
		if !slices.Contains(p.cores, core[0]) {
			cpus = append(cpus, core...)
		}
	}
	return cpus
}

// coresOf one client, of those that all on this host have.
func coresOf(all []int, lanes int, beside join.Beside) []int {
	if len(all) == 0 {
		return nil
	}
	return all[beside.Place*lanes:][:lanes]
}

// localServers is how many of the servers run on this host.
func localServers(hosts []string) (servers int) {
	for _, h := range hosts {
		if isLocal(h) {
			servers++
		}
	}
	return servers
}

// decide counts in vCPUs, the unit of busy. A lane and a server take all vCPUs of a core.
func decide(want string, lanes int, physical []cores.Core, servers int, busy float64) *placing {
	// Lanes get the last cores: interrupts tend to go to the first.
	rest := physical[:max(0, len(physical)-lanes)]
	ofServers, working := vcpus(rest[:min(servers, len(rest))]), int(busy+0.5)
	spare := max(ofServers, working) < vcpus(rest)
	beside := fmt.Sprintf("%s here", report.Plural(servers, "server"))
	switch {
	case working <= max(servers, ofServers):
	case vcpus(physical) == len(physical):
		beside = fmt.Sprintf("%.1f of them busy", busy)
	default:
		beside = fmt.Sprintf("%.1f of their %d vCPUs busy", busy, vcpus(physical))
	}
	why := fmt.Sprintf("%s for %s, %s", report.Plural(len(physical), "core"), report.Plural(lanes, "lane"), beside)
	p := &placing{physical: physical, lanes: lanes}
	switch {
	case want == "park":
		p.pace, p.reason = loadgen.Park, "asked for"
	case want == "spin":
		p.pace, p.reason = loadgen.Spin, "asked for"
	case spare:
		p.pace, p.reason = loadgen.Spin, why
	default:
		p.pace, p.reason = loadgen.Park, why+": none to spare"
	}
	if spare && p.pace == loadgen.Spin {
		p.cores = firstThreads(physical[len(rest):])
	}
	return p
}

func vcpus(physical []cores.Core) int { return len(slices.Concat(physical...)) }

// wantsRealTime reports whether the lanes should have real-time priority; see setup.
func (p *placing) wantsRealTime() bool {
	return p.urgent && p.pace == loadgen.Park && p.lanes < vcpus(p.physical)
}

// apply keeps the process's other threads off the lanes' cores. Lanes go there
// in setup, on their own threads.
func (p *placing) apply() {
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
	if rest.Count() == 0 {
		return
	}
	// A thread inherits its creator's set, so those to come are off as well.
	tasks, _ := os.ReadDir("/proc/self/task")
	for _, t := range tasks {
		if tid, err := strconv.Atoi(t.Name()); err == nil {
			_ = unix.SchedSetaffinity(tid, &rest)
		}
	}
}

// setup tunes the calling thread for lane i, and pins it where it has a core.
func (p *placing) setup(i int) error {
	if err := sock.TuneThread(); err != nil {
		return err
	}
	// Other closed loops than the urgent ones go without, because a lane that breaks
	// into the servers' work for each single reply costs both: 8.8-10.3 us of CPU
	// a request instead of 6.1-6.6, at no better median (braft on 2 cores, 100
	// outstanding, two pairs in turn).
	// A spinning lane would lock everything else out of its core. One that
	// parks may be busy too, when it is behind: some core has to stay without.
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

func allowedCores() []int { return slices.Concat(cores.Allowed()...) }

// isLocal says whether addr is an address of this machine.
func isLocal(addr string) bool {
	if name, _, err := net.SplitHostPort(addr); err == nil {
		addr = name
	}
	ips, err := net.LookupIP(addr)
	if err != nil {
		return false
	}
	own, _ := net.InterfaceAddrs()
	for _, ip := range ips {
		if ip.IsLoopback() {
			return true
		}
		for _, a := range own {
			if n, ok := a.(*net.IPNet); ok && n.IP.Equal(ip) {
				return true
			}
		}
	}
	return false
}
