package rig

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"strings"

	"raftrig/internal/option"
)

// freshSuffix is an internal option: the suffix of the data folders of a cluster that Fresh has started.
var freshSuffix = option.Named("RAFTRIG_FRESH")

// freshSuffixOf ignores the environment, where the option belongs to a command that runs this one.
func freshSuffixOf(options option.Set) string { return typedOptions(options).Text(freshSuffix) }

// Fresh starts a cluster on empty data of its own, calls use with it, and then stops it
// and removes that data, whatever happens: also if this process is killed or loses its
// connection to the hosts. Data of other starts is not touched. For options that the
// product does not support, it returns an UnsupportedError and starts nothing.
func (p *Product) Fresh(ctx context.Context, s Streams, use func(*Product) error) error {
	s = s.aside()
	a, err := p.assemble(ctx, "")
	if err != nil {
		return err
	}
	if err := checkSupport(ctx, a.described); err != nil {
		return err
	}
	if err := a.build(ctx, s, "build"); err != nil {
		return err
	}
	held, err := reserveVacant(ctx, s, a.reserver())
	if err != nil {
		return err
	}
	defer held.release()
	return runFresh(ctx, s, p, held, use)
}

// reserveVacant waits for a command of another working directory, but refuses a running cluster
// of this one, which may be the caller's own.
func reserveVacant(ctx context.Context, s Streams, r reserver) (*reservation, error) {
	if held, err := r.tryReserve(ctx, s); held != nil || err != nil {
		return held, err
	}
	if err := r.checkVacant(ctx); err != nil {
		return nil, err
	}
	return r.reserve(ctx, s)
}

// runFresh is Fresh for a caller that has the reservation.
func runFresh(ctx context.Context, s Streams, p *Product, held *reservation, use func(*Product) error) error {
	p, err := p.With(freshSuffix.Is(".fresh-" + strings.ToLower(rand.Text()[:10])))
	if err != nil {
		return err
	}
	c := freshCluster{product: p, reservation: held}
	if err := c.lease(ctx, s); err != nil {
		return err
	}
	return c.use(ctx, s, use)
}

// freshCluster is one cluster on empty data, from its lease to its removal. It is started and
// stopped with the product's commands, so that the Makefile's hooks take effect.
type freshCluster struct {
	// product has the cluster's freshSuffix, and then its lease.
	product     *Product
	reservation *reservation
	// folders are the nodes' data folders.
	folders []string
}

// lease pushes the programs, which the hosts need for it, and takes the lease.
func (c *freshCluster) lease(ctx context.Context, s Streams) error {
	if err := c.product.Do(ctx, s, "push"); err != nil {
		return err
	}
	a, err := c.product.assemble(ctx, "")
	if err != nil {
		return err
	}
	d, reserver := a.described, a.reserver()
	if err := reserver.checkVacant(ctx); err != nil { // a running cluster would be taken over, and then stopped
		return err
	}
	c.folders = newNodeData(d.desc, d.template(), freshSuffixOf(d.options)).temporary
	taken, err := reserver.lease(ctx, reserver.hosts, c.reservation, c.folders)
	if err != nil {
		return err
	}
	if err := c.reservation.recordFolders(c.folders); err != nil {
		taken.end()
		return err
	}
	c.product.held = taken
	return nil
}

// use starts the cluster for f. It then removes the cluster and ends the lease, also after a panic.
func (c *freshCluster) use(ctx context.Context, s Streams, f func(*Product) error) (err error) {
	lease := c.product.held
	defer lease.end()
	defer func() {
		removeErr := c.remove(context.WithoutCancel(ctx), s.Stdout)
		switch {
		case lease.lost() != nil: // the hosts clean up, and other errors follow from that
			if !lease.reported.Load() {
				err = lease.lost()
			}
		case removeErr != nil:
			err = errors.Join(err, LeftError{c.product.Name, removeErr})
		}
	}()
	if err := c.start(ctx, s); err != nil {
		return err
	}
	return f(c.product)
}

func (c *freshCluster) start(ctx context.Context, s Streams) error {
	if err := c.product.Do(ctx, s, "up"); err != nil {
		return err
	}
	a, err := c.product.assemble(ctx, "")
	if err != nil {
		return err
	}
	return c.reservation.recordNodes(a.hosts().liveNodes(ctx))
}

// remove stops the nodes and removes their data. It returns its error instead of printing it.
func (c *freshCluster) remove(ctx context.Context, stdout io.Writer) error {
	var said Capture
	s := said.Streams(nil)
	s.Stdout = stdout
	if err := c.product.Do(ctx, s, "stop"); err != nil || c.folders == nil {
		return said.Explain(err)
	}
	a, err := c.product.assemble(ctx, "")
	if err != nil {
		return err
	}
	return said.Explain(a.cluster().removeOnAllNodes(ctx, s, c.folders))
}

// LeftError means that a cluster could not be stopped, or its data not removed.
type LeftError struct {
	Product string
	Err     error
}

func (e LeftError) Error() string {
	return fmt.Sprintf("the %s cluster was not cleaned up (%v): run raftrig %[1]s stop", e.Product, e.Err)
}
