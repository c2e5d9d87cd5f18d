// Package ssh sends requests and files to remote hosts with the system's ssh.
package ssh

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"time"

	"raftrig/internal/host/inventory"
	"raftrig/internal/host/output"
	"raftrig/internal/host/proc"
	"raftrig/internal/host/wire"
	"raftrig/internal/system/osfile"
	"raftrig/internal/text/about"
	"raftrig/internal/text/hint"
	"raftrig/internal/text/listing"
	"raftrig/internal/text/shell"
)

const (
	// connectSeconds bounds the set-up of a connection.
	connectSeconds = 10
	// persistSeconds is how long a connection stays for the next command.
	persistSeconds = 60
	// leaveWait is how long the other end may take to end a call.
	leaveWait = 5 * time.Second
	// maxSocketDirBytes leaves room for a socket's name, and for what ssh puts
	// behind it while it connects, in the 107 bytes that a socket's path has.
	maxSocketDirBytes = 107 - len("/0123456789abcdef.XXXXXXXXXXXXXXXX")
)

// Transport is the transport to hosts reached by ssh. There, bin/fleet does what
// local does here: it is started for each call as an agent.
type Transport struct {
	inv        inventory.Inventory
	env        proc.Environment // of ssh
	root       string           // raftrig's folder on this host
	dir        string           // run directory, as the agent takes it
	ssh        string           // the program
	key        string           // absolute
	knownHosts string
	sockets    string // directory of the shared connections

	ready *agents
}

// New returns the transport to an inventory's hosts. It connects to none yet.
func New(env proc.Environment, inv inventory.Inventory, root, dir string) (*Transport, error) {
	r := &Transport{inv: inv, env: env, dir: dir, ready: &agents{by: make(map[agentKey]*waiting)}}
	var err error
	if r.root, err = filepath.Abs(root); err != nil {
		return nil, fmt.Errorf("root: %w", err)
	}
	if r.ssh, err = env.LookPath("ssh"); err != nil {
		return nil, about.Option("TRANSPORT", errors.New("TRANSPORT=ssh: ssh is not on the PATH: install openssh-client"))
	}
	if r.key, err = checkKey(env, inv.SSHKey); err != nil {
		return nil, err
	}
	r.knownHosts = filepath.Join(r.root, "run", "ssh_known_hosts")
	if strings.ContainsAny(r.knownHosts, "\t\"%") {
		return nil, fmt.Errorf("%s: ssh does not accept this path for known hosts: move raftrig to a folder without '%%' and double quotes", r.root)
	}
	if err := os.MkdirAll(filepath.Dir(r.knownHosts), 0o755); err != nil {
		return nil, err
	}
	r.sockets = socketDir(env, r.root)
	return r, nil
}

// KeyFile gives the absolute path of an SSH_KEY, which may begin with "~/".
func KeyFile(file string) (string, error) { return filepath.Abs(osfile.ExpandHome(file)) }

// checkKey sees that ssh will take the key: with a prompt forbidden, ssh itself
// would only say that it was refused.
func checkKey(env proc.Environment, name string) (string, error) {
	if name == "" {
		return "", nil
	}
	file, err := env.Abs(osfile.ExpandHome(name))
	var info fs.FileInfo
	if err == nil {
		info, err = os.Stat(file)
	}
	wrong := ""
	switch {
	case errors.Is(err, fs.ErrNotExist):
		wrong = "no such file: name the private key that the hosts accept"
	case err != nil:
		wrong = err.Error()
	case !info.Mode().IsRegular():
		wrong = "not a file: name the private key that the hosts accept"
	case info.Mode().Perm()&0o077 != 0:
		wrong = fmt.Sprintf("its mode %04o lets others read it, and ssh then refuses it: chmod 600 %s", info.Mode().Perm(), ShellWords(file))
	default:
		text, err := os.ReadFile(file)
		if err != nil {
			wrong = err.Error()
		} else if !bytes.HasPrefix(text, []byte("-----BEGIN ")) {
			wrong = "not a private key: name the file without .pub"
		}
	}
	if wrong != "" {
		return "", about.Option("SSH_KEY", fmt.Errorf("SSH_KEY=%s: %s", name, wrong))
	}
	return file, nil
}

