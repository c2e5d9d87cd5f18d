package fleet

import (
	"bytes"
	"context"
	"crypto/sha256"
	"debug/elf"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"raftrig/internal/fleet/agent"
	"raftrig/internal/fleet/fleettest"
	"raftrig/internal/fleet/ssh"
	"raftrig/internal/host/inventory"
	"raftrig/internal/host/proc"
	"raftrig/internal/host/wire"
)

// sshFleet is a fleet on an sshd of the test's own. All its hosts are this
// machine, so they share one remote folder.
type sshFleet struct {
	*Fleet
	*fleettest.SSHD
	root string
}

// openSSH gives such a fleet; change may spoil its inventory.
func openSSH(t *testing.T, change func(*inventory.Inventory)) *sshFleet {
	t.Helper()
	return openSSHOn(t, fleettest.Hosts, change)
}

func openSSHOn(t *testing.T, hosts []string, change func(*inventory.Inventory)) *sshFleet {
	t.Helper()
	ports, err := FreePorts(1, hosts...)
	if err != nil {
		t.Fatal(err)
	}
	s := fleettest.StartSSHD(t, ports[0], hosts...)
	inv, err := inventory.Parse("env", s.Env())
	if err != nil {
		t.Fatal(err)
	}
	if change != nil {
		change(&inv)
	}
	root := t.TempDir()
	exe, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(os.Mkdir(filepath.Join(root, "bin"), 0o755), os.Symlink(exe, filepath.Join(root, ssh.AgentFile))); err != nil {
		t.Fatal(err)
	}
	f, err := Open(inv, root, "run/p")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := f.Disconnect(context.Background()); err != nil {
			t.Error(err)
		}
	})
	return &sshFleet{f, s, root}
}

// pushed has bin/fleet on its hosts: the test binary.
func pushed(t *testing.T) *sshFleet {
	t.Helper()
	f := openSSH(t, nil)
	f.place(t)
	return f
}

// place does what a push would, in no time.
func (f *sshFleet) place(t *testing.T) {
	t.Helper()
	exe, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	bin := filepath.Join(f.RemoteDir, "bin")
	if err := errors.Join(os.MkdirAll(bin, 0o755), os.Symlink(exe, filepath.Join(bin, "fleet"))); err != nil {
		t.Fatal(err)
	}
}

func mustPush(t *testing.T, f *sshFleet, host int, files ...string) []string {
	t.Helper()
	one := f.Only(host)
	sent, err := one.Push(t.Context(), files)
	if err != nil {
		t.Fatal(err)
	}
	return sent[0]
}

// helperArgv runs a helper where no environment can be given.
func helperArgv(args ...string) []string {
	return append([]string{"/usr/bin/env", helperEnv + "=1", "GORACE=atexit_sleep_ms=0", "{root}/bin/fleet"}, args...)
}

