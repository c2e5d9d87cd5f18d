// Package archive reads the records in files, folders and compressed tar archives.
package archive

import (
	"archive/tar"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"raftrig/record"
)

// maxEntryBytes bounds one record in an archive. Those of runs without a fault script are far smaller.
const maxEntryBytes = 64 << 20

// Visit receives a record, or the reason why a file is not one. An error ends the walk.
type Visit func(name string, run *record.Run, err error) error

// Records visits the record at path, or each *.json and *.json.gz below a folder or in a *.tar.gz.
func Records(path string, visit Visit) error {
	info, err := os.Stat(path)
	switch {
	case err != nil:
		return err
	case info.IsDir():
		return fs.WalkDir(os.DirFS(path), ".", func(name string, d fs.DirEntry, err error) error {
			if err != nil || d.IsDir() || !isRecord(name) {
				return err
			}
			name = filepath.Join(path, name)
			run, err := record.Read(name)
			return visit(name, run, err)
		})
	case info.Mode().IsRegular() && strings.HasSuffix(path, ".tar.gz"):
		if err := unpack(path, visit); err != nil {
			return fmt.Errorf("%s: %w", path, err)
		}
		return nil
	}
	run, err := record.Read(path)
	return visit(path, run, err)
}

func isRecord(name string) bool {
	name = strings.TrimSuffix(name, ".gz")
	return strings.HasSuffix(name, ".json") && !strings.HasSuffix(name, ".partial.json") && !strings.HasPrefix(filepath.Base(name), ".")
}

// unpack passes each entry through a temporary file, so that record.Read applies its limits.
// No entry's name becomes a path.
func unpack(path string, visit Visit) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close()
	unzipped, err := gzip.NewReader(f)
	if err != nil {
		return err
	}
	dir, err := os.MkdirTemp("", "raftrig-record-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	for entries := tar.NewReader(unzipped); ; {
		h, err := entries.Next()
		switch {
		case err == io.EOF:
			_, err = io.Copy(io.Discard, unzipped) // the checksum is at the end
			return err
		case err != nil:
			return err
		case h.Typeflag != tar.TypeReg || !isRecord(h.Name):
			continue
		case h.Size > maxEntryBytes:
			return fmt.Errorf("%s is larger than %d MiB: unpack the archive first", h.Name, maxEntryBytes>>20)
		}
		name := "entry.json"
		if strings.HasSuffix(h.Name, ".gz") {
			name += ".gz"
		}
		scratch, err := os.OpenFile(filepath.Join(dir, name), os.O_WRONLY|os.O_CREATE, 0o600)
		if err != nil {
			return err
		}
		n, err := io.Copy(scratch, entries)
		if err = errors.Join(err, scratch.Truncate(n), scratch.Close()); err != nil {
			return err
		}
		run, err := record.Read(scratch.Name())
		if err != nil {
			err = errors.New(strings.Replace(err.Error(), scratch.Name(), h.Name, 1))
		}
		if err := visit(h.Name, run, err); err != nil {
			return err
		}
	}
}
