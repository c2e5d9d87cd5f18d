package option

import (
	"errors"
	"fmt"
	"slices"

	"raftrig/internal/catalog"
	"raftrig/internal/text/listing"
	"raftrig/internal/text/typed"
	"raftrig/loadgen"
)

// groupCounts is the type of RAFT_GROUPS: one number or, for compare, several.
var groupCounts = Type{"number", func(s string) (string, error) {
	counts, err := parseGroupCounts(s)
	return listing.Join(counts, ","), err
}}

func parseGroupCounts(text string) (counts []int, err error) {
	for _, word := range typed.List(text) {
		n, err := typed.Count(word)
		if err != nil || n < 1 || n > loadgen.MaxGroups {
			return nil, fmt.Errorf("expected 1 to %d, without a thousands separator", loadgen.MaxGroups)
		}
		if len(word) > 1 && word[0] == '0' { // as in 1,024
			return nil, errors.New("commas separate the counts: write 1024 for 1,024")
		}
		counts = append(counts, int(n))
	}
	if counts == nil {
		return nil, fmt.Errorf("expected 1 to %d", loadgen.MaxGroups)
	}
	slices.Sort(counts)
	return slices.Compact(counts), nil
}

// GroupCounts returns the values of RAFT_GROUPS in ascending order, and at least one.
func GroupCounts(s Set) []int {
	if counts, _ := parseGroupCounts(s.Text(RAFT_GROUPS)); counts != nil { // Check reports an error
		return counts
	}
	return []int{1}
}

// ComparesGroups reports whether compare measures how costs grow with the number of groups.
func ComparesGroups(s Set) bool { return slices.Max(GroupCounts(s)) > 1 && !s.Has(RATES) }

// checkGroupCounts refuses several counts for a command that takes one.
func checkGroupCounts(s Set) error {
	if len(GroupCounts(s)) > 1 && (s.Command() != "compare" || s.Has(RATES)) {
		return fmt.Errorf("%s: only compare without RATES takes several counts: give one, without a thousands separator", s.Get(RAFT_GROUPS).Var)
	}
	return nil
}

// groupsRequirement is that a node can host the groups.
var groupsRequirement = &Requirement{
	Impossible: func(c catalog.Capabilities, value string) bool {
		counts, _ := parseGroupCounts(value) // the option's type has checked it
		return c.MaxGroups <= 1 && slices.Min(counts) > 1
	},
	Unmet: func(c catalog.Capabilities, value string, _ Set) string {
		counts, _ := parseGroupCounts(value)
		switch {
		case c.MaxGroups <= 1 && c.BuiltIn:
			return "it runs one Raft group per node: omit RAFT_GROUPS, or see docs/groups.md for the products that run more"
		case c.MaxGroups <= 1:
			return "its Makefile does not declare MAX_GROUPS: omit RAFT_GROUPS, or see docs/groups.md"
		case slices.Max(counts) > c.MaxGroups:
			return fmt.Sprintf("it runs at most %d Raft groups per node: lower RAFT_GROUPS", c.MaxGroups)
		}
		return ""
	},
}

var groupsRefusals = []Refusal{
	{Existing: true, Why: "an existing cluster is measured with one group: omit RAFT_GROUPS"},
	{
		// These depend on a single leader, or change the members.
		Commands: with(ofPublished, "operations", "reproduce", "stall", "calibrate", "power", "transfer-leader"),
		Why:      "COMMAND measures one group: omit RAFT_GROUPS, or use compare or faults",
	},
}
