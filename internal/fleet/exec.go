package fleet

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"raftrig/internal/fault"
	"raftrig/internal/host/inventory"
	"raftrig/internal/host/output"
	"raftrig/internal/host/supervisor"
	"raftrig/internal/host/wire"
	"raftrig/internal/render/terminal"
	"raftrig/internal/system/exit"
	"raftrig/internal/system/parallel"
	"raftrig/internal/text/runname"
)

const (
	// execGrace is how long a command may take to end after SIGTERM.
	execGrace = 2 * time.Second
	// clientGrace is the same for a client after SIGINT: it waits for its last
	// replies and writes its record.
	clientGrace = time.Minute
)

// Exec runs a command on the hosts at once, with the placeholders of Command,
// each line of its output behind "nodeN | " or "client | ". When the context
// ends, the command is ended there too. Another exit status than 0 is an error.
func (f *Fleet) Exec(ctx context.Context, argv []string, stdout, stderr io.Writer) error {
	if len(argv) == 0 {
		return errors.New("exec: no command")
	}
	var mu sync.Mutex
	_, err := each(f.Nodes, func(n inventory.Node) (wire.Reply, error) {
		out, complaint := output.NewPrefixer(stdout, &mu, n.Name()), output.NewPrefixer(stderr, &mu, n.Name())
		r, err := f.do(ctx, n, wire.Request{Verb: "run", Command: wire.Command{Argv: argv}, Signal: unix.SIGTERM, Grace: execGrace, Stdout: out, Stderr: complaint})
		switch {
		case errors.Is(err, context.DeadlineExceeded) && !r.Started.IsZero():
			err = fmt.Errorf("%s timed out and was killed", output.Shorten(argv[0]))
		case err == nil && r.ExitStatus != 0:
			err = fmt.Errorf("%s: exit status %d", output.Shorten(argv[0]), r.ExitStatus)
		}
		return r, errors.Join(err, out.Flush(), complaint.Flush())
	})
	return err
}

// Push brings bin/fleet, which does the work on other hosts, and files below
// the root to the hosts, each only where it is not there already, and says
// which it sent where. On this host nothing has to be done.
func (f *Fleet) Push(ctx context.Context, files []string) ([][]string, error) {
	if f.ssh == nil {
		return nil, nil
	}
	return each(f.Nodes, func(n inventory.Node) ([]string, error) { return f.ssh.Push(ctx, n, files) })
}

// Pull brings the files below the paths, and those whose names begin with one
// of them, from the client's host to the same places here, and says which were
// not here. It includes PullStranded.
func (f *Fleet) Pull(ctx context.Context, paths []string) ([]string, error) {
	if f.ssh == nil {
		return nil, nil
	}
	got, err := f.ssh.Pull(ctx, f.Client(), paths, time.Time{})
	if err != nil {
		return got, &NodeError{0, err}
	}
	more, _ := f.PullStranded(ctx) // what was asked for is here
	return append(got, more...), nil
}

// ClientRun is a run of the load generator.
type ClientRun struct {
	// Argv has the placeholders of Command, and two that are words of their own.
	// {machines} is what "fleet host" prints on each node, as a JSON array with
	// null for a node that does not answer; it is empty where the nodes are on the
	// client's host. {uptime} is for how many seconds the node has run that was
	// started first, 0 when none runs.
	Argv []string
	// Pull are the paths where its files come to lie, as for Pull.
	Pull           []string
	Stdout, Stderr io.Writer
	// Signals are passed on to it. When the context ends it is sent SIGINT, and
	// has a minute to write what it measured.
	Signals <-chan unix.Signal
	// Leased is for a run on a cluster under a Lease. It is interrupted when its host stops
	// hearing from this process, because the nodes stop then.
	Leased bool
}

// clientRequest fills in the placeholders that only the fleet can answer.
func (f *Fleet) clientRequest(ctx context.Context, command []string) (wire.Request, error) {
	if len(command) == 0 {
		return wire.Request{}, errors.New("client: no command")
	}
	argv := slices.Clone(command)
	for i, arg := range argv {
		switch {
		case arg == "{uptime}":
			argv[i] = f.uptime(ctx)
		case arg == "{machines}" && f.ssh == nil:
			argv[i] = ""
		case arg == "{machines}":
			argv[i] = f.machines(ctx)
		}
	}
	return wire.Request{Verb: "run", Inv: f.inv, Node: f.Client(), Command: wire.Command{Argv: argv, Env: f.ports(ctx).env()}}, nil
}

// LocalClient resolves a client's command for TRANSPORT=local, with the placeholders of ClientRun.
// The caller runs it, so that it can have the terminal, and nothing runs beside it.
func (f *Fleet) LocalClient(ctx context.Context, argv []string) (supervisor.Program, error) {
	req, err := f.clientRequest(ctx, argv)
	if err != nil {
		return supervisor.Program{}, err
	}
	return f.here.Prepare(req)
}

