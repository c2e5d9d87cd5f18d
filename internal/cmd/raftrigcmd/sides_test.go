package raftrigcmd

import (
	"testing"

	"raftrig/internal/option"
	"raftrig/rig"
)

// Under conditions, ab builds its sides in advance. A profile is not a version to fetch.
func TestProfilesAreNotBuilt(t *testing.T) {
	f := privateFleet{workspace: rig.Workspace{Root: t.TempDir()}, options: option.Set{}.With("A=stock", "B=tuned")}
	if err := f.buildSides(t.Context(), &rig.Product{Folder: f.workspace.Root}, rig.Streams{}); err != nil {
		t.Error(err)
	}
}
