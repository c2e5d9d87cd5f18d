package ssh

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"path"
	"slices"
	"strings"
	"sync"
	"time"

	"raftrig/internal/host/inventory"
	"raftrig/internal/host/wire"
)

// AsRoot runs a command as root where sudo takes no password. It keeps by which
// connection it came.
const AsRoot = `[ "$(id -u)" = 0 ] || ! sudo -n true 2>/dev/null || exec sudo -n env SSH_CONNECTION="$SSH_CONNECTION" "$0" "$@"; exec "$0" "$@"`

// waiting is an agent that has no request yet.
type waiting struct {
	cmd    *exec.Cmd
	stdin  io.WriteCloser
	stdout io.ReadCloser
}

// dial starts an agent on a host.
func (r *Transport) dial(n inventory.Node, root bool) (*waiting, error) {
	agent := ShellWords(path.Join(r.inv.RemoteDir, "bin/fleet"), "agent")
	if root {
		agent = "exec sh -c " + ShellWords(AsRoot) + " " + agent
	}
	cmd, err := r.command(context.Background(), n, agent)
	if err != nil {
		return nil, err
	}
	stdin, err := cmd.StdinPipe()
	stdout, outErr := cmd.StdoutPipe()
	if err = errors.Join(err, outErr); err == nil {
		err = cmd.Start()
	}
	return &waiting{cmd, stdin, stdout}, err
}

// agents wait for faults to make: the time that a connection takes is then none of the
// fault's. There is one for each host, and one that is root there.
type agents struct {
	sync.Mutex
	by map[agentKey]*waiting
}

type agentKey struct {
	node int
	root bool
}

func (r *Transport) Prepare(n inventory.Node, root bool) {
	r.ready.Lock()
	defer r.ready.Unlock()
	if key := (agentKey{n.ID, root}); r.ready.by[key] == nil {
		if a, err := r.dial(n, root); err == nil { // if not, the call that wants it says so
			r.ready.by[key] = a
		}
	}
}

func (r *Transport) prepared(n inventory.Node, root bool) *waiting {
	r.ready.Lock()
	defer r.ready.Unlock()
	a := r.ready.by[agentKey{n.ID, root}]
	delete(r.ready.by, agentKey{n.ID, root})
	return a
}

// Dismiss ends the agents that wait.
func (r *Transport) Dismiss() {
	r.ready.Lock()
	defer r.ready.Unlock()
	for key, a := range r.ready.by {
		a.stdin.Close()
		_, _ = io.Copy(io.Discard, a.stdout)
		_ = a.cmd.Wait()
		delete(r.ready.by, key)
	}
}

// Call has the agent of a host do one thing. When the context ends, the agent
// is told so, and has grace to end what it does. A host without an agent gets one first.
func (r *Transport) Call(ctx context.Context, req wire.Request) (wire.Reply, error) {
	rep, err := r.call(ctx, req)
	if !errors.As(err, new(noAgentError)) {
		return rep, err
	}
	if _, err := r.Push(ctx, req.Node, nil); err != nil {
		return rep, err
	}
	return r.call(ctx, req)
}

func (r *Transport) call(ctx context.Context, req wire.Request) (wire.Reply, error) {
	req.Protocol, req.Dir = wire.Protocol, r.dir
	// The agent has no use for the rest.
	req.Inv = inventory.Inventory{Product: r.inv.Product, Nodes: r.inv.Nodes, Spares: req.Inv.Spares, NonVoters: req.Inv.NonVoters, Changes: req.Inv.Changes, Client: r.inv.Client, Clients: r.inv.Clients, Topology: r.inv.Topology, NodeRTT: r.inv.NodeRTT, Options: req.Inv.Options}
	// A path below the root here means the one below the root there.
	req.Command.Argv = slices.Clone(req.Command.Argv)
	for i, arg := range req.Command.Argv {
		if rest, ok := strings.CutPrefix(arg, r.root+"/"); ok {
			req.Command.Argv[i] = "{root}/" + rest
		}
	}
	if err := ctx.Err(); err != nil {
		return wire.Reply{}, err
	}
	root := req.AsRoot
	a := (*waiting)(nil)
	if req.Verb == "hold" {
		a = r.prepared(req.Node, root)
		defer r.Prepare(req.Node, root)
	}
	if a == nil {
		var err error
		if a, err = r.dial(req.Node, root); err != nil {
			return wire.Reply{}, err
		}
	}
	cmd, stdin, stdout, err := a.cmd, a.stdin, a.stdout, error(nil)
	var rep *wire.Reply
	done := make(chan struct{})
	go func() {
		rep, err = wire.ReadFrames(stdout, req)
		close(done)
	}()
	// A write fails when ssh has ended, and its end says why.
	say := json.NewEncoder(stdin)
	_ = say.Encode(req)
	alive := time.NewTicker(wire.AliveSeconds * time.Second)
	defer alive.Stop()
	for busy := true; busy; {
		select {
		case <-done:
			busy = false
		case <-alive.C:
			_ = say.Encode(wire.Control{})
		case answer := <-req.Answers:
			_ = say.Encode(wire.Control{Answer: answer})
		case sig := <-req.Signals:
			_ = say.Encode(wire.Control{Signal: sig})
		case <-ctx.Done():
			stdin.Close()
			leave := time.AfterFunc(req.Grace+leaveWait, func() { cmd.Process.Kill() })
			<-done
			leave.Stop()
			busy = false
		}
	}
	stdin.Close()
	if rep == nil && !errors.Is(err, wire.ErrCut) {
		cmd.Process.Kill() // it says what nobody reads
	}
	sshErr := r.ended(cmd, cmd.Wait())
	switch {
	case rep != nil && ctx.Err() != nil && rep.Err != "":
		return *rep, fmt.Errorf("%s: %w", rep.Err, ctx.Err())
	case rep != nil:
		return *rep, rep.Failure()
	case ctx.Err() != nil:
		err = fmt.Errorf("no answer: %w", ctx.Err())
	case errors.Is(err, wire.ErrCut) && sshErr != nil:
		err = sshErr
	}
	return wire.Reply{}, err
}
