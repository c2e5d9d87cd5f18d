package etcdraft

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"iter"

	pb "go.etcd.io/raft/v3/raftpb"
)

// A block of the shared log is a sequence of items. Each is a kind and unsigned varints:
//
//	state  group, term, vote
//	base   group, term, vote, index of the snapshot
//	entry  index, term, length of the data; then the data
//
// A record is a state or a base, and the entries after it, which may continue in the next
// blocks of the same append.
const (
	itemState = 1 + iota
	itemBase
	itemEntry

	// blockBytes is the size at which a block ends. raft-wal refuses entries above 64 MiB.
	blockBytes = 1 << 20
)

// groupRecord is a group's part of a write. Its entries replace those of the same and higher
// indexes. A base has all entries after a snapshot, and so replaces the group's earlier records.
type groupRecord struct {
	group    int
	hard     term
	base     bool
	snapshot uint64
	entries  []*pb.Entry
}

// blocks encodes the records of one append.
type blocks struct {
	data   []byte
	starts []int
}

func (b *blocks) reset() {
	if cap(b.data) > 4*blockBytes {
		b.data = nil
	}
	b.data, b.starts = b.data[:0], append(b.starts[:0], 0)
}

// add appends a record, and returns the number of the block in which it begins.
func (b *blocks) add(r *groupRecord) (block int) {
	if r.base {
		b.item(itemBase, uint64(r.group), r.hard.term, r.hard.vote, r.snapshot)
	} else {
		b.item(itemState, uint64(r.group), r.hard.term, r.hard.vote)
	}
	block = len(b.starts) - 1
	for _, e := range r.entries {
		b.item(itemEntry, e.GetIndex(), e.GetTerm(), uint64(len(e.GetData())))
		b.data = append(b.data, e.GetData()...)
	}
	return block
}

func (b *blocks) item(kind byte, fields ...uint64) {
	if len(b.data)-b.starts[len(b.starts)-1] >= blockBytes {
		b.starts = append(b.starts, len(b.data))
	}
	b.data = append(b.data, kind)
	for _, field := range fields {
		b.data = binary.AppendUvarint(b.data, field)
	}
}

func (b *blocks) all() iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		for i, start := range b.starts {
			end := len(b.data)
			if i+1 < len(b.starts) {
				end = b.starts[i+1]
			}
			if !yield(b.data[start:end]) {
				return
			}
		}
	}
}

var errMalformed = errors.New("malformed record")

// replayer folds the blocks of a log into one base per group. What precedes a group's first
// base is obsolete, and may have lost its beginning to a trim.
type replayer struct {
	logs    []groupRecord
	current *groupRecord // nil before the first state or base
}

func newReplayer(groups int) *replayer {
	r := &replayer{logs: make([]groupRecord, groups)}
	for group := range r.logs {
		r.logs[group].group = group
	}
	return r
}

// read takes the next block, and reports each of its items that is not known to be obsolete.
func (r *replayer) read(block []byte, count func(log *groupRecord, base bool, bytes int)) error {
	for len(block) > 0 {
		rest, err := r.item(block[0], block[1:])
		if err != nil {
			return err
		}
		if r.current != nil && r.current.base {
			count(r.current, block[0] == itemBase, len(block)-len(rest))
		}
		block = rest
	}
	return nil
}

func (r *replayer) item(kind byte, b []byte) (rest []byte, _ error) {
	var all [4]uint64
	fields := all[:3]
	if kind == itemBase {
		fields = all[:]
	}
	for i := range fields {
		var n int
		if fields[i], n = binary.Uvarint(b); n <= 0 {
			return nil, errMalformed
		}
		b = b[n:]
	}
	switch {
	case kind == itemEntry && fields[2] <= uint64(len(b)):
		return b[fields[2]:], r.entry(fields[0], fields[1], b[:fields[2]])
	case kind != itemState && kind != itemBase, fields[0] >= uint64(len(r.logs)):
		return nil, errMalformed
	}
	r.current = &r.logs[fields[0]]
	r.current.hard = term{fields[1], fields[2]}
	if kind == itemBase {
		r.current.base, r.current.snapshot, r.current.entries = true, fields[3], nil
	}
	return b, nil
}

func (r *replayer) entry(index, term uint64, data []byte) error {
	log := r.current
	if log == nil || !log.base {
		return nil
	}
	if last := log.snapshot + uint64(len(log.entries)); index <= log.snapshot || index > last+1 {
		return fmt.Errorf("group %d has entry %d after entry %d", log.group, index, last)
	}
	e := &pb.Entry{Index: new(index), Term: new(term)}
	if len(data) > 0 {
		e.Data = bytes.Clone(data) // the state machine would keep the whole block alive
	}
	log.entries = append(log.entries[:index-log.snapshot-1], e)
	return nil
}

// finish returns the groups' logs.
func (r *replayer) finish() ([]groupRecord, error) {
	for _, log := range r.logs {
		if !log.base && log.hard != (term{}) {
			return nil, fmt.Errorf("the log is damaged: the beginning of group %d is lost: replace this node", log.group)
		}
	}
	return r.logs, nil
}
