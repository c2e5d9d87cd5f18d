package kv

import (
	"iter"
	"slices"
	"unsafe"
)

// table is a hash table of commands by their keys, with linear probing. It takes 20 to 25
// bytes per key, where a Go map takes 40 to 75, which is as much as a small value. Keys are
// never removed. A copy of a table shares its slots; see clone.
type table struct {
	slots []slot
	used  int
}

// slot is empty if cmd is nil. The key is in the command, so the tag, a part of its hash,
// spares a cache miss for each other key that is probed.
type slot struct {
	cmd       *byte
	size, tag uint32
}

func (s slot) command() []byte { return unsafe.Slice(s.cmd, s.size) }

// spread hashes a key. The highest bits select the shard, and the next 32 are the tag.
func spread(key uint64) uint64 {
	const golden = 0x9E3779B97F4A7C15
	key *= golden
	return (key ^ key>>32) * golden
}

func (m *Map) shardOf(key uint64) *shard { return &m.shards[spread(key)>>(64-m.layout.shardBits)] }

func tagOf(key uint64) uint32 { return uint32(spread(key) >> (32 - maxShardBits)) }

// home is the slot at which the search for a tag begins. The order differs for each size of
// the table. Otherwise a snapshot, which is in slot order, would be restored into one long cluster.
func (t *table) home(tag uint32) int {
	n := uint32(len(t.slots))
	return int(uint64(tag*(n*0x9E3779B2|1)) * uint64(n) >> 32)
}

// find returns the slot of key, or the empty slot that it would take.
func (t *table) find(key uint64) *slot {
	tag := tagOf(key)
	for i := t.home(tag); ; i++ {
		if i == len(t.slots) {
			i = 0
		}
		if s := &t.slots[i]; s.cmd == nil || s.tag == tag && Key(s.command()) == key {
			return s
		}
	}
}

// get returns the command that set key, or nil.
func (t *table) get(key uint64) []byte {
	if t.used == 0 {
		return nil
	}
	return t.find(key).command()
}

// put keeps a command that passed Check, and returns the one that it replaces, or nil.
func (t *table) put(cmd []byte) (old []byte) {
	if 5*(t.used+1) > 4*len(t.slots) {
		t.grow()
	}
	s := t.find(Key(cmd))
	if old = s.command(); old == nil {
		t.used++
	}
	*s = slot{unsafe.SliceData(cmd), uint32(len(cmd)), tagOf(Key(cmd))}
	return old
}

// grow adds a quarter, which keeps the table between 64 and 80% full.
func (t *table) grow() {
	old := t.slots
	t.slots = make([]slot, len(old)+max(4, len(old)/4))
	for _, s := range old {
		if s.cmd == nil {
			continue
		}
		i := t.home(s.tag)
		for t.slots[i].cmd != nil {
			if i++; i == len(t.slots) {
				i = 0
			}
		}
		t.slots[i] = s
	}
}

// clone returns a table with the same commands that can be written independently.
func (t *table) clone() table { return table{slices.Clone(t.slots), t.used} }

// commands yields each command once.
func (t *table) commands() iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		for _, s := range t.slots {
			if s.cmd != nil && !yield(s.command()) {
				return
			}
		}
	}
}
