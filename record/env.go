package record

import (
	"io/fs"
	"iter"
	"maps"
	"os"
	"path"
	"runtime"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"

	"raftrig/internal/text/lazyre"
)

// Commit is the commit that raftrig was built from. A build sets it by
// -ldflags "-X raftrig/record.Commit=..."; without, the commit that the Go
// command stamped into the program counts.
var Commit string

const unknown = "unknown"

// HostEnvironment describes this host. It never fails: what cannot be read is
// "unknown", or 0 where it is a number. LoadAverage is of the last minute, so
// call it before the run makes load of its own.
func HostEnvironment() Environment {
	e := readEnvironment(os.DirFS("/"))
	// The affinity at the program's start: by now lanes may be pinned.
	e.CoresAllowed = runtime.NumCPU()
	e.GOMAXPROCS = runtime.GOMAXPROCS(0)
	e.GoVersion = runtime.Version() + " " + runtime.GOOS + "/" + runtime.GOARCH
	e.Commit = Commit
	if e.Commit == "" {
		info, _ := debug.ReadBuildInfo()
		e.Commit = commitOf(info)
	}
	return e
}

// readEnvironment reads what the kernel and the distribution say under root.
func readEnvironment(root fs.FS) Environment {
	text := func(name string) string {
		data, err := fs.ReadFile(root, name)
		if s := strings.TrimSpace(strings.Trim(string(data), "\x00")); err == nil && s != "" {
			return s
		}
		return unknown
	}
	cpuinfo := text("proc/cpuinfo")
	e := Environment{
		Hostname:       text("proc/sys/kernel/hostname"),
		OS:             osName(text("etc/os-release")),
		Kernel:         text("proc/sys/kernel/osrelease"),
		KernelCmdline:  bootParameters(text("proc/cmdline")),
		Tuned:          tuned(root),
		CPU:            cpuModel(cpuinfo),
		Cores:          cpuCount(cpuinfo),
		ClockSource:    text("sys/devices/system/clocksource/clocksource0/current_clocksource"),
		MemoryBytes:    memoryBytes(text("proc/meminfo")),
		LoadAverage:    loadAverage(text("proc/loadavg")),
		Virtualization: virtualization(cpuinfo, text("sys/hypervisor/type"), text("sys/class/dmi/id/sys_vendor"), text("sys/class/dmi/id/product_name")),
	}
	e.Governor = governor(root, text)
	return e
}

// bootParameterRE matches the parameters of the kernel that decide how fast and
// how evenly it runs. A record goes to others, and the rest of the line names
// disks and may hold secrets.
var bootParameterRE = lazyre.New(`^(amd_pstate|cgroup_disable|clocksource|cpufreq\.\w+|cpuidle\.\w+|` +
	`default_hugepagesz|hugepages|hugepagesz|idle|intel_idle\.\w+|intel_pstate|irqaffinity|isolcpus|kpti|maxcpus|mitigations|` +
	`nmi_watchdog|no_timer_check|nohz|nohz_full|nopti|nosmt|nospectre_v[12]|nowatchdog|nr_cpus|numa_balancing|preempt|` +
	`processor\.\w+|psi|pti|rcu_nocbs|rcu_nocb_poll|retbleed|skew_tick|spec_store_bypass_disable|spectre_v2|srbds|` +
	`threadirqs|transparent_hugepage|tsc)(=[\w,.:+-]*)?$`)

func bootParameters(cmdline string) string {
	return strings.Join(slices.DeleteFunc(strings.Fields(cmdline), func(p string) bool { return !bootParameterRE.MatchString(p) }), " ")
}

// bootNotes is where deploy/boot.sh writes what it has set, NAME=VALUE a line.
const bootNotes = "run/raftrig-boot"

func tuned(root fs.FS) map[string]string {
	notes, _ := fs.ReadFile(root, bootNotes)
	values := maps.Collect(fields(string(notes), "="))
	for _, name := range []string{"core/rmem_max", "core/wmem_max", "core/busy_read", "core/busy_poll", "ipv4/tcp_congestion_control"} {
		if text, err := fs.ReadFile(root, "proc/sys/net/"+name); err == nil {
			values[path.Base(name)] = strings.TrimSpace(string(text))
		}
	}
	return values
}

// Virtual says whether the host is known to be a virtual machine.
func (e Environment) Virtual() bool {
	return e.Virtualization != "" && e.Virtualization != "none" && e.Virtualization != unknown
}

