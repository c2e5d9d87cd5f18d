package rig

import (
	"context"
	"slices"

	"raftrig/internal/fleet/control"
	"raftrig/internal/host/proc"
	"raftrig/internal/option"
	"raftrig/internal/render/terminal"
	"raftrig/internal/text/secret"
)

// hosts are the nodes or clients that a command's requests go to. It is a value: its selecting
// methods return copies.
type hosts struct {
	root, product string
	nodes         control.Selection
	// env has the command's options, which the nodes and the client inherit.
	env []string
	// reporter lacks only its writer.
	reporter control.Reporter
	// lease is on the product's cluster, or nil.
	lease *lease
}

// only selects some of the hosts.
func (h hosts) only(nodes control.Selection) hosts {
	h.nodes = nodes
	return h
}

// of returns the same hosts with another run directory: that of a sidecar or, for "", none.
func (h hosts) of(product string) hosts {
	h.product = product
	return h
}

func (h hosts) target(s Streams) control.Target {
	return control.Target{
		Root:             h.root,
		Product:          h.product,
		Nodes:            h.nodes,
		ForeignInventory: option.ForeignEnv(control.InventoryFile(h.root)),
		Env:              proc.Environment{Vars: environ(h.root, h.env), Dir: h.root},
		Stdout:           s.Stdout,
		Stderr:           s.Stderr,
	}
}

// environ returns the environment of a program that works in dir.
func environ(dir string, added []string) []string {
	return slices.Concat(option.Environ(), secret.Environ(), added, []string{"PWD=" + dir})
}

// silent returns a controller that prints nothing, for a caller that uses its results and errors.
func (h hosts) silent() control.Controller { return control.Open(h.target(Streams{})) }

// do makes a request for the user. Its failure is printed, and returned as an ExitError.
func (h hosts) do(ctx context.Context, s Streams, request func(control.Controller) error) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	return h.report(ctx, s, request(control.Open(h.target(s))))
}

func (h hosts) report(ctx context.Context, s Streams, err error) error {
	if err == nil {
		return nil
	}
	h.reporter.Stderr = s.Stderr
	return ExitError(h.reporter.Report(ctx, err))
}

// showing puts a request that may be silent for seconds on the terminal, until end is called.
func (h hosts) showing(step string) (end func()) {
	if !terminal.Live() {
		return func() {}
	}
	return terminal.Begin(step + " " + h.product)
}

func (h hosts) push(ctx context.Context, s Streams, files []string) error {
	defer h.showing("copying the programs of")()
	return h.do(ctx, s, func(fleet control.Controller) error { return fleet.Push(ctx, files...) })
}

// start starts the nodes. complete may change the request, after it has the flags of START_FLAGS.
func (h hosts) start(ctx context.Context, s Streams, flags []string, complete func(*control.StartRequest)) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	defer h.showing("starting")()
	target, request := h.target(s), control.StartRequest{}
	rest, err := request.ParseFlags(&target, flags)
	if err == nil && len(rest) > 0 {
		err = control.Usagef("start: unexpected argument %q", rest[0])
	}
	if err == nil {
		complete(&request)
		h.reporter.Commands = slices.Concat(request.Env, request.Command, request.Ready)
		err = control.Open(target).Start(ctx, request)
	}
	return h.report(ctx, s, err)
}

func (h hosts) stop(ctx context.Context, s Streams, request control.StopRequest) error {
	defer h.showing("stopping")()
	return h.do(ctx, s, func(fleet control.Controller) error { return fleet.Stop(ctx, request) })
}

func (h hosts) exec(ctx context.Context, s Streams, argv ...string) error {
	h.reporter.Commands = argv
	return h.do(ctx, s, func(fleet control.Controller) error { return fleet.Exec(ctx, control.ExecRequest{Command: argv}) })
}

func (h hosts) removeData(ctx context.Context, s Streams, folders []string) error {
	return h.do(ctx, s, func(fleet control.Controller) error { return fleet.RemoveData(ctx, folders...) })
}

func (h hosts) logs(ctx context.Context, s Streams, lines int) error {
	return h.do(ctx, s, func(fleet control.Controller) error { return fleet.Logs(ctx, lines) })
}

// client runs a program on the client's host, and returns its exit status as an ExitError.
func (h hosts) client(ctx context.Context, s Streams, request control.ClientRequest) error {
	var client command
	h.reporter.Commands = request.Command
	err := h.do(ctx, s, func(fleet control.Controller) error {
		program, err := fleet.Client(ctx, request)
		client = command{argv: program.Argv, dir: program.Dir, environ: program.Env, netns: program.Netns}
		return err
	})
	if err != nil {
		return err
	}
	client.cleansUp = h.lease != nil
	return h.runWhileLeased(ctx, s, client)
}

// isolated runs a subcommand of bin/fleet that gives a command namespaces of its own.
func (h hosts) isolated(ctx context.Context, s Streams, args []string) error {
	argv := append([]string{Workspace{Root: h.root}.Bin("fleet")}, args...)
	return h.runWhileLeased(ctx, s, command{argv: argv, dir: h.root, env: h.env, cleansUp: true})
}

// runWhileLeased runs a program that uses the cluster. A leased cluster ends with this process, so
// its client must not outlive it: it is interrupted, and writes its record.
func (h hosts) runWhileLeased(ctx context.Context, s Streams, c command) error {
	s.outlives = s.outlives && h.lease == nil
	c.lease = h.lease
	return s.run(ctx, c)
}

// OnFleet makes a request that concerns the hosts and no product. options are NAME=value. A failure
// is printed, and returned as an ExitError.
func (w Workspace) OnFleet(ctx context.Context, s Streams, options []string, nodes control.Selection, request func(control.Controller) error) error {
	return hosts{root: w.Root, nodes: nodes, env: options}.do(ctx, s, request)
}

// Fleet returns the controller of the product's nodes, which prints to s. It builds nothing, and
// runs no hook of the Makefile.
func (p *Product) Fleet(ctx context.Context, s Streams, nodes control.Selection) (control.Controller, error) {
	a, err := p.assemble(ctx, "")
	if err != nil {
		return nil, err
	}
	return control.Open(a.hosts().only(nodes).target(s)), nil
}
