package rig

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"raftrig/internal/option"
	"raftrig/rig/internal/describe"
)

// optionsOf returns the serverOptions of a product whose Makefile only sets some defaults.
func optionsOf(t *testing.T, p *Product, defaults ...string) serverOptions {
	answer := makeAnswer{desc: new(describe.Description), settings: p.Options().Add(option.ProductMakefile, option.ParseVars(defaults)...)}
	return newServerOptions(t.Context(), newShared(p.identity()).describer.combine(p.line, answer))
}

func TestServerOptions(t *testing.T) {
	for _, name := range option.Names() {
		t.Setenv(name, "")
	}
	t.Setenv("SNAPSHOT_EVERY", "500")
	root := t.TempDir()
	if err := os.WriteFile(filepath.Join(root, ".env"), []byte("# raftrig\nDURABLE=Written\nDSN=user:pw\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		product     string
		uses, given []string
		want        string
	}{
		{"etcdraft", nil, []string{"RATE=5", "NODES=2", "SERVER_FLAGS=-max-batch 1"}, `["DURABLE=written","SERVER_FLAGS=-max-batch 1","SNAPSHOT_EVERY=500"]`},
		{"nats", nil, []string{"SERVER_FLAGS=--pass s3", "DURABLE=Synced"}, `["DURABLE=synced","SERVER_FLAGS="]`},
		{"mine", []string{"DB", "DB_PW", "KEY_ID", "NODE_FLAGS"}, []string{"DB=me:s3@tcp(db)/x", "DB_PW=s3", "KEY_ID=s3"}, `["DB=","DB_PW=","DURABLE=written","KEY_ID="]`},
		{"mine", []string{"BATCH", "DSN", "HOME", "DURABLE"}, []string{"BATCH=4"}, `["BATCH=4","DSN=","DURABLE=written"]`},
	} {
		p, err := (&Product{Workspace: Workspace{Root: root}, Name: c.product, Folder: filepath.Join(root, c.product), uses: c.uses}).With(c.given...)
		if err != nil {
			t.Fatal(err)
		}
		if got, _ := json.Marshal(optionsOf(t, p, "DURABLE=written", "PORT=8410").recorded()); string(got) != c.want {
			t.Errorf("%s: got %s, want %s", c.product, got, c.want)
		}
	}
}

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
	got := optionsOf(t, p, "PROFILE=tuned").setByUser("SNAPSHOT_EVERY", "ELECTION_TIMEOUT", "DURABLE", "PROFILE", "DATA_DIR")
	if want := []string{"ELECTION_TIMEOUT"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
