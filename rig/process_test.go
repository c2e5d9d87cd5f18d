package rig

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"raftrig/internal/testkit/short"
)

// The command line reports the context's error as "interrupted", and make's status not at all.
func TestInterruptedBuild(t *testing.T) {
	short.Skip(t, "runs make")
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "Makefile"), []byte("programs:\n\t@echo begun; exec sleep 60\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	streams := Streams{Stdout: &Lines{Line: func(string) { interrupt() }}}
	if err := (Workspace{Root: dir, Home: dir}).Build(ctx, streams, "slow"); !errors.Is(err, context.Canceled) {
		t.Error(err)
	}
}
