package etcdraft

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
	"go.etcd.io/raft/v3/tracker"

	"raftrig/gateway"
	"raftrig/gateway/gatewaytest"
	"raftrig/gateway/kv"
	"raftrig/gateway/serve"
)

func await(t *testing.T, what string, f func() bool) {
	t.Helper()
	for deadline := time.Now().Add(gatewaytest.Patience); !f(); time.Sleep(time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("waited in vain for %s", what)
		}
	}
}

func peers(nodes int) map[int]string {
	p := make(map[int]string)
	prefix := fmt.Sprintf("127.%d.%d", 1+rand.IntN(250), rand.IntN(256))
	for id := 1; id <= nodes; id++ {
		p[id] = fmt.Sprintf("%s.%d:8411", prefix, id)
	}
	return p
}

func startNode(t *testing.T, id int, peers map[int]string, data string, flags ...string) (*node, *gatewaytest.Output) {
	t.Helper()
	out := new(gatewaytest.Output)
	p := Server()
	o := gatewaytest.Options(t, p, id, peers, append(append([]string{"-election-timeout", "300ms"}, product.Snapshots...), flags...)...)
	o.LogOutput, o.DataDir = out, data
	n, err := p.Start(o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { n.Close() })
	return n.(*node), out
}

// idleNode does not run, and has no log yet.
func idleNode(t *testing.T, peers map[int]string, flags ...string) *node {
	t.Helper()
	s := new(settings)
	o := gatewaytest.Options(t, s.program(), 1, peers, flags...)
	o.LogOutput = io.Discard
	return newNode(o, *s, &serve.Peers{Options: o})
}

// A tick may come right after the leader's last word: nobody stands before the election
// timeout all the same, and most do soon after.
func TestNobodyStandsEarly(t *testing.T) {
	n := idleNode(t, peers(3), "-election-timeout", "1s")
	if err := n.storage.ApplySnapshot(newSnapshot(0, 0, n.conf)); err != nil {
		t.Fatal(err)
	}
	least := time.Hour
	for range 200 { // each draws another number of ticks
		node, err := raft.NewRawNode(n.raftConfig())
		if err != nil {
			t.Fatal(err)
		}
		silence := -n.heartbeat
		for node.BasicStatus().RaftState == raft.StateFollower {
			node.Tick()
			silence += n.heartbeat
		}
		least = min(least, silence)
	}
	if least != time.Second {
		t.Errorf("a follower stands for election after %v of silence", least)
	}
}

// The library copies a snapshot's data at every step, so it gets none.
func TestStateStaysOutsideTheLibrary(t *testing.T) {
	n, turn := leading(t, 3)
	n.in.propose([]gateway.Proposal{{Command: kv.Append(nil, 1, make([]byte, 1<<19))}}, make(endSink, 1))
	turn()
	turn(ack(2, 2))
	if err := n.snapshotMade(2, 1<<19, nil); err != nil {
		t.Fatal(err)
	}
	var snapshot uint64
	if allocs := testing.AllocsPerRun(100, func() { snapshot, _ = n.Log() }); allocs != 0 || snapshot != 2 {
		t.Errorf("snapshot at index %d, %v allocations; want index 2 and none", snapshot, allocs)
	}
	snap, err := n.raftConfig().Storage.Snapshot()
	if err != nil || snap.GetMetadata().GetIndex() != 2 || len(snap.GetData()) > 0 || n.outbound[2].Size() < 1<<19 {
		t.Errorf("snapshot %v with %d bytes, %v", snap.GetMetadata(), len(snap.GetData()), err)
	}
}