func TestSSHLife(t *testing.T) {
	t.Parallel()
	f := pushed(t)
	env := []string{helperEnv + "=1", "GORACE=atexit_sleep_ms=0"}
	sts, err := f.Start(t.Context(), wire.Command{Argv: []string{f.root + "/bin/fleet", "echo", "it's {id} $HOME", "{addr:7}", "{peers}", "{dir}"}, Env: env, Settle: time.Millisecond})
	t.Cleanup(func() {
		if _, err := f.Stop(context.Background(), 10*time.Millisecond); err != nil {
			t.Error(err)
		}
	})
	if err != nil {
		t.Fatal(err)
	}
	var nodes []*proc.Process
	for _, st := range sts {
		nodes = append(nodes, holdPID(t, st.PID))
	}

	// A second start is told apart by its type, as on this host.
	_, err = f.Start(t.Context(), wire.Command{Argv: []string{"{root}/bin/fleet", "hang"}, Env: env})
	var re *wire.RunningError
	if list := NodeErrors(err); len(list) != 3 || !errors.As(list[2], &re) || re.PID != nodes[2].PID {
		t.Fatalf("second start: %v", err)
	}

	seen := make(map[string]string)
	for line := range strings.Lines(awaitLogs(t, f.Fleet, "ready")) {
		node, text, _ := strings.Cut(line, " | ")
		seen[node] += text
	}
	dir := filepath.Join(f.RemoteDir, "run/p/node2")
	want := "it's 2 $HOME " + fleettest.Hosts[1] + ":7 " + strings.Join(fleettest.Hosts[:3], ",") + " " + dir + "\nin " + dir + "\nenv \nready\n"
	if seen["node2"] != want {
		t.Fatalf("got  %q\nwant %q", seen["node2"], want)
	}

	// Wait runs its command on the client's host.
	out, err := f.Wait(t.Context(), []string{"/bin/sh", "-c", "pwd; echo $0", "{peers:9}"})
	if err != nil || string(out) != f.RemoteDir+"\n"+fleettest.Hosts[0]+":9,"+fleettest.Hosts[1]+":9,"+fleettest.Hosts[2]+":9\n" {
		t.Fatalf("%q, %v", out, err)
	}
	if _, err := f.Wait(t.Context(), []string{"no-such-program-at-all"}); err == nil || !strings.Contains(err.Error(), "not found") {
		t.Fatal(err)
	}

	// A node's end cuts a wait short, and its log comes along.
	two := f.Only(2)
	ended := make(chan error, 1)
	begun := filepath.Join(t.TempDir(), "begun")
	if err := unix.Mkfifo(begun, 0o600); err != nil {
		t.Fatal(err)
	}
	go func() {
		_, err := f.Wait(t.Context(), []string{"/bin/sh", "-c", `echo x >"$0"; sleep 1000`, begun})
		ended <- err
	}()
	if _, err := os.ReadFile(begun); err != nil { // returns once the command runs
		t.Fatal(err)
	}
	if err := two.Signal(t.Context(), unix.SIGKILL); err != nil {
		t.Fatal(err)
	}
	err = <-ended
	var end *wire.ExitError
	if list := NodeErrors(err); len(list) != 1 || list[0].Node != 2 || !errors.As(err, &end) || strings.Join(end.Log, "|") == "" {
		t.Fatalf("%v, want node 2 and its log", err)
	}
	st, err := f.Status(t.Context())
	if err != nil || st[0].State != wire.Running || st[1].State != wire.Dead || st[2].State != wire.Running || st[1].Host != fleettest.Hosts[1] {
		t.Fatalf("%+v, %v", st, err)
	}
	rs, err := f.Stop(t.Context(), time.Minute)
	if err != nil || !rs[0].WasRunning || rs[1].WasRunning || rs[2].Killed {
		t.Fatalf("%+v, %v", rs, err)
	}
	for _, p := range nodes {
		if !p.Exited() {
			t.Errorf("pid %d lives", p.PID)
		}
	}
}

func TestSSHEarlyEnd(t *testing.T) {
	t.Parallel()
	f := pushed(t)
	_, err := f.Start(t.Context(), wire.Command{Argv: []string{"{root}/bin/fleet", "die"}, Env: []string{helperEnv + "=1"}, Settle: time.Minute})
	var end *wire.ExitError
	if !errors.As(err, &end) || !strings.Contains(end.How, "exit status 7") || end.LogFile != filepath.Join(f.RemoteDir, "run/p/node1.log") || len(end.Log) != 2 {
		t.Fatalf("%v", err)
	}
}

// One host that does not answer is named, and what the others gave is kept.
func TestSSHHostDown(t *testing.T) {
	t.Parallel()
	f := openSSH(t, func(inv *inventory.Inventory) { inv.Nodes[1].Addr = "127.0.31.99" })
	f.place(t)
	st, err := f.Status(t.Context())
	if list := NodeErrors(err); len(list) != 1 || list[0].Node != 2 || !strings.Contains(err.Error(), "node 2: ssh: connect to host 127.0.31.99 port") || !strings.Contains(err.Error(), "refused") {
		t.Fatal(err)
	}
	if st[0].State != wire.Down || st[2].State != wire.Down || st[2].Host != fleettest.Hosts[2] {
		t.Fatalf("%+v", st)
	}
}

// A host that takes the connection and says nothing is given up.
func TestSSHHostHangs(t *testing.T) {
	t.Parallel()
	f := openSSH(t, func(inv *inventory.Inventory) {
		inv.Nodes[2].Addr = "127.0.31.98"
		inv.SSHOpts = append(inv.SSHOpts, "-o", "ConnectTimeout=5")
	})
	l, err := net.Listen("tcp", inventory.HostPort("127.0.31.98", f.Port))
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	f.place(t)
	_, err = f.Status(t.Context())
	if list := NodeErrors(err); len(list) != 1 || list[0].Node != 3 || !strings.Contains(err.Error(), "ssh: ") || strings.Contains(err.Error(), "\n") {
		t.Fatal(err)
	}
	// So is one that the caller has no more time for.
	ctx, cancel := context.WithCancel(t.Context())
	time.AfterFunc(50*time.Millisecond, cancel)
	three := f.Only(3)
	if _, err = three.Status(ctx); err == nil {
		t.Fatal("an answer from nobody")
	}
}

