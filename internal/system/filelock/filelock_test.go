package filelock

import (
	"os"
	"testing"

	"golang.org/x/sys/unix"
)

func TestCloseUnlocksAnInheritedFile(t *testing.T) {
	dir := t.TempDir()
	for range 2 {
		f, err := os.Open(dir)
		if err != nil {
			t.Fatal(err)
		}
		if err := unix.Flock(int(f.Fd()), unix.LOCK_EX|unix.LOCK_NB); err != nil {
			t.Fatal(err)
		}
		inherited, err := unix.Dup(int(f.Fd()))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { unix.Close(inherited) })
		if err := Close(f); err != nil {
			t.Fatal(err)
		}
	}
}
