package cputime

import (
	"bytes"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"raftrig/internal/host/proc"
	"raftrig/internal/system/delegated"
	"raftrig/record"
)

// Counters of one host, in seconds since its boot or since a process began.
type Counters struct {
	// Boot names the kernel: hosts that have it in common are one.
	Boot string  `json:"boot"`
	AtS  float64 `json:"at_s"`
	// LateS is how long after its end of the measured window the reading was taken; see Place.
	LateS float64 `json:"late_s,omitempty"`
	// Cores by number.
	Cores map[int]Core `json:"cores"`
	// Allowed are the cores that the run's processes may use; all when none is known.
	Allowed []int `json:"allowed"`
	// TasksS is the CPU time of all processes but the kernel's, with those that have ended; 0
	// where they cannot all be seen.
	TasksS float64 `json:"tasks_s"`
	// CgroupsS is the CPU time of each top-level cgroup v2; nil unless they hold all processes.
	CgroupsS map[string]float64 `json:"cgroups_s,omitempty"`
	// Own is the CPU time of the run's processes and of the kernel's, by a name that no
	// other process of the host has. Those of members of the cluster begin with node,
	// and the kernel's with kernel.
	Own map[string]float64 `json:"own"`
	// Servers are the cluster's nodes here, by number.
	Servers map[int]Server `json:"servers,omitempty"`
	// ThrottledS is for how long quotas kept the run's processes from the cores.
	ThrottledS float64 `json:"throttled_s"`
	Network    Network `json:"network,omitzero"`
	// AvailableBytes of memory are within the cgroup's limit; 0 if that is unknown.
	AvailableBytes int64 `json:"available_bytes,omitempty"`
	// ShmFreeBytes is the free space in /dev/shm; nil if it is unknown.
	ShmFreeBytes *int64 `json:"shm_free_bytes,omitempty"`
	// Restrictions are those of the servers here, ordered by node.
	Restrictions []record.CPURestriction `json:"restrictions,omitempty"`
	// Bursts since the previous reading, if the reader called WatchBursts.
	Bursts *record.Bursts `json:"bursts,omitempty"`

	pids map[int]string // the run's processes, with their names in Own
}

// Core is what a core did not do for anybody here.
type Core struct {
	IdleS  float64 `json:"idle_s"`
	StealS float64 `json:"steal_s"`
	// IRQS is the time in interrupts where the kernel measures it, and then no
	// process has it; else 0.
	IRQS float64 `json:"irq_s"`
	// BusyS is the exact CPU time of all tasks on the core; 0 without cgroup v1 cpuacct.
	BusyS float64 `json:"busy_s,omitempty"`
}

// How names in Counters.Own begin; node also those of the members' pid files.
const (
	node   = "node"
	kernel = "kernel"
)

// allProcesses is where the host's /proc is for a run that has one of its own.
const allProcesses = "run/proc"

// userHZ is the unit of times in /proc/stat.
const userHZ = 100

// Boot names the kernel that runs here since it was started.
func Boot() string {
	boot, _ := proc.BootID()
	return boot
}

// Read the counters of this host. The run's processes are those that fleet has
// started for the product, with their children, and those given. Its pid files are
// below the working folder.
func Read(product string, pids ...int) Counters { return read(product, pids, true) }

// ReadWithoutTraffic is Read for use during a run. It omits Server.SentBytes, for which the
// kernel lists every socket, and Server.TmpfsBytes.
func ReadWithoutTraffic(product string, pids ...int) Counters { return read(product, pids, false) }

func read(product string, pids []int, traffic bool) Counters {
	c := Counters{Boot: Boot(), Own: map[string]float64{}, Servers: map[int]Server{}, pids: map[int]string{}}
	c.AvailableBytes = availableMemory("/proc/meminfo", cgroupRoot)
	// What runs beside the client is in a folder of its own, as aeron-driver, and so
	// is what delays packets between namespaces.
	files, _ := filepath.Glob("run/" + product + "*/*.pid")
	routers, _ := filepath.Glob("run/netns/*/*.pid")
	sessions := sessionsOf(append(files, routers...), c.Boot)
	// Containers have numbers of their own.
	space, _ := os.Readlink("/proc/self/ns/pid")
	var allowed unix.CPUSet
	groups, allowances := map[string]float64{}, map[int]*allowance{}
	for _, number := range processesIn("/proc") {
		pid, _ := strconv.Atoi(number)
		session, err := unix.Getsid(pid)
		file := sessions[session]
		if err != nil || file == "" && !slices.Contains(pids, pid) {
			continue
		}
		used, alive := cpuTime(pid)
		if !alive {
			continue
		}
		dir, name := "/proc/"+number, space+number
		if pid == session && strings.HasPrefix(filepath.Base(file), node) {
			name = node + name
		}
		c.Own[name], c.pids[pid] = used, name
		cores, cgroups := affinity(dir), cpuCgroups(cgroupRoot, dir)
		addCores(&allowed, cores)
		for _, group := range cgroups {
			stat, _ := os.ReadFile(group + "/cpu.stat")
			groups[group] = throttledIn(string(stat))
		}
		if id, ok := nodeOf(file); ok {
			s := c.Servers[id]
			s.add(pid)
			if traffic {
				files, _ := os.ReadDir("/proc/" + strconv.Itoa(pid) + "/fd")
				s.conns, s.Files = append(s.conns, conns(pid)...), s.Files+len(files)
			}
			s.Leads, s.pidFile = session, file
			c.Servers[id] = s
			if allowances[id] == nil {
				allowances[id] = new(allowance)
			}
			allowances[id].add(pid, cores, cgroups)
		}
	}
	c.addSent()
	c.Network, c.ShmFreeBytes = readNetwork("/sys"), shmFree()
	for s := range maps.Values(groups) {
		c.ThrottledS += s
	}
	for id, l := range logs(product) {
		if s, runs := c.Servers[id]; runs {
			s.Device, s.WrittenBytes, s.Flushes = l.device, l.written(), l.flushes()
			s.DeviceName, s.DeviceModel = describeDevice("/sys", l.device)
			c.Servers[id] = s
		}
	}
	// The counters that are subtracted from each other are read last, close together.
	c.readAll()
	for pid, name := range c.pids {
		if used, alive := cpuTime(pid); alive {
			c.Own[name] = used
		}
	}
	c.AtS, c.Cores = now()
	c.CgroupsS = topCgroups(cgroupRoot)
	for id, s := range c.Servers {
		for _, pid := range s.pids {
			s.CPUS += c.Own[c.pids[pid]]
		}
		if traffic {
			s.TmpfsBytes = unmappedBytes(s.pidFile, s.pids)
		}
		c.Servers[id] = s
	}
	c.Restrictions = restrictions(allowances, len(c.Cores))
	for i := range c.Cores {
		if allowed.IsSet(i) {
			c.Allowed = append(c.Allowed, i)
		}
	}
	return c
}

