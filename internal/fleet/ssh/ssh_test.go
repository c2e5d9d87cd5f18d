package ssh

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"raftrig/internal/host/files"
	"raftrig/internal/host/inventory"
	"raftrig/internal/host/proc"
	"raftrig/internal/system/capability"
)

// shellWords is what stands between an argument and a shell: whatever it holds,
// a shell gives it back.
func checkWords(t *testing.T, words ...string) {
	t.Helper()
	line := `printf '%s\0' ` + ShellWords(words...)
	out, err := exec.Command("/bin/sh", "-c", line).Output()
	if err != nil || string(out) != strings.Join(words, "\x00")+"\x00" {
		t.Fatalf("%q became %q, %v", words, out, err)
	}
}

func TestShellWords(t *testing.T) {
	t.Parallel()
	checkWords(t, "a", "", "it's", "$(reboot)", "`x`", "a;b|c&d", "-n", "\n\t \\", "'''", `"`, "*", "~", "é\x01", "!!", "#")
}

func FuzzShellWords(f *testing.F) {
	f.Add("a b", "it's $HOME")
	f.Add("'\\''", "\n")
	f.Fuzz(func(t *testing.T, a, b string) {
		if strings.Contains(a+b, "\x00") {
			return // no argument can hold it
		}
		checkWords(t, a, b)
	})
}

func TestExplain(t *testing.T) {
	t.Parallel()
	r := &Transport{inv: inventory.Inventory{RemoteDir: "raftrig", SSHUser: "ubuntu"}, knownHosts: "/k"}
	for _, c := range []struct {
		exit      int
		complaint string
		want      string
	}{
		{255, "ssh: connect to host 10.0.0.1 port 22: Connection timed out\r\n", "ssh: connect to host 10.0.0.1 port 22: Connection timed out"},
		{255, "ubuntu@h: Permission denied (publickey).\r\n", "it refused the login: check SSH_USER=ubuntu and SSH_KEY=(not set; a default key with a passphrase requires ssh-add) (ubuntu@h: Permission denied (publickey).)"},
		{255, "@@@\n@    WARNING: REMOTE HOST IDENTIFICATION HAS CHANGED!     @\nOffending ECDSA key in /k:3\nHost key verification failed.\n", "its host key has changed: if the host was recreated, remove line 3 of /k; otherwise another host is using its address"},
		{255, "No ED25519 host key is known for h and you have requested strict checking.\nHost key verification failed.\n", "its host key was not accepted: Host key verification failed."},
		{127, "bash: line 1: raftrig/bin/fleet: No such file or directory\n", "raftrig/bin/fleet is missing there: run raftrig PRODUCT push"},
		{126, "bash: line 1: raftrig/bin/fleet: cannot execute: required file not found\n", "raftrig/bin/fleet cannot run there (bash: line 1: raftrig/bin/fleet: cannot execute: required file not found): run raftrig PRODUCT push"},
		{1, "mkdir: cannot create directory\n", "mkdir: cannot create directory"},
		{255, "", "ssh: ssh exited unexpectedly"},
	} {
		if got := r.explain(c.exit, c.complaint).Error(); got != c.want {
			t.Errorf("%q:\ngot  %s\nwant %s", c.complaint, got, c.want)
		}
	}
}

func TestSSHArgv(t *testing.T) {
	t.Parallel()
	r := &Transport{inv: inventory.Inventory{SSHUser: "u", SSHOpts: []string{"-p", "7"}}, ssh: "/ssh", key: "/key", knownHosts: "/k", sockets: "/s"}
	n := inventory.Node{ID: 1, Host: inventory.Host{Addr: "h"}}
	got := strings.Join(r.argv(n), " ")
	for _, want := range []string{"/ssh -T -p 7 ", " -o BatchMode=yes", " -o StrictHostKeyChecking=accept-new", " -o UserKnownHostsFile=/k", " -o ControlPath=/s/", " -o IdentitiesOnly=yes -i /key -l u -- h"} {
		if !strings.Contains(got, want) {
			t.Errorf("no %q in %s", want, got)
		}
	}
	// A connection is shared only by those that reach the host in the same way.
	seen := map[string]bool{r.socket(n): true, r.socket(inventory.Node{ID: 2, Host: inventory.Host{Addr: "g"}}): true}
	for _, change := range []func(*Transport){
		func(r *Transport) { r.key = "/other" },
		func(r *Transport) { r.inv.SSHUser = "v" },
		func(r *Transport) { r.inv.SSHOpts = []string{"-p7"} },
	} {
		other := *r
		change(&other)
		seen[other.socket(n)] = true
	}
	if len(seen) != 5 {
		t.Error(seen)
	}
}