func TestSSHNothingPushed(t *testing.T) {
	t.Parallel()
	f := openSSH(t, nil)
	statuses, err := f.Status(t.Context())
	if err != nil || statuses[0].State != wire.Down {
		t.Fatalf("an empty host does not get its agent: %+v, %v", statuses, err)
	}
	// Something else of that name.
	if err := os.MkdirAll(filepath.Join(f.RemoteDir, "bin"), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(f.RemoteDir, "bin/fleet"), []byte("\x7fELF no"), 0o755); err != nil {
		t.Fatal(err)
	}
	_, err = f.Status(t.Context())
	if err == nil || !strings.Contains(err.Error(), "raftrig PRODUCT push") || strings.Contains(err.Error(), "\n    ") {
		t.Fatal(err)
	}
}

func TestSSHRefusedLogin(t *testing.T) {
	t.Parallel()
	other := filepath.Join(t.TempDir(), "other")
	f := openSSH(t, func(inv *inventory.Inventory) {
		if out, err := exec.Command("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", other).CombinedOutput(); err != nil {
			t.Fatalf("%v %s", err, out)
		}
		inv.SSHKey = other
	})
	_, err := f.Status(t.Context())
	if list := NodeErrors(err); len(list) != 3 || !strings.Contains(list[0].Error(), "it refused the login: check SSH_USER="+f.User+" and SSH_KEY="+other) {
		t.Fatal(err)
	}
}

func TestSSHChangedHostKey(t *testing.T) {
	t.Parallel()
	f := pushed(t)
	one := f.Only(1)
	if _, err := one.Status(t.Context()); err != nil {
		t.Fatal(err)
	}
	if err := f.Disconnect(t.Context()); err != nil {
		t.Fatal(err)
	}
	f.NewHostKey(t)
	known := filepath.Join(f.root, "run/ssh_known_hosts")
	_, err := one.Status(t.Context())
	if err == nil || !strings.HasPrefix(err.Error(), "node 1: its host key has changed: if the host was recreated, remove line ") || !strings.Contains(err.Error(), " of "+known+"; otherwise ") {
		t.Fatal(err)
	}
	// Doing what it says helps.
	if err := os.Truncate(known, 0); err != nil {
		t.Fatal(err)
	}
	if _, err := one.Status(t.Context()); err != nil {
		t.Fatal(err)
	}
}

// awaitLine gives the first line of a stream that begins with want.
type awaitLine struct {
	want string
	got  chan string
	text []byte
}

func newAwaitLine(want string) *awaitLine { return &awaitLine{want: want, got: make(chan string, 1)} }

func (a *awaitLine) Write(b []byte) (int, error) {
	a.text = append(a.text, b...)
	for line := range strings.Lines(string(a.text)) {
		if strings.HasPrefix(line, a.want) && strings.HasSuffix(line, "\n") {
			select {
			case a.got <- strings.TrimSpace(line):
			default:
			}
		}
	}
	return len(b), nil
}

// clientRun starts the helper client and gives the hold on it.
func clientRun(t *testing.T, ctx context.Context, f *sshFleet, signals <-chan unix.Signal) (*proc.Process, <-chan error, *bytes.Buffer) {
	t.Helper()
	stdout, stderr := &bytes.Buffer{}, newAwaitLine("live line ")
	done := make(chan error, 1)
	go func() {
		exit, err := f.RunClient(ctx, ClientRun{
			Argv: helperArgv("client", "{root}/results/p/new.json", "3"), Pull: []string{"results/p"},
			Stdout: stdout, Stderr: stderr, Signals: signals,
		})
		if err == nil {
			err = fmt.Errorf("exit status %d", exit)
		}
		done <- err
	}()
	var line string
	select {
	case line = <-stderr.got:
	case err := <-done:
		t.Fatal(err)
	}
	pid, err := strconv.Atoi(strings.TrimPrefix(line, "live line "))
	if err != nil {
		t.Fatal(err)
	}
	return holdPID(t, pid), done, stdout
}