// cpuTime of a process in seconds, by its clock_getcpuclockid(3).
func cpuTime(pid int) (s float64, alive bool) {
	var used unix.Timespec
	err := unix.ClockGettime(int32(^pid<<3|2), &used)
	return float64(used.Nano())/1e9 + delegated.By(pid).Seconds(), err == nil
}

// readAll processes of this host. A run that is alone (fleet.Alone) sees its own in /proc,
// and all in allProcesses.
func (c *Counters) readAll() {
	root, numbers := allProcesses, processesIn(allProcesses)
	if len(numbers) == 0 {
		root, numbers = "/proc", processesIn("/proc")
	}
	complete, buf := false, make([]byte, 1024)
	for _, number := range numbers {
		used, ofKernel := usedBy(readInto(buf, root+"/"+number+"/stat"))
		if ofKernel {
			complete = true
			c.Own[kernel+number] = used
		} else {
			c.TasksS += used
		}
	}
	if !complete { // a container, or a user who may not
		c.TasksS = 0
	}
}

// processesIn lists the process IDs in a mount of /proc.
func processesIn(root string) []string {
	names, _ := proc.ReadDirNames(root)
	return slices.DeleteFunc(names, func(name string) bool { return name[0] < '0' || name[0] > '9' })
}

// readInto returns the start of a file in buf, or nothing if it cannot be read.
func readInto(buf []byte, path string) []byte {
	fd, err := unix.Open(path, unix.O_RDONLY|unix.O_CLOEXEC, 0)
	if err != nil {
		return nil
	}
	defer unix.Close(fd)
	n, _ := unix.Read(fd, buf)
	return buf[:max(0, n)]
}

// usedBy is the CPU time of a process by its stat file, in seconds, with that of the
// children that it has waited for.
func usedBy(stat []byte) (s float64, ofKernel bool) {
	f := make([][]byte, 0, 15)
	for field := range bytes.FieldsSeq(stat[bytes.LastIndexByte(stat, ')')+1:]) { // from the third on
		if f = append(f, field); len(f) == cap(f) {
			break
		}
	}
	if len(f) < 15 {
		return 0, false
	}
	const kernelThread = 0x200000 // PF_KTHREAD
	flags, _ := nextNumber(f[6])
	for _, ticks := range f[11:15] {
		n, _ := nextNumber(ticks)
		s += float64(n) / userHZ
	}
	return s, flags&kernelThread != 0
}

// now is the time, and what the cores have not done until then.
func now() (atS float64, all map[int]Core) {
	stat, _ := os.ReadFile("/proc/stat")
	var t unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_MONOTONIC, &t)
	all = cores(string(stat))
	for i, busy := range perCore(cgroupRoot) {
		if c, online := all[i]; online {
			c.BusyS = busy
			all[i] = c
		}
	}
	return float64(t.Nano()) / 1e9, all
}

// Busy is how many of these cores are busy on average, over a moment.
func Busy(among []int, over time.Duration) (busy float64) {
	from, before := now()
	time.Sleep(over)
	to, after := now()
	for _, i := range among {
		a, b := after[i], before[i]
		busy += min(1, max(0, busyBetween(b, a, to-from)/(to-from)))
	}
	return busy
}

// cores reads the lines "cpuN user nice system idle iowait irq softirq steal ..."
// of /proc/stat.
func cores(stat string) map[int]Core {
	all := map[int]Core{}
	for line := range strings.Lines(stat) {
		f := strings.Fields(line)
		if len(f) < 9 || !strings.HasPrefix(f[0], "cpu") {
			continue
		}
		n, err := strconv.Atoi(f[0][3:])
		if err != nil { // the sum of all
			continue
		}
		ticks := func(i int) float64 {
			v, _ := strconv.ParseUint(f[i], 10, 63)
			return float64(v)
		}
		c := Core{IdleS: (ticks(4) + ticks(5)) / userHZ, StealS: ticks(8) / userHZ}
		// A kernel that samples by the tick never finds itself in an interrupt.
		if ticks(6) > 0 {
			c.IRQS = (ticks(6) + ticks(7)) / userHZ
		}
		all[n] = c
	}
	return all
}

func throttledIn(stat string) float64 {
	for line := range strings.Lines(stat) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), " ")
		n, _ := strconv.ParseUint(value, 10, 63)
		switch name {
		case "throttled_time":
			return float64(n) / 1e9
		case "throttled_usec":
			return float64(n) / 1e6
		}
	}
	return 0
}
