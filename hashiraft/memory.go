package hashiraft

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"sync"

	"github.com/hashicorp/raft"

	"raftrig/gateway/kv"
)

// memorySnapshots is a raft.SnapshotStore that holds the last complete
// snapshot. The library's InmemSnapshotStore shows a snapshot while it is still
// being written, so a follower that needs one at that moment is sent a part.
// The snapshot shares its values with the state machine and is encoded only when it is sent.
type memorySnapshots struct {
	mu    sync.Mutex
	meta  *raft.SnapshotMeta // nil: none yet
	state *kv.Snapshot
}

// Create implements raft.SnapshotStore.
func (s *memorySnapshots) Create(version raft.SnapshotVersion, index, term uint64,
	configuration raft.Configuration, configurationIndex uint64, _ raft.Transport) (raft.SnapshotSink, error) {
	if version != 1 {
		return nil, fmt.Errorf("memory snapshots: version %d of the format is not supported", version)
	}
	return &memorySink{store: s, meta: raft.SnapshotMeta{
		Version:            version,
		ID:                 fmt.Sprintf("%d-%d", term, index),
		Index:              index,
		Term:               term,
		Configuration:      configuration,
		ConfigurationIndex: configurationIndex,
	}}, nil
}

// List implements raft.SnapshotStore.
func (s *memorySnapshots) List() ([]*raft.SnapshotMeta, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.meta == nil {
		return nil, nil
	}
	meta := *s.meta
	return []*raft.SnapshotMeta{&meta}, nil
}

// Open implements raft.SnapshotStore.
func (s *memorySnapshots) Open(id string) (*raft.SnapshotMeta, io.ReadCloser, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.meta == nil || s.meta.ID != id {
		return nil, nil, fmt.Errorf("memory snapshots: %s has been replaced by a newer one", id)
	}
	meta := *s.meta
	return &meta, s.state.Reader(), nil
}

// memorySink takes the state of a local snapshot as it is, and decodes one from the leader.
type memorySink struct {
	store   *memorySnapshots
	meta    raft.SnapshotMeta
	state   *kv.Snapshot
	decoder *kv.Decoder // nil until the first Write
	over    bool
}

func (k *memorySink) ID() string { return k.meta.ID }

func (k *memorySink) Write(p []byte) (int, error) {
	if k.decoder == nil {
		k.decoder = kv.NewDecoder()
	}
	return k.decoder.Write(p)
}

// Close makes the snapshot the store's last one, unless that is newer.
func (k *memorySink) Close() (err error) {
	if k.over {
		return nil
	}
	k.over = true
	if k.decoder != nil {
		k.state, err = k.decoder.Finish()
	}
	if k.state == nil {
		return cmp.Or(err, errors.New("memory snapshots: the snapshot is empty"))
	}
	k.meta.Size = int64(k.state.Size())
	k.store.mu.Lock()
	defer k.store.mu.Unlock()
	if k.store.meta == nil || k.store.meta.Index <= k.meta.Index {
		k.store.meta, k.store.state = &k.meta, k.state
	}
	return nil
}

func (k *memorySink) Cancel() error {
	k.over = true
	if k.decoder != nil {
		k.decoder.Finish() // the result is discarded
	}
	return nil
}
