package etcdraft

import (
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"testing"

	pb "go.etcd.io/raft/v3/raftpb"

	"raftrig/gateway"
	"raftrig/gateway/gatewaytest"
	"raftrig/gateway/kv"
	"raftrig/gateway/serve"
	"raftrig/record"
)

// idleMux is node 1 of three groups, with a disk. It does not run, and a write ends only when
// the test calls synced.
type idleMux struct {
	*mux
	t *testing.T
}

func openMux(t *testing.T, dir string) (idleMux, error) {
	s := new(settings)
	o := gatewaytest.Options(t, s.program(), 1, map[int]string{1: "h:1", 2: "i:1", 3: "j:1"})
	o.LogOutput, o.DataDir, o.Durable, o.Groups = io.Discard, dir, record.Synced, 3
	groups, _ := o.ForGroups(func() kv.Machine { return kv.NewGroup(o.Groups) })
	m := idleMux{newMux(o, groups, *s, &serve.Peers{Options: o}), t}
	t.Cleanup(m.kill)
	return m, m.open()
}

func newIdleMux(t *testing.T) idleMux {
	m, err := openMux(t, t.TempDir())
	check(t, err)
	return m
}

func (m idleMux) kill() {
	m.background.Wait()
	m.closing.Do(func() { m.closeDisk() })
}

func (m idleMux) restart() idleMux {
	m.t.Helper()
	m.kill()
	next, err := openMux(m.t, m.options.DataDir)
	check(m.t, err)
	return next
}

func (m idleMux) step(group int, e event) {
	m.t.Helper()
	e.group = group
	m.in.deliver([]event{e}, 0)
	check(m.t, m.turn())
}

func (m idleMux) synced() {
	m.t.Helper()
	if len(m.writing) == 0 {
		m.t.Fatal("no write is running")
	}
	check(m.t, m.endWrite(<-m.written))
	check(m.t, m.turn())
}

// settle ends all writes, snapshots and trims.
func (m idleMux) settle() {
	m.t.Helper()
	for busy := true; busy; busy = len(m.writing) > 0 || m.trimming {
		check(m.t, m.awaitWrites())
		m.background.Wait()
		check(m.t, m.turn())
	}
}

// expectSent takes the messages to node 2, and compares them as group:type:index.
func (m idleMux) expectSent(want ...string) {
	m.t.Helper()
	var got []string
	for _, o := range m.transport.links[2].take(nil) {
		got = append(got, fmt.Sprintf("%d:%v:%d", o.group, o.msg.GetType(), o.msg.GetIndex()))
	}
	if !slices.Equal(got, want) {
		m.t.Fatalf("sent %v, want %v", got, want)
	}
}

func (m idleMux) expectGroup(group int, want string) {
	m.t.Helper()
	g := m.groups[group]
	if got := fmt.Sprintf("%v snapshot %d last %d", g.stored, g.snapshotIndex.Load(), g.last); got != want {
		m.t.Fatalf("group %d has %s, want %s", group, got, want)
	}
}

// snapshotFrom is a snapshot with one key from node 2, the leader of term.
func snapshotFrom(term, index uint64) event {
	state := kv.NewGroup(3)
	state.Apply(index, kv.Append(nil, 1, []byte("value")))
	e := from(2, pb.MsgSnap)
	e.msg.Term, e.msg.Snapshot, e.state = new(term), newSnapshot(index, term, &pb.ConfState{Voters: []uint64{1, 2, 3}}), state.Snapshot()
	return e
}

func TestGroupsShareASync(t *testing.T) {
	m := newIdleMux(t)
	m.step(0, appended(2, 1, 0, 0, 1))
	m.step(0, appended(2, 1, 1, 1, 0)) // vouches for entry 1, and needs no write of its own
	m.step(1, appended(2, 1, 0, 0, 2))
	m.step(2, from(2, pb.MsgVote))
	m.step(1, from(2, pb.MsgHeartbeat))
	m.expectSent("1:MsgHeartbeatResp:0")
	m.synced()
	m.expectSent("0:MsgAppResp:1", "0:MsgAppResp:1")
	m.step(0, appended(2, 1, 1, 1, 0)) // does not wait for the write of the others
	m.expectSent("0:MsgAppResp:1")
	m.synced()
	m.expectSent("1:MsgAppResp:2", "2:MsgVoteResp:0")

	m = m.restart()
	m.expectGroup(0, "{1 0} snapshot 0 last 1")
	m.expectGroup(1, "{1 0} snapshot 0 last 2")
	m.expectGroup(2, "{1 2} snapshot 0 last 0")
}

// The log in memory is ahead of the disk, but the library must not count on it.
func TestGroupAppliesOnlyDurableEntries(t *testing.T) {
	m := newIdleMux(t)
	e := appended(2, 1, 0, 0, 2)
	e.msg.Commit = new(uint64(2))
	m.step(1, e)
	if applied := m.groups[1].applied; applied != 0 {
		t.Fatalf("applied entry %d before the sync", applied)
	}
	m.synced()
	if applied := m.groups[1].applied; applied != 2 {
		t.Errorf("applied entry %d, want 2", applied)
	}
}

func TestGroupsReplaceWaitingEntries(t *testing.T) {
	for prev := range uint64(5) {
		m := newIdleMux(t)
		m.step(1, appended(2, 1, 0, 0, 1))
		m.synced()
		m.step(1, appended(2, 1, 1, 1, 1))
		m.step(1, appended(2, 1, 1, 2, 2))
		m.step(1, appended(3, 2, min(prev, 1), prev, 1))
		m.settle()
		m = m.restart()
		m.expectGroup(1, fmt.Sprintf("{2 0} snapshot 0 last %d", prev+1))
		if term, _ := m.groups[1].storage.Term(prev + 1); term != 2 {
			t.Errorf("entry %d has term %d", prev+1, term)
		}
	}
}

