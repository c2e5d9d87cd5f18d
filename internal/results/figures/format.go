package figures

import "strconv"

// ModerateRate is the load, in requests per second, at which latencies are compared and published.
// Every product sustains it on two cores.
const ModerateRate = 2000

// Digits formats three significant digits, or a dash for 0.
func Digits(v float64) string {
	switch {
	case v == 0:
		return "-"
	case v >= 100:
		return strconv.FormatFloat(v, 'f', 0, 64)
	}
	return strconv.FormatFloat(v, 'g', 3, 64)
}

// Milliseconds formats a latency as the tables do, without its unit.
func Milliseconds(us float64) string { return Digits(us / 1e3) }

// Rate formats a throughput as the tables do, without its unit.
func Rate(perS float64) string {
	if perS >= 1000 {
		return Digits(perS/1e3) + "k"
	}
	return strconv.FormatFloat(perS, 'f', 0, 64)
}
