package serve

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"

	"raftrig/record"
)

// DataDir is a node's directory, locked until Close:
//
//	lock           flock of the process that uses it
//	identity.json  whose data it is
//
// All other names are the product's.
type DataDir struct {
	Path string
	lock *os.File
}

// OpenDataDir makes the directory at DataDir if it is not there, locks it and
// ties it to this node of this cluster. It refuses one that another process
// has open, and one that belongs to another node or another cluster: that would
// bring its votes along.
func (o Options) OpenDataDir() (_ *DataDir, err error) {
	d := &DataDir{Path: o.DataDir}
	defer func() {
		if err != nil {
			d.Close()
			err = fmt.Errorf("data directory %s: %w", d.Path, err)
		}
	}()
	if err := MakeDir(d.Path); err != nil {
		return nil, err
	}
	d.lock, err = os.OpenFile(filepath.Join(d.Path, "lock"), os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return nil, err
	}
	if err := unix.Flock(int(d.lock.Fd()), unix.LOCK_EX|unix.LOCK_NB); errors.Is(err, unix.EWOULDBLOCK) {
		return nil, errors.New("in use by another process: stop it or choose another directory")
	} else if err != nil {
		return nil, err
	}
	if err := o.identity().claim(d.Path); err != nil {
		return nil, err
	}
	if o.Durable == record.Synced {
		// What was only written until now is below what is synced from now on.
		if err := syncTree(d.Path); err != nil {
			return nil, err
		}
	}
	return d, nil
}

// Close unlocks the directory.
func (d *DataDir) Close() error {
	if d.lock == nil {
		return nil
	}
	return d.lock.Close()
}

// identity ties a directory to one node of one cluster.
type identity struct {
	Node  int            `json:"node"`
	Peers map[int]string `json:"peers"` // the founders
	// Groups is 0 for one. Another number would send the stored keys to other groups.
	Groups int `json:"groups,omitempty"`
}

func (o Options) identity() identity {
	i := identity{Node: o.ID, Peers: o.Founders()}
	if o.Groups > 1 {
		i.Groups = o.Groups
	}
	return i
}

func (i identity) String() string {
	return fmt.Sprintf("node %d of %s", i.Node, Options{Peers: i.Peers}.List())
}

// claim writes the identity into a fresh directory, and refuses one that is
// another's.
func (i identity) claim(dir string) error {
	path := filepath.Join(dir, "identity.json")
	text, err := os.ReadFile(path)
	if errors.Is(err, os.ErrNotExist) {
		if text, err = json.Marshal(i); err == nil {
			err = WriteSynced(path, func(f *os.File) error {
				_, err := f.Write(append(text, '\n'))
				return err
			})
		}
		return err
	} else if err != nil {
		return err
	}
	var owner identity
	dec := json.NewDecoder(bytes.NewReader(text))
	dec.DisallowUnknownFields()
	if err := dec.Decode(&owner); err != nil {
		return fmt.Errorf("identity.json is damaged: %w", err)
	}
	if owner.Node != i.Node || !maps.Equal(owner.Peers, i.Peers) {
		return fmt.Errorf("belongs to %v, this is %v: choose another directory or remove this one", owner, i)
	}
	if owner.Groups != i.Groups {
		return fmt.Errorf("was written with RAFT_GROUPS=%d, not %d: start with that number, or run clean", max(1, owner.Groups), max(1, i.Groups))
	}
	return nil
}

// WriteSynced makes path appear with all that write has written, or not at all. It is on the
// disk when WriteSynced returns. In between the content lies in path.tmp, which a crash can leave there.
func WriteSynced(path string, write func(*os.File) error) error {
	f, err := os.OpenFile(path+".tmp", os.O_CREATE|os.O_WRONLY|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	if err = write(f); err == nil {
		err = f.Sync()
	}
	if err := errors.Join(err, f.Close()); err != nil {
		os.Remove(f.Name()) // a full disk needs the room
		return err
	}
	if err := os.Rename(f.Name(), path); err != nil {
		return err
	}
	return syncFile(filepath.Dir(path))
}

// MakeDir makes a directory and those above it, where they are missing. Each is
// synced into the one above it before anything is made in it: files that were
// synced are lost with a directory that was not.
func MakeDir(path string) error {
	above := filepath.Dir(path)
	err := os.Mkdir(path, 0o700)
	if errors.Is(err, os.ErrNotExist) {
		if err := MakeDir(above); err != nil {
			return err
		}
		err = os.Mkdir(path, 0o700)
	}
	there := errors.Is(err, os.ErrExist)
	if there {
		_, err = os.Stat(path + "/") // fails for what is no directory
	}
	if err != nil {
		return err
	}
	// Also where it was there: who made it may have been killed before the sync. If
	// that was somebody with more rights, it is not ours to do.
	if err = syncFile(above); there && errors.Is(err, os.ErrPermission) {
		return nil
	}
	return err
}

// syncTree syncs the whole file system if there are many files, such as those of many groups,
// because a sync for each would take longer than the library's own start.
func syncTree(root string) error {
	const mostSyncs = 256
	var paths []string
	err := filepath.WalkDir(root, func(path string, _ fs.DirEntry, err error) error {
		if paths = append(paths, path); len(paths) > mostSyncs {
			return fs.SkipAll
		}
		return err
	})
	if err == nil && len(paths) > mostSyncs {
		return syncWith(root, func(f *os.File) error { return unix.Syncfs(int(f.Fd())) })
	}
	for _, path := range paths {
		err = errors.Join(err, syncFile(path))
	}
	return err
}

// syncFile syncs a file, or the names in a directory. Tests replace it.
var syncFile = func(path string) error { return syncWith(path, (*os.File).Sync) }

func syncWith(path string, sync func(*os.File) error) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	return errors.Join(sync(f), f.Close())
}