// Ctrl-C reaches the client on its host, whose summary, exit status and files
// come back.
func TestSSHClientInterrupted(t *testing.T) {
	t.Parallel()
	f := pushed(t)
	old := filepath.Join(f.RemoteDir, "results/p/old.json")
	if err := os.MkdirAll(filepath.Dir(old), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(old, []byte("old\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	past := time.Now().Add(-time.Hour)
	if err := os.Chtimes(old, past, past); err != nil {
		t.Fatal(err)
	}
	signals := make(chan unix.Signal, 1)
	p, done, stdout := clientRun(t, t.Context(), f, signals)
	signals <- unix.SIGINT
	if err := <-done; err == nil || err.Error() != "exit status 3" {
		t.Fatal(err)
	}
	if !p.Exited() || stdout.String() != "summary after interrupt\n" {
		t.Fatalf("%v, %q", p.Exited(), stdout)
	}
	if b, err := os.ReadFile(filepath.Join(f.root, "results/p/new.json")); err != nil || string(b) != "record\n" {
		t.Fatalf("%q, %v", b, err)
	}
	// What the run did not write stays there until it is asked for.
	if _, err := os.Stat(filepath.Join(f.root, "results/p/old.json")); err == nil {
		t.Fatal("a run brought what it did not write")
	}
	for _, want := range []string{"results/p/old.json", ""} { // the second time there is nothing
		got, err := f.Pull(t.Context(), []string{"results/p/o"})
		if err != nil || strings.Join(got, " ") != want {
			t.Fatalf("%q, %v; want %q", got, err, want)
		}
	}
	home, err := os.ReadFile(filepath.Join(f.RemoteDir, agent.HomeFile))
	for _, text := range []string{"record\n", "old\n"} {
		if sum := fmt.Sprintf("%x\n", sha256.Sum256([]byte(text))); !strings.Contains(string(home), sum) {
			t.Errorf("the host does not know that %q is at home: %q, %v", text, home, err)
		}
	}
	if names, _ := filepath.Glob(filepath.Join(f.root, "results/p/.*")); len(names) > 0 {
		t.Fatalf("left: %q", names)
	}
}

// A client whose connection is lost stops its load and writes its record there.
func TestSSHClientConnectionLost(t *testing.T) {
	t.Parallel()
	f := pushed(t)
	p, done, _ := clientRun(t, t.Context(), f, nil)
	if err := f.ssh.Close(t.Context(), f.Client()); err != nil {
		t.Fatal(err)
	}
	if err := <-done; err == nil || !strings.HasPrefix(err.Error(), "client: ") {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	if err := p.Wait(ctx); err != nil {
		t.Fatal(err)
	}
	if got, err := f.Pull(t.Context(), []string{"results/p"}); err != nil || len(got) != 1 {
		t.Fatal(got, err)
	}
}

func TestSSHExec(t *testing.T) {
	t.Parallel()
	f := pushed(t)
	some := f.Only(1, 3, 0)
	var out, complaint bytes.Buffer
	err := some.Exec(t.Context(), []string{"/bin/sh", "-c", `printf 'a b\n%s' "$0"; echo no >&2; exit $1`, "{addr}", "4"}, &out, &complaint)
	list := NodeErrors(err)
	if len(list) != 3 || list[2].Error() != "client: /bin/sh: exit status 4" {
		t.Fatal(err)
	}
	for i, name := range []string{"node1", "node3", "client"} {
		for _, line := range []string{"a b", []string{fleettest.Hosts[0], fleettest.Hosts[2], fleettest.Hosts[3]}[i]} {
			if !strings.Contains(out.String(), name+" | "+line+"\n") {
				t.Errorf("no %q of %s in %q", line, name, out.String())
			}
		}
		if !strings.Contains(complaint.String(), name+" | no\n") {
			t.Errorf("%q", complaint.String())
		}
	}
	if hosts := f.Everywhere().Nodes; len(hosts) != 4 || hosts[3].ID != 0 {
		t.Fatal(hosts)
	}
}

// What runs beyond its time is ended there, with what it started.
func TestSSHExecTimeout(t *testing.T) {
	t.Parallel()
	f := pushed(t)
	some := f.Only(2)
	ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
	defer cancel()
	out := newAwaitLine("node2 | ready")
	done := make(chan error, 1)
	ids := filepath.Join(t.TempDir(), "ids")
	go func() {
		done <- some.Exec(ctx, []string{"/bin/sh", "-c", `echo $$ >"$0"; FLEET_TEST_HELPER=1 {root}/bin/fleet stubborn & echo $! >>"$0"; wait`, ids}, out, io.Discard)
	}()
	select {
	case <-out.got:
	case err := <-done:
		t.Fatal(err)
	}
	text, err := os.ReadFile(ids)
	if err != nil {
		t.Fatal(err)
	}
	var running []*proc.Process
	for _, pid := range strings.Fields(string(text)) {
		n, err := strconv.Atoi(pid)
		if err != nil {
			t.Fatal(err)
		}
		running = append(running, holdPID(t, n))
	}
	cancel()
	if err := <-done; err == nil {
		t.Fatal("no error")
	}
	for _, p := range running {
		if err := p.Wait(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	if len(running) != 2 {
		t.Fatal(len(running))
	}
}

func TestSSHPush(t *testing.T) {
	t.Parallel()
	f := openSSH(t, nil)
	if got := mustPush(t, f, 1); len(got) != 1 || got[0] != "bin/fleet" {
		t.Fatalf("sent %q", got)
	}
	write := func(name, text string, mode os.FileMode) {
		t.Helper()
		file := filepath.Join(f.root, name)
		if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(file, []byte(text), mode); err != nil {
			t.Fatal(err)
		}
	}
	write("bin/it's a server", "#!/bin/sh\n", 0o755)
	write("lib/a.jar", "jar", 0o600)
	write("lib/sub/b.jar", "", 0o644)
	want := "bin/it's a server lib/a.jar lib/sub/b.jar"
	if got := strings.Join(mustPush(t, f, 2, filepath.Join(f.root, "bin/it's a server"), "lib"), " "); got != want {
		t.Fatalf("sent %q, want %q", got, want)
	}
	for name, mode := range map[string]os.FileMode{"bin/it's a server": 0o755, "lib/a.jar": 0o644, "bin/fleet": 0o755} {
		info, err := os.Stat(filepath.Join(f.RemoteDir, name))
		if err != nil || info.Mode().Perm() != mode {
			t.Errorf("%s: %v, %v", name, info, err)
		}
	}
	// Only what changed, though it is the same length.
	write("lib/a.jar", "raj", 0o600)
	if got := mustPush(t, f, 0, "bin/it's a server", "lib/a.jar", "lib/sub"); len(got) != 1 || got[0] != "lib/a.jar" {
		t.Fatalf("sent %q", got)
	}
	if b, err := os.ReadFile(filepath.Join(f.RemoteDir, "lib/a.jar")); err != nil || string(b) != "raj" {
		t.Fatalf("%q, %v", b, err)
	}
	if left, _ := filepath.Glob(filepath.Join(f.RemoteDir, "*/*.[0-9]*")); len(left) > 0 {
		t.Fatalf("left: %q", left)
	}

	some := f.Only(1)
	elfFor := func(m elf.Machine) string {
		var b bytes.Buffer
		h := elf.Header64{Type: uint16(elf.ET_EXEC), Machine: uint16(m), Version: 1, Ehsize: 64}
		copy(h.Ident[:], "\x7fELF\x02\x01\x01")
		if err := binary.Write(&b, binary.LittleEndian, h); err != nil {
			t.Fatal(err)
		}
		return b.String()
	}
	this, _ := exec.Command("uname", "-m").Output()
	foreign, native := elf.EM_AARCH64, elf.EM_X86_64
	if strings.TrimSpace(string(this)) == "aarch64" {
		foreign, native = native, foreign
	}
	write("bin/foreign", elfFor(foreign), 0o755)
	write("bin/both", elfFor(foreign), 0o755)
	write("bin/"+runtime.GOARCH+"/both", elfFor(native), 0o755)
	mustPush(t, f, 1, "bin/both")
	if b, err := os.ReadFile(filepath.Join(f.RemoteDir, "bin/both")); err != nil || string(b) != elfFor(native) {
		t.Errorf("the host did not get the program for its architecture: %v", err)
	}
	for _, c := range []struct{ name, want string }{
		{"bin/foreign", "but the host is " + runtime.GOARCH + ": FLEET_ARCH=" + runtime.GOARCH},
		{"bin/none", "push bin/none: no such file: raftrig build"},
		{"/etc/passwd", "push /etc/passwd: not below " + f.root},
		{"../x", "push ../x: not below"},
		{".", "push .: not below"},
	} {
		if _, err := some.Push(t.Context(), []string{c.name}); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v, want %q", c.name, err, c.want)
		}
	}
}

// A full disk there, or a folder that cannot be written, is that host's error.
func TestSSHPushFails(t *testing.T) {
	t.Parallel()
	f := openSSH(t, nil)
	if err := os.WriteFile(f.RemoteDir, nil, 0o644); err != nil { // where the folder should be
		t.Fatal(err)
	}
	some := f.Only(1)
	if _, err := some.Push(t.Context(), nil); err == nil || !strings.HasPrefix(err.Error(), "node 1: mkdir: ") || strings.Contains(err.Error(), "\n") {
		t.Fatal(err)
	}
}
