// Command minimal is the smallest client of the example store. It has no Makefile; loadgen/README.md runs it.
package main

import (
	"context"
	"errors"
	"net/netip"
	"os"

	"raftrig/example/store"
	"raftrig/loadgen"
	"raftrig/loadgen/calls"
	"raftrig/loadgen/cli"
	"raftrig/loadgen/sock"
)

func main() {
	product := loadgen.Product{
		Name:  "mystore",
		Reads: []loadgen.Consistency{loadgen.Linearizable},
		Open: func(ctx context.Context, hosts []string) (loadgen.System, error) {
			addrs, err := sock.Resolve(ctx, hosts, 8600)
			return cluster(addrs), err
		},
	}
	os.Exit(cli.Main(product, os.Args[1:], os.Stdout, os.Stderr))
}

type cluster []netip.AddrPort

// Dial says how to send a request to one node. PerNode follows the leader.
func (c cluster) Dial(w loadgen.Wiring) (loadgen.Client, error) {
	return calls.PerNode(w, c.Status, func(ctx context.Context, node int) (calls.Call, error) {
		db, err := store.Connect(ctx, c[node-1].String())
		if err != nil {
			return nil, err
		}
		context.AfterFunc(ctx, db.Close)
		return func(ctx context.Context, op loadgen.Operation, value []byte) ([]byte, error) {
			if op.Kind == loadgen.Read {
				return db.Get(ctx, op.Name())
			}
			return nil, db.Put(ctx, op.Name(), value)
		}, nil
	})
}

// Status reports which node leads.
func (c cluster) Status(ctx context.Context) []loadgen.NodeStatus {
	return loadgen.AskNodes(c, func(addr netip.AddrPort) (loadgen.NodeStatus, error) {
		s, err := store.Ask(ctx, addr.String())
		return loadgen.NodeStatus{Node: s.Node, Leader: s.Leader, Leads: s.Node == s.Leader}, err
	})
}

func (cluster) TransferLeader(context.Context, int) error { return errors.ErrUnsupported }
func (cluster) Close() error                              { return nil }
