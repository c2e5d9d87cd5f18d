package ladder

import "strings"

// validCold is the Verdict of a VALID run whose servers were cold.
const validCold = "VALID cold"

// Cold reports that the row is of servers whose JIT compilation had not settled. An INVALID
// row, or one from an older file, shows that only if the optimizing compiler was off.
func (r Row) Cold() bool {
	const level = "-XX:TieredStopAtLevel="
	options := r.Settings["server.jvm"] + r.Settings["server.java-opts"]
	last := strings.LastIndex(options, level)
	return r.Verdict == validCold || last >= 0 && !strings.HasPrefix(options[last:], level+"4")
}
