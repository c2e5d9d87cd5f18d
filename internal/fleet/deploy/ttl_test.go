package deploy

import (
	"bufio"
	"crypto/sha256"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"
)

// ttlHost is a host's folder for ttl.sh, whose poweroff says "off", and whose raftrig-terminate "terminated".
type ttlHost struct {
	t   *testing.T
	dir string
}

func newTTLHost(t *testing.T) *ttlHost {
	h := &ttlHost{t, t.TempDir()}
	put(t, h.path("bin/poweroff"), "#!/bin/sh\necho off\n")
	put(t, h.path("bin/raftrig-terminate"), "#!/bin/sh\necho terminated\n")
	if err := os.Mkdir(h.path("state"), 0o777); err != nil {
		t.Fatal(err)
	}
	return h
}

func (h *ttlHost) path(name string) string { return filepath.Join(h.dir, name) }

func (h *ttlHost) command(args ...string) *exec.Cmd {
	cmd := exec.Command(scripts+"ttl.sh", args...)
	cmd.Env = append(os.Environ(), "PATH="+h.path("bin")+":"+os.Getenv("PATH"), "RAFTRIG_STATE="+h.path("state"), "RAFTRIG_TICK=1", "RAFTRIG_UNUSED=3600")
	return cmd
}

// left is between so many seconds, of which few may have gone.
func (h *ttlHost) left(want int, args ...string) {
	h.t.Helper()
	if len(args) > 0 {
		if out, err := h.command(args...).CombinedOutput(); err != nil {
			h.t.Fatalf("%v: %v: %s", args, err, out)
		}
	}
	out, err := h.command().Output()
	got, numErr := strconv.Atoi(strings.TrimSpace(string(out)))
	if err != nil || numErr != nil || got > want || got < want-600 {
		h.t.Errorf("%v: %q seconds are left, %v; want %d", args, out, err, want)
	}
}

// watch gives the first line that the watcher says, after which it is ended.
func (h *ttlHost) watch() string {
	h.t.Helper()
	cmd := h.command("watch")
	out, err := cmd.StdoutPipe()
	if err == nil {
		err = child(cmd)
	}
	if err != nil {
		h.t.Fatal(err)
	}
	defer cmd.Process.Kill()
	line, _ := bufio.NewReader(out).ReadString('\n')
	return line
}

func thisBoot(t *testing.T) string {
	boot, err := os.ReadFile("/proc/sys/kernel/random/boot_id")
	if err != nil {
		t.Skip("not Linux")
	}
	return strings.TrimSpace(string(boot))
}

func TestTTL(t *testing.T) {
	boot := thisBoot(t)
	up, err := os.ReadFile("/proc/uptime")
	if err != nil {
		t.Fatal(err)
	}
	now, _, _ := strings.Cut(string(up), ".")
	const other = "00000000-0000-0000-0000-000000000000"

	h := newTTLHost(t)
	h.left(7200, "7200")
	h.left(7200, "+3600")
	h.left(28800, "+28800")
	h.left(2000, "2000")
	put(t, h.path("state/used"), now+" "+boot+" /nowhere\n")
	h.left(3600)
	put(t, h.path("state/used"), "9999999 "+other+" /nowhere\n")
	h.left(2000)
	h.left(7200, "7200")
	for _, bad := range []string{"", "x", "a[$(touch${IFS}" + h.path("hit") + ")] " + boot, "-1 " + boot, "08 " + boot} {
		put(t, h.path("state/used"), bad)
		h.left(7200)
	}
	if _, err := os.Stat(h.path("hit")); err == nil {
		t.Error("a file's text was carried out")
	}

	// A new host has its time, and one that was booted has it anew. That the watcher has
	// written it down shows in the file.
	for before, want := range map[string]int{"": 28800, "5 " + other + " 7200": 7200, "5 " + other + " 1": 3600, "5 " + other + " x": 28800} {
		h := newTTLHost(t)
		if before != "" {
			put(t, h.path("state/ends"), before)
		}
		cmd := h.command("watch")
		if err := child(cmd); err != nil {
			t.Fatal(err)
		}
		for written := false; !written; time.Sleep(5 * time.Millisecond) {
			text, _ := os.ReadFile(h.path("state/ends"))
			written = strings.Contains(string(text), boot)
		}
		h.left(want)
		cmd.Process.Kill()
	}
}

