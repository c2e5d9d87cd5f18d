package rig

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"raftrig/internal/system/owned"
)

// outdateBuilds makes the servers that were built from another installation look older than
// any source. Make, Maven and cargo compare times, and an unpacked release has those of its
// packaging, which may precede the user's last build.
func (w Workspace) outdateBuilds() error {
	version := filepath.Join(w.Home, "VERSION")
	info, err := os.Stat(version)
	if err != nil {
		return err
	}
	name, _ := os.ReadFile(version) // the time alone tells most installations apart
	stamp, want := w.Bin(".installation"), fmt.Sprintf("%s\n%d\n%s", w.Home, info.ModTime().Unix(), name)
	if got, _ := os.ReadFile(stamp); string(got) == want {
		return nil
	}
	entries, err := os.ReadDir(w.Bin(""))
	if err != nil {
		return err
	}
	past := time.Date(1981, 1, 1, 0, 0, 0, 0, time.UTC)
	for _, e := range entries {
		if !owned.IsBuild(e.Name()) {
			continue
		}
		err := filepath.WalkDir(w.Bin(e.Name()), func(path string, d fs.DirEntry, err error) error {
			if err == nil && d.Type().IsRegular() {
				err = os.Chtimes(path, past, past)
			}
			if errors.Is(err, fs.ErrNotExist) { // a build is under way
				return nil
			}
			return err
		})
		if err != nil {
			return fmt.Errorf("%w: remove %s, which another version of raftrig built", err, w.Bin(e.Name()))
		}
	}
	return os.WriteFile(stamp, []byte(want), 0o644)
}
