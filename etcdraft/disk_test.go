package etcdraft

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	pb "go.etcd.io/raft/v3/raftpb"

	"raftrig/gateway/serve"
)

func diskConfig(dir string) serve.Options {
	return serve.Options{ID: 1, Peers: map[int]string{1: "h:1", 2: "i:1"}, DataDir: dir}
}

// reopen closes d, if any, and loads what a new process finds.
func reopen(t *testing.T, d *disk, dir string) (*disk, string) {
	t.Helper()
	if d != nil {
		if err := d.close(); err != nil {
			t.Fatal(err)
		}
	}
	d, err := openDisk(diskConfig(dir))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { d.close() })
	var data []byte
	hard, snap, entries, err := d.load(func(r io.Reader) (err error) { data, err = io.ReadAll(r); return err })
	if err != nil {
		t.Fatal(err)
	}
	text := fmt.Sprintf("term %d vote %d commit %d snapshot %d/%d %q log", hard.GetTerm(), hard.GetVote(), hard.GetCommit(),
		snap.GetMetadata().GetIndex(), snap.GetMetadata().GetTerm(), data)
	for _, e := range entries {
		text += fmt.Sprintf(" %d/%d%s", e.GetIndex(), e.GetTerm(), e.GetData())
	}
	return d, text
}

// What a new process finds after each of the steps that may be its last.
func TestDiskAfterAKill(t *testing.T) {
	dir := t.TempDir()
	var d *disk
	check := func(want string) {
		t.Helper()
		var got string
		if d, got = reopen(t, d, dir); got != want {
			t.Fatalf("found %s\n want %s", got, want)
		}
	}
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	check(`term 0 vote 0 commit 0 snapshot 0/0 "" log`)
	must(d.setHardState(2, 1))
	must(d.append([]*pb.Entry{entry(1, 1, ""), entry(2, 1, "b"), entry(3, 2, "c"), entry(4, 2, "d")}))
	check(`term 2 vote 1 commit 0 snapshot 0/0 "" log 1/1 2/1b 3/2c 4/2d`)
	must(d.append([]*pb.Entry{entry(3, 3, "C")}))
	check(`term 2 vote 1 commit 0 snapshot 0/0 "" log 1/1 2/1b 3/3C`)
	must(d.append([]*pb.Entry{entry(4, 3, "D"), entry(5, 3, "E")}))
	must(d.saveSnapshot(newSnapshot(3, 3, nil), strings.NewReader("three")))
	check(`term 2 vote 1 commit 3 snapshot 3/3 "three" log 4/3D 5/3E`)
	must(d.compact(2))
	must(d.saveSnapshot(newSnapshot(2, 1, nil), strings.NewReader("older"))) // made in the background, late
	check(`term 2 vote 1 commit 3 snapshot 3/3 "three" log 4/3D 5/3E`)
	must(d.compact(3))
	check(`term 2 vote 1 commit 3 snapshot 3/3 "three" log 4/3D 5/3E`)
	// From a leader whose log has something else at 5; killed before dropLog.
	must(d.saveSnapshot(newSnapshot(5, 4, nil), strings.NewReader("five")))
	check(`term 2 vote 1 commit 5 snapshot 5/4 "five" log`)
	must(d.append([]*pb.Entry{entry(6, 4, "f")}))
	check(`term 2 vote 1 commit 5 snapshot 5/4 "five" log 6/4f`)
	must(d.saveSnapshot(newSnapshot(100, 4, nil), strings.NewReader("hundred"))) // and one far behind the log
	check(`term 2 vote 1 commit 100 snapshot 100/4 "hundred" log`)
	unfinished := filepath.Join(dir, "snapshots", "4-101-0.tmp")
	must(os.MkdirAll(unfinished, 0o700))
	must(d.append([]*pb.Entry{entry(101, 4, "g"), entry(102, 4, "h")}))
	check(`term 2 vote 1 commit 100 snapshot 100/4 "hundred" log 101/4g 102/4h`)
	if _, err := os.Stat(unfinished); !os.IsNotExist(err) {
		t.Errorf("half a snapshot stays: %v", err)
	}
	must(d.saveSnapshot(newSnapshot(101, 4, nil), strings.NewReader("more")))
	must(d.dropLog())
	check(`term 2 vote 1 commit 101 snapshot 101/4 "more" log`)
	must(d.append([]*pb.Entry{entry(102, 5, "i")}))
	check(`term 2 vote 1 commit 101 snapshot 101/4 "more" log 102/5i`)
	// What was replaced goes with what replaced it.
	must(d.append([]*pb.Entry{entry(103, 5, "j"), entry(104, 5, "k"), entry(105, 5, "l")}))
	must(d.append([]*pb.Entry{entry(104, 6, "K")}))
	must(d.append([]*pb.Entry{entry(103, 7, "J"), entry(104, 7, "KK")}))
	must(d.saveSnapshot(newSnapshot(103, 7, nil), strings.NewReader("last")))
	must(d.compact(103))
	if first, err := d.wal.FirstIndex(); err != nil || first != 104 {
		t.Errorf("the log begins with entry %d, %v", first, err)
	}
	check(`term 2 vote 1 commit 103 snapshot 103/7 "last" log 104/7KK`)

	// A snapshot that is gone or damaged is named.
	list, err := d.wal.Snapshots.List()
	must(err)
	path := filepath.Join(dir, "snapshots", list[0].ID, "state.bin")
	for _, tc := range []struct {
		want   string
		damage func() error
	}{
		{"CRC mismatch", func() error { return os.WriteFile(path, []byte("lost"), 0o600) }},
		{"no such file", func() error { return os.Remove(path) }},
		{"is lost", func() error { return os.RemoveAll(filepath.Join(dir, "snapshots")) }},
	} {
		must(d.close())
		must(tc.damage())
		var err error
		d, err = openDisk(diskConfig(dir))
		must(err)
		if _, _, _, err := d.load(func(io.Reader) error { return nil }); err == nil || !strings.HasPrefix(err.Error(), "data directory "+dir+": ") || !strings.Contains(err.Error(), tc.want) {
			t.Errorf("%v, want %q", err, tc.want)
		}
	}
}

// A restarted node applies the membership changes that it knew to be committed, and is
// never more than one behind its log.
func TestDiskKeepsCommittedChanges(t *testing.T) {
	dir := t.TempDir()
	d, _ := reopen(t, nil, dir)
	change := func(index uint64) *pb.Entry {
		e := entry(index, 1, "x")
		e.Type = pb.EntryConfChange.Enum()
		return e
	}
	for _, step := range []struct {
		do     func() error
		commit int
	}{
		{func() error { return d.append([]*pb.Entry{entry(1, 1, ""), change(2), entry(3, 1, "c")}) }, 0},
		{func() error { return d.append([]*pb.Entry{change(4), entry(5, 1, "e")}) }, 2},
		{func() error { return d.setCommit(4) }, 4},
		{func() error { return d.setCommit(2) }, 4}, // as when the log is replayed
	} {
		if err := step.do(); err != nil {
			t.Fatal(err)
		}
		var got string
		if d, got = reopen(t, d, dir); !strings.Contains(got, fmt.Sprintf("commit %d ", step.commit)) {
			t.Fatalf("found %s, want commit %d", got, step.commit)
		}
	}
}
