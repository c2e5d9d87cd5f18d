package option

import (
	"errors"
	"fmt"
	"slices"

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

// CheckGroups refuses several counts for a command that takes one, and groups where they cannot apply.
func CheckGroups(s Set) error {
	switch counts, command := GroupCounts(s), s.Command(); {
	case len(counts) > 1 && (command != "compare" || s.Has(RATES)):
		return fmt.Errorf("%s: only compare without RATES takes several counts: give one, without a thousands separator", s.Get(RAFT_GROUPS).Var)
	case slices.Max(counts) == 1:
	case s.Has(ENDPOINTS):
		return errors.New("RAFT_GROUPS: an existing cluster is measured with one group: omit RAFT_GROUPS")
	case slices.Contains(oneGroupOnly, command):
		return fmt.Errorf("RAFT_GROUPS: %s measures one group: omit RAFT_GROUPS, or use compare or faults", command)
	}
	return nil
}

// oneGroupOnly are the commands that depend on a single leader, or change the members.
var oneGroupOnly = []string{"operations", "reproduce", "figures", "predict", "recheck", "stall", "calibrate", "power", "transfer-leader"}
