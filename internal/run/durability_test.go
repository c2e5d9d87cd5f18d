package run

import (
	"strings"
	"testing"

	"raftrig/internal/host/started"
	"raftrig/record"
)

func TestAnotherDurabilityIsRefusedWithItsRemedy(t *testing.T) {
	with := func(setting, value string) []record.Node {
		return []record.Node{{ID: 1, Settings: map[string]string{setting: value}}}
	}
	for name, c := range map[string]struct {
		cluster           record.Cluster
		wantErr, wantNote string
	}{
		"the same":         {cluster: record.Cluster{Durable: record.Synced}},
		"not reported":     {},
		"custom settings":  {cluster: record.Cluster{Nodes: with(record.Profile, record.Custom)}, wantNote: "was not checked"},
		"another":          {cluster: record.Cluster{Durable: record.Memory}, wantErr: "stop up"},
		"in a config file": {cluster: record.Cluster{Durable: record.Memory, Nodes: with(started.ConfigHash, "1")}, wantErr: "SERVER_CONFIG"},
		"overridden":       {cluster: record.Cluster{Durable: record.Memory, Options: []string{"DURABLE=synced"}}, wantErr: "SERVER_FLAGS"},
	} {
		var gotErr, gotNote string
		if err := checkDurability(c.cluster, record.Synced, func(note string) { gotNote = note }); err != nil {
			gotErr = err.Error()
		}
		if (gotErr == "") != (c.wantErr == "") || !strings.Contains(gotErr, c.wantErr) {
			t.Errorf("%s: got error %q, want one with %q", name, gotErr, c.wantErr)
		}
		if (gotNote == "") != (c.wantNote == "") || !strings.Contains(gotNote, c.wantNote) {
			t.Errorf("%s: got note %q, want one with %q", name, gotNote, c.wantNote)
		}
	}
}
