package rig

import "raftrig/internal/option"

// resultFlag makes a product's client print its result as JSON, and nothing else, on the
// standard output.
const resultFlag = "-json-result"

// ToResult returns the streams for the program that prints the command's result.
func (s Streams) ToResult() Streams {
	if s.Result != nil {
		s.Stdout, s.Result = s.Result, nil
	}
	return s
}

// IfJSON returns the flags if the result is wanted as JSON, and otherwise nothing.
func (s Streams) IfJSON(flags ...string) []string {
	if s.Result == nil {
		return nil
	}
	return flags
}

// resultFormat is the format in which a command writes to Streams.Result.
func (c *call) resultFormat(command string) string {
	if command == "timeline" && c.line().Text(option.FORMAT) == "csv" {
		return "csv"
	}
	return "json"
}

// answer is query for a verb that prints the command's result.
func (c *call) answer(verb string, args ...string) error {
	return c.query(verb, append(args, c.IfJSON(resultFlag)...)...)
}

// formatThroughMake returns the streams and the further options for a target that is left to the
// Makefile. FORMAT=json is meant for the user's command, not for those that a plan runs for it.
func (c *call) formatThroughMake(target string) (Streams, []string) {
	switch format := c.line().Text(option.FORMAT); {
	case !option.HasResult(target):
	case c.Result != nil:
		return c.ToResult(), []string{option.FORMAT.Is(c.resultFormat(target))}
	case format == "json" && option.ComparisonNamed(target) == nil:
		return c.Streams, []string{"FORMAT="}
	}
	return c.Streams, nil
}
