package option

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"raftrig/internal/catalog"
	"raftrig/loadgen"
	"raftrig/record"
)

// nonVotersRequirement is that the cluster can add members that do not vote.
var nonVotersRequirement = &Requirement{Unmet: func(c catalog.Capabilities, _ string, _ Set) string {
	if c.NonVoters() {
		return ""
	}
	return "it has no non-voting members: omit NON_VOTERS"
}}

// readFromRequirement is that followers serve reads at the selected consistency.
var readFromRequirement = &Requirement{Unmet: func(c catalog.Capabilities, value string, others Set) string {
	from := strings.ToLower(value)
	level := strings.ToLower(cmp.Or(others.Text(CONSISTENCY), c.DefaultReads, loadgen.Linearizable.String()))
	switch {
	case from != loadgen.FromNearest.String() && from != loadgen.FromAll.String(), slices.Contains(c.FollowerReads, level):
		return ""
	case c.FollowerReads != nil:
		return fmt.Sprintf("its followers serve no %s reads: omit READ_FROM, or use CONSISTENCY=%s", level, c.FollowerReads[0])
	case c.Library && c.Frontend != record.Common:
		return "its own protocol reads only from the leader: omit READ_FROM, or use FRONTEND=common"
	}
	return "its followers serve no reads: omit READ_FROM"
}}
