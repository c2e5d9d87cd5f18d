// Package warmup decides when a cluster under load has reached its steady state: when throughput,
// latency, the servers' memory and their JIT compilers have settled. docs/warmup.md has the rules
// and their reasons.
package warmup

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"time"

	moremath "github.com/aclements/go-moremath/stats"

	"raftrig/internal/results"
	"raftrig/internal/run/jit"
	"raftrig/loadgen"
)

const (
	// The load has not settled while it changes by loadChange between the halves of its recent
	// readings, with a trend that chance has in 1 of 20 cases. A false alarm costs a second.
	loadChange, loadTrend = 0.10, 1.64
	// fewestSlices is the number of intervals below which no trend is significant.
	fewestSlices = 6
	// The servers are filling their memory if they take fillPerCPU bytes per second of their CPU time. At
	// 3 us for the first touch of a page, that is a tenth of it. Below fillRate bytes per second on every
	// node, they are nearly idle.
	fillPerCPU, fillRate = 128 << 20, 16 << 20
)

// Servers is one reading of the cluster.
type Servers struct {
	// Memory is the anonymous memory of each node whose processes are known. It omits mapped
	// files, in which logs and databases grow by design.
	Memory map[int]int64
	// CPUS is the CPU time that those nodes have used together.
	CPUS float64
	// Available is the memory that each of their hosts has left.
	Available map[string]int64
	// Nodes is their status if they have JIT compilers that are meant to be warm.
	Nodes []loadgen.NodeStatus
}

// reading is a value at a time from the run's first instant.
type reading[T any] struct {
	at    time.Duration
	value T
}

// trace has the recent readings of a warm-up.
type trace struct {
	open bool // the loop
	load []reading[loadgen.Progress]
	// In servers, Memory is each node's peak so far, because a garbage collector returns memory
	// and takes it again in the steady state too.
	servers []reading[Servers]
	// available is each host's at its first reading.
	available map[string]int64
}

// history bounds a trace.
const history = 20 * time.Second

// since returns the readings from the last one that is not after a time.
func since[T any](all []reading[T], from time.Duration) []reading[T] {
	for len(all) > 1 && all[1].at <= from {
		all = all[1:]
	}
	return all
}

func (t *trace) addLoad(at time.Duration, p loadgen.Progress) {
	t.load = append(since(t.load, at-history), reading[loadgen.Progress]{at, p})
}

func (t *trace) addServers(at time.Duration, s Servers) {
	peaks := map[int]int64{}
	if n := len(t.servers); n > 0 {
		maps.Copy(peaks, t.servers[n-1].value.Memory)
	}
	for node, bytes := range s.Memory {
		peaks[node] = max(peaks[node], bytes)
	}
	for host, bytes := range s.Available {
		t.available[host] = cmp.Or(t.available[host], bytes)
	}
	s.Memory = peaks
	t.servers = append(since(t.servers, at-history), reading[Servers]{at, s})
}

// unsettled returns what is still changing, or "".
func (t *trace) unsettled() string { return cmp.Or(t.filling(), t.compiling(), t.changing()) }

// changing looks at the last half of the warm-up. An open loop's latency counts only while it falls,
// because it rises without end under overload. A cluster that answers nothing does not change.
func (t *trace) changing() string {
	last := len(t.load) - 1
	if last < fewestSlices {
		return ""
	}
	recent := since(t.load, min(t.load[last].at/2, t.load[last-fewestSlices].at))
	var values []float64
	for i, to := range recent[1:] {
		from := recent[i]
		if ok := float64(to.value.OK - from.value.OK); !t.open {
			values = append(values, ok/(to.at-from.at).Seconds())
		} else if ok > 0 {
			values = append(values, (to.value.Latency-from.value.Latency).Seconds()/ok)
		}
	}
	n, trend := len(values), results.Trend(values)
	if n < fewestSlices || math.Abs(trend) < loadTrend {
		return ""
	}
	if t.open {
		if before, now := results.Median(values[:n/2]), results.Median(values[n/2:]); now < (1-loadChange)*before {
			return fmt.Sprintf("latency fell by %.0f%%", 100*(1-now/before))
		}
	} else if before, now := moremath.Mean(values[:n/2]), moremath.Mean(values[n/2:]); math.Abs(now-before) > loadChange*max(now, before) {
		return fmt.Sprintf("throughput went from %.0f/s to %.0f/s", before, now)
	}
	return ""
}

// lastQuarter returns the readings of the servers at both ends of the warm-up's last quarter. A
// slow transient has longer pauses, which the span thus bridges.
func (t *trace) lastQuarter() (from, to Servers, length time.Duration) {
	n := len(t.servers)
	if n < 2 {
		return Servers{}, Servers{}, 0
	}
	last := t.servers[n-1]
	first := since(t.servers[:n-1], last.at*3/4)[0]
	return first.value, last.value, last.at - first.at
}

func (t *trace) filling() string {
	from, to, length := t.lastQuarter()
	var fastest int
	var largest, total int64
	for _, node := range slices.Sorted(maps.Keys(from.Memory)) {
		grown := to.Memory[node] - from.Memory[node]
		if total += grown; grown > largest {
			fastest, largest = node, grown
		}
	}
	if largest == 0 || float64(largest) < fillRate*length.Seconds() || float64(total) < fillPerCPU*(to.CPUS-from.CPUS) {
		return ""
	}
	return fmt.Sprintf("the memory of node %d grew by %.0f MiB/s", fastest, float64(largest)/length.Seconds()/(1<<20))
}

// outgrown reports that the warm-up has taken half of the memory that a host had left.
func (t *trace) outgrown() bool {
	for host, bytes := range t.servers[len(t.servers)-1].value.Available {
		if bytes < t.available[host]/2 {
			return true
		}
	}
	return false
}

func (t *trace) compiling() string {
	from, to, length := t.lastQuarter()
	return jit.Span{From: from.Nodes, To: to.Nodes, Length: length}.Relapse()
}
