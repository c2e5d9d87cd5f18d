package deploycmd

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"raftrig/internal/fleet/deploy"
	"raftrig/rig"
)

// TestTrial has hashiraft's server stand in for a braft that is sound, and for one that hangs under load.
func TestTrial(t *testing.T) {
	root, add := newRoot(t)
	home, err := filepath.Abs("../../..")
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"raftrig", "fleet", "hashiraft-client", "braft-client"} {
		add("bin/"+name, `exec `+home+`/bin/`+name+` "$@"`)
	}
	if out, err := exec.Command("make", "-s", "-C", home, "bin/raftrig", "bin/fleet", "bin/hashiraft-server", "bin/hashiraft-client", "bin/braft-client").CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	const env = "NODE1=127.0.0.21\nNODE2=127.0.0.22\nNODE3=127.0.0.23\nSERVER_FLAGS=--unknown\n"
	if err := os.WriteFile(root+"/.env", []byte(env), 0o644); err != nil {
		t.Fatal(err)
	}
	temporary := t.TempDir()
	t.Setenv("TMPDIR", temporary)
	t.Setenv("SERVER_FLAGS", "--unknown")
	b := builder{Workspace: rig.Workspace{Root: root, Home: home}, options: read(t, root, "deploy"), stderr: t.Output()}
	started, server := "echo $$ >>"+root+"/pids\n", "exec "+home+`/bin/hashiraft-server "$@"`
	expect := func(err error, want string) {
		t.Helper()
		if !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
	add("bin/hashiraft-server", started+server)
	expect(b.trial(t.Context(), "hashiraft"), "<nil>")

	// The second node stops once it has received a part of the load.
	add("bin/hashiraft-server", started+`case "$*" in *node2*)
  (while read -r _ bytes </proc/$$/io && [ "$bytes" -lt 50000 ]; do sleep 0.05; done; kill -STOP $$) &
esac
`+server)
	expect(b.trial(t.Context(), "hashiraft"), "node 2")

	add("bin/braft-server", started+"echo 'F0101 task_group.cpp:661] bthread=42 sched_to itself!' >&2; exit 1")
	err = b.tryServer(t.Context(), "braft", "bin/braft-server")
	if expect(err, "brpc is miscompiled"); !errors.As(err, new(deploy.BuildError)) {
		t.Errorf("%T would not stop deploy", err)
	}

	pids, _ := os.ReadFile(root + "/pids")
	for field := range strings.FieldsSeq(string(pids)) {
		if stat, err := os.ReadFile("/proc/" + field + "/stat"); err == nil && !strings.Contains(string(stat), ") Z ") {
			t.Errorf("a server is left: %s", stat)
		}
	}
	left, _ := filepath.Glob(temporary + "/raftrig-trial-*")
	written, _ := filepath.Glob(root + "/r[ue]*") // run/ and results/
	if text, _ := os.ReadFile(root + "/.env"); len(left)+len(written) > 0 || string(text) != env {
		t.Errorf("the trials left %v and %v, and this .env:\n%s", left, written, text)
	}
}
