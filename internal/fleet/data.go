package fleet

import (
	"context"
	"slices"

	"raftrig/internal/host/inventory"
	"raftrig/internal/host/wire"
	"raftrig/internal/system/owned"
)

// ForeignFolder is a data folder that had files before raftrig used it.
type ForeignFolder struct {
	Node inventory.Node
	Path string
}

// OnData carries out an action on each node's data folders, whose paths may have placeholders.
// It returns those that it has left alone.
func (f *Fleet) OnData(ctx context.Context, action owned.DataAction, folders ...string) ([]ForeignFolder, error) {
	foreign, err := each(f.Nodes, func(n inventory.Node) (all []ForeignFolder, err error) {
		reply, err := f.do(ctx, n, wire.Request{Verb: "data", Data: action, Paths: folders})
		for _, path := range reply.Foreign {
			all = append(all, ForeignFolder{n, path})
		}
		return all, err
	})
	return slices.Concat(foreign...), err
}
