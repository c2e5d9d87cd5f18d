package diagnosis

import (
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"raftrig/internal/analysis/diagnosis/evidence"
	"raftrig/internal/text/listing"
)

// Duration formats seconds as a Change does.
func Duration(s float64) string { return duration(s) }

func duration(s float64) string { return scaled(1e6*s, "us", "ms", "s") }
func size(bytes float64) string { return scaled(bytes, "B", "kB", "MB", "GB") }

// percent formats a part of a whole. A counter that grows only when an operation ends, or is read
// a little after its clock, can exceed the time between its readings.
func percent(share float64) string { return fmt.Sprintf("%.0f%%", 100*min(1, share)) }

// scaled prints three digits, in units that are a thousand apart.
func scaled(x float64, units ...string) string {
	for ; x >= 999.5; x, units = x/1000, units[1:] {
		if len(units) == 1 {
			return fmt.Sprintf("%.0f %s", x, units[0])
		}
	}
	return fmt.Sprintf("%.3g %s", x, units[0])
}

func named(nodes []int) string {
	switch {
	case len(nodes) != 1:
		return "nodes " + listing.Join(nodes, ", ")
	case nodes[0] == 0:
		return "the client"
	}
	return "node " + strconv.Itoa(nodes[0])
}

// byNode lists the times that are known.
func byNode(nodes []int, time func(int) float64) string {
	var parts []string
	for _, n := range nodes {
		if t := time(n); t > 0 {
			parts = append(parts, fmt.Sprintf("%s (node %d)", duration(t), n))
		}
	}
	return strings.Join(parts, ", ")
}

// age formats a long time in the largest unit of which it has two.
func age(s float64) string {
	const day = 24 * time.Hour
	for _, u := range []struct {
		name string
		unit time.Duration
	}{{"days", day}, {"h", time.Hour}, {"min", time.Minute}} {
		if s >= 2*u.unit.Seconds() {
			return fmt.Sprintf("%.0f %s", s/u.unit.Seconds(), u.name)
		}
	}
	return fmt.Sprintf("%.0f s", s)
}

// grouped writes a whole number with commas.
func grouped(x float64) string {
	text := strconv.FormatFloat(math.Abs(x), 'f', 0, 64)
	for i := len(text) - 3; i > 0; i -= 3 {
		text = text[:i] + "," + text[i:]
	}
	return text
}

func counted(n float64, noun string) string { return grouped(n) + " " + noun + textIf(n != 1, "s") }

func roundCount(x float64) string {
	if x < 10 {
		return fmt.Sprintf("%.2g", x)
	}
	return fmt.Sprintf("%.0f", x)
}

func coreCount(x float64) string { return fmt.Sprintf("%.2f cores", x) }
func fineShare(x float64) string { return roundCount(100*x) + "%" }

// megabits converts bytes per second to Mbit/s.
func megabits(bytesPerSecond float64) float64 { return 8 * bytesPerSecond / 1e6 }

func textIf(holds bool, format string, args ...any) string {
	if !holds {
		return ""
	}
	return fmt.Sprintf(format, args...)
}

// timesOf says when a state held, given its intervals in order. A gap separates two occurrences.
func timesOf(intervals []evidence.Period) string {
	first, count := intervals[0], 1
	for i, p := range intervals[1:] {
		if p.From > intervals[i].To {
			count++
		} else if count == 1 {
			first.To = p.To
		}
	}
	text := fmt.Sprintf("from about %.0f s to %.0f s", first.From, first.To)
	if count > 1 {
		text += fmt.Sprintf(" (the first of %d times until %.0f s)", count, intervals[len(intervals)-1].To)
	}
	return text
}
