package etcdraft

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"sync"
	"syscall"

	hraft "github.com/hashicorp/raft"
	pb "go.etcd.io/raft/v3/raftpb"

	"raftrig/gateway/serve"
	"raftrig/internal/disklog"
)

// disk keeps a node's state in its data directory, synced:
//
//	wal/        the log, the term and the vote (raft-wal)
//	snapshots/  the last snapshots, as hashicorp/raft stores them
//
// Nothing is read from it after the start: the library works on the copy in
// memory. The commit index is kept only as far as membership changes need it.
//
// What a kill leaves behind, at any moment, is one of these: the log and the
// snapshot that it continues; a snapshot that was sent by a leader with the log
// that it replaces, which load drops; and half a snapshot, which disklog removes.
type disk struct {
	dir      string
	wal      *disklog.Log
	founders *pb.ConfState

	saving sync.Mutex
	saved  uint64 // index of the snapshot
}

func openDisk(o serve.Options) (*disk, error) {
	wal, err := disklog.OpenData(o)
	return &disk{dir: o.DataDir, wal: wal, founders: founders(o)}, err
}

// error says where err has happened.
func (d *disk) error(err error) error { return inDataDir(d.dir, err) }

func inDataDir(dir string, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("data directory %s: %w", dir, err)
}

func (d *disk) close() error {
	if d.wal == nil {
		return nil
	}
	return d.wal.Close()
}

// load returns the state at the last sync: term and vote, the last snapshot (of
// index 0 when there is none), and the entries behind it. restore is given the snapshot's data.
func (d *disk) load(restore func(io.Reader) error) (hard *pb.HardState, snap *pb.Snapshot, entries []*pb.Entry, err error) {
	defer func() { err = d.error(err) }()
	if hard, err = d.loadHardState(); err != nil {
		return nil, nil, nil, err
	}
	if snap, err = d.loadSnapshot(restore); err != nil {
		return nil, nil, nil, err
	}
	index := snap.GetMetadata().GetIndex()
	d.saved = index
	hard.Commit = new(index)
	if entries, err = d.replay(); err != nil || len(entries) == 0 {
		return hard, snap, nil, err
	}
	entries, continues, err := following(snap, entries[0].GetIndex(), entries)
	if err != nil {
		return nil, nil, nil, err
	} else if !continues {
		return hard, snap, nil, d.dropLog()
	}
	committed, err := d.committedChange(entries)
	hard.Commit = new(max(index, committed))
	return hard, snap, entries, err
}

// following returns the entries after a snapshot, of a log that begins at first. It reports
// false if the log does not continue the snapshot, which then replaces it.
func following(snap *pb.Snapshot, first uint64, entries []*pb.Entry) (_ []*pb.Entry, continues bool, _ error) {
	index, term := snap.GetMetadata().GetIndex(), snap.GetMetadata().GetTerm()
	switch {
	case first > index+1:
		return nil, false, fmt.Errorf("the log begins with entry %d, the snapshot ends at %d: what is between them is lost", first, index)
	case first == index+1:
	case first+uint64(len(entries)) <= index || entries[index-first].GetTerm() != term:
		return nil, false, nil
	}
	return entries[index+1-first:], true, nil
}

// commitKey names the index of the last membership change that was applied.
var commitKey = []byte("commit")

// setCommit records that the membership change at index is committed.
func (d *disk) setCommit(index uint64) error {
	if stored, err := d.wal.GetUint64(commitKey); err != nil || stored >= index {
		return d.error(err)
	}
	return d.error(d.wal.SetUint64(commitKey, index))
}

// committedChange returns the last membership change among entries that is known to be
// committed, or 0. A node that forgot two changes could win an election with a majority
// that does not overlap the current one. All changes but the last are committed, even if
// the node was killed before setCommit, because a leader proposes one at a time.
func (d *disk) committedChange(entries []*pb.Entry) (committed uint64, err error) {
	var last uint64
	for _, e := range entries {
		if e.GetType() == pb.EntryConfChange {
			committed, last = last, e.GetIndex()
		}
	}
	stored, err := d.wal.GetUint64(commitKey)
	if stored >= last {
		committed = last
	}
	return committed, err
}

// replay reads the log.
func (d *disk) replay() (entries []*pb.Entry, err error) {
	first, err := d.wal.FirstIndex()
	if err != nil || first == 0 {
		return nil, err
	}
	last, err := d.wal.LastIndex()
	for i := first; i <= last && err == nil; i++ {
		var log hraft.Log
		if err = d.wal.GetLog(i, &log); err != nil {
			return nil, fmt.Errorf("entry %d of the log: %w", i, err)
		}
		if len(log.Extensions) > 0 {
			return nil, errors.New("the log is of an earlier version: choose another directory or remove this one")
		}
		e := &pb.Entry{Type: pb.EntryNormal.Enum(), Term: new(log.Term), Index: new(i)}
		if log.Type == hraft.LogConfiguration {
			e.Type = pb.EntryConfChange.Enum()
		}
		if len(log.Data) > 0 {
			e.Data = log.Data
		}
		entries = append(entries, e)
	}
	return entries, err
}

// hardStateKey names term and vote, 8 bytes each: they change together.
var hardStateKey = []byte("term and vote")

