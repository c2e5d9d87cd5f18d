package powercmd

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestUsage(t *testing.T) {
	for _, c := range []struct {
		args   string
		status int
		says   string
	}{
		{"-help", 0, "usage: power -product NAME"},
		{"", 2, "power: -product is missing\n"},
		{"-root ../../.. -product hashiraft -rounds 0", 2, "power: -rounds 0: expected 1 or more\n"},
		{"-root ../../.. -product hashiraft NODES=1", 2, "power: NODES: this command sets it itself\n"},
		{"-no", 2, "power: flag provided but not defined: -no\n"},
	} {
		var out strings.Builder
		if status := run(strings.Fields(c.args), &out, &out); status != c.status || !strings.Contains(out.String(), c.says) {
			t.Errorf("power %s: %d, %s", c.args, status, out.String())
		}
	}
}

// The nodes' memory goes with the power, and the client's stays.
func TestForget(t *testing.T) {
	dir := t.TempDir()
	for _, name := range []string{"node-1", "product/node1/log", "product/client/buffer"} {
		path := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, nil, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if err := forget(dir); err != nil {
		t.Fatal(err)
	}
	left, _ := filepath.Glob(filepath.Join(dir, "product/*"))
	more, _ := filepath.Glob(filepath.Join(dir, "node-1"))
	if left = append(left, more...); len(left) != 1 || !strings.HasSuffix(left[0], "product/client") {
		t.Errorf("left: %v", left)
	}
}
