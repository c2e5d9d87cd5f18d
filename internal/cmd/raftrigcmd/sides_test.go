package raftrigcmd

import (
	"testing"

	"raftrig/internal/option"
	"raftrig/rig"
)

// Under conditions, ab builds its sides in advance. A profile is not a version to fetch.
func TestProfilesAreNotBuilt(t *testing.T) {
	s := &session{ctx: t.Context(), Workspace: rig.Workspace{Root: t.TempDir()}, options: option.Set{}.With("A=stock", "B=tuned")}
	if err := s.buildSides(&rig.Product{Folder: s.Root}, rig.Streams{}); err != nil {
		t.Error(err)
	}
}