// A restarted learner must not become a voter, nor a restarted spare a member, in the
// leader's view alone.
func TestForgettingAPeerKeepsItsRole(t *testing.T) {
	n, turn := leading(t, 3)
	change := func(kind pb.ConfChangeType, id uint64) {
		n.setConf(n.raft.ApplyConfChange(&pb.ConfChange{Type: kind.Enum(), NodeId: new(id)}))
	}
	change(pb.ConfChangeRemoveNode, 2)
	change(pb.ConfChangeAddLearnerNode, 3)
	turn(event{call: func() error { return errors.Join(n.relink(2, 998), n.relink(3, 999)) }})
	if got := n.raft.Status().Config.String(); got != "voters=(1) learners=(3)" {
		t.Errorf("configuration %s", got)
	}
}

type endSink chan gateway.End

func (s endSink) Done(_ uint32, e gateway.End, _ error) { s <- e }

func applyMany(t *testing.T, n *node, count int) {
	t.Helper()
	s := make(endSink, count)
	var batch []gateway.Proposal
	for i := range count {
		batch = append(batch, gateway.Proposal{ID: uint32(i), Command: kv.Append(nil, uint64(i), []byte("value"))})
	}
	n.Propose(batch, s)
	for range count {
		select {
		case e := <-s:
			if e != gateway.Applied {
				t.Fatalf("a proposal ended %v", e)
			}
		case <-time.After(gatewaytest.Patience):
			t.Fatal("a proposal does not end")
		}
	}
}

func count(n *node) uint64 { return n.options.State.Status().Count }

// Two nodes: the one that comes back empty is needed for every commit. It comes
// back fast, in the leader's term, over and over, to a log that is all there
// and to one that needs a snapshot.
func TestComesBackEmptyAtOnce(t *testing.T) {
	p := peers(2)
	one, out := startNode(t, 1, p, "", "-election-timeout", "1s")
	two, _ := startNode(t, 2, p, "", "-election-timeout", "1s")
	await(t, "a leader", func() bool { return one.Leadership().Leader != 0 && two.Leadership().Leader != 0 })
	if one.Leadership().Leader != 1 {
		if err := two.TransferLeader(context.Background(), 1); err != nil {
			t.Fatal(err)
		}
	}
	term := one.Leadership().Term
	total := uint64(0)
	for _, n := range []int{50, 20, 1, 1000, 30} {
		applyMany(t, one, n)
		total += uint64(n)
		await(t, "the follower", func() bool { return count(two) == total })
		two.Close()
		two, _ = startNode(t, 2, p, "", "-election-timeout", "1s")
	}
	applyMany(t, one, 10)
	await(t, "the follower", func() bool { return count(two) == total+10 })
	if a, b := one.options.State.Status(), two.options.State.Status(); a != b {
		t.Errorf("%+v, %+v", a, b)
	}
	if l := one.Leadership(); l.Leader != 1 || l.Term != term {
		t.Errorf("leadership %+v, before in term %d", l, term)
	}
	if s := out.String(); strings.Contains(s, "[ERROR]") {
		t.Errorf("said %q", s)
	}
}

// from a peer of an idleNode, in term 1.
func from(peer int, m pb.MessageType) event {
	msg := &pb.Message{Type: m.Enum(), From: new(uint64(peer)), To: new(uint64(1)), Term: new(uint64(1))}
	return event{peer: peer, incarnation: uint64(100 + peer), msg: msg}
}

func ack(peer int, index uint64) event {
	e := from(peer, pb.MsgAppResp)
	e.msg.Index = new(index)
	return e
}

// leading is an idleNode that leads in term 1, whose first entry all have, and what makes
// a turn of its loop.
func leading(t *testing.T, nodes int) (n *node, turn func(...event)) {
	n = idleNode(t, peers(nodes))
	n.storage.ApplySnapshot(newSnapshot(0, 0, n.conf))
	var err error
	if n.raft, err = raft.NewRawNode(n.raftConfig()); err != nil {
		t.Fatal(err)
	}
	turn = func(events ...event) {
		t.Helper()
		n.in.deliver(events, 0)
		if err := n.turn(); err != nil {
			t.Fatal(err)
		}
	}
	n.raft.Campaign()
	for _, vote := range []pb.MessageType{pb.MsgPreVoteResp, pb.MsgVoteResp} {
		for peer := 2; peer <= nodes; peer++ {
			turn(from(peer, vote))
		}
	}
	for peer := 2; peer <= nodes; peer++ {
		turn(ack(peer, 1))
	}
	return n, turn
}

