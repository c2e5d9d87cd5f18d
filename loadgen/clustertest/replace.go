package clustertest

import (
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"raftrig/fault"
	"raftrig/loadgen"
	"raftrig/loadgen/report"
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
	if _, can := c.Sys.(loadgen.Reconfigurer); !can {
		t.Skip("the members are static")
	}
	t.Setenv("RAFTRIG_MEMBERS", "1,2,3")
	t.Setenv("RAFTRIG_SPARES", "4")
	c.Local.Grace = time.Millisecond // a leader would try to hand over for seconds
	c.start()
	c.serveFaults(t)

	// With no second before the step, steady state does not depend on the host's latency.
	r, path, stdout := begin(t, c, "-mode", "open", "-rate", "200", "-measure", "1s", "-faults", "300ms replace leader")()
	m := r.Faults[0].Membership
	t.Logf("%s; measured %.1f s", report.CatchUp(r.Faults[0]), r.MeasuredS)
	if m == nil || m.RedundantS == nil || m.Added != 4 || m.ReceivedBytes == 0 || r.Proof.State == record.Violated || r.Cluster.Unscripted != nil {
		t.Fatalf("%+v: %s", m, stdout)
	}
	if _, lists := c.Sys.(loadgen.Inspector); lists && !strings.HasPrefix(r.Proof.Writes.Text, "3 of 3 nodes") {
		t.Errorf("the safety check missed a member: %s", stdout)
	}
	members := slices.DeleteFunc([]int{1, 2, 3, 4}, func(id int) bool { return id == m.Removed })
	if st, err := c.Local.Status(m.Removed); err != nil || st.Alive() {
		t.Errorf("the removed node is %s: %v", st.State, err)
	}
	t.Setenv("RAFTRIG_MEMBERS", fmt.Sprintf("%d,%d,%d", members[0], members[1], members[2]))
	t.Setenv("RAFTRIG_SPARES", "")
	verified(c, func() (*record.Run, string, string) { return r, path, stdout })
	if r, stdout := run(t, c, "-mode", "open", "-rate", "200", "-measure", "200ms"); r.Cluster.Node(4) == nil || len(r.Cluster.Nodes) != 3 || r.Cluster.Unscripted != nil {
		t.Errorf("a plain run afterwards: %s", stdout)
	}
}

// serveFaults lets the next run of the client inject faults, as fleet client does.
func (c *Cluster) serveFaults(t *testing.T) {
	maker, err := c.Local.Faults()
	if err != nil {
		t.Fatal(err)
	}
	fds, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, 0)
	if err != nil {
		t.Fatal(err)
	}
	t.Setenv(fault.Env, strconv.Itoa(fds[1])) // the client closes it
	near, served := os.NewFile(uintptr(fds[0]), "faults"), make(chan error)
	go func() { served <- fault.Serve(maker, near) }()
	t.Cleanup(func() {
		near.Close()
		if err := <-served; err != nil {
			t.Error(err)
		}
	})
}
