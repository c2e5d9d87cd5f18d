package gatewaytest

import (
	"context"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"net"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"raftrig/gateway"
	"raftrig/gateway/kv"
	"raftrig/internal/testkit/keep"
	"raftrig/internal/testkit/short"
	"raftrig/loadgen"
	"raftrig/loadgen/clustertest"
	"raftrig/record"
)

// reconfigurable is a Replica with the optional interfaces for membership changes.
type reconfigurable interface {
	gateway.Replica
	gateway.Reconfigurable
	gateway.SnapshotCounter
}

// elastic is a cluster of three founders and two spares in this process, without gateways.
type elastic struct {
	t       *testing.T
	until   func(what string, f func() string)
	product Product
	hosts   []string
	flags   []string
	dir     string // empty in memory
	nodes   map[int]reconfigurable
	states  map[int]*gatedState
}

// gatedState is a state machine that can delay a restore.
type gatedState struct {
	*kv.Map
	gate func() // may be nil
}

// Restore implements kv.Machine.
func (s *gatedState) Restore(r io.Reader) error {
	if s.gate != nil {
		s.gate()
	}
	return s.Map.Restore(r)
}

func newElastic(t *testing.T, p Product, durable string, flags ...string) *elastic {
	c := &elastic{t: t, until: (&clustertest.Cluster{TB: t}).Until, product: p, nodes: map[int]reconfigurable{}, states: map[int]*gatedState{}}
	if durable != record.Memory {
		c.dir = t.TempDir()
		t.Cleanup(keep.Files(t))
	}
	prefix := fmt.Sprintf("127.%d.%d.", 1+rand.IntN(250), rand.IntN(256))
	for id := range 5 {
		c.hosts = append(c.hosts, prefix+strconv.Itoa(11+id))
	}
	c.flags = slices.Concat(p.Argv, p.QuickElections, p.Snapshots, flags, []string{"-durable", durable, "-voters", "3", "-peers", strings.Join(c.hosts, ",")})
	t.Cleanup(func() { c.stop(c.running()...) })
	for id := range 3 {
		c.start(id+1, nil)
	}
	return c
}

func (c *elastic) running() []int { return slices.Sorted(maps.Keys(c.nodes)) }

func (c *elastic) start(id int, gate func()) {
	c.t.Helper()
	args := slices.Concat([]string{"-id", strconv.Itoa(id), "-addr", c.hosts[id-1]}, c.flags)
	if c.dir != "" {
		args = append(args, "-data", filepath.Join(c.dir, strconv.Itoa(id)))
	}
	if c.states[id] != nil {
		c.awaitFreePort(id)
	}
	c.states[id] = &gatedState{kv.New(), gate}
	c.nodes[id] = startReplica(c.t, c.product.Server(), c.states[id], args).(reconfigurable)
}

func (c *elastic) stop(ids ...int) {
	for _, id := range ids {
		c.nodes[id].Close()
		delete(c.nodes, id)
	}
}

func (c *elastic) restart(ids ...int) {
	c.stop(ids...)
	for _, id := range ids {
		c.start(id, nil)
	}
}

// awaitFreePort is for a node that has run before. A process that a parallel test has forked holds
// a copy of its listener until the exec.
func (c *elastic) awaitFreePort(id int) {
	c.until("a free port", func() string {
		conn, err := net.Dial("tcp", net.JoinHostPort(c.hosts[id-1], strconv.Itoa(c.product.Server().RaftPort)))
		if err != nil {
			return ""
		}
		conn.Close()
		return fmt.Sprintf("node %d still listens", id)
	})
}

// atLeader calls f for the leader until it succeeds, and returns that leader.
func (c *elastic) atLeader(what string, f func(context.Context, reconfigurable) error) (leader int) {
	c.t.Helper()
	c.until(what, func() string {
		why := "no leader"
		for id, n := range c.nodes {
			if n.Leadership().Leader != id {
				continue
			}
			err := f(c.t.Context(), n)
			if leader = id; err == nil {
				return ""
			}
			why = err.Error()
		}
		return why
	})
	return leader
}

