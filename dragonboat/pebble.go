package dragonboat

import (
	_ "unsafe" // for go:linkname

	"github.com/lni/dragonboat/v4/config"
	"github.com/lni/dragonboat/v4/raftio"
	"github.com/lni/vfs"
)

// unsyncedPebble is the library's default log store on the NodeHost's unsynced files.
//
// That store accepts other files only inside the library's wrapper for tests. A NodeHost that has
// this wrapper recovers from a panic of a step worker, and goes on without that worker's groups.
// So only the store gets the wrapper.
type unsyncedPebble struct{}

// newPebble opens the default log store, which the library does not export.
//
//go:linkname newPebble github.com/lni/dragonboat/v4/internal/logdb.NewDefaultLogDB
func newPebble(c config.NodeHostConfig, busy config.LogDBCallback, dirs, walDirs []string) (raftio.ILogDB, error)

// Create implements config.LogDBFactory.
func (unsyncedPebble) Create(c config.NodeHostConfig, busy config.LogDBCallback, dirs, walDirs []string) (raftio.ILogDB, error) {
	c.Expert.FS = vfs.Wrap(c.Expert.FS, noErrors{})
	return newPebble(c, busy, dirs, walDirs)
}

// Name implements config.LogDBFactory. It is that of the default store, because the data is the same.
func (unsyncedPebble) Name() string { return "sharded-pebble" }

type noErrors struct{}

// MaybeError implements vfs.Injector.
func (noErrors) MaybeError(vfs.Op) error { return nil }
