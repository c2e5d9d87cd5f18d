// Package disklog is the log on disk of the products whose library leaves that
// to its users: a raft-wal, in which the term and the vote are too. Those are synced
// always, entries where -durable says so.
package disklog

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	wal "github.com/hashicorp/raft-wal"
	"github.com/hashicorp/raft-wal/fs"
	"github.com/hashicorp/raft-wal/segment"
	"github.com/hashicorp/raft-wal/types"

	"raftrig/gateway/serve"
	"raftrig/record"
)

// Log is a raft-wal.
type Log struct {
	*wal.WAL
	rotation *rotation
	mark     *mark
	syncs    bool
	dir      string

	// From OpenData:
	Snapshots raft.SnapshotStore
	data      *serve.DataDir
}

// snapshotsKept is one more than is needed, for when the last one is damaged.
const snapshotsKept = 2

// OpenData opens what a node has in its data directory, which is locked until Close:
//
//	wal/           log, term and vote, and how far the log is synced
//	snapshots/     the last two snapshots
func OpenData(o serve.Options) (l *Log, err error) {
	data, err := o.OpenDataDir()
	if err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			err = errors.Join(fmt.Errorf("data directory %s: %w", o.DataDir, err), data.Close())
		}
	}()
	// The library syncs what is in it, but not its own name, and leaves what a
	// process that was killed has not finished.
	dir := filepath.Join(o.DataDir, "snapshots")
	if err := serve.MakeDir(dir); err != nil {
		return nil, err
	}
	unfinished, _ := filepath.Glob(filepath.Join(dir, "*.tmp"))
	for _, path := range unfinished {
		os.RemoveAll(path)
	}
	snapshots, err := raft.NewFileSnapshotStoreWithLogger(o.DataDir, snapshotsKept, hclog.NewNullLogger())
	if err != nil {
		return nil, err
	}
	if l, err = Open(filepath.Join(o.DataDir, "wal"), o.Durable); err != nil {
		return nil, err
	}
	l.Snapshots, l.data = snapshots, data
	return l, nil
}

// Close implements io.Closer.
func (l *Log) Close() error {
	err := errors.Join(l.WAL.Close(), l.mark.file.Close())
	if l.data != nil {
		err = errors.Join(err, l.data.Close())
	}
	return err
}

// Open opens the log in dir and makes both if they are not there. Entries that it has
// stored are written or synced, as durable says.
func Open(dir, durable string) (*Log, error) {
	if err := serve.MakeDir(dir); err != nil {
		return nil, err
	}
	l := &Log{dir: dir, rotation: &rotation{Logger: hclog.NewNullLogger()}, syncs: durable != record.Written}
	var files types.VFS = fs.New()
	if !l.syncs {
		files = unsynced{files}
	}
	var err error
	if l.mark, err = openMark(filepath.Join(dir, "synced")); err != nil {
		return nil, err
	}
	if l.WAL, err = wal.Open(dir, wal.WithLogger(l.rotation), wal.WithSegmentFiler(segment.NewFiler(dir, files))); err != nil {
		return nil, errors.Join(err, l.mark.file.Close())
	}
	if err := l.verify(dir); err != nil {
		return nil, errors.Join(err, l.Close())
	}
	return l, nil
}

// GetLog implements raft.LogStore. raft-wal keeps returning compacted entries from the file
// that it appends to, which would make the retention depend on the size of its files.
func (l Log) GetLog(index uint64, log *raft.Log) error {
	first, err := l.FirstIndex()
	if err != nil {
		return err
	}
	if index < first {
		return raft.ErrLogNotFound
	}
	return l.WAL.GetLog(index, log)
}

// StoreLog implements raft.LogStore.
func (l *Log) StoreLog(log *raft.Log) error { return l.StoreLogs([]*raft.Log{log}) }

// StoreLogs implements raft.LogStore.
func (l *Log) StoreLogs(logs []*raft.Log) error {
	err := l.WAL.StoreLogs(logs)
	if errors.Is(err, wal.ErrSealed) && l.rotation.err != nil {
		err = l.rotation.err
	}
	if err == nil && l.syncs && len(logs) > 0 {
		err = l.mark.raise(logs[len(logs)-1].Index)
	}
	if err != nil {
		return fmt.Errorf("append to the log: %w", err)
	}
	return nil
}

// Sync makes the stored entries survive a power failure, if the log does not sync them anyway.
func (l *Log) Sync() error {
	if l.syncs {
		return nil
	}
	files, err := os.ReadDir(l.dir)
	for _, file := range files {
		if filepath.Ext(file.Name()) == ".wal" {
			err = errors.Join(err, syncIfThere(filepath.Join(l.dir, file.Name())))
		}
	}
	return errors.Join(err, syncIfThere(l.dir))
}

// syncIfThere allows for a segment that is deleted meanwhile.
func syncIfThere(path string) error {
	file, err := os.Open(path)
	if errors.Is(err, os.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	return errors.Join(file.Sync(), file.Close())
}

// DeleteRange implements raft.LogStore.
func (l *Log) DeleteRange(from, to uint64) error {
	first, err := l.FirstIndex()
	if err != nil {
		return err
	}
	kept := from - 1
	if from <= first {
		kept = 0 // an empty log has no last index
	}
	if err := l.mark.lower(kept, to); err != nil {
		return err
	}
	return l.WAL.DeleteRange(from, to)
}

// unsynced are files that are written, and left to the kernel.
type unsynced struct{ types.VFS }

type unsyncedFile struct{ types.WritableFile }

func (unsyncedFile) Sync() error { return nil }

// Create implements types.VFS.
func (u unsynced) Create(dir, name string, size uint64) (types.WritableFile, error) {
	f, err := u.VFS.Create(dir, name, size)
	return unsyncedFile{f}, err
}

// OpenWriter implements types.VFS.
func (u unsynced) OpenWriter(dir, name string) (types.WritableFile, error) {
	f, err := u.VFS.OpenWriter(dir, name)
	return unsyncedFile{f}, err
}

// rotation remembers why the next file could not be made. raft-wal does that in
// the background and logs the error; all that its next append says is that the
// old file is sealed. The append waits for the rotation, so it reads what that
// has written.
type rotation struct {
	hclog.Logger
	err error
}

// Error implements hclog.Logger.
func (r *rotation) Error(msg string, args ...any) {
	for _, a := range args {
		if err, ok := a.(error); ok && msg == "rotate error" {
			r.err = err
		}
	}
}
