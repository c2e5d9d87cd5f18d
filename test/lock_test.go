package test

import (
	"errors"
	"strings"
	"testing"

	"raftrig/internal/fault/power"
	"raftrig/internal/host/hostlock"
	"raftrig/rig"
)

// While another run has the host, a wrong command gets its own refusal, and any other one is told who has it.
func TestRefusalsPrecedeTheWaitForTheHost(t *testing.T) {
	f := newEmptyFleet(t, 1, false)
	f.write("file", "", 0o644)
	unlock, err := hostlock.Take(t.Context(), hostlock.Request{Dir: f.dir, Command: "raftrig other"})
	if err != nil {
		t.Fatal(err)
	}
	defer unlock()
	const busy = `LOCK_TIMEOUT=0s: this host is busy with another run \(pid \d+, raftrig other, since 20`
	type line struct {
		args   string
		status int
		want   string
	}
	lines := []line{
		{"client", 1, busy},
		{"client LOCK_TIMEOUT=10ms", 1, "waiting for another run on this host .*raftrig other\nLOCK_TIMEOUT=10ms: this host is busy"},
		{"client LOCK_TIMEOUT=soon", 2, "LOCK_TIMEOUT=soon: "},
		{"client OUT=file", 2, "OUT=file: "},
		{"client LEADER=5", 2, "LEADER=5: "},
		{"up sweep stop RATES=100", 1, busy + ".* to resume"},
		{"up sweep stop RATES=100 SIZE=2M", 2, "SIZE="},
		{"faults FAULTS=random", 1, busy},
		{"faults FAULTS=random HISTORY=0", 2, "HISTORY=0: "},
		{"faults FAULTS=all HISTORY=0", 2, "HISTORY=0: "}, // which only its last part refuses
		{"faults FAULTS=explode", 2, "FAULTS: "},
		{"power ROUNDS=0", 2, "ROUNDS=0: "},
	}
	if power.Lacks() == "" {
		lines = append(lines, line{"power", 1, busy})
	}
	for _, l := range lines {
		args := strings.Fields("hashiraft " + l.args)
		if !strings.Contains(l.args, "LOCK_TIMEOUT") {
			args = append(args, "LOCK_TIMEOUT=0")
		}
		if out := f.raftrig(l.status, l.want, args...); l.status != 1 && strings.Contains(out, "is busy") {
			t.Errorf("%s: %s", l.args, out)
		}
	}

	for _, setting := range append(f.env, "MAKEFLAGS=", "MAKELEVEL=") {
		name, value, _ := strings.Cut(setting, "=")
		t.Setenv(name, value)
	}
	notices := ""
	cfg := rig.Config{Root: f.dir, Product: "hashiraft", Options: map[string]string{"LOCK_TIMEOUT": "10ms"}, Notice: func(line string) { notices += line }}
	if _, err := rig.Run(t.Context(), cfg); !errors.Is(err, hostlock.ErrBusy) || !strings.Contains(notices, "raftrig other") {
		t.Errorf("rig.Run: %v, after the notices %q", err, notices)
	}
	cfg.Options["OUT"] = "file"
	if _, err := rig.Run(t.Context(), cfg); !errors.As(err, new(rig.UsageError)) {
		t.Errorf("rig.Run with OUT=file: %v", err)
	}
}

// The same holds for the wait for another command's temporary cluster.
func TestRefusalsPrecedeTheWaitForATemporaryCluster(t *testing.T) {
	t.Parallel()
	f := newEmptyFleet(t, 1, false)
	f.background("t=1s", endlessClient()...)
	f.raftrig(1, `LOCK_TIMEOUT=0s: this host is busy with another run's temporary cluster \(pid \d+, raftrig client, since 20`, "hashiraft", "client", "LOCK_TIMEOUT=0")
	f.raftrig(2, "OUT=Makefile: ", "hashiraft", "client", "LOCK_TIMEOUT=0", "OUT=Makefile")
}
