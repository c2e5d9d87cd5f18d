package kv

import (
	"encoding/binary"
	"fmt"
	"math/bits"
	"sync"
	"sync/atomic"

	"github.com/cespare/xxhash/v2"

	"raftrig/record/requests"
)

// maxShardBits says how many parts a node's maps are split into. A snapshot shares all of
// them and the first write to a shared one copies it, so the price of a
// snapshot is paid in pieces of keys/shards instead of one pause.
const maxShardBits = 12

// Map is the state machine. Its methods are safe for concurrent use.
type Map struct {
	mu        sync.Mutex
	layout    layout
	shards    []shard
	status    Status
	bytes     int64  // of the commands in shards
	lastShare uint64 // number of the last snapshot
	writes    numbers
	twice     numbers // those of writes that came again
	cost      *Cost   // nil for none
	// lastBytes and lastApplied are as of the last batch or restore, for readers that must not wait.
	lastBytes   atomic.Int64
	lastApplied atomic.Uint64
}

type shard struct {
	cmds table // the last command for each key
	// owned says that no snapshot before this number, counted from 1, holds
	// cmds: the map is ours to write to while it is above lastShare.
	owned uint64
}

// Status is the state machine at one moment.
type Status struct {
	// Applied is the index of the last command in the log, malformed ones
	// included.
	Applied uint64
	// Count is how many commands were applied since the cluster began.
	Count uint64
	// Malformed counts commands that did not pass Check. They change nothing
	// but this counter and Applied.
	Malformed uint64
	// Keys is how many keys the map holds.
	Keys uint64
	// Sum and Chain are the hashes of the map and of the history.
	Sum, Chain uint64
}

// Digest of map and history: equal states at equal Applied have equal digests.
func (s Status) Digest() string { return fmt.Sprintf("%016x%016x", s.Sum, s.Chain) }

// New returns an empty map, the state before the first command.
func New() *Map { return soleLayout.empty() }

// Apply applies the command at index of the log. It keeps cmd.
func (m *Map) Apply(index uint64, cmd []byte) { m.ApplyBatch([]uint64{index}, [][]byte{cmd}) }

// ApplyBatch applies commands in order, cmds[i] at indexes[i], so that no
// Status or Snapshot falls in between. It keeps the commands.
func (m *Map) ApplyBatch(indexes []uint64, cmds [][]byte) {
	if m.cost != nil {
		m.cost.pay(cmds) // without the lock, for which a status or a local read would wait
	}
	m.mu.Lock()
	for i, cmd := range cmds {
		m.apply(indexes[i], cmd)
	}
	m.publish()
	m.mu.Unlock()
}

func (m *Map) publish() {
	m.lastBytes.Store(m.bytes)
	m.lastApplied.Store(m.status.Applied)
}

func (m *Map) apply(index uint64, cmd []byte) {
	m.status.Applied = index
	if Check(cmd) != nil {
		m.status.Malformed++
		return
	}
	hash := xxhash.Sum64(cmd)
	s := m.shardOf(Key(cmd))
	if s.owned <= m.lastShare {
		s.cmds = s.cmds.clone()
		s.owned = m.lastShare + 1
	}
	if old := s.cmds.put(cmd); old != nil {
		m.status.Sum -= xxhash.Sum64(old)
		m.bytes -= int64(len(old))
	} else {
		m.status.Keys++
	}
	m.bytes += int64(len(cmd))
	m.status.Sum += hash
	m.status.Chain = link(m.status.Chain, index, hash)
	m.status.Count++
	if value := Value(cmd); len(value) >= requests.NumberLen {
		if number := binary.LittleEndian.Uint64(value); !m.writes.Add(number) {
			m.twice.Add(number)
		}
	}
}

// link folds a command into the history. The step is one-to-one in each of its
// arguments when the others are fixed. The multipliers are odd constants of
// xxHash64.
func link(chain, index, hash uint64) uint64 {
	c := (chain ^ hash) * 0x9E3779B185EBCA87
	c = bits.RotateLeft64(c, 31) + index*0xC2B2AE3D27D4EB4F
	return c ^ c>>29
}

// Status returns the state of one moment.
func (m *Map) Status() Status {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.status
}

// keyOverhead approximates the bytes that the map needs per key, beside the command.
const keyOverhead = 24

// Size returns the number of keys and the approximate memory that the state needs.
func (m *Map) Size() (keys uint64, bytes int64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.status.Keys, m.bytes + int64(m.status.Keys)*keyOverhead
}

// Bytes returns the size of the keys and values. It does not wait for a batch in progress.
func (m *Map) Bytes() int64 { return m.lastBytes.Load() }

// AppliedIndex returns Status().Applied without waiting for a batch in progress.
func (m *Map) AppliedIndex() uint64 { return m.lastApplied.Load() }

// Values sets values[i] to what keys[i] holds, nil where there is no such key, all at
// the index applied. Nobody may write to them.
func (m *Map) Values(keys []uint64, values [][]byte) (applied uint64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for i, key := range keys {
		values[i] = nil
		if cmd := m.shardOf(key).cmds.get(key); cmd != nil {
			values[i] = Value(cmd)
		}
	}
	return m.status.Applied
}

// Snapshot returns the state of this moment. It copies no values and no keys.
func (m *Map) Snapshot() *Snapshot {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.lastShare++
	s := &Snapshot{layout: m.layout, status: m.status, bytes: m.bytes, shards: make([]table, len(m.shards))}
	for i, set := range []numbers{m.writes, m.twice} {
		s.writes[i], _ = set.AppendBinary(nil) // a few bytes, unless many writes are missing between others
	}
	for i := range m.shards {
		s.shards[i] = m.shards[i].cmds
	}
	return s
}
