package rig

import (
	"context"
	"os"

	"raftrig/internal/fleet/control"
	"raftrig/internal/system/owned"
)

// cleanMemory stops the nodes and removes what killed ones have left in memory. It keeps their data.
func (c ownCluster) cleanMemory(ctx context.Context, s Streams) error {
	if err := c.stopAll(ctx, s); err != nil {
		return err
	}
	if leftovers := c.desc.Server.Leftovers; leftovers != nil {
		if err := c.removeOnAllNodes(ctx, s, leftovers); err != nil {
			return err
		}
	}
	return c.sidecar.removeLeftovers(ctx, s)
}

// clean stops the nodes and removes all that they have written.
func (c ownCluster) clean(ctx context.Context, s Streams) error {
	if err := c.cleanMemory(ctx, s); err != nil {
		return err
	}
	folder := c.product.runFolder()
	if err := folder.unmountDisks(c.product.workspace.Root); err != nil {
		return err
	}
	if err := c.removeData(ctx, s); err != nil {
		return err
	}
	if err := owned.RemoveRun(string(folder)); err != nil {
		return err
	}
	if others, _ := os.ReadDir(string(folder)); len(others) > 0 {
		s.announcef(c.options, "run/%s stays, because raftrig did not create %q in it", c.product.name, others[0].Name())
	}
	return nil
}

// removeData removes each node's folder with the files beside it, and its data in DATA_DIR.
func (c ownCluster) removeData(ctx context.Context, s Streams) error {
	external, err := c.product.runFolder().externalData()
	if err != nil {
		return err
	}
	ours := []string{"{dir}", "{dir}.lock", "{dir}.fault", "{dir}.config", "{dir}.setup", "{dir}.log", "{dir}.log.1", "{dir}.log.2"}
	var oursIfMarked []string
	for _, data := range external {
		if data.mayHaveExisted {
			oursIfMarked = append(oursIfMarked, data.path)
		} else {
			ours = append(ours, data.path)
		}
	}
	if oursIfMarked != nil {
		if err := c.hosts.only(control.AllNodes).removeData(ctx, s, oursIfMarked); err != nil {
			return err
		}
	}
	return c.removeOnAllNodes(ctx, s, ours)
}

func (c ownCluster) removeOnAllNodes(ctx context.Context, s Streams, paths []string) error {
	return c.onAllNodes(ctx, s, append([]string{"rm", "-rf"}, paths...))
}
