package agent

import (
	"context"
	"fmt"
	"path/filepath"

	"raftrig/internal/fault/inject"
	"raftrig/internal/host/files"
	"raftrig/internal/host/supervisor"
	"raftrig/internal/host/wire"
	"raftrig/internal/system/osfile"
)

// Host serves requests on this host.
type Host struct{ inject.Host }

// NewHost returns a Host whose run directory is dir, relative to root. namespaces
// is the prefix of the nodes' network namespaces, if they have any.
func NewHost(root, dir, namespaces string) (*Host, error) {
	root, err := filepath.Abs(root)
	if err != nil {
		return nil, fmt.Errorf("root: %w", err)
	}
	h := &Host{inject.Host{Host: &supervisor.Host{Root: root, Dir: osfile.From(root, dir), Namespaces: namespaces}}}
	h.Recover = h.MendAll
	return h, nil
}

// Do carries out a request.
func (l *Host) Do(ctx context.Context, req wire.Request) (r wire.Reply, err error) {
	switch req.Verb {
	case "start":
		r.Status, err = l.Start(ctx, req)
	case "stop":
		r.Stop, err = l.Stop(ctx, req.Node, req.Grace)
	case "status":
		r.Status, err = l.Status(req.Node)
	case "ports":
		r.Ports, err = l.Ports(ctx, req.Node)
	case "signal":
		if req.For > 0 {
			r.Paused, err = l.Pause(ctx, req.Node, req.For)
		} else {
			err = l.Signal(ctx, req.Node, req.Signal)
		}
	case "exited":
		err = l.Exited(ctx, req.Node)
	case "run":
		err = l.runGuarded(ctx, req, &r)
	case "hold":
		r.Met, err = l.Hold(ctx, req)
	case "lease":
		err = l.Lease(ctx, req)
	case "lacks":
		var p inject.Part
		if p, err = inject.PartOf(req); err == nil {
			r.Lacks = l.Lacks(ctx, req.Node, p.Kind)
		}
	case "list":
		r.Writing = writing(l.Root)
		r.Files, err = files.List(l.Root, req.Paths, req.Since)
	case "data":
		r.Foreign, err = l.OnData(req)
	case "home":
		err = markHome(l.Root, req.Sums)
	default:
		err = fmt.Errorf("agent: unknown command %q", req.Verb)
	}
	return r, err
}

// runGuarded runs a command, and keeps the files that it writes from being lost with the caller or the host.
func (l *Host) runGuarded(ctx context.Context, req wire.Request, r *wire.Reply) error {
	list, err := guardRecords(l.Root, req.Paths)
	if err != nil {
		return fmt.Errorf("this host could terminate with the run's records: %w", err)
	}
	if len(req.Paths) > 0 {
		defer markWriting(l.Root)()
		req.Stdout, req.Stderr = lossy{req.Stdout}, lossy{req.Stderr}
	}
	err = l.Run(ctx, req, r)
	if err := list(r.Started); err != nil { // it costs no run, whose caller usually fetches the files at once
		fmt.Fprintf(req.Stderr, "fleet: cannot list the run's files, so this host will stop after its TTL instead of terminating: %v\n", err)
	}
	return err
}
