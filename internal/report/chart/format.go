package chart

import "raftrig/internal/results/table"

// FormatUS writes a time with its unit and three digits, which stay on one line:
// 537 µs, 1.40 ms.
func FormatUS(us float64) string { return table.Format{Notation: table.PageLatency}.Number(us) }

// TickUS writes a round time: 500 µs, 1.5 ms.
func TickUS(us float64) string { return table.Format{Notation: table.AxisLatency}.Number(us) }

// FormatRate writes requests per second: 92.5k.
func FormatRate(v float64) string { return table.Format{Notation: table.ExactRate}.Number(v) }
