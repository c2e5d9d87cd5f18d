package etcdraft

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"path/filepath"
	"sync"

	pb "go.etcd.io/raft/v3/raftpb"

	"raftrig/gateway/serve"
)

const (
	// savesAtOnce keeps the disk's queue short for the log's syncs, and lets small snapshots
	// pass a large one.
	savesAtOnce = 4
	// A file begins with the snapshot's index and term, 8 bytes each, and their CRC-32. The state
	// has its own checksum.
	snapshotHeader = 8 + 8 + 4
)

// snapshotFiles keeps the last snapshot of each of several groups, in snapshots/group-N. It is
// safe for concurrent use.
type snapshotFiles struct {
	dataDir string
	saving  chan struct{} // holds a token per save
	files   []snapshotFile
}

type snapshotFile struct {
	mu    sync.Mutex
	index uint64
}

func newSnapshotFiles(dataDir string, groups int) *snapshotFiles {
	return &snapshotFiles{dataDir: dataDir, saving: make(chan struct{}, savesAtOnce), files: make([]snapshotFile, groups)}
}

func (s *snapshotFiles) path(group int) string {
	return filepath.Join(s.dataDir, "snapshots", fmt.Sprintf("group-%d", group))
}

// save stores a snapshot, unless the group has a newer one. In memory, s is nil and saves nothing.
func (s *snapshotFiles) save(group int, snap *pb.Snapshot, state io.WriterTo) error {
	if s == nil {
		return nil
	}
	file, meta := &s.files[group], snap.GetMetadata()
	file.mu.Lock()
	defer file.mu.Unlock()
	if meta.GetIndex() <= file.index {
		return nil
	}
	s.saving <- struct{}{}
	defer func() { <-s.saving }()
	head := binary.LittleEndian.AppendUint64(binary.LittleEndian.AppendUint64(nil, meta.GetIndex()), meta.GetTerm())
	// disklog removes the temporary file that a crash leaves.
	err := serve.WriteSynced(s.path(group), func(f *os.File) error {
		_, err := f.Write(binary.LittleEndian.AppendUint32(head, crc32.ChecksumIEEE(head)))
		if err == nil {
			_, err = state.WriteTo(&syncingWriter{Writer: f, sync: f.Sync})
		}
		return err
	})
	if err != nil {
		return inDataDir(s.dataDir, fmt.Errorf("save a snapshot of group %d: %w", group, err))
	}
	file.index = meta.GetIndex()
	return nil
}

// load restores a group's state and returns its snapshot, which has index 0 if there is none.
// It must precede any save.
func (s *snapshotFiles) load(group int, conf *pb.ConfState, restore func(io.Reader) error) (*pb.Snapshot, error) {
	file, err := os.Open(s.path(group))
	if errors.Is(err, os.ErrNotExist) {
		return newSnapshot(0, 0, conf), nil
	} else if err != nil {
		return nil, err
	}
	defer file.Close()
	var head [snapshotHeader]byte
	if _, err := io.ReadFull(file, head[:]); err != nil {
		return nil, fmt.Errorf("the snapshot's header: %w", noEOF(err))
	}
	if crc32.ChecksumIEEE(head[:16]) != binary.LittleEndian.Uint32(head[16:]) {
		return nil, errors.New("the snapshot's header is damaged: replace this node")
	}
	index, term := binary.LittleEndian.Uint64(head[:]), binary.LittleEndian.Uint64(head[8:])
	s.files[group].index = index
	return newSnapshot(index, term, conf), restore(file)
}
