package etcdraft

import (
	"bytes"
	"errors"
	"io"
	"math/rand/v2"
	"os"
	"slices"
	"testing"

	"raftrig/internal/emulation/emulator"
	"raftrig/internal/emulation/emulatortest"
)

func TestSyncingWriter(t *testing.T) {
	data := make([]byte, 3*bytesPerSync+100)
	rand.NewChaCha8([32]byte{}).Read(data)
	for _, size := range []int{1000, bytesPerSync, len(data)} {
		var file bytes.Buffer
		var syncedAt []int
		w := &syncingWriter{Writer: &file, sync: func() error { syncedAt = append(syncedAt, file.Len()); return nil }}
		for part := range slices.Chunk(data, size) {
			if n, err := w.Write(part); n != len(part) || err != nil {
				t.Fatal(n, err)
			}
		}
		if !bytes.Equal(file.Bytes(), data) || !slices.Equal(syncedAt, []int{bytesPerSync, 2 * bytesPerSync, 3 * bytesPerSync}) {
			t.Errorf("writes of %d bytes: %d were written, and synced at %v", size, file.Len(), syncedAt)
		}
	}
	failure := errors.New("no space")
	w := &syncingWriter{Writer: io.Discard, sync: func() error { return failure }}
	if n, err := w.Write(data); n != bytesPerSync || err != failure {
		t.Errorf("after a failed sync: %d, %v", n, err)
	}
}

// The emulated disk sees a sync for each piece, and charges each byte once.
func TestSnapshotIsSyncedInPieces(t *testing.T) {
	dir, err := os.MkdirTemp("/dev/shm", "raftrig-test")
	if err != nil {
		t.Skip(err)
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	emulatortest.Start(t, dir, "DISK=nvme")
	d, _ := reopen(t, nil, dir+"/data")
	const pieces, size = 8, 8*bytesPerSync + 100
	if err := <-emulatortest.AsNode(dir, 1, func() error {
		return d.saveSnapshot(newSnapshot(1, 1, d.founders), bytes.NewReader(make([]byte, size)))
	}); err != nil {
		t.Fatal(err)
	}
	r, err := emulator.Read(dir)
	if syncs, charged := r.Syncs[0], r.DiskBytes[0]; err != nil || syncs <= pieces || charged < size || charged > size+64<<10 {
		t.Errorf("%d syncs of %d bytes in all, %v", syncs, charged, err)
	}
}
