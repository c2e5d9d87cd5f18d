package clustertest

import (
	"fmt"
	"math"
	"testing"

	"golang.org/x/sys/unix"

	"raftrig/loadgen"
	"raftrig/loadgen/clienttest"
	"raftrig/loadgen/follow"
	"raftrig/record/requests"
)

// Outcomes loads a cluster while its leadership goes to another node, while most nodes
// stand still, until stalled has seen enough of that, and while the leader is killed.
// Then it asks the nodes: a write that was acknowledged is there, and one that failed is
// not.
func Outcomes(t *testing.T, c *Cluster, stalled func(*clienttest.Rig) bool) {
	t.Helper()
	const slots = 50
	r := clienttest.NewRig(t, loadgen.Wiring{Slots: slots, Size: smallSize}, func(w loadgen.Wiring) (*follow.Client, error) {
		client, err := c.Sys.Dial(w)
		return loadgen.Underlying(client).(*follow.Client), err
	})
	var ends [3]requests.Set
	r.OnEnd = func(op loadgen.Operation, how loadgen.Outcome) { ends[how].Add(op.Number) }
	load := func(what string, done func() bool) {
		t.Helper()
		c.Until(what, func() string { // an election may take long
			for id := range uint32(slots) {
				r.Try(id)
			}
			r.Client.Flush()
			if r.Turn(1e6); done() {
				return ""
			}
			return fmt.Sprintf("ends %v, events %q", r.Ends, r.Events)
		})
	}
	acknowledges := func() {
		t.Helper()
		before := r.Ends[loadgen.OK]
		load("acknowledgements", func() bool { return r.Ends[loadgen.OK] > before+2*slots })
	}
	leads := func() int { n, _ := r.Client.Leader(); return n }

	r.Settled()
	acknowledges()
	c.Eventually("a transfer", func() error { // one may time out
		first := c.Leader()
		moved := make(chan error, 1)
		go func() { moved <- c.Sys.TransferLeader(t.Context(), first%Nodes+1) }()
		load("the transfer's end", func() bool { return len(moved) > 0 })
		if err := <-moved; err != nil {
			return err
		}
		load("another leader", func() bool { return leads() != first && leads() != 0 })
		return nil
	})
	acknowledges()

	next := c.Leader()
	signalFollowers := func(sig unix.Signal) {
		c.Signal(next%Nodes+1, sig)
		c.Signal((next+1)%Nodes+1, sig)
	}
	signalFollowers(unix.SIGSTOP)
	load("the end of a time without a majority", func() bool { return stalled(r) })
	signalFollowers(unix.SIGCONT)
	acknowledges()

	led := c.Leader()
	c.Kill(led)
	load("a leader after the one that died", func() bool { return leads() != led && leads() != 0 })
	acknowledges()
	r.Idle()
	c.StartNode(led)
	c.Agreed()
	t.Logf("%d acknowledged, %d failed, %d unknown: %q", r.Ends[0], r.Ends[1], r.Ends[2], r.Events)
	if r.Ends[loadgen.Unknown] == 0 {
		t.Error("the end of every write is known")
	}
	for node := 1; node <= Nodes; node++ {
		has, twice, err := loadgen.CapabilitiesOf(c.Sys).Safety.Inspector.Writes(t.Context(), node, 1, math.MaxInt64)
		if err != nil || twice > 0 {
			t.Fatalf("node %d: %d twice, %v", node, twice, err)
		}
		for n := range ends[loadgen.OK].Without(has, 0, math.MaxInt64) {
			t.Errorf("node %d lacks write %d, which was acknowledged", node, n)
		}
		for n := range has.Without(&ends[loadgen.OK], 0, math.MaxInt64) {
			if !ends[loadgen.Unknown].Has(n) {
				t.Errorf("node %d has write %d, which failed", node, n)
			}
		}
	}
}
