package fleet

import (
	"slices"
	"strings"
	"testing"
	"time"

	"raftrig/fault"
)

// The log of a node can be read after the node has died.
func TestLogTail(t *testing.T) {
	t.Parallel()
	l := cluster(t, "echo", "node {id}")
	if err := l.StartAll(); err != nil {
		t.Fatal(err)
	}
	await(t, l, "ready")
	m, _ := l.Faults()
	begin(t, m, fault.Fault{Kind: fault.Kill, Nodes: []int{2}})
	logs := m.(fault.LogReader)
	if lines := logs.LogTail(t.Context(), 2); !slices.Contains(lines, "ready") {
		t.Errorf("%q", lines)
	}
	if lines := logs.LogTail(t.Context(), 4); lines != nil {
		t.Errorf("node 4 of 3: %q", lines)
	}
}

// The logs of earlier processes count too, unless they are older than the run.
func TestRecentLogs(t *testing.T) {
	t.Parallel()
	l := cluster(t, "echo", "node {id} --password=hunter2")
	if err := l.StartAll(); err != nil {
		t.Fatal(err)
	}
	await(t, l, "ready")
	m, _ := l.Faults()
	undo, err := m.Begin(t.Context(), fault.Fault{Kind: fault.Kill, Nodes: []int{2}})
	if err == nil {
		err = undo(t.Context())
	}
	if err != nil {
		t.Fatal(err)
	}
	logs := m.(fault.RecentLogReader)
	files := logs.RecentLogs(t.Context(), time.Hour)
	if len(files[1]) != 1 || len(files[2]) != 2 || !strings.Contains(files[2][0], "node 2") || strings.Contains(files[2][0], "hunter2") {
		t.Errorf("%v", files)
	}
	if files := logs.RecentLogs(t.Context(), -time.Hour); len(files) > 0 {
		t.Errorf("files that did not change: %v", files)
	}
}