func (c *elastic) leader() int {
	return c.atLeader("a leader", func(context.Context, reconfigurable) error { return nil })
}

// change makes a membership change twice, because repeating one must succeed.
func (c *elastic) change(change loadgen.Change, node int) {
	c.t.Helper()
	for range 2 {
		c.atLeader(fmt.Sprintf("change %d of node %d", change, node), func(ctx context.Context, n reconfigurable) error {
			return n.ChangeMembers(ctx, change, node)
		})
	}
}

// write has at least n commands of size bytes applied, each under its own key.
func (c *elastic) write(n, size int) {
	c.t.Helper()
	c.atLeader("writes", func(_ context.Context, leader reconfigurable) (err error) {
		batch, ends := make([]gateway.Proposal, n), make(chan error, n)
		for i := range batch {
			batch[i].Command = kv.Append(nil, uint64(i), make([]byte, size))
		}
		leader.Propose(batch, SinkFunc(func(_ uint32, _ gateway.End, err error) { ends <- err }))
		for range n {
			if e := <-ends; e != nil {
				err = e
			}
		}
		return err
	})
}

// compact writes until the leader has made a new snapshot, and compacted if it may.
func (c *elastic) compact() {
	c.t.Helper()
	c.write(150, 1)
	index := c.states[c.leader()].Status().Applied
	c.write(150, 1)
	c.until("a snapshot", func() string {
		c.write(10, 1)
		if snapshot, _ := c.nodes[c.leader()].Log(); snapshot <= index+150 {
			return fmt.Sprintf("the last is at %d, not beyond %d", snapshot, index+150)
		}
		return ""
	})
}

// agree waits until all running nodes have the same state and report these members.
func (c *elastic) agree(voters []int, learners ...int) {
	c.t.Helper()
	c.write(1, 1)
	c.until("agreement", func() string {
		want := c.states[c.running()[0]].Status()
		for id, n := range c.nodes {
			m, state := n.Members(), c.states[id].Status()
			if !slices.Equal(m.Voters, voters) || !slices.Equal(m.Learners, learners) || state != want {
				return fmt.Sprintf("node %d has %+v and %+v, want %v, %v and %+v", id, m, state, voters, learners, want)
			}
		}
		return ""
	})
}

// ballast sets enough keys to values of size bytes that a snapshot can exceed the socket buffers.
func (c *elastic) ballast(size int) {
	c.atLeader("ballast", func(_ context.Context, n reconfigurable) (err error) {
		for key := uint64(1000); key < 1014 && err == nil; key++ {
			err = c.product.Apply(n, kv.Append(nil, key, make([]byte, size)))
		}
		return err
	})
}

// transferTimeout is below the time after which the transports give up a stalled transfer.
const transferTimeout = 8 * time.Second

// joinSlowly adds node 4 as a learner and stalls its first snapshot while the leader makes
// two more. It reports whether the number of snapshots can be judged: a new leader or a
// transfer that timed out, as on an overloaded host, starts over.
func (c *elastic) joinSlowly() (steady bool) {
	c.t.Helper()
	stalled, resume := make(chan struct{}), make(chan struct{})
	release := sync.OnceFunc(func() { close(resume) })
	defer release()
	gate := sync.OnceFunc(func() { close(stalled); <-resume })
	c.compact()
	if c.product.StallTransfer == nil || c.dir != "" { // the large state is too costly for every case
		c.start(4, gate)
	} else {
		c.start(4, nil)
		c.product.StallTransfer(c.nodes[4], gate)
		c.ballast(1 << 20)
		defer c.ballast(1)
		c.compact()
	}
	if m := c.nodes[4].Members(); len(m.Voters)+len(m.Learners) > 0 {
		c.t.Errorf("a spare that has not joined reports %+v", m)
	}
	before := c.nodes[c.leader()].Leadership()
	began := time.Now()
	c.change(loadgen.Join, 4)
	c.until("a snapshot transfer", func() string {
		select {
		case <-stalled:
			return ""
		default:
			return "none has begun"
		}
	})
	c.compact()
	c.compact()
	release()
	timely := time.Since(began) < transferTimeout
	c.agree([]int{1, 2, 3}, 4)
	after := c.nodes[c.leader()].Leadership()
	c.t.Logf("%d snapshots installed; leadership %+v before and %+v after; timely: %t", c.nodes[4].SnapshotsInstalled(), before, after, timely)
	return timely && after == before
}

