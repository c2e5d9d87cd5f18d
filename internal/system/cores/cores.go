// Package cores groups a host's logical CPUs into physical cores.
//
// A cloud instance with 8 vCPUs usually has 4 cores. Two busy threads on one core
// slow each other down, so thread counts and pinning follow cores, not CPUs.
package cores

import (
	"fmt"
	"io/fs"
	"os"
	"runtime"
	"strings"

	"golang.org/x/sys/unix"
)

// Core is the logical CPUs (hardware threads) of one physical core.
type Core []int

// Allowed returns the cores on which the calling thread may run.
func Allowed() []Core {
	var cpus []int
	var set unix.CPUSet
	known := unix.SchedGetaffinity(0, &set) == nil
	for cpu := 0; known && len(cpus) < set.Count() || !known && cpu < runtime.NumCPU(); cpu++ {
		if !known || set.IsSet(cpu) {
			cpus = append(cpus, cpu)
		}
	}
	return Group(os.DirFS("/sys"), cpus)
}

// Available returns how many cores this process can keep busy: those that it is
// allowed on, limited by its cgroup's CPU quota, which GOMAXPROCS reflects.
func Available() int { return min(len(Allowed()), runtime.GOMAXPROCS(0)) }

// Group groups cpus by the topology in sysfs, ordered by each core's first CPU.
// A CPU whose topology is unknown counts as a core of its own.
func Group(sysfs fs.FS, cpus []int) []Core {
	var cores []Core
	index := map[string]int{}
	for _, cpu := range cpus {
		text, _ := fs.ReadFile(sysfs, fmt.Sprintf("devices/system/cpu/cpu%d/topology/thread_siblings_list", cpu))
		siblings := strings.TrimSpace(string(text))
		if i, seen := index[siblings]; seen && siblings != "" {
			cores[i] = append(cores[i], cpu)
			continue
		}
		index[siblings] = len(cores)
		cores = append(cores, Core{cpu})
	}
	return cores
}
