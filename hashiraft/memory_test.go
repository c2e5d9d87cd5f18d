package hashiraft

import (
	"bytes"
	"io"
	"testing"

	"github.com/hashicorp/raft"

	"raftrig/gateway/kv"
)

func TestMemorySnapshotsShowWhatIsComplete(t *testing.T) {
	s := &memorySnapshots{}
	encoded := func(value string) []byte {
		m := kv.New()
		m.Apply(1, kv.Append(nil, 1, []byte(value)))
		var b bytes.Buffer
		m.Snapshot().WriteTo(&b)
		return b.Bytes()
	}
	create := func(index uint64, data []byte) raft.SnapshotSink {
		t.Helper()
		sink, err := s.Create(1, index, 3, raft.Configuration{Servers: []raft.Server{{ID: "1"}}}, 1, nil)
		if err != nil {
			t.Fatal(err)
		}
		sink.Write(data)
		return sink
	}
	want := func(index uint64, value string) {
		t.Helper()
		data := encoded(value)
		list, err := s.List()
		if err != nil || len(list) != 1 || list[0].Index != index || list[0].Size != int64(len(data)) {
			t.Fatalf("list %v, %v", list, err)
		}
		meta, r, err := s.Open(list[0].ID)
		if err != nil {
			t.Fatal(err)
		}
		defer r.Close()
		got, _ := io.ReadAll(r)
		if !bytes.Equal(got, data) || meta.Size != int64(len(data)) || meta.Term != 3 || len(meta.Configuration.Servers) != 1 {
			t.Fatalf("%q, %+v, want %q", got, meta, data)
		}
	}
	first := create(10, encoded("first"))
	if list, err := s.List(); err != nil || len(list) != 0 {
		t.Fatalf("shows one that is still written: %v, %v", list, err)
	}
	first.Close()
	want(10, "first")
	broken := create(21, encoded("given up"))
	broken.Cancel()
	broken.Close()
	defer create(22, encoded("not finished")).Cancel()
	if err := create(23, encoded("truncated")[:70]).Close(); err == nil {
		t.Error("stored a truncated snapshot")
	}
	want(10, "first")
	_, open, err := s.Open(first.ID())
	if err != nil {
		t.Fatal(err)
	}
	create(30, encoded("the second one")).Close()
	want(30, "the second one")
	if got, _ := io.ReadAll(open); !bytes.Equal(got, encoded("first")) {
		t.Errorf("an open snapshot became %q", got)
	}
	create(25, encoded("finished late")).Close()
	want(30, "the second one")
	if _, _, err := s.Open(first.ID()); err == nil {
		t.Error("opened one that was replaced")
	}
	if _, err := s.Create(0, 1, 1, raft.Configuration{}, 1, nil); err == nil {
		t.Error("created version 0")
	}
}
