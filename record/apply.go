package record

import (
	"strconv"
	"time"
)

// ApplyUS is the name of the server setting that APPLY selects: the microseconds of CPU time that
// the state machine spends on each write. A server without that cost does not report it.
const ApplyUS = "apply-us"

// MaxApply bounds APPLY.
const MaxApply = time.Second

const applyName = "server." + ApplyUS

// ApplyCost is the work that a node has done for APPLY, by its threads' CPU clocks.
type ApplyCost struct {
	Writes uint64  `json:"writes"`
	CPUS   float64 `json:"cpu_s"`
}

// ApplyOf returns the APPLY of a node's settings, or 0.
func ApplyOf(settings map[string]string) time.Duration {
	us, _ := strconv.ParseUint(settings[ApplyUS], 10, 32)
	return time.Duration(us) * time.Microsecond
}

// ApplyText formats a value of APPLY in whole milliseconds or microseconds, which make can convert.
func ApplyText(d time.Duration) string {
	switch {
	case d == 0:
		return "0"
	case d%time.Millisecond == 0:
		return strconv.FormatInt(d.Milliseconds(), 10) + "ms"
	}
	return strconv.FormatInt(d.Microseconds(), 10) + "us"
}

// Apply returns the APPLY that the nodes ran with, or 0.
func (c Cluster) Apply() (d time.Duration) {
	for _, n := range c.Nodes {
		d = max(d, ApplyOf(n.Settings))
	}
	return d
}

// MeasuredApplyUS is the CPU time that APPLY took per write and node in the measured window, or 0 if unknown.
func (c Cluster) MeasuredApplyUS() float64 {
	var sum ApplyCost
	for _, n := range c.Nodes {
		sum.Writes, sum.CPUS = sum.Writes+n.Apply.Writes, sum.CPUS+n.Apply.CPUS
	}
	return 1e6 * sum.CPUS / float64(max(1, sum.Writes))
}
