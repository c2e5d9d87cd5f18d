package raftrigcmd

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"raftrig/internal/host/netem"
	"raftrig/internal/option"
	"raftrig/rig"
)

func TestConditionsKeepTheNetworkOfANetnsFleet(t *testing.T) {
	const zones = "ZONES=zone-1,zone-2,zone-3,zone-1,zone-2 "
	root, fleet := t.TempDir(), netem.Netns{Prefix: "raftrig", Nodes: 5, RTT: 390 * time.Microsecond}
	if err := os.WriteFile(filepath.Join(root, ".env"), []byte(fleet.Env(netem.DelayNetem)), 0o644); err != nil {
		t.Fatal(err)
	}
	for line, want := range map[string]string{
		"":                                 "<nil>",
		"RTT=0.39ms":                       "<nil>",
		"DISK=500iops":                     zones + "RTT=390us SYNC_LATENCY=2ms DISK=500iops CLIENT_AT=1",
		"RTT=390us SYNC_LATENCY=1ms":       zones + "RTT=390us SYNC_LATENCY=1ms CLIENT_AT=1",
		"SYNC_LATENCY=1ms,1ms,1ms,1ms,9ms": zones + "RTT=390us SYNC_LATENCY=1ms,1ms,1ms,1ms,9ms CLIENT_AT=1",
		"JITTER=100us":                     zones + "RTT=390us JITTER=100us CLIENT_AT=1",
		"LOSS=1%":                          zones + "RTT=390us LOSS=1% CLIENT_AT=1",
		"BANDWIDTH=1Gbit EMULATE=1":        zones + "RTT=390us BANDWIDTH=1000Mbit CLIENT_AT=1",
		"CLIENT_AT=zone-3":                 zones + "RTT=390us CLIENT_AT=3",
		"CLIENT_AT=leader":                 zones + "RTT=390us",
		"RTT=2ms":                          zones + "RTT=2ms CLIENT_AT=1",
		"ZONES=a,a,b":                      "ZONES=a,a,b RTT=390us CLIENT_AT=1",
		"LOSS=1% CLUSTER=3 NON_VOTERS=1":   "ZONES=zone-1,zone-2,zone-3,zone-1 RTT=390us LOSS=1% CLIENT_AT=1",
		"SYNC_LATENCY=1ms CLUSTER=1":       "RTT=0s SYNC_LATENCY=1ms",
		"CONDITIONS=cross-zone":            "cross-zone (RTT=1ms SYNC_LATENCY=2ms)",
		"RTT=1ms,2ms,3ms CLUSTER=3":        "RTT=1ms,2ms,3ms",
		"RTT=0 SYNC_LATENCY=1ms":           "RTT=0s SYNC_LATENCY=1ms",
	} {
		for _, command := range []string{"choose", "faults"} {
			p, checked := quietProgram(rig.Workspace{Root: root}), checkedOptions{options: option.Set{}.With(strings.Fields(line)...)}
			if err := checked.read(p.workspace); err != nil {
				t.Fatal(err)
			}
			if c, err := p.resolveConditions(t.Context(), []goal{{command: command}}, &checked); err != nil || fmt.Sprint(c) != want {
				t.Errorf("%s %s: %v, %v; want %s", command, line, c, err, want)
			}
		}
	}
}

// The command line runs again in its private fleet, and must not ask for another one there.
func TestPrivateFleetGetsNoDefaultConditions(t *testing.T) {
	options := option.Set{}.Add(option.EnvFile, option.Var{Name: "EMULATE", Value: "1"}).Add(option.PrivateFleet, option.Var{Name: "TOPOLOGY", Value: "netns"})
	p := quietProgram(rig.Workspace{Root: t.TempDir()})
	if c, err := p.resolveConditions(t.Context(), []goal{{command: "compare"}}, &checkedOptions{options: options}); c != nil || err != nil {
		t.Error(c, err)
	}
}
