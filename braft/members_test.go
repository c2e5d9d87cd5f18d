package braft

import (
	"context"
	"fmt"
	"slices"
	"testing"

	"raftrig/loadgen"
	"raftrig/loadgen/clustertest"
)

func change(c *clustertest.Cluster, step loadgen.Change, node int) {
	c.TB.Helper()
	c.Until(fmt.Sprintf("change %d of node %d", step, node), func() string {
		ctx, cancel := context.WithTimeout(c.TB.Context(), clustertest.Patience)
		defer cancel()
		if err := loadgen.CapabilitiesOf(c.Sys).Membership.Reconfigurer.ChangeMembers(ctx, step, node); err != nil {
			return err.Error()
		}
		return ""
	})
}

func awaitVoters(c *clustertest.Cluster, voters ...int) {
	c.TB.Helper()
	c.Until(fmt.Sprint("voters ", voters), func() string {
		for _, n := range loadgen.Among(c.Status(), voters) {
			if !slices.Equal(n.Voters, voters) {
				return fmt.Sprintf("%+v", n)
			}
		}
		return ""
	})
}

// A spare replaces the leader under load. Its snapshot arrives in pieces so small that the
// transfer outlasts several snapshot intervals, and it must still need only one.
func TestRealReplaceLeader(t *testing.T) {
	for name, group := range map[string]func(string) clustertest.Product{"native": realGroup, "common": commonGroup} {
		t.Run(name, func(t *testing.T) {
			const spare = 3
			piece := map[string]string{"native": "16", "common": "64"}[name]
			c := clustertest.New(t, group(realServer(t, "")), "-voters", "2", "-snapshot_interval", "1",
				"-raft_max_byte_count_per_rpc", piece, "--durable", "written", "--data", "{dir}/data")
			c.StartNode(1)
			c.StartNode(2)
			old := c.Leader()
			if status, stdout, stderr := c.Client("", "-degraded", "-preload", "-keys", "8000", "-out", t.TempDir(), "-warmup", "0", "-measure", "100ms", "-leader", "0"); status != 0 && status != 3 {
				t.Fatalf("exit status %d: %s%s", status, stdout, stderr)
			}
			before := c.Status()[old-1].Count
			end := c.Load(2, 8)
			c.Until("a compacted log", func() string {
				if n := c.Status()[old-1]; n.First < before {
					return fmt.Sprintf("%+v", n)
				}
				return ""
			})

			change(c, loadgen.Join, spare)
			c.StartNode(spare)
			c.Until("the spare to wait", func() string {
				if n := c.Status()[spare-1]; n.Err != nil || n.Leader != 0 || len(n.Voters) > 0 {
					return fmt.Sprintf("%+v", n)
				}
				return ""
			})
			change(c, loadgen.Promote, spare)
			change(c, loadgen.Promote, spare)
			awaitVoters(c, 1, 2, 3)
			if n := c.Status()[spare-1]; n.SnapshotsInstalled != 1 {
				t.Errorf("%d snapshots installed", n.SnapshotsInstalled)
			}
			count := c.Holds(before, end())

			old = c.Leader()
			change(c, loadgen.Remove, old)
			change(c, loadgen.Remove, old)
			c.Kill(old)
			rest := slices.DeleteFunc([]int{1, 2, 3}, func(id int) bool { return id == old })
			awaitVoters(c, rest...)

			// After a restart the members come from the log, not from the flags.
			for _, id := range rest {
				c.Kill(id)
				c.StartNode(id)
			}
			c.Leader()
			awaitVoters(c, rest...)
			for _, id := range rest {
				c.Reaches(id, count)
				if n := c.Status()[id-1]; n.SnapshotsInstalled != 0 {
					t.Errorf("node %d counts its own snapshot as installed", id)
				}
			}
		})
	}
}