// TestTTLKeepsRecords has a host's time be over.
func TestTTLKeepsRecords(t *testing.T) {
	boot := thisBoot(t)
	t.Setenv("RAFTRIG_GRACE", "3153600000") // longer than this machine has run
	over := func(t *testing.T) *ttlHost {
		h := newTTLHost(t)
		put(t, h.path("state/ends"), "1 "+boot+" 1\n")
		put(t, h.path("state/used"), "0 "+boot+" "+h.path("raftrig")+"\n")
		put(t, h.path("state/root.last"), h.path("raftrig")+"\n")
		return h
	}
	if said := over(t).watch(); said != "terminated\n" {
		t.Errorf("a host without records says %q", said)
	}
	h := over(t)
	put(t, h.path("raftrig/results/p/a.json"), "a")
	if said := h.watch(); !strings.HasPrefix(said, "its time is over, but ") {
		t.Errorf("a host with a record says %q", said)
	}
	put(t, h.path("raftrig/results/p/b.json"), "b")
	home := func(text string) { put(t, h.path("raftrig/run/home"), text) }
	home(fmt.Sprintf("%x\n", sha256.Sum256([]byte("a"))))
	if said := h.watch(); !strings.HasPrefix(said, "its time is over, but ") {
		t.Errorf("a host of whose two records one is at home says %q", said)
	}
	if out, err := h.command().Output(); err != nil || !strings.HasSuffix(string(out), "\n1\n") {
		t.Errorf("it tells %q of that, %v", out, err)
	}
	home(fmt.Sprintf("%x\n%x\n", sha256.Sum256([]byte("a")), sha256.Sum256([]byte("b"))))
	if said := h.watch(); said != "terminated\n" {
		t.Errorf("a host whose records are at home says %q", said)
	}
	put(t, h.path("raftrig/run/written"), fmt.Sprintf("%x\n", sha256.Sum256([]byte("c"))))
	if said := h.watch(); !strings.HasPrefix(said, "its time is over, but ") {
		t.Errorf("a host with a record outside results/ says %q", said)
	}
	put(t, h.path("raftrig/run/written"), "")
	for name, text := range map[string]string{"root.earlier": "ROOT\n", "root.empty": "", "unlisted.1": ""} {
		h := over(t)
		put(t, h.path("an earlier root/results/a.json"), "a")
		put(t, h.path("state/"+name), strings.ReplaceAll(text, "ROOT", h.path("an earlier root")))
		if said := h.watch(); !strings.HasPrefix(said, "its time is over, but ") {
			t.Errorf("a host with %s says %q", name, said)
		}
	}
	// What cannot be read is not at home.
	put(t, h.path("bin/sha256sum"), "#!/bin/sh\nexit 1\n")
	if said := h.watch(); !strings.HasPrefix(said, "its time is over, but ") {
		t.Errorf("a host whose records cannot be read says %q", said)
	}
	// Records postpone the end, but never prevent it. The host then stops, and keeps its disk.
	t.Setenv("RAFTRIG_GRACE", "1")
	home("")
	if said := h.watch(); said != "off\n" {
		t.Errorf("a host whose grace period is over says %q", said)
	}
}

func TestTTLAfterRebootWithFullDisk(t *testing.T) {
	t.Setenv("RAFTRIG_BOOTED", "1")
	h := newTTLHost(t)
	put(t, h.path("state/ends"), "1 another-boot 1\n")
	put(t, h.path("bin/mktemp"), "#!/bin/sh\nexit 1\n")
	put(t, h.path("bin/raftrig-terminate"), "#!/bin/sh\nexit 1\n") // as without a role
	if said := h.watch(); said != "off\n" {
		t.Errorf("it says %q", said)
	}
}
