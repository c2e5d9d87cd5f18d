package disklog

import (
	"encoding/binary"
	"io"
	"os"
	"sync"
)

// mark is an index up to which the log is known to be synced. raft-wal discards everything after
// a damaged frame, because a power failure leaves such a tail. The mark tells that from the loss
// of synced entries. Raising it needs no sync, because an older value is also true.
type mark struct {
	file *os.File

	mu    sync.Mutex
	index uint64
	bytes [16]byte // the index and its complement
}

// openMark claims nothing if the file is missing or damaged.
func openMark(path string) (*mark, error) {
	file, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return nil, err
	}
	m := &mark{file: file}
	_, err = file.ReadAt(m.bytes[:], 0)
	if index := binary.BigEndian.Uint64(m.bytes[:]); err == nil && index == ^binary.BigEndian.Uint64(m.bytes[8:]) {
		m.index = index
	}
	return m, nil
}

// raise follows a sync.
func (m *mark) raise(synced uint64) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.write(synced)
}

// lower precedes the removal of the entries after kept, up to removed.
func (m *mark) lower(kept, removed uint64) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.index <= kept || m.index > removed {
		return nil
	}
	if err := m.write(kept); err != nil {
		return err
	}
	return m.file.Sync()
}

func (m *mark) write(index uint64) error {
	m.index = index
	binary.BigEndian.PutUint64(m.bytes[:], index)
	binary.BigEndian.PutUint64(m.bytes[8:], ^index)
	// DISK intercepts each pwrite, which would cost more than the sync that it follows.
	if _, err := m.file.Seek(0, io.SeekStart); err != nil {
		return err
	}
	_, err := m.file.Write(m.bytes[:])
	return err
}
