package dragonboat

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/lni/dragonboat/v4/config"
	"github.com/lni/dragonboat/v4/plugin/tan"
	"github.com/lni/dragonboat/v4/raftio"
	"github.com/lni/dragonboat/v4/raftpb"
	"github.com/lni/vfs"
)

// Appends, conflicts, compactions and snapshots from a leader leave the same log as in tan.
func TestMemoryLogLikeTan(t *testing.T) {
	dirs := []string{t.TempDir()}
	onDisk, err := tan.Factory.Create(config.NodeHostConfig{Expert: config.ExpertConfig{FS: unsynced{vfs.Default}, LogDB: config.GetTinyMemLogDBConfig()}}, nil, dirs, dirs)
	if err != nil {
		t.Fatal(err)
	}
	defer onDisk.Close()
	inMemory := new(memoryLog)
	both := func(f func(raftio.ILogDB) error) {
		t.Helper()
		for _, db := range []raftio.ILogDB{onDisk, inMemory} {
			if err := f(db); err != nil {
				t.Fatal(db.Name(), err)
			}
		}
	}
	random := rand.New(rand.NewPCG(1, 2))
	first, applied, next, term := uint64(1), uint64(0), uint64(1), uint64(1)
	for step := range 300 {
		u := raftpb.Update{ShardID: 1, ReplicaID: 1}
		switch {
		case step%100 == 99:
			applied = next + 50
			first, next, u.Snapshot = applied+1, applied+1, raftpb.Snapshot{Index: applied, Term: term}
		case step%7 == 6:
			term++
			next = applied + 1 + random.Uint64N(next-applied)
		default:
			applied += random.Uint64N(next - applied)
		}
		for range 1 + random.IntN(400) {
			// Mostly small, so that some segments are packed and others are not.
			size := random.IntN(100) + 1000*(random.IntN(3000)/2999)
			u.EntriesToSave = append(u.EntriesToSave, raftpb.Entry{Index: next, Term: term, Type: raftpb.EntryType(random.IntN(3)),
				Key: random.Uint64(), ClientID: random.Uint64(), Cmd: bytes.Repeat([]byte{byte(next)}, size)})
			next++
		}
		u.State, u.LastApplied = raftpb.State{Term: term, Vote: 1, Commit: applied}, applied
		both(func(db raftio.ILogDB) error { return db.SaveRaftState([]raftpb.Update{u}, 1) })
		if step%45 == 44 && applied > first {
			first += 1 + random.Uint64N(applied-first)
			both(func(db raftio.ILogDB) error { return db.RemoveEntriesTo(1, 1, first-1) })
		}

		low := first + random.Uint64N(next-first)
		high, maxSize := min(next, low+1+random.Uint64N(2000)), random.Uint64N(3)*50_000
		want, wantSize, _ := onDisk.IterateEntries(nil, 0, 1, 1, low, high, maxSize)
		got, size, _ := inMemory.IterateEntries(nil, 0, 1, 1, low, high, maxSize)
		if len(want) == 0 || size != wantSize || !slices.EqualFunc(got, want, sameEntry) {
			t.Fatalf("step %d, entries %d to %d: %d of size %d, but tan has %d of size %d", step, low, high, len(got), size, len(want), wantSize)
		}
	}
	if got, _, _ := inMemory.IterateEntries(nil, 0, 1, 1, first-1, next, 0); len(got) > 0 {
		t.Errorf("%d entries from before the log's start", len(got))
	}
	both(func(db raftio.ILogDB) error {
		late := raftpb.Update{ShardID: 1, ReplicaID: 1, Snapshot: raftpb.Snapshot{Index: applied - 1, Term: term}}
		if err := db.SaveSnapshots([]raftpb.Update{late}); err != nil {
			return err
		}
		if s, _ := db.GetSnapshot(1, 1); s.Index != applied {
			t.Errorf("%s has snapshot %d, want %d", db.Name(), s.Index, applied)
		}
		return nil
	})
	if s, _ := inMemory.ReadRaftState(1, 1, applied); s.State.Term != term || s.FirstIndex != first || s.EntryCount != next-first {
		t.Errorf("%+v, want entries %d to %d in term %d", s, first, next-1, term)
	}
}

func sameEntry(a, b raftpb.Entry) bool {
	return bytes.Equal(raftpb.MustMarshal(&a), raftpb.MustMarshal(&b))
}
