package figures

import "raftrig/internal/results/table"

// The loads at which latencies are compared, in requests per second.
const (
	// ModerateRate is sustained by every product on two cores, but can saturate slow ones.
	ModerateRate = 2000
	// LightRate leaves such a host idle time, so the latencies that recheck tests are published at it.
	LightRate = ModerateRate / 10
)

// Digits formats three significant digits, or a dash for 0.
func Digits(v float64) string { return table.Format{Notation: table.ThreeDigits}.Number(v) }

// Milliseconds formats a latency as the tables do, without its unit.
func Milliseconds(us float64) string { return table.Milliseconds.Number(us) }

// Rate formats a throughput as the tables do, without its unit.
func Rate(perS float64) string { return table.Format{Notation: table.Rate}.Number(perS) }