func TestSocketDirIsPrivate(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "d")
	for range 2 { // made, and found
		if err := private(dir); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.Chmod(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	if err := private(dir); err == nil || !strings.Contains(err.Error(), "remove it") {
		t.Fatal(err)
	}
	link := dir + "-link"
	if err := errors.Join(os.Chmod(dir, 0o700), os.Symlink(dir, link)); err != nil {
		t.Fatal(err)
	}
	if err := private(link); err == nil {
		t.Fatal("a link")
	}
	if a, b := socketDir(proc.Environment{}, "/a"), socketDir(proc.Environment{}, "/b"); a == b || len(a) > maxSocketDirBytes {
		t.Fatal(a, b)
	}
}

func TestListFiles(t *testing.T) {
	t.Parallel()
	root := t.TempDir()
	for _, name := range []string{"r/p/a", "r/p/sub/b", "r/px", "r/run.json", "r/run.hgrm", "r/running/c", "old"} {
		file := filepath.Join(root, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o755), os.WriteFile(file, nil, 0o644)); err != nil {
			t.Fatal(err)
		}
	}
	past := time.Now().Add(-time.Hour)
	if err := os.Chtimes(filepath.Join(root, "old"), past, past); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ path, want string }{
		{"r/p", "r/p/a r/p/sub/b"}, // a folder, and not what is beside it
		{"./r/p/", "r/p/a r/p/sub/b"},
		{"r/run", "r/run.hgrm r/run.json"},
		{"r/run.json", "r/run.json"},
		{filepath.Join(root, "r/px"), filepath.Join(root, "r/px")},
		{"old", ""},
		{"none/at/all", ""},
	} {
		files, err := files.List(root, []string{c.path}, past.Add(time.Minute))
		var got []string
		for _, f := range files {
			got = append(got, f.Path)
			if !asked([]string{c.path}, f.Path) {
				t.Errorf("%s was not asked for by %s", f.Path, c.path)
			}
		}
		if err != nil || strings.Join(got, " ") != c.want {
			t.Errorf("%s: %q, %v; want %q", c.path, got, err, c.want)
		}
	}
}

func TestAsked(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		want string
		path string
		ok   bool
	}{
		{"results/p", "results/p/x.json", true},
		{"results/p/", "results/p/sub/x.hlog", true},
		{"results/p/run", "results/p/run.hgrm", true},
		{"results/p/run", "results/p/run", true},
		{"results/p", "results/px/evil", false}, // another folder whose name begins so
		{"results/p", "results/p/../../.env", false},
		{"results/p", "/etc/passwd", false},
		{"results/p", ".env", false},
		{"results/p", "", false},
		{"/abs/r", "/abs/r/x", true},
		{"../out", "../out/x", false},
		{"..", "../x", false},
		{".", "..", false},
	} {
		if got := asked([]string{c.want}, c.path); got != c.ok {
			t.Errorf("asked for %q, offered %q: %v", c.want, c.path, got)
		}
	}
}

func FuzzAsked(f *testing.F) {
	f.Add("results/p", "results/p/../x")
	f.Fuzz(func(t *testing.T, want, got string) {
		if asked([]string{want}, got) && (strings.Contains("/"+got+"/", "/../") || !strings.HasPrefix(got, strings.TrimSuffix(strings.TrimPrefix(want, "./"), "/"))) && !strings.Contains(want, "..") && !strings.Contains(want, "./") && !strings.Contains(want, "//") {
			t.Fatalf("asked for %q, took %q", want, got)
		}
	})
}

func TestParseSums(t *testing.T) {
	t.Parallel()
	sum := strings.Repeat("a", 64)
	machine, sums := parseSums("motd\nx86_64 glibc 2.35\n" + sum + "  bin/it's\n" + sum + "  lib/a b\n")
	if machine != (Platform{"amd64", "2.35"}) || len(sums) != 2 || sums["bin/it's"] != sum || sums["lib/a b"] != sum {
		t.Fatal(machine, sums)
	}
}

func FuzzSums(f *testing.F) {
	f.Add("x86_64\n" + strings.Repeat("0", 64) + "  a\n")
	f.Fuzz(func(t *testing.T, text string) {
		for file, sum := range func() map[string]string { _, s := parseSums(text); return s }() {
			if len(sum) != 64 || strings.Contains(file, "\n") {
				t.Fatal(file, sum)
			}
		}
	})
}

func TestSSHKeyFile(t *testing.T) {
	capability.Require(t, capability.Debian("ssh", "openssh-client"))
	t.Parallel()
	dir := t.TempDir()
	write := func(name, text string, mode os.FileMode) string {
		file := filepath.Join(dir, name)
		if err := os.WriteFile(file, []byte(text), mode); err != nil {
			t.Fatal(err)
		}
		return file
	}
	const private = "-----BEGIN OPENSSH PRIVATE KEY-----\n"
	for _, c := range []struct{ file, want string }{
		{write("open", private, 0o644), "its mode 0644 lets others read it, and ssh then refuses it: chmod 600 '" + dir + "/open'"},
		{write("key.pub", "ssh-ed25519 AAAA", 0o600), "not a private key: name the file without .pub"},
		{dir, "not a file: name the private key"},
		{filepath.Join(dir, "none"), "no such file: name the private key"},
	} {
		inv := inventory.Default()
		inv.Transport, inv.SSHKey = inventory.TransportSSH, c.file
		_, err := New(proc.Environment{}, inv, dir, "run/p")
		if err == nil || !strings.HasPrefix(err.Error(), "SSH_KEY="+c.file+": ") || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v, want %q", c.file, err, c.want)
		}
	}
	if got, err := checkKey(proc.Environment{}, write("good", private, 0o600)); err != nil || got != filepath.Join(dir, "good") {
		t.Error(got, err)
	}
}
