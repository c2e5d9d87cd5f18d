package rig

import (
	"slices"
	"strings"
	"testing"

	"raftrig/rig/internal/describe"
)

// A fresh cluster that kept a usual folder would start on the user's data, and then remove it.
func TestFreshClusterHasItsOwnData(t *testing.T) {
	startHook := describe.Targets{"start": {RecipeFile: "Makefile"}}
	for name, c := range map[string]struct {
		command, suffix string
		unmodified      bool
		targets         describe.Targets

		wantCommand, wantOnDisk string
		wantRemoved             []string
	}{
		"a cluster that stays": {command: "kv --data {dir}/data", wantCommand: "kv --data {dir}/data", wantOnDisk: "{dir}/data"},
		"a log in memory":      {command: "kv", suffix: ".f", wantCommand: "kv"},
		"the folder as a word": {command: "kv --data {dir}/data", suffix: ".f",
			wantCommand: "kv --data {dir}/data.f", wantOnDisk: "{dir}/data.f", wantRemoved: []string{"{dir}/data.f"}},
		"the node's own folder": {command: "kv --home={dir}", suffix: ".f",
			wantCommand: "kv --home={dir}/data.f", wantOnDisk: "{dir}/data.f", wantRemoved: []string{"{dir}/data.f"}},
		"a folder that a hook prepares": {command: "kv --home={dir}", suffix: ".f", targets: startHook, wantCommand: "kv --home={dir}"},
		"a file in the folder": {command: "kv file:{dir}/data/db {dir}/database", suffix: ".f", unmodified: true,
			wantCommand: "kv file:{dir}/data.f/db {dir}/database", wantOnDisk: "{dir}/data.f", wantRemoved: []string{"{dir}/data.f"}},
	} {
		desc := &describe.Description{HTTP: c.unmodified, Targets: c.targets, Server: describe.Server{Command: strings.Fields(c.command), Data: "{dir}/data"}}
		data := newNodeData(desc, template{}, c.suffix)
		if got := strings.Join(data.command, " "); got != c.wantCommand {
			t.Errorf("%s: got command %q, want %q", name, got, c.wantCommand)
		}
		if got := data.onDisk(); got != c.wantOnDisk {
			t.Errorf("%s: got data folder %q, want %q", name, got, c.wantOnDisk)
		}
		if !slices.Equal(data.temporary, c.wantRemoved) {
			t.Errorf("%s: got temporary folders %q, want %q", name, data.temporary, c.wantRemoved)
		}
		if got := strings.Join(desc.Server.Command, " "); got != c.command {
			t.Errorf("%s: the shared description has %q, want %q", name, got, c.command)
		}
	}
}
