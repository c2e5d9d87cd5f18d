package record

import (
	"fmt"
	"slices"

	"raftrig/internal/text/listing"
)

// HostShare is where the CPU time of one host went. The shares are of all the time
// of the Cores that the run might use there, 0 to 1.
type HostShare struct {
	// Members of the run that are there: nodes by number, 0 for the client, and -2, -3 and
	// so on for further ones.
	Members []int `json:"members"`
	Cores   int   `json:"cores"` // 0: Run, Kernel, Others and Idle are unknown
	// SpanS is the time between the two readings, by the host's own clock.
	SpanS float64 `json:"span_s"`
	// MissedS is the time of the measured window before the first reading, or all of it if a reading
	// failed. OverrunS is the time from the window's end to the second reading.
	MissedS  float64 `json:"missed_s,omitempty"`
	OverrunS float64 `json:"overrun_s,omitempty"`
	// Run is the share of the client and the servers, Kernel that of its own threads
	// and, where it measures them, interrupts, which work for whoever writes and sends.
	// Others is that of whatever else ran. Stolen was taken by the hypervisor.
	Run    float64 `json:"run"`
	Kernel float64 `json:"kernel"`
	Others float64 `json:"others"`
	Stolen float64 `json:"stolen"`
	Idle   float64 `json:"idle"`
	// Throttled is what CPU quotas kept the run from; it may be idle or others' time.
	Throttled float64 `json:"throttled"`
	// NetworkThrottled is the share of the host's packets that EC2 queued or dropped because
	// the instance exceeded a network allowance.
	NetworkThrottled float64 `json:"network_throttled,omitempty"`
	// NetworkBitsPerS is the traffic of the host's EC2 network interfaces, in the busier direction.
	NetworkBitsPerS float64 `json:"network_bits_per_s,omitempty"`
	// BaselineBitsPerS is the bandwidth that its EC2 instance type sustains without burst credits.
	// It is 0 for a host that is not known to have such a limit.
	BaselineBitsPerS float64 `json:"baseline_bits_per_s,omitempty"`
	// Blind says that a server there is not known by its process, and that Others
	// has its share.
	Blind bool `json:"blind,omitempty"`
	// Accounting is the source of the host's busy time: ByCgroups, ByProcesses or ByIdleTime.
	// It is empty in older records, whose shares may not add up to 1.
	Accounting string `json:"accounting,omitempty"`
	// Bursts is nil if there were none or they were not sampled.
	Bursts *Bursts `json:"bursts,omitempty"`
	// Restrictions lists the nodes that could not use the whole host.
	Restrictions []CPURestriction `json:"restrictions,omitempty"`
}

// Values of HostShare.Accounting. The first two are exact. ByIdleTime is the complement of
// the idle time in /proc/stat, which the kernel may sample by its timer tick.
const (
	ByCgroups   = "cgroups"
	ByProcesses = "processes"
	ByIdleTime  = "idle-time"
)

// Bursts are the periods, at a resolution of 100 ms, in which other processes used at least
// a quarter of a host's CPU.
type Bursts struct {
	Count int `json:"count"`
	// S is their total duration, and CPUS the CPU time that other processes used in them.
	S    float64 `json:"s"`
	CPUS float64 `json:"cpu_s"`
	// Peak is the largest share of the cores that they used in one sample.
	Peak float64 `json:"peak"`
}

// CPURestriction is what limits the CPU time of one node. Zero values are no limit.
type CPURestriction struct {
	Node int `json:"node"`
	// Cores of the host's OfCores are in its affinity mask or cpuset.
	Cores   int `json:"cores,omitempty"`
	OfCores int `json:"of_cores,omitempty"`
	// QuotaCores is the tightest quota of its cgroups, whether or not it was reached.
	QuotaCores float64 `json:"quota_cores,omitempty"`
	Nice       int     `json:"nice,omitempty"`
}

// HasClient reports whether a client ran there, which then has set the host's idle policy.
func (h HostShare) HasClient() bool {
	return slices.ContainsFunc(h.Members, func(m int) bool { return m <= 0 })
}

// Title names the host by who is there: "client, node 1, node 2".
func (h HostShare) Title() string {
	return listing.JoinFunc(h.Members, ", ", func(m int) string {
		switch {
		case m < 0:
			return fmt.Sprintf("client %d", -m)
		case m == 0:
			return "client"
		}
		return fmt.Sprintf("node %d", m)
	})
}

// Environment is a host, as the run began.
type Environment struct {
	Hostname string `json:"hostname"`
	OS       string `json:"os"`
	Kernel   string `json:"kernel"`
	// KernelCmdline is what the kernel was booted with that decides figures.
	KernelCmdline string `json:"kernel_cmdline"`
	// Tuned are the sizes of socket buffers and the like, and what the boot of a
	// fleet's host has set.
	Tuned          map[string]string `json:"tuned,omitempty"`
	Virtualization string            `json:"virtualization,omitempty"`
	CPU            string            `json:"cpu"`
	Cores          int               `json:"cores"`
	CoresAllowed   int               `json:"cores_allowed"`
	ClockSource    string            `json:"clock_source"`
	Governor       string            `json:"governor"`
	MemoryBytes    int64             `json:"memory_bytes"`
	LoadAverage    float64           `json:"load_average"`
	GoVersion      string            `json:"go_version"`
	GOMAXPROCS     int               `json:"gomaxprocs"`
	// Commit of raftrig, with "-dirty" when the tree had changes outside figures/ and Markdown files.
	Commit string `json:"commit"`
}
