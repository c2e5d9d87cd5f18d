package private

import (
	"os"
	"testing"
)

func TestPrivateFilesAreOutsideTheResults(t *testing.T) {
	root := t.TempDir()
	t.Chdir(root)
	for path, want := range map[string]string{
		"results/etcd/a.logs":         root + "/results.private/etcd/a.logs",
		root + "/results/etcd/a.logs": root + "/results.private/etcd/a.logs",
		"out/a.logs":                  root + "/results.private/out/a.logs",
		"/mnt/out/a.logs":             root + "/results.private/mnt/out/a.logs",
		"/mnt/results/a.logs":         "/mnt/results.private/a.logs",
	} {
		if got := Of(path); got != want {
			t.Errorf("%s: %s, want %s", path, got, want)
		}
	}
	if err := os.Mkdir(Folder, 0o755); err != nil {
		t.Fatal(err)
	}
	_, err := Make("results/etcd/a.logs")
	if info, _ := os.Stat(Folder); err != nil || info.Mode().Perm() != 0o700 {
		t.Errorf("%v, %v", info, err)
	}
}
