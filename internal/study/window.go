package study

import "raftrig/internal/option"

// WindowOption names the option that lengthens the command's runs, for its advice. compare with RATES
// takes either MEASURE or WINDOW, and refuses both together.
func (c *Command) WindowOption() string {
	if c.Options.Command() == "compare" && !c.Options.Has(option.MEASURE) {
		return option.WINDOW.String()
	}
	return option.MEASURE.String()
}