// facts of a host that decide figures.
func (e Environment) facts() map[string]string {
	values := map[string]string{
		"cpu": e.CPU, "machine": e.Virtualization, "kernel": e.Kernel, "governor": e.Governor, "clock": e.ClockSource,
		"boot": bootParameters(e.KernelCmdline),
	}
	if e.Cores > 0 {
		values["cores"] = strconv.Itoa(e.Cores)
	}
	if e.CoresAllowed != e.Cores {
		values["cores_allowed"] = strconv.Itoa(e.CoresAllowed)
	}
	maps.Copy(values, e.Tuned)
	return values
}

// fields yields the "key<separator>value" lines of a file under /proc or /etc.
func fields(text, separator string) iter.Seq2[string, string] {
	return func(yield func(key, value string) bool) {
		for line := range strings.Lines(text) {
			key, value, found := strings.Cut(line, separator)
			if found && !yield(strings.TrimSpace(key), strings.TrimSpace(value)) {
				return
			}
		}
	}
}

func field(text, separator, key string) string {
	for k, v := range fields(text, separator) {
		if k == key && v != "" {
			return v
		}
	}
	return unknown
}

func osName(osRelease string) string {
	return strings.Trim(field(osRelease, "=", "PRETTY_NAME"), `"'`)
}

// cpuModel is the model's name or, on arm64, which has none, the numbers of
// its implementer and part.
func cpuModel(cpuinfo string) string {
	if model := field(cpuinfo, ":", "model name"); model != unknown {
		return model
	}
	implementer, part := field(cpuinfo, ":", "CPU implementer"), field(cpuinfo, ":", "CPU part")
	if implementer == unknown || part == unknown {
		return unknown
	}
	return "implementer " + implementer + " part " + part
}

func cpuCount(cpuinfo string) int {
	n := 0
	for key := range fields(cpuinfo, ":") {
		if key == "processor" {
			n++
		}
	}
	return n
}

// governor is the frequency governor of all cores, "none" where the kernel does
// not scale frequencies, as in most virtual machines.
func governor(root fs.FS, text func(string) string) string {
	const cpus = "sys/devices/system/cpu"
	if _, err := fs.Stat(root, cpus); err != nil {
		return unknown
	}
	names, _ := fs.Glob(root, path.Join(cpus, "cpu[0-9]*/cpufreq/scaling_governor"))
	var all []string
	for _, name := range names {
		all = append(all, text(name))
	}
	if len(all) == 0 {
		return "none"
	}
	slices.Sort(all)
	return strings.Join(slices.Compact(all), ",")
}

func memoryBytes(meminfo string) int64 {
	kib, _ := strconv.ParseInt(strings.TrimSuffix(field(meminfo, ":", "MemTotal"), " kB"), 10, 64)
	return kib << 10
}

func loadAverage(loadavg string) float64 {
	first, _, _ := strings.Cut(loadavg, " ")
	load, err := strconv.ParseFloat(first, 64)
	if err != nil || !(load >= 0 && load < 1e9) {
		return 0
	}
	return load
}

// virtualization names the virtual machine, "none" on a bare x86 host. Other
// architectures do not tell by a flag; there it is what the firmware calls the
// machine.
func virtualization(cpuinfo, hypervisor, vendor, product string) string {
	var names []string
	for _, s := range []string{vendor, product, hypervisor} {
		if s != unknown && !slices.Contains(names, s) {
			names = append(names, s)
		}
	}
	machine := strings.Join(names, " ")
	flags := field(cpuinfo, ":", "flags")
	switch {
	case flags != unknown && !slices.Contains(strings.Fields(flags), "hypervisor") && hypervisor == unknown:
		return "none"
	case machine != "":
		return machine
	case flags != unknown:
		return "hypervisor"
	}
	return unknown
}

func commitOf(info *debug.BuildInfo) string {
	commit, dirty := unknown, ""
	if info == nil {
		return commit
	}
	for _, s := range info.Settings {
		switch {
		case s.Key == "vcs.revision" && s.Value != "":
			commit = s.Value[:min(12, len(s.Value))]
		case s.Key == "vcs.modified" && s.Value == "true":
			dirty = "-dirty"
		}
	}
	if commit == unknown {
		return commit
	}
	return commit + dirty
}