func (d *disk) loadHardState() (*pb.HardState, error) {
	b, err := d.wal.Get(hardStateKey)
	if err != nil {
		return nil, err
	}
	if b == nil {
		b = make([]byte, 16)
	}
	if len(b) != 16 {
		return nil, fmt.Errorf("term and vote take %d bytes, not 16: damaged", len(b))
	}
	return &pb.HardState{Term: new(binary.LittleEndian.Uint64(b)), Vote: new(binary.LittleEndian.Uint64(b[8:]))}, nil
}

// setHardState stores term and vote.
func (d *disk) setHardState(term, vote uint64) error {
	b := binary.LittleEndian.AppendUint64(nil, term)
	return d.error(d.wal.Set(hardStateKey, binary.LittleEndian.AppendUint64(b, vote)))
}

// append stores entries, in place of those of the same and higher indexes.
func (d *disk) append(entries []*pb.Entry) error {
	last, err := d.wal.LastIndex()
	if first := entries[0].GetIndex(); err == nil && first <= last {
		err = d.wal.DeleteRange(first, last)
	}
	if err != nil {
		return d.error(err)
	}
	logs := make([]hraft.Log, len(entries))
	refs := make([]*hraft.Log, len(entries))
	for i, e := range entries {
		logs[i] = hraft.Log{Index: e.GetIndex(), Term: e.GetTerm(), Data: e.GetData()}
		if e.GetType() == pb.EntryConfChange {
			logs[i].Type = hraft.LogConfiguration
		}
		refs[i] = &logs[i]
	}
	return d.error(d.wal.StoreLogs(refs))
}

// compact removes the entries up to index, which a snapshot covers.
func (d *disk) compact(index uint64) error { return d.error(d.wal.DeleteRange(1, index)) }

// dropLog removes all entries: a snapshot replaces them.
func (d *disk) dropLog() error { return d.compact(math.MaxInt64) }

// saveSnapshot stores a snapshot, unless there is a newer one. It may be called
// from any goroutine.
func (d *disk) saveSnapshot(snap *pb.Snapshot, state io.WriterTo) error {
	meta := snap.GetMetadata()
	index := meta.GetIndex()
	d.saving.Lock()
	defer d.saving.Unlock()
	if index <= d.saved {
		return nil
	}
	sink, err := d.wal.Snapshots.Create(1, index, meta.GetTerm(), configurationOf(meta.GetConfState()), 0, noAddresses{})
	if err == nil {
		if err = d.writeState(sink, state); err != nil {
			sink.Cancel()
		} else {
			err = sink.Close()
		}
	}
	if err != nil {
		return d.error(fmt.Errorf("save a snapshot: %w", err))
	}
	d.saved = index
	return nil
}

// writeState fills a sink, which itself syncs only when it is closed and does not expose its file.
func (d *disk) writeState(sink hraft.SnapshotSink, state io.WriterTo) error {
	file, err := os.OpenFile(filepath.Join(d.dir, "snapshots", sink.ID()+".tmp", "state.bin"), os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	defer file.Close()
	_, err = state.WriteTo(&syncingWriter{Writer: sink, sync: func() error {
		// The emulated disk follows the position of each descriptor that is synced. If this one
		// stayed at 0, the sink's own sync would be charged for the whole file again.
		if _, err := file.Seek(0, io.SeekEnd); err != nil {
			return err
		}
		return os.NewSyscallError("fdatasync", syscall.Fdatasync(int(file.Fd())))
	}})
	return err
}

// loadSnapshot restores the state from the last snapshot and returns its metadata, which
// has index 0 when there is none.
func (d *disk) loadSnapshot(restore func(io.Reader) error) (*pb.Snapshot, error) {
	list, err := d.wal.Snapshots.List()
	if err != nil || len(list) == 0 {
		return newSnapshot(0, 0, d.founders), err
	}
	meta, r, err := d.wal.Snapshots.Open(list[0].ID)
	if err != nil {
		return nil, fmt.Errorf("snapshot %s: %w", list[0].ID, err)
	}
	defer r.Close()
	conf, err := confOf(meta.Configuration)
	if err != nil {
		return nil, fmt.Errorf("snapshot %s: %w", list[0].ID, err)
	}
	if len(conf.Voters) == 0 { // written before members could change
		conf = d.founders
	}
	return newSnapshot(meta.Index, meta.Term, conf), restore(r)
}

// configurationOf converts a configuration for the snapshot store's metadata.
func configurationOf(conf *pb.ConfState) (c hraft.Configuration) {
	for i, id := range slices.Concat(conf.GetVoters(), conf.GetLearners()) {
		server := hraft.Server{ID: hraft.ServerID(strconv.FormatUint(id, 10)), Suffrage: hraft.Voter}
		if i >= len(conf.GetVoters()) {
			server.Suffrage = hraft.Nonvoter
		}
		c.Servers = append(c.Servers, server)
	}
	return c
}

// confOf is the inverse of configurationOf.
func confOf(c hraft.Configuration) (*pb.ConfState, error) {
	conf := &pb.ConfState{AutoLeave: new(false)}
	for _, server := range c.Servers {
		switch id, _ := strconv.ParseUint(string(server.ID), 10, 64); {
		case !validID(id):
			return nil, fmt.Errorf("member %q is not a node number", server.ID)
		case server.Suffrage == hraft.Voter:
			conf.Voters = append(conf.Voters, id)
		default:
			conf.Learners = append(conf.Learners, id)
		}
	}
	return conf, nil
}

// noAddresses is all that the snapshot store needs of a transport.
type noAddresses struct{ hraft.Transport }

func (noAddresses) EncodePeer(hraft.ServerID, hraft.ServerAddress) []byte { return nil }