// socketDir is where the connections of one raftrig are shared: a directory of
// this user alone, with a path short enough for sockets.
func socketDir(env proc.Environment, root string) string {
	sum := sha256.Sum256([]byte(root))
	own := fmt.Sprintf("raftrig-%d-%x", os.Geteuid(), sum[:4])
	for _, base := range []string{env.Getenv("XDG_RUNTIME_DIR"), env.Getenv("TMPDIR")} {
		dir := filepath.Join(base, own)
		if info, err := os.Stat(base); filepath.IsAbs(base) && err == nil && info.IsDir() && len(dir) <= maxSocketDirBytes && !strings.ContainsAny(dir, " \t\"%$") {
			return dir
		}
	}
	return filepath.Join("/tmp", own)
}

// private makes the directory if it is not there, and sees that nobody else has
// made it.
func private(dir string) error {
	err := os.Mkdir(dir, 0o700)
	var info fs.FileInfo
	if err == nil || errors.Is(err, fs.ErrExist) {
		info, err = os.Lstat(dir)
	}
	if err != nil {
		return fmt.Errorf("folder for ssh control sockets: %w", err)
	}
	st, ok := info.Sys().(*syscall.Stat_t)
	if !ok || !info.IsDir() || info.Mode().Perm() != 0o700 || int(st.Uid) != os.Geteuid() {
		return fmt.Errorf("%s is not a private folder of this user: remove it", dir)
	}
	return nil
}

// socket is where the connection to a host is shared: one for each way to reach
// it, so that a changed setting does not use an old one.
func (r *Transport) socket(n inventory.Node) string {
	h := sha256.New()
	for _, s := range append([]string{r.key, r.inv.SSHUser, n.Addr}, r.inv.SSHOpts...) {
		fmt.Fprintf(h, "%d:%s", len(s), s)
	}
	return filepath.Join(r.sockets, hex.EncodeToString(h.Sum(nil))[:16])
}

// argv is ssh's command line up to the command for the other side.
func (r *Transport) argv(n inventory.Node) []string {
	argv := []string{r.ssh, "-T"}
	// Of two settings of an option ssh takes the first: the user's.
	argv = append(argv, r.inv.SSHOpts...)
	option := func(format string, args ...any) { argv = append(argv, "-o", fmt.Sprintf(format, args...)) }
	option("BatchMode=yes")
	option("ConnectTimeout=%d", connectSeconds)
	option("ServerAliveInterval=%d", wire.AliveSeconds)
	option("ServerAliveCountMax=%d", wire.AliveCount)
	option("StrictHostKeyChecking=accept-new")
	if strings.ContainsAny(r.knownHosts, " '") { // ssh splits the value into words
		option(`UserKnownHostsFile="%s"`, r.knownHosts)
	} else {
		option("UserKnownHostsFile=%s", r.knownHosts)
	}
	option("GlobalKnownHostsFile=/dev/null")
	option("UpdateHostKeys=no")
	option("ControlMaster=auto")
	option("ControlPersist=%d", persistSeconds)
	option("ControlPath=%s", r.socket(n))
	option("ForwardAgent=no")
	option("ForwardX11=no")
	if r.key != "" {
		option("IdentitiesOnly=yes")
		argv = append(argv, "-i", r.key)
	}
	if r.inv.SSHUser != "" {
		argv = append(argv, "-l", r.inv.SSHUser)
	}
	return append(argv, "--", n.Addr)
}

// ShellWords makes one line of the words that a POSIX shell splits into just
// these words again, whatever they hold.
func ShellWords(words ...string) string { return listing.JoinFunc(words, " ", shell.Quote) }

// command is one on the other side, by a line for its shell.
func (r *Transport) command(ctx context.Context, n inventory.Node, line string) (*exec.Cmd, error) {
	if err := private(r.sockets); err != nil {
		return nil, err
	}
	// Readers skip the lines of a login script, whose last one may be unfinished.
	argv := append(r.argv(n), "echo; "+line)
	cmd := exec.CommandContext(ctx, argv[0], argv[1:]...)
	// Ctrl-C at the terminal is for this process, which tells the other side;
	// ssh in a group of its own does not get it.
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Dir, cmd.Env = r.env.Dir, append(r.env.Environ(), "LC_ALL=C")
	proc.CloseInherited(cmd) // the shared connection outlives this process
	cmd.Stderr = &output.Tail{}
	// A shared connection's process may keep stderr open.
	cmd.WaitDelay = time.Second
	return cmd, nil
}

