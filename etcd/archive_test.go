package etcd

import (
	"encoding/binary"
	"errors"
	"math"
	"path/filepath"
	"testing"

	"go.etcd.io/bbolt"

	"raftrig/loadgen"
)

// database has one key, and the number of a write at each revision from 1 on, or 0 for none.
func database(t *testing.T, compacted uint64, numbers ...uint64) string {
	path := filepath.Join(t.TempDir(), "db")
	db, err := bbolt.Open(path, 0o600, &bbolt.Options{NoSync: true})
	if err != nil {
		t.Fatal(err)
	}
	name := func(revision uint64) []byte { return binary.BigEndian.AppendUint64(nil, revision) }
	err = db.Update(func(tx *bbolt.Tx) error {
		meta, _ := tx.CreateBucket(metaBucket)
		keys, _ := tx.CreateBucket(keyBucket)
		err := errors.Join(meta.Put(consistentIndex, name(9)), meta.Put(compactions[0], name(compacted)))
		for i, n := range numbers {
			if value := string(binary.LittleEndian.AppendUint64(nil, n)); n > 0 {
				err = errors.Join(err, keys.Put(name(uint64(i+1)), appendBytes(appendBytes(nil, 1, loadgen.KeyPrefix+"0"), 5, value)))
			}
		}
		return err
	})
	if err := errors.Join(err, db.Close()); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestArchive(t *testing.T) {
	a := &archive{first: 11}
	read := func(upTo, compacted uint64, numbers ...uint64) *content {
		c, err := readContent(database(t, compacted, numbers...), selection{11, 20, upTo}, a)
		if err != nil {
			t.Fatal(err)
		}
		return c
	}
	const all = math.MaxUint64
	// Write 12 is lost, and write 11 is applied on both sides of the compaction.
	whole := read(all, 0, 11, 13, 14, 11, 15)
	a.upTo = map[uint64]*applied{3: &read(3, 0, 11, 13, 14, 11).applied}
	for name, c := range map[string]*content{"half deleted": read(all, 3, 0, 13, 14, 11, 15), "deleted": read(all, 3, 0, 0, 14, 11, 15)} {
		if c.discarded || c.writes.Len() != 4 || c.writes.Has(12) || c.twice != 1 || c.hash != whole.hash || c.state != whole.state {
			t.Errorf("%s: %+v, want %+v", name, c, whole)
		}
	}
	if c := read(all, 4, 0, 0, 0, 11, 15); !c.discarded || c.state != whole.state {
		t.Errorf("another client's compaction: %+v", c)
	}
	if good, bad := read(all, 3, 0, 0, 14), read(all, 3, 0, 13); good.revision != bad.revision || good.state == bad.state {
		t.Errorf("the archive hides that a node kept the wrong version: %+v", bad)
	}
}
