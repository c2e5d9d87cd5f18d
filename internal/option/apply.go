package option

import (
	"fmt"
	"slices"
	"time"

	"raftrig/internal/catalog"
	"raftrig/internal/text/typed"
	"raftrig/record"
)

// applyCost is the type of APPLY.
var applyCost = Type{"duration", func(s string) (string, error) {
	d, err := typed.Duration(s)
	if err != nil || d < 0 || d > record.MaxApply || d%time.Microsecond != 0 {
		return "", fmt.Errorf("expected whole microseconds up to %v, such as 50us or 1ms", record.MaxApply)
	}
	return record.ApplyText(d), nil
}}

// applyRequirement is that the servers do the work of APPLY with the selected front end.
var applyRequirement = &Requirement{
	Impossible: func(c catalog.Capabilities, _ string) bool { return c.ApplyFrontends == nil },
	Unmet: func(c catalog.Capabilities, _ string, _ Set) string {
		switch {
		case slices.Contains(c.ApplyFrontends, c.Frontend):
			return ""
		case c.ApplyFrontends != nil:
			return fmt.Sprintf("APPLY requires its %s front end: omit APPLY, or use FRONTEND=%[1]s", c.ApplyFrontends[0])
		case c.BuiltIn:
			return "it has its own state machine: omit APPLY, or see docs/apply.md for the products that take it"
		}
		return "its Makefile does not declare APPLY_FRONTENDS: omit APPLY, or see docs/apply.md"
	},
}

var applyRefusals = []Refusal{
	{Existing: true, Why: "an existing cluster has its own state machine: omit APPLY"},
	{Commands: with(ofPublished, "reproduce"), Why: "COMMAND is about the published figures, which have no cost per write: omit APPLY, or use compare"},
}

// RateForApply lowers a default rate until APPLY takes at most a fifth of a node's time. Nodes that share
// a host then still have CPU to spare, and one that was down catches up soon.
func RateForApply(s Set, usual int64) int64 {
	if apply := s.Duration(APPLY, 0); apply > 0 {
		return min(usual, max(1, int64(time.Second/5/apply)))
	}
	return usual
}