func TestSnapshotDoesNotStallOtherGroups(t *testing.T) {
	m := newIdleMux(t)
	m.snapshots.files[0].mu.Lock() // the save hangs
	m.step(0, snapshotFrom(2, 20))
	m.step(0, appended(2, 2, 2, 20, 1)) // a rejection would ask for another snapshot
	m.step(1, appended(2, 1, 0, 0, 1))
	m.synced()
	m.snapshots.files[0].mu.Unlock()
	m.expectSent("1:MsgAppResp:1")
	m.settle()
	m.expectSent("0:MsgAppResp:20")
	m.step(0, appended(2, 2, 2, 20, 1))
	m.settle()

	m = m.restart()
	m.expectGroup(0, "{2 0} snapshot 20 last 21")
	if count := m.groups[0].options.State.Status().Count; count != 1 {
		t.Errorf("the state has %d writes, want 1", count)
	}
}

// The power fails after a leader's snapshot is saved, and before the library hears of it.
func TestSnapshotAheadOfTheLog(t *testing.T) {
	for _, c := range []struct {
		term, index uint64
		want        string
	}{
		{1, 2, "{1 0} snapshot 2 last 3"},
		{2, 2, "{2 0} snapshot 2 last 2"},
		{2, 9, "{2 0} snapshot 9 last 9"},
	} {
		m := newIdleMux(t)
		m.step(0, appended(2, 1, 0, 0, 3))
		m.synced()
		e := snapshotFrom(c.term, c.index)
		check(t, m.snapshots.save(0, e.msg.GetSnapshot(), e.state))
		m = m.restart()
		m.expectGroup(0, c.want)
		last := m.groups[0].last
		m.step(0, appended(2, 3, c.term, last, 1))
		m.synced()
		m.restart().expectGroup(0, fmt.Sprintf("{3 0} snapshot %d last %d", c.index, last+1))
	}
}

func TestLostOrDamagedSnapshotIsRefused(t *testing.T) {
	m := newIdleMux(t)
	m.step(1, snapshotFrom(1, 5))
	m.settle()
	m.kill()
	path := m.snapshots.path(1)
	data, err := os.ReadFile(path)
	check(t, err)
	data[0]++
	for want, damage := range map[string]func() error{
		"header is damaged": func() error { return os.WriteFile(path, data, 0o600) },
		"is lost":           func() error { return os.Remove(path) },
	} {
		check(t, damage())
		damaged, err := openMux(t, m.options.DataDir)
		if damaged.kill(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("error %v, want %q", err, want)
		}
	}
}

// Group 0 is idle with a few entries, and group 1 with many, while group 2 fills the log.
func TestIdleGroupsDoNotPinTheLog(t *testing.T) {
	m := newIdleMux(t)
	m.disk.slack = 64 << 10
	write := func(group int, prev uint64, bytes int) {
		e := appended(2, 1, min(prev, 1), prev, 1)
		e.msg.Entries[0].Data, e.msg.Commit = kv.Append(nil, 1, make([]byte, bytes)), new(prev+1)
		m.step(group, e)
		m.settle()
	}
	m.step(0, from(2, pb.MsgVote))
	write(0, 0, 10)
	write(1, 0, maxRewriteBytes)
	idle := m.disk.end.index
	for prev := range uint64(16) {
		write(2, prev, 64<<10)
		m.groups[2].makeSnapshot()
		m.settle()
	}
	if first, err := m.disk.wal.FirstIndex(); err != nil || first < idle {
		t.Errorf("the log begins at block %d, want %d or later: %v", first, idle, err)
	}
	m = m.restart()
	m.expectGroup(0, "{1 2} snapshot 0 last 1")
	m.expectGroup(1, "{1 0} snapshot 1 last 1")
	m.expectGroup(2, "{1 0} snapshot 16 last 16")
}

func TestGroupsWaitForAStalledWrite(t *testing.T) {
	m := newIdleMux(t)
	m.writing = m.groups[:1]
	m.written <- io.ErrShortWrite
	for tick := 1; tick <= stalledTicks; tick++ {
		if err := m.tick(); (err != nil) != (tick == stalledTicks) {
			t.Errorf("tick %d: %v", tick, err)
		}
	}
}

func TestStalledGroupLeavesRoomForOthers(t *testing.T) {
	in := newMailbox(3)
	batch := make([]gateway.Proposal, maxOutstanding)
	check(t, in.offer(0, batch, nil))
	if err := in.offer(0, batch[:1], nil); !errors.Is(err, errBusy) {
		t.Fatalf("a full group: %v", err)
	}
	check(t, in.offer(1, batch[:1], nil))
	_, taken := in.take(nil, nil)
	in.ended(taken[:2])
	check(t, in.offer(0, batch[:1], nil))
}

func TestGroupFrames(t *testing.T) {
	heartbeat := frames(t, message(pb.MsgHeartbeat, nil))
	stream := slices.Concat(heartbeat, appendGroup(nil, 2), heartbeat, heartbeat, appendGroup(nil, 3), heartbeat)
	for groups, want := range map[int][]int{1: {0}, 3: {0, 2, 2}, 4: {0, 2, 2, 3}} {
		d := newDecoder(stream)
		d.groups = groups
		var got []int
		for _, _, _, err := d.next(); err == nil; _, _, _, err = d.next() {
			got = append(got, d.group)
		}
		if !slices.Equal(got, want) {
			t.Errorf("of %d groups, messages are in %v, want %v", groups, got, want)
		}
	}
}