// RunClient runs a client over ssh, in the root on the client's host. It waits for its end,
// brings its files back, and gives its exit status.
func (f *Fleet) RunClient(ctx context.Context, c ClientRun) (status int, err error) {
	req, err := f.clientRequest(ctx, c.Argv)
	if err != nil {
		return 0, err
	}
	req.Signal, req.Grace, req.Signals = unix.SIGINT, clientGrace, c.Signals
	req.Stdout, req.Stderr = c.Stdout, c.Stderr
	var owed *receipt
	if req.Paths, req.Leased = c.Pull, c.Leased; len(c.Pull) > 0 {
		if owed, err = f.newReceipt(ctx, c.Pull); err != nil {
			return 0, &NodeError{0, err}
		}
		defer owed.file.Close()
	}
	defer f.keep(ctx)()
	req.Command.Env = append(req.Command.Env, runname.Environ()...)
	req.Command.Env = append(req.Command.Env, exit.ReportEnv+"="+f.env.Getenv(exit.ReportEnv))
	if c.Stdout == os.Stdout && c.Stderr == os.Stderr {
		req.Command.Env = append(req.Command.Env, terminal.Remote()...)
	}
	asks, said := io.Pipe()
	answers, over, served := make(chan []byte), make(chan struct{}), make(chan error, 1)
	go func() {
		served <- fault.Serve(f.Faults(c.Argv...), fault.Stream{ReadCloser: asks, WriteCloser: answerer{answers, over}})
	}()
	req.Faults, req.Said, req.Answers = true, said, answers
	r, err := f.do(ctx, f.Client(), req)
	close(over)
	said.Close()
	err = errors.Join(err, <-served)
	f.ssh.Dismiss()
	switch {
	case owed == nil:
	case r.Started.IsZero() && r.Err != "": // the host says that it did not run
		owed.discard()
	case r.Started.IsZero():
		err = owed.explain(fmt.Errorf("the connection was lost (%w)", err), f.inv.RemoteDir)
	default:
		// What it wrote is worth having however it ended. The context may have
		// ended with it.
		pctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), clientGrace)
		defer cancel()
		if _, pullErr := f.ssh.Pull(pctx, f.Client(), c.Pull, r.Started); pullErr != nil {
			err = errors.Join(err, owed.explain(fmt.Errorf("its files could not be fetched: %w", pullErr), f.inv.RemoteDir))
		} else {
			owed.discard()
			_, _ = f.PullStranded(pctx) // of a run for which this one has waited; the next command reports a failure
		}
	}
	return r.ExitStatus, onNode(0, err)
}

// answerer hands on what is written to the client, while that runs.
type answerer struct {
	answers chan<- []byte
	over    <-chan struct{}
}

func (a answerer) Write(b []byte) (int, error) {
	select {
	case a.answers <- bytes.Clone(b):
		return len(b), nil
	case <-a.over:
		return 0, io.ErrClosedPipe
	}
}

func (a answerer) Close() error { return nil }

// machines are the hosts of all nodes, as {machines} has them.
func (f *Fleet) machines(ctx context.Context) string {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	said, hosts := f.Ask(ctx, "host"), []string(nil)
	for _, n := range f.inv.Nodes {
		hosts = append(hosts, cmp.Or(said[n.ID], "null"))
	}
	return "[" + strings.Join(hosts, ",") + "]"
}

// Ask is that of fault.Hosts.
func (f *Fleet) Ask(ctx context.Context, args ...string) map[int]string {
	return f.byNode(func(n inventory.Node) string {
		var out output.Tail
		argv := append([]string{"{root}/bin/fleet"}, args...)
		r, err := f.do(ctx, n, wire.Request{Verb: "run", Command: wire.Command{Argv: argv}, Stdout: &out})
		if err != nil || r.ExitStatus != 0 || !json.Valid(out.Bytes()) {
			return ""
		}
		return strings.TrimSpace(out.String())
	})
}

// byNode reads a text from the hosts of all nodes and spares at once, and omits the empty ones.
func (f *Fleet) byNode(read func(inventory.Node) string) map[int]string {
	texts := map[int]string{}
	for i, text := range parallel.Map(f.inv.Nodes, read) {
		if text != "" {
			texts[f.inv.Nodes[i].ID] = text
		}
	}
	return texts
}

// uptime is that of the oldest node, as {uptime} has it.
func (f *Fleet) uptime(ctx context.Context) string {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	sts, _ := f.Status(ctx) // what is wrong with a node the client will find
	longest := 0.0
	for _, st := range sts {
		longest = max(longest, st.UptimeS)
	}
	return strconv.FormatFloat(longest, 'f', 2, 64)
}
