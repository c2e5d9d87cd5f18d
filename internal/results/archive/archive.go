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
		run, err := readEntry(entries, h.Name)
		if err := visit(h.Name, run, err); err != nil {
			return err
		}
	}
}

func readEntry(entry io.Reader, name string) (run *record.Run, err error) {
	if strings.HasSuffix(name, ".gz") {
		if entry, err = gzip.NewReader(entry); err != nil {
			err = errors.New("not compressed with gzip, despite its name")
		}
	}
	if err == nil {
		run, err = record.ReadFrom(entry)
	}
	if err != nil {
		return nil, fmt.Errorf("read record %s: %w", name, err)
	}
	return run, nil
}
