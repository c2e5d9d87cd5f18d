package study

import (
	"strings"

	"raftrig/internal/option"
	"raftrig/record"
)

// Options returns the subject's options from all sources, as its command reads them.
func (s *Subject) Options() option.Set { return s.Executor.Options().For(s.command).With(s.Knobs...) }

// Chosen returns the user's value of an option for which a strategy has a default of its own, or "".
func Chosen(s *Subject, k option.Key) string {
	v := s.Options().Get(k)
	if v.Err != nil && v.Origin.Source != option.CommandLine { // the environment has the name for something else
		return ""
	}
	return v.Value
}

// ChosenForRestarts returns the user's DURABLE for runs that restart nodes, or "". These require a
// log, so memory counts only on the command line: elsewhere it is meant for other commands.
func ChosenForRestarts(s *Subject) string {
	if durable := Chosen(s, option.DURABLE); durable != record.Memory || s.Options().Given(option.DURABLE) {
		return durable
	}
	return ""
}

// Workload returns the product's WORKLOAD, or "".
func Workload(options option.Set) string {
	if !options.Applies(option.WORKLOAD) {
		return ""
	}
	return strings.ToLower(strings.TrimSpace(options.Text(option.WORKLOAD)))
}
