// Package fleettest gives tests hosts to reach by ssh: a real sshd of the
// test's own on loopback addresses.
package fleettest

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"raftrig/internal/system/capability"
	"raftrig/internal/testkit/short"
)

// Hosts are the addresses that SSHD listens on when it is given none: three
// nodes and a client.
var Hosts = []string{"127.0.31.11", "127.0.31.12", "127.0.31.13", "127.0.31.14"}

// SSHD is an sshd that runs until the test's end, as this user and for this
// user alone.
type SSHD struct {
	Port int
	// Key is the file of the private key that it lets in.
	Key  string
	User string
	// RemoteDir is for REMOTE_DIR: a folder of the test, which the hosts share. A
	// relative one is below Home, for each host its own.
	RemoteDir string

	dir   string
	hosts []string
	stop  func()
}

// program is not on every user's PATH, and wants to be called by its full path.
const program = "/usr/sbin/sshd"

// StartSSHD starts an sshd on that port of the addresses, or skips the test
// where there is none. fleet.FreePorts gives a port.
func StartSSHD(t testing.TB, port int, hosts ...string) *SSHD {
	t.Helper()
	short.Skip(t, "a real sshd")
	if _, err := os.Stat(program); err != nil {
		t.Skip("no sshd on this machine: install openssh-server")
	}
	if _, err := exec.LookPath("ssh"); err != nil {
		t.Skip("no ssh on this machine: install openssh-client")
	}
	capability.Require(t, capability.Login)
	if len(hosts) == 0 {
		hosts = Hosts
	}
	me, err := user.Current()
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	s := &SSHD{Port: port, Key: filepath.Join(dir, "key"), User: me.Username, RemoteDir: filepath.Join(dir, "remote"), dir: dir, hosts: hosts}
	if os.Geteuid() == 0 {
		// Its service makes it at its start, and may never have been started. It
		// stays, for other tests may have an sshd as well.
		if err := os.Mkdir("/run/sshd", 0o755); err != nil && !errors.Is(err, fs.ErrExist) {
			t.Fatal(err)
		}
	}
	writeKey(t, s.Key)
	writeKey(t, filepath.Join(dir, "host_key"))
	var config strings.Builder
	for _, h := range hosts {
		fmt.Fprintf(&config, "ListenAddress %s:%d\n", h, s.Port)
	}
	fmt.Fprintf(&config, `HostKey %[1]s/host_key
AuthorizedKeysFile %[1]s/key.pub
AllowUsers %[2]s
PidFile none
UsePAM no
StrictModes no
PasswordAuthentication no
KbdInteractiveAuthentication no
PermitRootLogin prohibit-password
LogLevel VERBOSE
# A nested bash skips ~/.bashrc, which may take longer than the command.
SetEnv SHLVL=2
ForceCommand set -- $SSH_CONNECTION; mkdir -p %[1]s/home/$3 && cd %[1]s/home/$3 && . %[1]s/login && TMPDIR=$PWD exec $as /bin/sh -c "$SSH_ORIGINAL_COMMAND"
`, dir, s.User)
	if err := errors.Join(os.WriteFile(filepath.Join(dir, "config"), []byte(config.String()), 0o600), os.WriteFile(filepath.Join(dir, "login"), []byte("as=\n"), 0o600)); err != nil {
		t.Fatal(err)
	}
	s.start(t)
	t.Cleanup(func() { s.stop() })
	return s
}

// writeKey makes a key pair, also in the place of another one.
func writeKey(t testing.TB, file string) {
	t.Helper()
	cmd := exec.Command("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-C", "test", "-f", file)
	cmd.Stdin = strings.NewReader("y\n")
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("ssh-keygen: %v: %s", err, out)
	}
}

func (s *SSHD) start(t testing.TB) {
	t.Helper()
	// The shell's input ends with this process, however that ends, and then it
	// ends sshd, which has a process a connection.
	cmd := exec.Command("/bin/sh", "-c", `"$0" -D -e -f "$1" & exec 2>/dev/null
read _; kill -9 $! $(cat /proc/$!/task/$!/children); wait`, program, filepath.Join(s.dir, "config"))
	life, err := cmd.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	log, err := cmd.StderrPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	s.stop = sync.OnceFunc(func() {
		life.Close()
		_, _ = cmd.Process.Wait()
	})
	var said []string
	left := len(s.hosts)
	lines := bufio.NewScanner(log)
	for left > 0 && lines.Scan() {
		said = append(said, lines.Text())
		if strings.HasPrefix(lines.Text(), "Server listening on ") {
			left--
		}
	}
	if left > 0 {
		s.stop()
		t.Fatalf("sshd does not start:\n%s", strings.Join(said, "\n"))
	}
	go func() { _, _ = io.Copy(io.Discard, log) }()
}

// NewHostKey starts it again with another host key: to its clients it is
// another host.
func (s *SSHD) NewHostKey(t testing.TB) {
	t.Helper()
	s.stop()
	writeKey(t, filepath.Join(s.dir, "host_key"))
	s.start(t)
}

// Outage drops all connections and refuses new ones until restore is called.
func (s *SSHD) Outage(t testing.TB) (restore func()) {
	s.stop()
	return func() { s.start(t) }
}

// Unprivileged runs the hosts' commands as a user other than root. It requires a relative
// RemoteDir.
func (s *SSHD) Unprivileged(t testing.TB) {
	t.Helper()
	if os.Geteuid() != 0 {
		return
	}
	if _, err := exec.LookPath("setpriv"); err != nil {
		t.Skip("no setpriv on this machine: install util-linux")
	}
	const login = "chown 65534:65534 .; export HOME=$PWD; as='setpriv --reuid=65534 --regid=65534 --clear-groups'\n"
	if err := errors.Join(os.Chmod(filepath.Dir(s.dir), 0o711), os.Chmod(s.dir, 0o711), os.WriteFile(filepath.Join(s.dir, "login"), []byte(login), 0o600)); err != nil {
		t.Fatal(err)
	}
}

// OnLogin has each login run a script first, as a shell does ~/.bashrc.
func (s *SSHD) OnLogin(t testing.TB, script string) {
	t.Helper()
	if err := os.WriteFile(filepath.Join(s.dir, "login"), []byte("as=\n"+script+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
}

// Home is the folder of this host in which it runs the commands that a host is
// given.
func (s *SSHD) Home(host string) string { return filepath.Join(s.dir, "home", host) }

// Opts are for SSH_OPTS.
func (s *SSHD) Opts() []string {
	return []string{"-F", "/dev/null", "-p", fmt.Sprint(s.Port)}
}

// Env is the text of an inventory with its hosts: the last is the client's, the
// others are nodes.
func (s *SSHD) Env() string {
	text := fmt.Sprintf("TRANSPORT=ssh\nTOPOLOGY=local\nSSH_USER=%s\nSSH_KEY=%s\nSSH_OPTS=%s\nREMOTE_DIR=%s\n",
		s.User, s.Key, strings.Join(s.Opts(), " "), s.RemoteDir)
	nodes := len(s.hosts) - 1
	for i, h := range s.hosts[:nodes] {
		text += fmt.Sprintf("NODE%d=%s\n", i+1, h)
	}
	return text + "CLIENT=" + s.hosts[nodes] + "\n"
}
