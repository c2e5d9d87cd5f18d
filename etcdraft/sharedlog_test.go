package etcdraft

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	pb "go.etcd.io/raft/v3/raftpb"

	"raftrig/internal/disklog"
	"raftrig/record"
)

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// replayed opens a shared log of three groups, and describes what it has of each.
func replayed(t *testing.T, dir string) (*sharedLog, string, error) {
	t.Helper()
	wal, err := disklog.Open(dir, record.Synced)
	if err != nil {
		return nil, "", err
	}
	t.Cleanup(func() { wal.Close() })
	l := newSharedLog(wal, 3)
	logs, err := l.replay()
	var groups []string
	for _, log := range logs {
		text := fmt.Sprintf("%v after %d:", log.hard, log.snapshot)
		for _, e := range log.entries {
			text += fmt.Sprintf(" %d/%d%.4s", e.GetIndex(), e.GetTerm(), e.GetData())
		}
		groups = append(groups, text)
	}
	return l, strings.Join(groups, " | "), err
}

// expectLog closes l, if any, and checks what the next process finds.
func expectLog(t *testing.T, l *sharedLog, dir, want string) *sharedLog {
	t.Helper()
	if l != nil {
		check(t, l.wal.Close())
	}
	l, got, err := replayed(t, dir)
	if err != nil || got != want {
		t.Fatalf("found %s, %v\n want %s", got, err, want)
	}
	return l
}

const emptyLogs = "{0 0} after 0: | {0 0} after 0: | {0 0} after 0:"

func TestSharedLogKeepsGroupsApart(t *testing.T) {
	dir := t.TempDir()
	l := expectLog(t, nil, dir, emptyLogs)
	large := strings.Repeat("x", blockBytes)
	check(t, l.append([]groupRecord{
		{group: 0, hard: term{1, 2}, base: true, entries: []*pb.Entry{entry(1, 1, large), entry(2, 1, "b"), entry(3, 1, "c")}},
		{group: 2, hard: term{4, 3}, base: true, entries: []*pb.Entry{entry(1, 4, "")}},
	}, true))
	l = expectLog(t, l, dir, "{1 2} after 0: 1/1xxxx 2/1b 3/1c | {0 0} after 0: | {4 3} after 0: 1/4")
	check(t, l.append([]groupRecord{
		{group: 2, hard: term{4, 3}, base: true, snapshot: 7, entries: []*pb.Entry{entry(8, 4, "h")}},
		{group: 0, hard: term{2, 0}, entries: []*pb.Entry{entry(2, 2, "B")}},
	}, true))
	written := slices.Clone(l.extents)
	l = expectLog(t, l, dir, "{2 0} after 0: 1/1xxxx 2/2B | {0 0} after 0: | {4 3} after 7: 8/4h")
	if !slices.Equal(l.extents, written) {
		t.Errorf("extents %v after the restart, %v before", l.extents, written)
	}
}

// A trim may begin the log within another group's record, but must not take a group's base.
func TestSharedLogAfterATrim(t *testing.T) {
	dir := t.TempDir()
	l := expectLog(t, nil, dir, emptyLogs)
	l.slack = 1 << 10
	check(t, l.append([]groupRecord{
		{group: 0, hard: term{1, 1}, base: true, entries: []*pb.Entry{entry(1, 1, strings.Repeat("x", blockBytes)), entry(2, 1, "b")}},
		{group: 1, hard: term{1, 2}, base: true},
	}, true))
	if index, ok := l.takeObsolete(); ok {
		t.Fatalf("block %d is obsolete", index)
	}
	check(t, l.append([]groupRecord{{group: 0, hard: term{1, 1}, base: true, snapshot: 2}, {group: 1, hard: term{2, 0}}}, true))
	index, _ := l.takeObsolete()
	if index != 1 {
		t.Fatalf("block %d is obsolete, want 1", index)
	}
	check(t, l.trim(index))
	l = expectLog(t, l, dir, "{1 1} after 2: | {2 0} after 0: | {0 0} after 0:")
	check(t, l.trim(2))
	check(t, l.wal.Close())
	if _, _, err := replayed(t, dir); err == nil || !strings.Contains(err.Error(), "group 1 is lost") {
		t.Errorf("without a base: %v", err)
	}
}

// A write is lost for all its groups or for none, and only if it was not known to be synced.
func TestSharedLogWithATornTail(t *testing.T) {
	dir := t.TempDir()
	l := expectLog(t, nil, dir, emptyLogs)
	check(t, l.append([]groupRecord{{group: 0, hard: term{1, 1}, base: true}}, true))
	mark, err := os.ReadFile(filepath.Join(dir, "synced"))
	check(t, err)
	check(t, l.append([]groupRecord{
		{group: 0, hard: term{2, 2}, entries: []*pb.Entry{entry(1, 2, strings.Repeat("x", blockBytes))}},
		{group: 1, hard: term{1, 2}, base: true, entries: []*pb.Entry{entry(1, 1, "torn page")}},
	}, true))
	check(t, l.wal.Close())
	segments, _ := filepath.Glob(filepath.Join(dir, "*.wal"))
	file, err := os.OpenFile(segments[0], os.O_RDWR, 0)
	check(t, err)
	defer file.Close()
	head := make([]byte, 2*blockBytes)
	_, err = file.ReadAt(head, 0)
	check(t, err)
	_, err = file.WriteAt(make([]byte, 4), int64(bytes.Index(head, []byte("torn page"))))
	check(t, err)
	if _, _, err := replayed(t, dir); err == nil || !strings.Contains(err.Error(), "damaged") {
		t.Fatalf("with a synced write damaged: %v", err)
	}

	check(t, os.WriteFile(filepath.Join(dir, "synced"), mark, 0o600))
	l = expectLog(t, nil, dir, "{1 1} after 0: | {0 0} after 0: | {0 0} after 0:")
	check(t, l.append([]groupRecord{{group: 0, hard: term{3, 0}, entries: []*pb.Entry{entry(1, 3, "a")}}}, true))
	expectLog(t, l, dir, "{3 0} after 0: 1/3a | {0 0} after 0: | {0 0} after 0:")
}

func TestMalformedRecordsAreRefused(t *testing.T) {
	for name, block := range map[string][]byte{
		"kind":     {9, 0, 0, 0},
		"group":    {itemState, 3, 1, 0},
		"short":    {itemBase, 0, 1, 0},
		"length":   {itemBase, 0, 1, 0, 0, itemEntry, 1, 1, 2, 'a'},
		"gap":      {itemBase, 0, 1, 0, 0, itemEntry, 2, 1, 0},
		"obsolete": {itemBase, 0, 1, 0, 5, itemEntry, 5, 1, 0},
	} {
		if newReplayer(3).read(block, func(*groupRecord, bool, int) {}) == nil {
			t.Errorf("%s: no error", name)
		}
	}
}
