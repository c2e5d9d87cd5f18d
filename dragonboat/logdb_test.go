package dragonboat

import (
	"math"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/lni/dragonboat/v4/raftio"
	"github.com/lni/dragonboat/v4/raftpb"

	"raftrig/gateway"
)

// alone is a log that counts the calls that are made while another is.
type alone struct {
	raftio.ILogDB
	inside, together atomic.Int32
}

func (a *alone) call() error {
	if a.inside.Add(1) > 1 {
		a.together.Add(1)
	}
	runtime.Gosched()
	a.inside.Add(-1)
	return nil
}

func (a *alone) SaveRaftState([]raftpb.Update, uint64) error { return a.call() }
func (a *alone) SaveSnapshots([]raftpb.Update) error         { return a.call() }
func (a *alone) RemoveEntriesTo(_, _, _ uint64) error        { return a.call() }

func TestLogIsWrittenOneCallAtATime(t *testing.T) {
	below := new(alone)
	db := &logDB{ILogDB: below}
	var calls sync.WaitGroup
	for _, f := range []func(){
		func() { db.SaveRaftState(nil, 1) },
		func() { db.SaveSnapshots(nil) },
		func() { db.RemoveEntriesTo(1, 1, 1) },
	} {
		calls.Go(func() {
			for range 10000 {
				f()
			}
		})
	}
	calls.Wait()
	if n := below.together.Load(); n > 0 {
		t.Errorf("%d calls at the same time as others", n)
	}
}

func TestUnchangedStateIsRepeated(t *testing.T) {
	db := new(logDB)
	voted, committed := raftpb.State{Term: 2, Vote: 1}, raftpb.State{Term: 2, Vote: 1, Commit: 5}
	for i, tc := range [][2]raftpb.State{{}, {voted, voted}, {{}, voted}, {committed, committed}, {{}, committed}} {
		given := []raftpb.Update{{State: tc[0]}}
		if got := db.withState(given)[0].State; got != tc[1] || given[0].State != tc[0] {
			t.Errorf("update %d: saved %+v, want %+v; the library's is %+v", i, got, tc[1], given[0].State)
		}
	}
}

// kept is a log of entries with one byte each.
type kept struct {
	raftio.ILogDB
	slow  time.Duration
	extra uint64 // an entry has 1+extra bytes
}

func (k *kept) IterateEntries(entries []raftpb.Entry, size, _, _, low, high, maxSize uint64) ([]raftpb.Entry, uint64, error) {
	time.Sleep(k.slow)
	for i := low; i < high && size <= maxSize; i++ {
		entries, size = append(entries, raftpb.Entry{Index: i}), size+1+k.extra
	}
	return entries, size, nil
}

// catchingUp makes every read the continuation of an earlier one.
type catchingUp struct{ *logDB }

func (c catchingUp) IterateEntries(entries []raftpb.Entry, size, shard, replica, low, high, maxSize uint64) ([]raftpb.Entry, uint64, error) {
	c.ends.add(low)
	return c.logDB.IterateEntries(entries, size, shard, replica, low, high, maxSize)
}

// One follower rejects probe after probe, while another one catches up at full speed.
func TestProbesReadOneEntry(t *testing.T) {
	db := &logDB{ILogDB: new(kept)}
	db.wrote.Store(time.Now().Add(time.Hour).UnixNano())
	read := func(low uint64) uint64 {
		t.Helper()
		db.IterateEntries(nil, 0, 1, 1, low-1, low, 0) // the library looks up the preceding term
		got, size, err := db.IterateEntries(nil, 0, 1, 1, low, 1<<20, 64<<20)
		if err != nil || size <= 64<<20 {
			t.Fatalf("from %d: size %d does not announce further entries (%v)", low, size, err)
		}
		return uint64(max(1, len(got)-1)) // the library drops the last of several
	}
	const part = entriesAtOnce - 1
	next := 1000 + read(1000)
	for probe := uint64(100); probe > 10; probe-- {
		for range 50 {
			if n := read(probe); n != 1 {
				t.Fatalf("the probe at %d read %d entries", probe, n)
			}
		}
		if n := read(next); n != part {
			t.Fatalf("the catch-up from %d read %d entries", next, n)
		}
		next += part
	}
	if n := read(next - part); n != 1 {
		t.Errorf("the probe after a lost message read %d entries", n)
	}
}

// A late follower gets its entries in parts; a size above what was asked for tells the
// library that there are more.
func TestEntriesInParts(t *testing.T) {
	below := new(kept)
	db := catchingUp{&logDB{ILogDB: below}}
	if got, size, _ := db.IterateEntries(nil, 0, 1, 1, 10, 10+9000, 1<<20); len(got) <= entriesAtOnce || (len(got) < 9000) != (size > 1<<20) {
		t.Errorf("%d entries of size %d where nothing is written", len(got), size)
	}
	below.slow = 2 * readFor
	if got, size, _ := db.IterateEntries(nil, 0, 1, 1, 10, 10+9000, 1<<20); len(got) != entriesAtOnce || size <= 1<<20 {
		t.Errorf("%d entries of size %d from a slow log", len(got), size)
	}
	below.slow = 0
	db.wrote.Store(time.Now().Add(time.Hour).UnixNano()) // as if in the middle of writes
	for _, c := range []struct {
		high, maxSize uint64
		read          int
		more          bool
	}{
		{10 + 5000, 1 << 20, entriesAtOnce, true},
		{10 + entriesAtOnce, 1 << 20, entriesAtOnce, false},
		{10 + 5000, 20, 21, true},
		{10 + 20, 1 << 20, 20, false},
		{10 + 5000, math.MaxUint64, 5000, false},
	} {
		entries, size, err := db.IterateEntries(nil, 0, 1, 1, 10, c.high, c.maxSize)
		if err != nil || len(entries) != c.read || (size > c.maxSize) != c.more {
			t.Errorf("%+v: %d entries of size %d, %v", c, len(entries), size, err)
		}
	}
	below.extra = bytesAtOnce / 4
	if got, size, _ := db.IterateEntries(nil, 0, 1, 1, 10, 10+200, 64<<20); len(got) != 4 || size <= 64<<20 {
		t.Errorf("%d large entries of size %d", len(got), size)
	}
	db.wrote.Store(0)
	if got, _, _ := db.IterateEntries(nil, 0, 1, 1, 10, 10+30, 64<<20); len(got) < 4 || got[len(got)-1].Index != uint64(9+len(got)) {
		t.Errorf("large entries where nothing is written: %+v", got)
	}
}

func (*kept) SaveRaftState([]raftpb.Update, uint64) error { return nil }

func TestLateFollowerGainsOnTheLeader(t *testing.T) {
	for _, c := range []struct{ entries, size int }{{10 * entriesAtOnce, 8}, {8, 1 << 20}} {
		db := catchingUp{&logDB{ILogDB: &kept{extra: uint64(c.size)}, stamps: new(gateway.Stamps)}}
		batch := slices.Repeat([]raftpb.Entry{{Index: 1, Cmd: make([]byte, c.size)}}, c.entries)
		db.SaveRaftState([]raftpb.Update{{EntriesToSave: batch}}, 1)
		db.wrote.Store(time.Now().Add(time.Hour).UnixNano())
		if got, _, _ := db.IterateEntries(nil, 0, 1, 1, 10, 1<<20, 64<<20); len(got) < 2*c.entries || len(got) > 3*c.entries {
			t.Errorf("%d entries read per write of %d entries of %d bytes", len(got), c.entries, c.size)
		}
	}
}
