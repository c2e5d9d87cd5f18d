package dragonboat

import (
	"bytes"
	"strings"
	"testing"

	"raftrig/gateway/kv"
)

// stateAt returns a machine whose last command is at index.
func stateAt(index uint64, valueSize int) *kv.Map {
	m := kv.New()
	for key := range index {
		m.Apply(key+1, kv.Append(nil, key, make([]byte, valueSize)))
	}
	return m
}

func TestReplacedStatesAreFreed(t *testing.T) {
	s := newStates()
	for _, index := range []uint64{10, 20, 30} {
		s.add(stateAt(index, 8).Snapshot())
	}
	s.replaceBy(22)                 // 21 and 22 are not commands
	s.add(stateAt(5, 8).Snapshot()) // a deposed leader's
	if len(s.held) != 2 || s.at(12) != nil || s.at(22).Applied() != 20 || s.at(30).Applied() != 30 {
		t.Errorf("held: %v", s.held)
	}
}

func TestStateArrivesBeforeItsFile(t *testing.T) {
	peers := make(map[int]string)
	leader, follower := newEndpoint(t, 2, peers), newEndpoint(t, 1, peers)
	leader.peers.DataDir, follower.peers.DataDir = "", ""
	leader.start(t)
	follower.start(t)
	want, got := stateAt(170, 100<<10), kv.New()
	var file bytes.Buffer
	if err := leader.shards[0].states.save(want.Snapshot(), &file); err != nil || file.Len() != referenceSize {
		t.Fatalf("a file of %d bytes: %v", file.Len(), err)
	}
	follower.shards[0].states.add(stateAt(100, 8).Snapshot())
	if err := follower.shards[0].states.restore(got, bytes.NewReader(file.Bytes())); err == nil || !strings.Contains(err.Error(), "has not arrived") {
		t.Errorf("before the transfer: %v", err)
	}

	conn, err := leader.GetSnapshotConnection(t.Context(), follower.addr)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	if err := conn.SendChunk(chunkOf(leader.members, 0, file.Bytes())); err != nil {
		t.Fatal(err)
	}
	if err := follower.shards[0].states.restore(got, bytes.NewReader(receive(t, follower.pieces).Data)); err != nil || got.Status() != want.Status() {
		t.Errorf("restored %+v, want %+v: %v", got.Status(), want.Status(), err)
	}
	if len(follower.shards[0].states.held) != 1 || follower.shards[0].states.at(171) == nil {
		t.Errorf("the follower cannot pass on just this snapshot: %v", follower.shards[0].states.held)
	}
}

func TestFileWithStateIsRestored(t *testing.T) {
	want, got, s := stateAt(50, 8), kv.New(), newStates()
	var file bytes.Buffer
	want.Snapshot().WriteTo(&file)
	if err := s.restore(got, &file); err != nil || got.Status() != want.Status() || s.at(50) == nil {
		t.Errorf("restored %+v, want %+v: %v", got.Status(), want.Status(), err)
	}
}
