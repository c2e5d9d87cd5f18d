package rig

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"

	"raftrig/internal/option"
	"raftrig/internal/system/osfile"
	"raftrig/rig/internal/describe"
)

// OnCluster calls use with the product's cluster. If none has been started and nothing listens
// at the nodes' addresses, it starts a temporary one as Fresh does, and says so on s.Stderr.
// A cluster that up has started is not replaced if it has died. check is called first, and may
// refuse either case.
func (p *Product) OnCluster(ctx context.Context, s Streams, check func(temporary bool) error, use func(*Product, Streams) error) error {
	all, err := p.With(option.NODES.Is(""))
	if err != nil {
		return err
	}
	a, err := all.assemble(ctx, "")
	if err != nil {
		return err
	}
	d := a.described
	if err := checkServerRequirements(d); err != nil { // before the build
		return err
	}
	checkTemporary := sync.OnceValue(func() error {
		if err := all.Supports(ctx); err != nil { // before the build, which check may start
			return err
		}
		return check(true)
	})
	var held *reservation
	if mayStartTemporary(d.desc, d.options) {
		if err := a.build(ctx, s.aside(), "measurer"); err != nil {
			return err
		}
		if held, err = reserveIfNeverStarted(ctx, s.aside(), a.reserver(), a.cluster(), checkTemporary); err != nil {
			return err
		}
	}
	if held == nil {
		if err := check(false); err != nil {
			return err
		}
		return use(p, s)
	}
	defer held.release()
	if err := checkTemporary(); err != nil {
		return err
	}
	if d.desc.Missing != "" { // the build has said what
		return fmt.Errorf("no %s cluster is running, and this host cannot build its server", p.Name)
	}
	return runTemporary(ctx, s.aside(), all, d.options, held, use)
}

// mayStartTemporary reports whether it is up to this command to start a cluster if there is none.
func mayStartTemporary(desc *describe.Description, options option.Set) bool {
	switch {
	case options.On(option.FOREIGN) || existingCluster(options):
		return false
	case options.Has(freshSuffix): // a hook runs this client for the command that has the reservation
		return false
	}
	return desc.Server.Command != nil && !hooksOf(desc).ownsClient()
}

// reserveIfNeverStarted returns nil if there may be a cluster already. beforeWait may refuse the
// command before it waits for another one's temporary cluster.
func reserveIfNeverStarted(ctx context.Context, s Streams, r reserver, nodes ownCluster, beforeWait func() error) (*reservation, error) {
	held, err := r.tryReserve(ctx, s)
	if held == nil && err == nil {
		if err := beforeWait(); err != nil {
			return nil, err
		}
		held, err = r.reserve(ctx, s)
	}
	if errors.Is(err, os.ErrPermission) && osfile.Exists(filepath.Dir(r.file())) { // the cluster is another user's
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	neverStarted, err := nodes.neverStarted(ctx, s)
	if err := cmp.Or(ctx.Err(), err); err != nil || !neverStarted {
		held.release()
		return nil, err
	}
	return held, nil
}

// runTemporary is runFresh with a line to the user before and after.
func runTemporary(ctx context.Context, s Streams, p *Product, options option.Set, held *reservation, use func(*Product, Streams) error) error {
	if options.From(option.PrivateFleet).Has(option.TOPOLOGY) { // it cannot see the clusters outside
		s.announcef(options, "starting a temporary %s cluster on empty data, in this command's private fleet", p.Name)
	} else {
		s.announcef(options, "no %s cluster is running: starting a temporary one on empty data (up starts one that stays)", p.Name)
	}
	var useErr error
	// The standard output is the run's alone, as on any other cluster.
	err := runFresh(ctx, Streams{Stderr: s.Stderr, Again: s.Again, captured: s.captured}, p, held, func(p *Product) error {
		useErr = use(p, s)
		return nil
	})
	if left, ok := errors.AsType[LeftError](err); ok {
		return left // an exit status beside it would hide it
	}
	if err != nil {
		return cmp.Or(ctx.Err(), err)
	}
	s.announcef(options, "stopped the temporary %s cluster", p.Name)
	return useErr
}
