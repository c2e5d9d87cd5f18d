package kv

import (
	"bytes"
	"maps"
	"math/rand/v2"
	"testing"
)

func TestTableAgainstMap(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	var got, frozen table
	var frozenWant map[uint64][]byte
	want := map[uint64][]byte{}
	for i := range 20000 {
		key := r.Uint64N(3000) << r.UintN(50)
		if !bytes.Equal(got.get(key), want[key]) {
			t.Fatalf("key %d holds %x, want %x", key, got.get(key), want[key])
		}
		cmd := Append(nil, key, make([]byte, r.IntN(5)))
		if old := got.put(cmd); !bytes.Equal(old, want[key]) {
			t.Fatalf("key %d held %x, want %x", key, old, want[key])
		}
		if want[key] = cmd; i == 5000 {
			frozen, frozenWant, got = got, maps.Clone(want), got.clone()
		}
	}
	for table, want := range map[*table]map[uint64][]byte{&got: want, &frozen: frozenWant} {
		n := 0
		for cmd := range table.commands() {
			if n++; !bytes.Equal(cmd, want[Key(cmd)]) {
				t.Fatalf("key %d holds %x, want %x", Key(cmd), cmd, want[Key(cmd)])
			}
		}
		if n != len(want) {
			t.Errorf("%d commands, want %d", n, len(want))
		}
	}
}

func TestKeysWithTheSameTag(t *testing.T) {
	seen := map[uint32]uint64{}
	for key := uint64(0); ; key++ {
		other, ok := seen[tagOf(key)]
		if seen[tagOf(key)] = key; !ok {
			continue
		}
		var both table
		both.put(Append(nil, other, []byte("a")))
		if both.get(key) != nil || both.put(Append(nil, key, []byte("b"))) != nil || string(Value(both.get(other))) != "a" {
			t.Errorf("keys %d and %d are confused", key, other)
		}
		return
	}
}

func TestKeyOverhead(t *testing.T) {
	const keys = 1 << 19
	m, slots := New(), 0
	for key := range uint64(keys) {
		m.Apply(key+1, Append(nil, key, nil))
	}
	for _, s := range m.shards {
		slots += len(s.cmds.slots)
	}
	if perKey := 16 * slots / keys; perKey > keyOverhead {
		t.Errorf("%d bytes per key, want at most %d", perKey, keyOverhead)
	}
}
