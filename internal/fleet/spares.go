package fleet

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"time"

	"raftrig/internal/fault"
	"raftrig/internal/fault/inject"
	"raftrig/internal/host/inventory"
	"raftrig/internal/host/wire"
	"raftrig/internal/system/owned"
)

// spareSettle is short because it is part of the time that a replacement takes.
const spareSettle = 50 * time.Millisecond

// WithSpares returns a fleet whose verbs also act on spares and removed nodes.
func (f *Fleet) WithSpares() *Fleet { return f.on(f.inv.Nodes) }

// current returns the fleet with the cluster's members as they are now.
func (m maker) current(node int) (*Fleet, inventory.Launch, error) {
	if node < 1 || node > len(m.inv.Nodes) {
		return nil, inventory.Launch{}, fmt.Errorf("the cluster has no node %d", node)
	}
	f := m.Only(node)
	inv, launch, err := m.inv.Reload()
	f.inv = inv
	return f, launch, err
}

// StartSpare implements fault.Hosts.
func (m maker) StartSpare(ctx context.Context, node int) (func(context.Context) (fault.Traffic, error), error) {
	f, launch, err := m.current(node)
	if err == nil && !slices.Contains(f.inv.Unused(), node) {
		err = fmt.Errorf("node %d is not an unused spare", node)
	}
	if err == nil {
		f.inv, err = f.inv.Change(node)
	}
	if err == nil {
		_, err = f.Stop(ctx, 0) // an earlier cluster's node must not be wiped while it runs
	}
	if err != nil {
		return nil, err
	}
	wipe := []string{"rm", "-rf", "{memory}"}
	if strings.HasPrefix(launch.Data, "{dir}") {
		wipe = append(wipe, launch.Data)
	} else if launch.Data != "" {
		foreign, err := f.OnData(ctx, owned.WipeData, launch.Data)
		if len(foreign) > 0 {
			err = errors.New("it had files before raftrig used it")
		}
		if err != nil {
			return nil, fmt.Errorf("%s was not emptied for the spare (%w): move its files away", launch.Data, err)
		}
	}
	if err := f.Exec(ctx, wipe, io.Discard, io.Discard); err != nil {
		return nil, err
	}
	n := f.Nodes[0]
	end, err := m.hold(ctx, n, inject.Part{Fault: fault.Fault{Kind: inject.Meter}})
	if err != nil {
		return nil, err
	}
	end = sync.OnceValues(end)
	context.AfterFunc(ctx, func() { _, _ = end() })
	if _, err := f.start(ctx, wire.Command{Argv: launch.Argv, Env: launch.Env, Setup: launch.Setup, Settle: spareSettle}, m.bound); err != nil {
		_, _ = end()
		return nil, err
	}
	return func(context.Context) (fault.Traffic, error) {
		bytes, err := end()
		return fault.Traffic{Bytes: int64(bytes), Sampled: inject.SharesInterface(f.inv, n)}, err
	}, nil
}

// Retire implements fault.Hosts.
func (m maker) Retire(ctx context.Context, node int) error {
	f, _, err := m.current(node)
	if err == nil {
		_, err = f.inv.Change(-node)
	}
	if err == nil {
		_, err = f.Stop(ctx, time.Second) // it has nothing left to hand over or to save
	}
	return err
}

// bringBack starts a removed node with the data that it had, until undo.
func (m maker) bringBack(ctx context.Context, node int) (undo func(context.Context) error, err error) {
	f, launch, err := m.current(node)
	if err != nil {
		return nil, err
	}
	if !slices.Contains(f.inv.Changes, -node) {
		return nil, fmt.Errorf("node %d has not been removed", node)
	}
	_, err = f.start(ctx, wire.Command{Argv: launch.Argv, Env: launch.Env, Setup: launch.Setup, Settle: spareSettle}, m.bound)
	if err != nil && !errors.As(err, new(*wire.ExitError)) { // it may refuse to run
		return nil, err
	}
	return func(ctx context.Context) error {
		_, err := f.Stop(ctx, time.Second)
		return err
	}, nil
}
