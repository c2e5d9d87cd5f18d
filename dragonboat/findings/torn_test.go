// Package findings shows with the library alone that dragonboat's tan log store does not recover
// from a torn write. The test passes while that is so, and can be copied into any module that
// requires the library.
package findings

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lni/dragonboat/v4/config"
	"github.com/lni/dragonboat/v4/plugin/tan"
	"github.com/lni/dragonboat/v4/raftio"
	"github.com/lni/dragonboat/v4/raftpb"
	"github.com/lni/vfs"
)

const page = 4096

// The power fails while entry 2 is being synced, and only its first page reaches the disk.
func TestTornLastRecordPreventsRestart(t *testing.T) {
	shorter := func(log []byte) []byte { return log[:page] }
	if state, err := restart(t, shorter); err != nil || state.EntryCount != 1 {
		t.Errorf("control: a file that ends with that page has %d entries (%v), want 1", state.EntryCount, err)
	}
	zeroed := func(log []byte) []byte {
		clear(log[page:])
		return log
	}
	if _, err := restart(t, zeroed); err == nil || !strings.Contains(err.Error(), "crc mismatch") {
		t.Errorf("recovery has been fixed or changed: zeros after that page gave the error %v", err)
	}
}

// restart writes two entries, copies the open store as a crash would leave it, tears the
// copy's log, and reads the copy.
func restart(t *testing.T, tear func([]byte) []byte) (raftio.RaftState, error) {
	running, crashed := t.TempDir(), t.TempDir()
	db := open(t, running)
	for i, size := range []int{100, 2 * page} {
		entry := raftpb.Entry{Term: 1, Index: uint64(i + 1), Cmd: bytes.Repeat([]byte{'x'}, size)}
		must(t, db.SaveRaftState([]raftpb.Update{{
			ShardID: 1, ReplicaID: 1, State: raftpb.State{Term: 1}, EntriesToSave: []raftpb.Entry{entry},
		}}, 1))
	}
	must(t, os.CopyFS(crashed, os.DirFS(running)))
	logs, _ := filepath.Glob(filepath.Join(crashed, "*", "*", "*.log"))
	if len(logs) != 1 {
		t.Fatalf("log files: %q, want one", logs)
	}
	log, err := os.ReadFile(logs[0])
	must(t, err)
	must(t, os.WriteFile(logs[0], tear(log), 0o600))
	return open(t, crashed).ReadRaftState(1, 1, 0)
}

func open(t *testing.T, dir string) raftio.ILogDB {
	expert := config.ExpertConfig{FS: vfs.Default, LogDB: config.GetTinyMemLogDBConfig()}
	db, err := tan.Factory.Create(config.NodeHostConfig{Expert: expert}, nil, []string{dir}, nil)
	must(t, err)
	t.Cleanup(func() { must(t, db.Close()) })
	return db
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
