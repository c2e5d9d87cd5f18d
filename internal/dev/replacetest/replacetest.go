// Package replacetest tests the membership changes of servers that raftrig does not build
// from its own code, and that therefore have no --voters flag.
package replacetest

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"raftrig/loadgen"
	"raftrig/loadgen/clustertest"
)

// Spare is the node that joins.
const Spare = clustertest.Nodes + 1

// Leader replaces the leader of c under load, after preload requests. The spare starts with
// spareArgs added. Afterwards c.Sys includes the spare, which holds every acknowledged
// write. Leader returns the node that it removed.
func Leader(t *testing.T, c *clustertest.Cluster, product loadgen.Product, preload uint64, spareArgs ...string) (removed int) {
	t.Helper()
	spare := c.Local
	spare.Dir, spare.Hosts = t.TempDir(), append(slices.Clone(c.Hosts), strings.TrimSuffix(c.Hosts[0], "11")+"14")
	spare.Grace, c.Local.Grace = time.Millisecond, time.Millisecond // a leader would try to hand over for seconds
	spare.Argv = slices.Concat(spare.Argv, spareArgs)
	t.Cleanup(func() {
		if log, _ := spare.Log(Spare, 50); t.Failed() {
			t.Log(log)
		}
		if err := spare.StopAll(); err != nil {
			t.Error(err)
		}
	})
	sys, err := product.Open(t.Context(), spare.Hosts)
	c.Must(err)
	t.Cleanup(func() { sys.Close() })
	c.Sys = sys

	// Each change must be repeatable, and complete when it returns.
	change := func(what loadgen.Change, node int, voters []int) {
		t.Helper()
		for range 2 {
			c.Eventually(fmt.Sprintf("change %d of node %d", what, node), func() error {
				ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
				defer cancel()
				return loadgen.CapabilitiesOf(sys).Membership.Reconfigurer.ChangeMembers(ctx, what, node)
			})
			if leader := c.Leading(); !slices.Equal(leader.Voters, voters) {
				t.Fatalf("after change %d of node %d the voters are %v, not %v", what, node, leader.Voters, voters)
			}
		}
	}
	end := c.Load(4, 64)
	c.Reaches(1, preload)
	change(loadgen.Join, Spare, []int{1, 2, 3})
	c.Must(spare.Start(Spare))
	voters := []int{1, 2, 3, Spare}
	change(loadgen.Promote, Spare, voters)
	if n := c.Status()[Spare-1]; n.Err == nil && n.Count < preload/2 {
		t.Errorf("the spare was promoted with %d of more than %d requests", n.Count, preload)
	}
	removed = c.Leader()
	voters = slices.DeleteFunc(voters, func(node int) bool { return node == removed })
	change(loadgen.Remove, removed, voters)
	var count uint64
	for _, n := range c.Status() {
		count = max(count, n.Count)
	}
	c.Reaches(voters[0], count+100) // the load goes on
	said := end()
	c.Until("the members to agree", func() string {
		nodes := loadgen.Among(c.Status(), voters)
		for _, n := range nodes {
			if err := said.Audit(0, n.Count); err != nil || n.Digest == "" || n.Digest != nodes[0].Digest {
				return fmt.Sprintf("%v: %+v", err, nodes)
			}
		}
		return ""
	})
	return removed
}
