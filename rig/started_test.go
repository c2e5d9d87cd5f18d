package rig

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"raftrig/internal/option"
	launch "raftrig/internal/started"
)

// Records are published, and .env is where users keep what is private.
func TestEnvironmentFromEnvFileStaysOutOfRecords(t *testing.T) {
	root := t.TempDir()
	if err := os.WriteFile(filepath.Join(root, ".env"), []byte("# raftrig\nSERVER_ENV.OWNER=acme\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	p, err := (&Product{Workspace: Workspace{Root: root}, Name: "etcd", Folder: filepath.Join(root, "etcd")}).With("SERVER_ENV.GOGC=50")
	if err != nil {
		t.Fatal(err)
	}
	d := &description{settings: p.stored(), fields: map[string][]string{"server-env": {"SERVER_ENV.OWNER=acme", "SERVER_ENV.GOGC=50"}}}
	c, setup := &call{Product: p, description: d, options: p.optionsWith(d)}, new(launch.Setup)
	setup.Settings = map[string]string{}
	if got := c.serverOptions(); !strings.Contains(got, `"SERVER_ENV.GOGC=50","SERVER_ENV.OWNER="`) {
		t.Errorf("options %s", got)
	}
	if c.declareEnvironment(setup); setup.Settings["GOGC"] != "50" || !strings.HasPrefix(setup.Settings["OWNER"], "sha256:") {
		t.Errorf("settings %v", setup.Settings)
	}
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
		{"nats", nil, []string{"SERVER_FLAGS=--pass s3", "SYNC=1"}, `["DURABLE=synced","SERVER_FLAGS="]`},
		{"mine", []string{"DB", "DB_PW", "KEY_ID", "NODE_FLAGS"}, []string{"DB=me:s3@tcp(db)/x", "DB_PW=s3", "KEY_ID=s3"}, `["DB=","DB_PW=","DURABLE=written","KEY_ID="]`},
		{"mine", []string{"BATCH", "DSN", "HOME", "DURABLE"}, []string{"BATCH=4"}, `["BATCH=4","DSN=","DURABLE=written"]`},
	} {
		p, err := (&Product{Workspace: Workspace{Root: root}, Name: c.product, Folder: filepath.Join(root, c.product), uses: c.uses}).With(c.given...)
		if err != nil {
			t.Fatal(err)
		}
		d := &description{settings: p.stored().Add(option.ProductMakefile, option.ParseVars([]string{"DURABLE=written", "PORT=8410"})...)}
		if got := (&call{Product: p, description: d, options: p.optionsWith(d)}).serverOptions(); got != c.want {
			t.Errorf("%s: got %s, want %s", c.product, got, c.want)
		}
	}
}
