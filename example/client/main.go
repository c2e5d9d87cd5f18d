// Command example-client loads the store through its client library.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"net/netip"
	"os"

	"raftrig/example/store"
	"raftrig/loadgen"
	"raftrig/loadgen/calls"
	"raftrig/loadgen/cli"
	"raftrig/loadgen/sock"
)

func main() { os.Exit(cli.Main(product(), os.Args[1:], os.Stdout, os.Stderr)) }

func product() loadgen.Product {
	port := 8600
	return loadgen.Product{
		Name:       "example",
		MixedSizes: true,
		Reads:      []loadgen.Consistency{loadgen.Linearizable},
		Flags:      func(f *flag.FlagSet) { f.IntVar(&port, "port", port, "the `port` of every node") },
		Open: func(ctx context.Context, hosts []string) (loadgen.System, error) {
			addrs, err := sock.Resolve(ctx, hosts, port)
			// The store has no further capabilities. The fields of this struct show what a system can add.
			return loadgen.Declare(system(addrs), loadgen.Capabilities{}), err
		},
	}
}

// system is the addresses of its nodes.
type system []netip.AddrPort

// Dial makes the client of a lane: a request is Put or Get on one node.
func (s system) Dial(w loadgen.Wiring) (loadgen.Client, error) {
	client, err := calls.PerNode(w, s.Status, func(ctx context.Context, node int) (calls.Call, error) {
		db, err := store.Connect(ctx, s[node-1].String())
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
	if err != nil {
		return nil, err
	}
	return loadgen.DeclareClient(client, client.Capabilities()), nil
}

// Status finds the leader, and is in the record.
func (s system) Status(ctx context.Context) []loadgen.NodeStatus {
	return loadgen.AskNodes(s, func(addr netip.AddrPort) (loadgen.NodeStatus, error) {
		st, err := store.Ask(ctx, addr.String())
		return loadgen.NodeStatus{
			Node: st.Node, Leads: st.Node == st.Leader, Leader: st.Leader, Term: uint64(st.Epoch),
			Applied: uint64(st.Writes), Count: uint64(st.Applied), Digest: fmt.Sprintf("%016x", st.Sum),
			Version: "store 1.0", Log: st.Durable, Durable: st.Durable,
		}, err
	})
}

// TransferLeader is what the store cannot do.
func (s system) TransferLeader(context.Context, int) error {
	return fmt.Errorf("node 1 always leads: %w", errors.ErrUnsupported)
}

func (s system) Close() error { return nil }
