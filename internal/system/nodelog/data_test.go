package nodelog

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"testing/fstest"
)

func TestSaveData(t *testing.T) {
	data, archive := t.TempDir(), filepath.Join(t.TempDir(), "run.data", "node1.tar.gz")
	if err := os.CopyFS(data, fstest.MapFS{"wal/1": {Data: make([]byte, 1<<20)}, "link": {Data: []byte(".."), Mode: os.ModeSymlink}}); err != nil {
		t.Fatal(err)
	}
	run := t.TempDir()
	if err := os.WriteFile(filepath.Join(run, "node1.pid"), []byte(`{"data":"`+data+`"}`), 0o644); err != nil {
		t.Fatal(err)
	}
	if err := SaveData(t.Context(), run, filepath.Dir(archive)); err != nil {
		t.Fatal(err)
	}
	if list, err := exec.Command("tar", "tzf", archive).Output(); string(list) != "./\nwal/\nwal/1\n" {
		t.Errorf("the archive has %q: %v", list, err)
	}
	tooLarge, absent := saveData(data, archive, 100), saveData(filepath.Join(data, "none"), archive, 100)
	if _, err := os.Stat(archive); err == nil || tooLarge == nil || absent != nil {
		t.Errorf("too large: %v; absent: %v; the archive: %v", tooLarge, absent, err)
	}
}
