package ladder

import "strings"

// cold is Row.JIT of a run whose servers were cold.
const cold = "cold"

// Cold reports that the row is of servers whose JIT compilation had not settled. A row
// from an older file shows that only if the optimizing compiler was off.
func (r Row) Cold() bool {
	const level = "-XX:TieredStopAtLevel="
	options := r.Settings["server.jvm"] + r.Settings["server.java-opts"]
	last := strings.LastIndex(options, level)
	return strings.EqualFold(r.JIT, cold) || last >= 0 && !strings.HasPrefix(options[last:], level+"4")
}
