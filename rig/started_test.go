package rig

import (
	"os"
	"path/filepath"
	"testing"

	"raftrig/internal/option"
	"raftrig/rig/internal/describe"
)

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
		d := &description{desc: new(describe.Description), settings: p.Options().Add(option.ProductMakefile, option.ParseVars([]string{"DURABLE=written", "PORT=8410"})...)}
		if got := (&call{Product: p, description: d, options: p.optionsWith(d)}).serverOptions(); got != c.want {
			t.Errorf("%s: got %s, want %s", c.product, got, c.want)
		}
	}
}
