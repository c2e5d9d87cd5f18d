package dragonboat

import "github.com/lni/vfs"

// unsynced are files that are written, and left to the kernel.
type unsynced struct{ vfs.FS }

type unsyncedFile struct{ vfs.File }

func (unsyncedFile) Sync() error { return nil }

func leave(f vfs.File, err error) (vfs.File, error) {
	if err != nil {
		return nil, err
	}
	return unsyncedFile{f}, nil
}

// Create implements vfs.FS.
func (u unsynced) Create(name string) (vfs.File, error) { return leave(u.FS.Create(name)) }

// Open implements vfs.FS.
func (u unsynced) Open(name string, opts ...vfs.OpenOption) (vfs.File, error) {
	return leave(u.FS.Open(name, opts...))
}

// OpenDir implements vfs.FS.
func (u unsynced) OpenDir(name string) (vfs.File, error) { return leave(u.FS.OpenDir(name)) }

// OpenForAppend implements vfs.FS.
func (u unsynced) OpenForAppend(name string) (vfs.File, error) {
	return leave(u.FS.OpenForAppend(name))
}

// ReuseForWrite implements vfs.FS.
func (u unsynced) ReuseForWrite(from, to string) (vfs.File, error) {
	return leave(u.FS.ReuseForWrite(from, to))
}
