package kv

import (
	"bytes"
	"math"
	"testing"

	"github.com/cespare/xxhash/v2"

	"raftrig/record/requests"
)

func encoded(t *testing.T, m *Map, cmds [][]byte) []byte {
	t.Helper()
	for _, cmd := range cmds {
		m.Apply(m.Status().Applied+1, cmd)
	}
	var b bytes.Buffer
	if _, err := m.Snapshot().WriteTo(&b); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

// The sum is that of a release without groups, whose nodes must read this snapshot.
func TestSingleGroupsSnapshotIsUnchanged(t *testing.T) {
	const want = uint64(0xd3a4baa2c0c57794)
	if got := xxhash.Sum64(encoded(t, New(), commands(1, 20_000))); got != want {
		t.Errorf("the snapshot's sum is %#x, want %#x", got, want)
	}
}

func TestGroupsSnapshotRoundTrip(t *testing.T) {
	cmds := commands(2, 2000)
	cmds = append(cmds, cmds[:100]...)
	sole := New()
	encoded(t, sole, cmds)
	wantPage, _, _, wantTwice := sole.Writes(0, math.MaxUint64)
	for _, groups := range []int{2, 1000, 4096} {
		m, back := NewGroup(groups), NewGroup(groups)
		if err := back.Restore(bytes.NewReader(encoded(t, m, cmds[:1000]))); err != nil {
			t.Fatal(err)
		}
		encoded(t, back, cmds[1000:])
		page, _, _, twice := back.Writes(0, math.MaxUint64)
		if back.Status() != sole.Status() || !bytes.Equal(page, wantPage) || twice != wantTwice || twice == 0 {
			t.Errorf("%d groups: %+v with %d repeats, want %+v with %d, and the same writes", groups, back.Status(), twice, sole.Status(), wantTwice)
		}
		var gathered requests.Set
		if back.Gather(&gathered, 0, math.MaxUint64); gathered.Len() != sole.writes.(*requests.Set).Len() {
			t.Errorf("%d groups: gathered %d writes", groups, gathered.Len())
		}
	}
}