// A peer that stood still answers all the heartbeats that it has missed at once. The
// leader sends it what it lacks once a tick, not once an answer.
func TestLateAnswersToHeartbeats(t *testing.T) {
	n, turn := leading(t, 3)
	sent := func() (k int) {
		for _, o := range n.transport.links[3].take(nil) {
			k += len(o.msg.GetEntries())
		}
		return k
	}
	sent()
	n.in.propose([]gateway.Proposal{{Command: kv.Append(nil, 1, nil)}}, make(endSink, 1))
	turn()
	if sent() != 1 {
		t.Fatal("the entry was not sent")
	}
	n.raft.ReportUnreachable(3)
	for range 3 {
		n.ticks++
		for range 100 {
			turn(from(3, pb.MsgHeartbeatResp))
		}
		if k := sent(); k != 1 {
			t.Errorf("%d times in one tick", k)
		}
	}
}

// While the leader forgets a peer, nothing is committed that is not with a
// majority of all.
func TestForgettingAPeerCommitsNothing(t *testing.T) {
	for _, nodes := range []int{2, 3, 4, 5} {
		t.Run(fmt.Sprint(nodes), func(t *testing.T) {
			n, turn := leading(t, nodes)
			// Entry 2 is with one node fewer than a majority, the leader included,
			// and not with the last peer.
			s := make(endSink, 1)
			n.in.propose([]gateway.Proposal{{Command: kv.Append(nil, 1, nil)}}, s)
			turn()
			for peer := 2; peer <= nodes/2; peer++ {
				turn(ack(peer, 2))
			}
			turn(event{call: func() error { return n.relink(nodes, 999) }})
			if st := n.raft.BasicStatus(); st.GetCommit() != 1 || st.RaftState != raft.StateLeader {
				t.Fatalf("commit %d as %v, want 1", st.GetCommit(), st.RaftState)
			}
			voters := 0
			n.raft.WithProgress(func(id uint64, _ raft.ProgressType, pr tracker.Progress) {
				voters++
				if id == uint64(nodes) && (pr.Match != 0 || pr.State != tracker.StateProbe) {
					t.Errorf("remembers %v", &pr)
				}
				if id == standIn {
					t.Error("the stand-in stays")
				}
			})
			if voters != nodes {
				t.Errorf("%d voters", voters)
			}
			// What the former process had acknowledged does not count any more.
			turn(ack(nodes, 2))
			if c := n.raft.BasicStatus().GetCommit(); c != 1 {
				t.Fatalf("commit %d by a process that has ended", c)
			}
			again := ack(nodes, 2)
			again.incarnation = 999
			turn(again)
			if end := <-s; end != gateway.Applied {
				t.Errorf("end %v", end)
			}
		})
	}
}

// Nodes whose peer lists differ do not talk, and each says why.
func TestPeerListsDiffer(t *testing.T) {
	p := peers(3)
	q := map[int]string{1: p[1], 2: p[2], 3: strings.Replace(p[3], ":8411", ":9", 1)}
	one, out1 := startNode(t, 1, p, "")
	_, out2 := startNode(t, 2, q, "")
	await(t, "both to complain", func() bool {
		return strings.Contains(out1.String(), "node 2 at "+p[2]+" refuses this node: its -peers are ") &&
			strings.Contains(out2.String(), "node 1 at "+p[1]+" refuses this node: its -peers are ")
	})
	if l := one.Leadership(); l.Leader != 0 {
		t.Errorf("leadership %+v", l)
	}
	if s := out1.String(); strings.Count(s, "refuses this node") != 1 {
		t.Errorf("said %q", s)
	}
}

