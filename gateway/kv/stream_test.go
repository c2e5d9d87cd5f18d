package kv

import (
	"bytes"
	"io"
	"testing"
)

// A state that is restored from a snapshot in memory shares its values, and must not
// change the snapshot, which may be sent later.
func TestRestoreSharesADecodedSnapshot(t *testing.T) {
	source := applied(commands(5, 600))
	d := NewDecoder()
	n, err := io.Copy(d, source.Snapshot().Reader())
	if err != nil {
		t.Fatal(err)
	}
	snap, err := d.Finish()
	if err != nil || int64(snap.Size()) != n {
		t.Fatalf("decoded %d bytes: %v", n, err)
	}
	m := New()
	m.Snapshot() // an earlier snapshot must not confuse which shards are shared
	if err := m.Restore(snap.Reader()); err != nil || m.Status() != source.Status() {
		t.Fatalf("%+v, %v", m.Status(), err)
	}
	for i, cmds := range snap.shards {
		for cmd := range cmds.commands() {
			if &m.shards[i].cmds.get(Key(cmd))[0] != &cmd[0] {
				t.Fatal("a value was copied")
			}
			m.Apply(1000, Append(nil, Key(cmd), []byte("new")))
		}
	}
	var b bytes.Buffer
	snap.WriteTo(&b)
	if keys, size := m.Size(); size != int64(keys)*(KeySize+3+keyOverhead) {
		t.Errorf("%d keys take %d bytes", keys, size)
	}
	if err := m.Restore(&b); err != nil || m.Status() != source.Status() {
		t.Errorf("the snapshot has changed: %+v, %v", m.Status(), err)
	}
}
