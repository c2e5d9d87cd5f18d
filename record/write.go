package record

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
)

// Write writes the record to path: all of it or, on an error, nothing, an
// older file being left as it was. It is on the disk when Write returns.
func Write(path string, r *Run) error {
	return writeRecord(path, r, os.Rename)
}

// Create writes the record into dir, which it makes if need be, as
// FileName(r).json, or with -2, -3 behind the name when other runs started in
// the same second. It never replaces a file. It returns the path.
func Create(dir string, r *Run) (string, error) {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return "", fmt.Errorf("write record: %w", err)
	}
	for n := 1; ; n++ {
		name := FileName(r)
		if n > 1 {
			name += "-" + strconv.Itoa(n)
		}
		path := filepath.Join(dir, name+".json")
		err := writeRecord(path, r, renameNew)
		if errors.Is(err, fs.ErrExist) && n < 1000 {
			continue
		}
		if err != nil {
			return "", err
		}
		return path, nil
	}
}

// renameNew is a rename that fails where the name is taken: it takes the name
// with an empty file first. (A hard link would do it in one step, on the
// filesystems that have them.)
func renameNew(temp, path string) error {
	f, err := os.OpenFile(path, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o644)
	if err != nil {
		return err
	}
	f.Close()
	if err := os.Rename(temp, path); err != nil {
		os.Remove(path)
		return err
	}
	return nil
}

// FileName is the name that the files of a run share, without an extension:
// start in UTC, mode, and the rate or the number of threads.
func FileName(r *Run) string {
	mode, target := "open", r.Knobs.Rate
	if r.Knobs.Mode == ClosedLoop {
		mode, target = "closed", int64(r.Knobs.Threads)
	}
	return fmt.Sprintf("%s-%s-%d", r.Started.UTC().Format("20060102T150405"), mode, target)
}

func writeRecord(path string, r *Run, publish func(temp, path string) error) error {
	err := writeAtomic(path, publish, func(w io.Writer) error { return Print(w, r) })
	if err != nil {
		return fmt.Errorf("write record %s: %w", path, err)
	}
	return nil
}

// WriteFile writes data to path: all of it or, on an error, nothing, an older
// file being left as it was. It is on the disk when WriteFile returns.
func WriteFile(path string, data []byte) error {
	return writeAtomic(path, os.Rename, func(w io.Writer) error {
		_, err := w.Write(data)
		return err
	})
}

// writeAtomic writes a temporary file beside path, syncs it, and lets publish
// give it its name. The temporary file is gone when it returns.
func writeAtomic(path string, publish func(temp, path string) error, write func(io.Writer) error) (err error) {
	dir := filepath.Dir(path)
	f, err := os.CreateTemp(dir, "."+filepath.Base(path)+".*")
	if err != nil {
		return err
	}
	defer func() {
		if err != nil {
			f.Close()
			os.Remove(f.Name())
		}
	}()
	if err := write(f); err != nil {
		return err
	}
	if err := f.Chmod(0o644); err != nil {
		return err
	}
	if err := f.Sync(); err != nil {
		return err
	}
	if err := f.Close(); err != nil {
		return err
	}
	if err := publish(f.Name(), path); err != nil {
		return err
	}
	// The name is durable once its directory is. Some filesystems cannot sync
	// a directory; the record is whole there all the same.
	if d, err := os.Open(dir); err == nil {
		d.Sync()
		d.Close()
	}
	return nil
}