// A hostile connection ends, the node does not.
func TestHostileConnection(t *testing.T) {
	p := peers(1)
	p[2], p[3] = "127.0.0.1:9", "127.0.0.2:9" // nobody
	n, out := startNode(t, 1, p, "")
	peer := *n.transport.peers
	peer.ID = 2
	garbage := func(greets bool, head []byte) {
		t.Helper()
		conn, err := net.Dial("tcp", p[1])
		if greets {
			conn, _, err = peer.Dial(context.Background(), p[1], 5)
		}
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		if _, err := conn.Write(append(head, "\xff\xff\xff\xff\xff and so on and so forth, longer than a hello is"...)); err != nil {
			t.Fatal(err)
		}
		conn.SetReadDeadline(time.Now().Add(gatewaytest.Patience))
		io.Copy(io.Discard, conn) // until it is closed
	}
	garbage(false, nil)
	garbage(true, nil)
	garbage(false, frames(t, snapshotMessage(t, nil)))
	for _, m := range []*pb.Message{
		message(pb.MsgHeartbeat, func(m *pb.Message) { m.Commit = new(uint64(1000)) }),
		message(pb.MsgProp, nil),
		message(pb.MsgVote, func(m *pb.Message) { m.To = new(uint64(7)) }),
	} {
		garbage(true, frames(t, m))
	}
	await(t, "complaints", func() bool {
		s := out.String()
		return strings.Contains(s, "another program") && strings.Contains(s, "refers to entry 1000") && strings.Contains(s, "connection from node 2: ")
	})
}

// What the library cannot go on from ends the node.
func TestGivesUp(t *testing.T) {
	n := idleNode(t, peers(1))
	var failed []string
	n.log.fail = func(err error) { failed = append(failed, err.Error()) }
	for _, said := range []func(string, ...any){n.log.Panicf, n.log.Fatalf} {
		said("entry %d is missing", 7)
	}
	for _, said := range []func(...any){n.log.Panic, n.log.Fatal} {
		said("entry ", 7, " is missing")
	}
	if want := slices.Repeat([]string{"entry 7 is missing"}, 4); !slices.Equal(failed, want) {
		t.Errorf("failed with %q, want %q", failed, want)
	}
}

// A commit index goes out with entries if they follow, else after a while.
func TestCommitIndexWaitsForEntries(t *testing.T) {
	start := func(delay string) (n *node, queued func() []*pb.Message) {
		n = idleNode(t, peers(3), "-commit-delay", delay)
		t.Cleanup(func() { n.release.Stop() })
		return n, func() (messages []*pb.Message) {
			for _, o := range n.transport.links[2].take(nil) {
				messages = append(messages, o.msg)
			}
			return messages
		}
	}
	message := func(kind pb.MessageType, commit uint64, entries ...*pb.Entry) *pb.Message {
		return &pb.Message{Type: kind.Enum(), To: new(uint64(2)), Commit: new(commit), Entries: entries}
	}
	expect := func(got []*pb.Message, commits ...uint64) {
		t.Helper()
		var have []uint64
		for _, m := range got {
			have = append(have, m.GetCommit())
		}
		if !slices.Equal(have, commits) {
			t.Errorf("sent messages with commit indexes %v, want %v", have, commits)
		}
	}
	n, queued := start("1s")
	n.send(message(pb.MsgApp, 1))
	n.send(message(pb.MsgHeartbeat, 1)) // is not held up, and takes nothing along
	expect(queued(), 1)
	n.send(message(pb.MsgApp, 2))
	expect(queued())
	n.send(message(pb.MsgApp, 3, &pb.Entry{}))
	expect(queued(), 3)
	n.sendHeld()
	expect(queued())
	n.send(message(pb.MsgApp, 4))
	n.sendHeld()
	n.sendHeld()
	expect(queued(), 4)

	n, queued = start("0")
	n.send(message(pb.MsgApp, 1))
	expect(queued(), 1)
}
