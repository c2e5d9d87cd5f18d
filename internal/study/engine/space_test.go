package engine

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"raftrig/internal/fleet/control"
	"raftrig/internal/fleet/control/controltest"
	"raftrig/internal/run/clienterror"
	"raftrig/record"
)

// A run for which /dev/shm has no room is made on a restarted cluster, and only tried once more.
func TestRestartForSpace(t *testing.T) {
	defer func(open func(control.Target) control.Controller) { control.Open = open }(control.Open)
	controltest.UseScript()
	const refusal = `echo '{"error_code":"no-space"}'; echo it is full`
	for restart, frees := range map[string]bool{"touch p/restarted": true, ":": false} {
		e := makefile(t, "status:\n\t@echo '[{\"Node\":1,\"Leads\":true,\"Leader\":1}]'\n"+
			"client:\n\t@[ -e restarted ] || { "+refusal+"; exit 1; } >&2\n"+
			"\t@cp "+absolute(t, "../../../record/testdata/run.json")+" ../run.json; echo '{\"record\":\"run.json\"}' >&2\n")
		e.Out = e.Root
		if err := os.Mkdir(filepath.Join(e.Root, "bin"), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(e.Root, "bin/fleet"), []byte("#!/bin/sh\necho \"$*\" >>calls; "+restart+"\n"), 0o755); err != nil {
			t.Fatal(err)
		}
		r, err := e.oneWithSpace(t.Context(), &Point{})
		if frees && (err != nil || r.Run == nil) || !frees && !errors.Is(err, clienterror.ErrNoSpace) {
			t.Errorf("restart frees space: %v: %v", frees, err)
		}
		if calls, _ := os.ReadFile(filepath.Join(e.Root, "calls")); string(calls) != "restart -product p\n" {
			t.Errorf("calls of fleet: %q", calls)
		}
	}
}

// A run that was stopped for lack of space is no measurement, and is treated like a refusal.
func TestRunStoppedForSpace(t *testing.T) {
	e := makefile(t, "status:\n\t@echo '[{\"Node\":1,\"Leads\":true,\"Leader\":1}]'\n"+
		"client:\n\t@echo '{\"record\":\"run.json\"}' >&2; exit 1\n")
	e.Out = e.Root
	run, err := record.Read("../../../record/testdata/run.json")
	if err != nil {
		t.Fatal(err)
	}
	run.Rig.Interrupted, run.Rig.Fault = true, clienterror.ErrNoSpace.Error()+" on the host of node 1"
	var text bytes.Buffer
	if err := errors.Join(record.Print(&text, run), os.WriteFile(filepath.Join(e.Root, "run.json"), text.Bytes(), 0o644)); err != nil {
		t.Fatal(err)
	}
	if _, err := e.one(t.Context(), &Point{}); !errors.Is(err, clienterror.ErrNoSpace) {
		t.Error(err)
	}
}
