package capability

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
)

// A file stands in for a device: the probe opens it as the user, and never creates it.
func TestDevice(t *testing.T) {
	dir, err := os.MkdirTemp("/tmp", "raftrig-") // other users cannot enter t.TempDir
	if err == nil {
		defer os.RemoveAll(dir)
		err = os.Chmod(dir, 0o755)
	}
	if err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(dir, "device")
	need := device(path, "load it")
	if why := need(Self); why != "no access to "+path+": load it, or start the container with --device "+path {
		t.Errorf("absent: %q", why)
	}
	if _, err := os.Stat(path); err == nil {
		t.Fatal("the probe created the file")
	}
	if err := os.WriteFile(path, nil, 0o400); err != nil {
		t.Fatal(err)
	}
	if why := need(Ordinary); why != "no access to "+path+": run as root" {
		t.Errorf("closed: %q", why)
	}
	if why := need(Self); (why == "") != (os.Geteuid() == 0) {
		t.Errorf("closed, as user %d: %q", os.Geteuid(), why)
	}
	if why := device("/dev/null", "load it")(Ordinary); why != "" {
		t.Errorf("open to all: %q", why)
	}
}

type skips []string

func (*skips) Helper()         {}
func (s *skips) Skip(a ...any) { *s = append(*s, fmt.Sprint(a...)) }

func TestMissingProgram(t *testing.T) {
	absent, present := Debian("no-such-program", "it"), Debian("sh", "dash")
	want := []string{"no-such-program is missing: apt install it"}
	unreached := func(User) string { return "probed although its program is missing" }
	if got := Self.Missing(present, absent, first(absent, unreached)); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	var got skips
	Require(&got, present)
	Require(&got, present, absent)
	if !slices.Equal(got, want) {
		t.Errorf("skipped for %q, want %q", got, want)
	}
	if Root(Ordinary) == "" {
		t.Error("an ordinary user is root")
	}
}
