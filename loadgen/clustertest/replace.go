package clustertest

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"raftrig/internal/report/summary"
	"raftrig/internal/results/proof"
	"raftrig/loadgen"
	"raftrig/record"
)

// A script replaces the leader under load. The new member has every write, and the cluster
// serves plain runs afterwards.
func testReplaceLeader(t *testing.T, p Product) {
	args := p.QuickElections
	if p.Keeps == nil {
		args = append(slices.Clone(args), "--voters", "{voters}")
	}
	c := newCluster(t, p, 1, args)
	if loadgen.CapabilitiesOf(c.Sys).Membership.Reconfigurer == nil {
		t.Skip("the members are static")
	}
	c.product.Flags = slices.Concat(p.Flags, []string{"-members", "1,2,3", "-spares", "4"})
	c.Local.Grace = time.Millisecond // a leader would try to hand over for seconds
	c.start()
	c.makesFaults()

	// With no second before the step, steady state does not depend on the host's latency.
	r, path, stdout := c.Begin("-mode", "open", "-rate", "200", "-measure", "1s", "-faults", "300ms replace leader").End()
	m := r.Faults[0].Membership
	t.Logf("%s; measured %.1f s", summary.CatchUp(r.Faults[0]), r.MeasuredS)
	if m == nil || m.RedundantS == nil || m.Added != 4 || m.ReceivedBytes == 0 || proof.Violated(r) || r.Cluster.Unscripted != nil {
		t.Fatalf("%+v: %s", m, stdout)
	}
	if loadgen.CapabilitiesOf(c.Sys).Safety.Inspector != nil && !strings.HasPrefix(r.Proof.Writes.Text, "3 of 3 nodes") {
		t.Errorf("the safety check missed a member: %s", stdout)
	}
	if p := r.Proof.Members; p.Result != record.Passed && !p.Inapplicable {
		t.Errorf("the nodes were not seen to agree on the members: %s", p.Text)
	}
	members := slices.DeleteFunc([]int{1, 2, 3, 4}, func(id int) bool { return id == m.Removed })
	if st, err := c.Local.Status(m.Removed); err != nil || st.Alive() {
		t.Errorf("the removed node is %s: %v", st.State, err)
	}
	c.product.Flags = slices.Concat(p.Flags, []string{"-members", fmt.Sprintf("%d,%d,%d", members[0], members[1], members[2])})
	c.Verify(path)
	if r, stdout := c.Begin("-mode", "open", "-rate", "200", "-measure", "200ms").verified(); r.Cluster.Node(4) == nil || len(r.Cluster.Nodes) != 3 || r.Cluster.Unscripted != nil {
		t.Errorf("a plain run afterwards: %s", stdout)
	}
}
