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

// formatThroughMake returns the streams and the further options for a target that is left to the
// Makefile. FORMAT=json is meant for the user's command, not for those that a plan runs for it.
func formatThroughMake(s Streams, options option.Set, target string) (Streams, []string) {
	format := typedOptions(options).Text(option.FORMAT)
	switch {
	case !option.HasResult(target):
	case s.Result != nil && target == "timeline" && format == "csv":
		return s.ToResult(), []string{option.FORMAT.Is("csv")}
	case s.Result != nil:
		return s.ToResult(), []string{option.FORMAT.Is("json")}
	case format == "json" && option.ComparisonNamed(target) == nil:
		return s, []string{option.FORMAT.Is("")}
	}
	return s, nil
}
