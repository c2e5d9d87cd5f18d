package rig

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"raftrig/internal/option"
	"raftrig/rig/internal/describe"
)

func TestWarningsNameOnlyTheUsersOptions(t *testing.T) {
	for _, name := range option.Names() {
		t.Setenv(name, "")
	}
	t.Setenv(ownEnv, "")
	_, inherited, _ := strings.Cut(OwnEnv("SNAPSHOT_EVERY=6000", "ELECTION_TIMEOUT=2s"), "=")
	t.Setenv(ownEnv, inherited)
	root := t.TempDir()
	p, err := (&Product{Workspace: Workspace{Root: root}, Name: "etcd", Folder: filepath.Join(root, "etcd")}).With("SNAPSHOT_EVERY=6000", "ELECTION_TIMEOUT=3s")
	if err == nil {
		p, err = p.WithOwn("DURABLE=synced")
	}
	if err != nil {
		t.Fatal(err)
	}
	d := &description{desc: new(describe.Description), settings: p.Options().Add(option.ProductMakefile, option.ParseVars([]string{"PROFILE=tuned"})...)}
	c := &call{Product: p, description: d, options: p.optionsWith(d)}
	if got := c.setByUser([]string{"SNAPSHOT_EVERY", "ELECTION_TIMEOUT", "DURABLE", "PROFILE", "DATA_DIR"}); !slices.Equal(got, []string{"ELECTION_TIMEOUT"}) {
		t.Error(got)
	}
}
