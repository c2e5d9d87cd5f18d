package control

import (
	"cmp"
	"context"
	"encoding/json"
	"io"
	"path"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"raftrig/internal/fault"
	"raftrig/internal/fleet"
	"raftrig/internal/host/inventory"
	"raftrig/internal/host/proc"
	"raftrig/internal/host/supervisor"
	"raftrig/internal/host/wire"
	"raftrig/internal/system/envargs"
	"raftrig/internal/system/exit"
)

// ExecRequest is a command for several hosts.
type ExecRequest struct {
	Command []string
	// Timeout is one minute by default.
	Timeout time.Duration
}

// Exec runs a command in the root of each host, by default also of the clients' hosts, and waits
// for it. Each line of its output begins with the host's name.
func (t Target) Exec(ctx context.Context, req ExecRequest) error {
	c, err := t.connect(lastCluster)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, cmp.Or(req.Timeout, requestTimeout))
	defer cancel()
	return c.selection(c.members.Everywhere()).Exec(ctx, req.Command, t.stdout(), t.stderr())
}

// ClientRequest is a command for the client's host.
type ClientRequest struct {
	// Command is passed on as it is, except for its placeholders.
	Command []string
	// Pull are the paths of the files to fetch afterwards, as for Target.Pull.
	Pull []string
	// Leased interrupts a remote client when the hosts would end a lease for lack of ssh.
	Leased bool
}

// Client returns the program that carries out a request, which the caller runs and signals.
// Locally that is the client itself. Over ssh it is a relay, which has the client's output and exit
// status, and fetches its record even if the caller is killed.
func (t Target) Client(ctx context.Context, req ClientRequest) (supervisor.Program, error) {
	c, err := t.connect(currentCluster)
	if err != nil {
		return supervisor.Program{}, err
	}
	if c.inv.Transport == inventory.TransportSSH {
		return t.Relay(req), nil
	}
	client, err := c.members.LocalClient(ctx, req.Command)
	if err != nil {
		return client, err
	}
	// Only the client itself runs, until it asks for faults or further clients with this command.
	const commandEnv = envargs.Env + "_OF_CLIENT"
	file, err := t.Env.Abs(t.inventoryFile())
	if err != nil {
		return client, err
	}
	faults, err := json.Marshal([]string{t.program(), "faults", "-env", file, "-dir", c.stateDir, "--", "@" + commandEnv})
	client.Env = withVars(client.Env, commandEnv+"="+envargs.Value(req.Command), wire.FaultsEnv+"="+string(faults))
	return client, err
}

// withVars sets variables in an environment, which exec takes as it is.
func withVars(environ []string, vars ...string) []string {
	return proc.Environment{Vars: slices.Concat(environ, vars)}.Environ()
}

// Relay returns the command fleet client for a request.
func (t Target) Relay(req ClientRequest) supervisor.Program {
	argv := []string{t.program(), "client"}
	for _, flag := range [][]string{{"-product", t.Product}, {"-dir", t.RunDir}, {"-env", t.Inventory}} {
		if flag[1] != "" {
			argv = append(argv, flag...)
		}
	}
	for _, path := range req.Pull {
		argv = append(argv, "-pull", path)
	}
	if req.Leased {
		argv = append(argv, "-leased")
	}
	return supervisor.Program{Argv: slices.Concat(argv, []string{"--"}, req.Command), Env: t.Env.Environ(), Dir: t.Root}
}

// IsRemote reports whether the hosts are reached over ssh.
func (t Target) IsRemote() (bool, error) {
	inv, err := t.loadInventory()
	return inv.Transport == inventory.TransportSSH, err
}

// RunRemoteClient is the work of the relay. It passes signals on to the client, and returns its exit status.
func (t Target) RunRemoteClient(ctx context.Context, req ClientRequest, signals <-chan unix.Signal) (int, error) {
	c, err := t.connect(currentCluster)
	if err != nil {
		return 0, err
	}
	for _, to := range req.Pull {
		// A host that ends itself looks for records nowhere else (deploy/ttl.sh).
		if !strings.HasPrefix(path.Clean(to)+"/", "results/") {
			return 0, exit.Usagef("client: %s: over ssh a run's files lie below results/: try results/%s", to, path.Base(to))
		}
	}
	run := fleet.ClientRun{Argv: req.Command, Pull: req.Pull, Leased: req.Leased, Stdout: t.stdout(), Stderr: t.stderr(), Signals: signals}
	return c.members.RunClient(ctx, run)
}

// ServeFaults injects the faults that a local client asks for over a stream, until that ends. It
// starts further clients with the first one's command.
func (t Target) ServeFaults(client []string, stream io.ReadWriteCloser) error {
	c, err := t.connect(currentCluster)
	if err != nil {
		return err
	}
	return fault.Serve(c.members.Faults(client...), stream)
}
