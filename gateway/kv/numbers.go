package kv

import (
	"encoding"
	"math/bits"

	"raftrig/record/requests"
)

// numbers are the write numbers that a Map has applied: a requests.Set or, for one of several
// Raft groups, requests.Spans.
type numbers interface {
	Add(n uint64) bool
	Floor() uint64
	encoding.BinaryAppender
	encoding.BinaryUnmarshaler
}

// layout is what differs between the map of a node's only Raft group and that of one of several.
type layout struct {
	grouped   bool
	shardBits uint8
}

var soleLayout = layout{shardBits: maxShardBits}

// NewGroup returns an empty map for one of so many Raft groups. Together they have about as many
// shards as New's.
func NewGroup(groups int) *Map {
	return layout{true, uint8(max(0, maxShardBits-bits.Len(uint(groups-1))))}.empty()
}

func (l layout) empty() *Map {
	m := &Map{layout: l, shards: make([]shard, 1<<l.shardBits), writes: new(requests.Set), twice: new(requests.Set)}
	if l.grouped {
		m.writes, m.twice = new(requests.Spans), new(requests.Spans)
	}
	return m
}

// Gatherer is the Machine of one of several Raft groups, whose writes are listed together.
type Gatherer interface {
	// Gather adds the applied numbers from first to last to a set. The results are as of Writes.
	Gather(into *requests.Set, first, last uint64) (floor, twice uint64)
}

// Gather implements Gatherer, for a map from NewGroup.
func (m *Map) Gather(into *requests.Set, first, last uint64) (floor, twice uint64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	var again requests.Set
	m.writes.(*requests.Spans).AddTo(into, first, last)
	m.twice.(*requests.Spans).AddTo(&again, first, last)
	return m.writes.Floor(), uint64(again.Len())
}

// Writes are the numbers from first to last that have been applied, as requests.Set
// encodes them; next is where to go on, 0 when these were all. Those below floor have
// been forgotten. twice counts those of them that were applied more than once.
func (m *Map) Writes(first, last uint64) (page []byte, next, floor, twice uint64) {
	m.mu.Lock()
	writes, sole := m.writes.(*requests.Set)
	if !sole {
		m.mu.Unlock()
		writes = new(requests.Set)
		floor, twice = m.Gather(writes, first, last)
		page, next = writes.Append(nil, first, last)
		return page, next, max(floor, writes.Floor()), twice
	}
	defer m.mu.Unlock()
	for range m.twice.(*requests.Set).Without(new(requests.Set), first, last) {
		twice++
	}
	page, next = writes.Append(nil, first, last)
	return page, next, writes.Floor(), twice
}
