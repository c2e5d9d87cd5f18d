package dragonboat

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"

	"raftrig/gateway/serve"
	"raftrig/internal/system/filelock"
)

// nodeDir is where the library keeps a node's state: log, snapshots and who
// owns them. A node in memory has only a few small files there, on a tmpfs.
type nodeDir struct {
	*serve.DataDir
	inMemory bool // removed with the node
}

// openDir makes the directory ready and locks it.
func openDir(o serve.Options, shm string) (nodeDir, error) {
	if o.DataDir != "" {
		data, err := o.OpenDataDir()
		return nodeDir{DataDir: data}, err
	}
	fail := func(err error) (nodeDir, error) {
		return nodeDir{}, fmt.Errorf("-shm %s: %w", shm, err)
	}
	path := filepath.Join(shm, fmt.Sprintf("raftrig-dragonboat-%d-%s", o.ID, fileName(o.Peers[o.ID])))
	if locked(path) {
		return fail(fmt.Errorf("%s is in use by another process: choose another directory", path))
	}
	// What a process that was killed has left behind.
	if err := os.RemoveAll(path); err != nil {
		return fail(fmt.Errorf("%w: remove it, or choose another directory", err))
	}
	if err := checkMemoryDir(shm); err != nil {
		return fail(err)
	}
	// Not one that somebody else has made by now, as in a directory for all.
	if err := os.Mkdir(path, 0o700); err != nil {
		return fail(err)
	}
	o.DataDir = path
	data, err := o.OpenDataDir()
	return nodeDir{DataDir: data, inMemory: true}, err
}

// locked says whether a process has the directory open.
func locked(path string) bool { return filelock.Held(filepath.Join(path, "lock")) }

func checkMemoryDir(path string) error {
	var fs unix.Statfs_t
	if err := unix.Statfs(path, &fs); err != nil {
		if errors.Is(err, unix.ENOENT) {
			return errors.New("no such directory: name one on a tmpfs, or keep the log on disk with DURABLE=written")
		}
		return err
	}
	if fs.Type != unix.TMPFS_MAGIC && fs.Type != unix.RAMFS_MAGIC {
		return errors.New("not on a tmpfs, so snapshots would wait for the disk: name one that is, or keep the log on disk with DURABLE=written")
	}
	return nil
}

// fileName makes one name of an address.
func fileName(addr string) string {
	return strings.Map(func(r rune) rune {
		switch {
		case r >= '0' && r <= '9', r >= 'a' && r <= 'z', r >= 'A' && r <= 'Z', r == '.', r == '-':
			return r
		}
		return '_'
	}, addr)
}

// library is the part that is the library's alone.
func (d nodeDir) library() string { return filepath.Join(d.Path, "nodehost") }

func (d nodeDir) close() error {
	if d.DataDir == nil {
		return nil
	}
	return errors.Join(d.removeMemory(), d.Close())
}

func (d nodeDir) removeMemory() error {
	if !d.inMemory {
		return nil
	}
	return os.RemoveAll(d.Path)
}
