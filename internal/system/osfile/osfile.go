// Package osfile expands paths and tests what they name. The tests follow symbolic links.
package osfile

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"
)

// Exists reports whether path names a file or a directory that this user can see.
func Exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

// Absent reports whether path is known to name nothing. A path that cannot be examined neither
// exists nor is absent, so that the caller goes on to use it and reports the error.
func Absent(path string) bool {
	_, err := os.Stat(path)
	return errors.Is(err, fs.ErrNotExist)
}

// ExpandHome replaces a leading "~/" by the user's home directory, if there is one. A shell leaves
// it alone inside a word such as @~/script.
func ExpandHome(path string) string {
	home, err := os.UserHomeDir()
	if rest, ok := strings.CutPrefix(path, "~/"); ok && err == nil {
		return filepath.Join(home, rest)
	}
	return path
}

// IsRegular reports whether path names a regular file.
func IsRegular(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.Mode().IsRegular()
}

// From returns a path that counts from dir, unless it is absolute.
func From(dir, path string) string {
	if filepath.IsAbs(path) {
		return path
	}
	return filepath.Join(dir, path)
}

// CheckWritable says why files could not be created in dir, which need not exist yet. It creates nothing.
func CheckWritable(dir string) error {
	info, err := os.Stat(dir)
	switch parent := filepath.Dir(dir); {
	case errors.Is(err, fs.ErrNotExist) && parent != dir:
		return CheckWritable(parent)
	case err != nil:
		return errors.Unwrap(err)
	case !info.IsDir():
		return unix.ENOTDIR
	}
	return unix.Access(dir, unix.W_OK|unix.X_OK)
}
