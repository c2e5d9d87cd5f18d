package chart

import (
	"fmt"
	"math"
	"strings"

	"raftrig/sweep/ladder"
)

// FormatUS writes a time with its unit and three digits, which stay on one line:
// 537 µs, 1.40 ms.
func FormatUS(us float64) string {
	if !(us > 0) {
		return "-"
	}
	return inUnit("%#.3g", us)
}

// TickUS writes a round time: 500 µs, 1.5 ms.
func TickUS(us float64) string { return inUnit("%.3g", us) }

func inUnit(format string, us float64) string {
	unit := "µs"
	if us >= 999.5e3 {
		us, unit = us/1e6, "s"
	} else if us >= 999.5 {
		us, unit = us/1e3, "ms"
	}
	return strings.TrimSuffix(fmt.Sprintf(format, us), ".") + "\u00a0" + unit
}

// FormatRate writes requests per second: 92.5k.
func FormatRate(v float64) string { return ladder.FormatRate(int64(math.Round(v))) }