// ended says why ssh failed.
func (r *Transport) ended(cmd *exec.Cmd, err error) error {
	if errors.Is(err, exec.ErrWaitDelay) {
		return nil
	}
	if errors.As(err, new(*exec.ExitError)) {
		return r.explain(cmd.ProcessState.ExitCode(), cmd.Stderr.(*output.Tail).String())
	}
	return err
}

var offendingRE = regexp.MustCompile(`Offending \S+ key in (\S+):([0-9]+)`)

// explain makes one line of ssh's complaint, with what to do.
func (r *Transport) explain(exit int, complaint string) error {
	last := cmp.Or(output.LastLine([]byte(complaint)), "ssh exited unexpectedly")
	agent := path.Join(r.inv.RemoteDir, "bin/fleet")
	switch {
	case strings.Contains(complaint, "HOST IDENTIFICATION HAS CHANGED"):
		where := "its line in " + r.knownHosts
		if m := offendingRE.FindStringSubmatch(complaint); m != nil {
			where = fmt.Sprintf("line %s of %s", m[2], m[1])
		}
		return fmt.Errorf("its host key has changed: if the host was recreated, remove %s; otherwise another host is using its address", where)
	case strings.Contains(complaint, "Host key verification failed"):
		return fmt.Errorf("its host key was not accepted: %s", last)
	case strings.Contains(complaint, "Permission denied (") && encrypted(r.key):
		return about.Option("SSH_KEY", fmt.Errorf("it refused the login: SSH_KEY=%s is encrypted, and raftrig cannot ask for a passphrase: run ssh-add %s; if the ssh agent has the key, check SSH_USER=%s",
			r.inv.SSHKey, shell.Arg(r.key), r.inv.SSHUser))
	case strings.Contains(complaint, "Permission denied ("):
		key := cmp.Or(r.inv.SSHKey, "(not set; a default key with a passphrase requires ssh-add)")
		return fmt.Errorf("it refused the login: check SSH_USER=%s and SSH_KEY=%s (%s)", r.inv.SSHUser, key, last)
	case exit == 127:
		return noAgentError{agent, r.inv.Product}
	case exit == 126:
		return fmt.Errorf("%s cannot run there (%s): run %s", agent, last, r.inv.Product.Command("push"))
	case exit == 255:
		return fmt.Errorf("ssh: %s", strings.TrimPrefix(last, "ssh: "))
	}
	return errors.New(last)
}

// noAgentError has the path at which a host lacks the agent.
type noAgentError struct {
	path    string
	product hint.Product
}

func (e noAgentError) Error() string {
	return fmt.Sprintf("%s is missing there: run %s", e.path, e.product.Command("push"))
}

// Close ends the shared connection. Where there is none, nothing is to be done.
func (r *Transport) Close(ctx context.Context, n inventory.Node) error {
	cmd := exec.CommandContext(ctx, r.ssh, append([]string{"-O", "exit"}, r.argv(n)[1:]...)...)
	cmd.Dir = r.env.Dir
	_ = cmd.Run()
	// Its process removes the socket when it ends, and the last to leave takes
	// the folder along.
	err := proc.UntilTimeout(ctx, proc.KillWait, func() bool {
		_, err := os.Lstat(r.socket(n))
		return errors.Is(err, fs.ErrNotExist)
	})
	if err != nil {
		return fmt.Errorf("%s: the shared connection did not close: %w", r.socket(n), err)
	}
	_ = os.Remove(r.sockets)
	return nil
}

// shell runs a line in a POSIX shell of the other side, with stdin from in, and
// gives what it prints.
func (r *Transport) shell(ctx context.Context, n inventory.Node, line string, in io.Reader) (string, error) {
	cmd, err := r.command(ctx, n, "exec sh -c "+ShellWords(line))
	if err != nil {
		return "", err
	}
	var out output.Tail
	cmd.Stdin, cmd.Stdout = in, &out
	err = r.ended(cmd, cmd.Run())
	if ctx.Err() != nil {
		err = ctx.Err()
	}
	return out.String(), err
}
