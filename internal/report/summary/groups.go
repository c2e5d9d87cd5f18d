package summary

import (
	"fmt"

	"raftrig/internal/text/listing"
	"raftrig/record"
)

// groups describes the Raft groups of a cluster with several.
func groups(r *record.Run) string {
	text := fmt.Sprintf("%d Raft groups", r.Knobs.Groups)
	if r.Knobs.ActiveGroups > 0 {
		text += fmt.Sprintf(" (%d active)", r.Knobs.ActiveGroups)
	}
	if g := r.Groups; g != nil && g.Led != nil {
		text += " led " + listing.Join(g.Led, "/")
	}
	return text
}