// testMembers replaces nodes, with snapshots and restarts before and after each change.
func testMembers(t *testing.T, p Product) {
	short.Skip(t, "a real cluster")
	// The clusters mostly wait, so all run at once, whatever -parallel is.
	var all sync.WaitGroup
	defer all.Wait()
	run := func(name string, f func(*testing.T)) { all.Go(func() { t.Run(name, f) }) }
	// The control for the check of the hold in replaceNodes.
	run("SnapshotLoopWithoutHold", func(t *testing.T) {
		c := newElastic(t, p, record.Memory, "-snapshot-hold", "0")
		switch steady := c.joinSlowly(); {
		case c.nodes[4].SnapshotsInstalled() >= 2:
		case steady:
			t.Error("a stalled transfer needed no second snapshot")
		default:
			t.Skip("inconclusive: an election or a timeout restarted the stalled transfer")
		}
	})
	for _, tc := range [][2]string{{record.Tuned, record.Memory}, {record.Tuned, record.Written}, {record.Stock, record.Synced}} {
		run(tc[0]+"-"+tc[1], func(t *testing.T) {
			replaceNodes(newElastic(t, p, tc[1], "-profile", tc[0]))
		})
	}
}

func replaceNodes(c *elastic) {
	c.atLeader("refusals", func(ctx context.Context, n reconfigurable) error {
		for want, err := range map[string]error{
			"add it first":       n.ChangeMembers(ctx, loadgen.Promote, 4),
			"there is no node 6": n.ChangeMembers(ctx, loadgen.Join, 6),
			"not a voter":        n.TransferLeader(ctx, 4),
		} {
			if err == nil || !strings.Contains(err.Error(), want) {
				return fmt.Errorf("%v, want %q", err, want)
			}
		}
		return nil
	})
	steady := c.joinSlowly()
	if n := c.nodes[4].SnapshotsInstalled(); n == 0 || steady && n > 1 {
		c.t.Errorf("the learner installed %d snapshots, want 1: the log must be held for it", n)
	}
	c.restart(4)
	c.agree([]int{1, 2, 3}, 4)

	c.change(loadgen.Promote, 4)
	c.change(loadgen.Join, 4) // must not demote it
	c.agree([]int{1, 2, 3, 4})
	old := c.leader()
	if old == 4 {
		old = 1
	}
	c.change(loadgen.Remove, old)
	c.stop(old)
	voters := c.running()
	c.agree(voters)
	if c.dir != "" {
		// The changes are in the log only. Two nodes are a majority only after the last one.
		c.stop(voters[0])
		c.restart(voters[1:]...)
		c.agree(voters)
		c.start(voters[0], nil)
		c.compact()
		c.agree(voters)
		c.restart(voters...) // now they are in a snapshot
	} else {
		c.compact()
		c.restart(c.follower())
	}
	c.agree(voters)

	// In the end the two spares are the majority.
	c.change(loadgen.Join, 5)
	c.start(5, nil)
	c.agree(voters, 5)
	c.change(loadgen.Promote, 5)
	c.change(loadgen.Remove, voters[0])
	c.stop(voters[0])
	voters = c.running()
	c.agree(voters)
	c.stop(voters[0])
	c.agree(voters)
}

// follower returns the running node with the highest number that does not lead.
func (c *elastic) follower() int {
	leader := c.leader()
	return slices.Max(slices.DeleteFunc(c.running(), func(id int) bool { return id == leader }))
}
