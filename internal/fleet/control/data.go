package control

import (
	"context"
	"fmt"

	"raftrig/internal/system/owned"
)

// RemoveData removes the data folders that a start has claimed, and names those that stay.
func (t Target) RemoveData(ctx context.Context, folders ...string) error {
	c, err := t.connect(lastCluster)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, transferTimeout)
	defer cancel()
	hosts := c.selection(c.members.Everywhere())
	if _, err := hosts.Push(ctx, nil); err != nil { // the hosts' agents are those of the last start
		return err
	}
	foreign, err := hosts.OnData(ctx, owned.RemoveData, folders...)
	for _, folder := range foreign {
		fmt.Fprintf(t.stderr(), "%s | %s stays, because it had files before raftrig used it\n", folder.Node.Name(), folder.Path)
	}
	return err
}
