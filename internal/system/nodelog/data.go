package nodelog

import (
	"archive/tar"
	"compress/gzip"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
)

// Logs are often preallocated, so the files may be much larger than their archive.
const (
	maxDataBytes    = 1 << 30
	maxArchiveBytes = 64 << 20
)

// SaveData archives the data directory of each node in a product's run directory as
// dir/nodeN.tar.gz, and returns the first error. The nodes may be running.
func SaveData(ctx context.Context, run, dir string) error {
	names, first := fs.Glob(os.DirFS(run), "node*.pid")
	for _, name := range names {
		data := dataOf(filepath.Join(run, name))
		if data == "" || ctx.Err() != nil {
			continue
		}
		node := strings.TrimSuffix(name, ".pid")
		if err := saveData(data, filepath.Join(dir, node+".tar.gz"), maxArchiveBytes); err != nil && first == nil {
			first = fmt.Errorf("%s: %w", node, err)
		}
	}
	return first
}

// freshRE matches an argument with the data directory that package rig gives to a fresh cluster's node.
var freshRE = regexp.MustCompile(`^(?:[^/]*=)?(/.*\.fresh-\w+)`)

// dataOf returns the data directory in fleet's pid file, or "".
func dataOf(pidFile string) string {
	var started struct {
		Data string // only of servers that were not written for raftrig
		Argv []string
	}
	text, _ := os.ReadFile(pidFile)
	_ = json.Unmarshal(text, &started)
	for _, arg := range started.Argv {
		if m := freshRE.FindStringSubmatch(arg); m != nil && started.Data == "" {
			return m[1]
		}
	}
	return started.Data
}

// saveData keeps folders and regular files. It leaves no archive without a directory, or after an error.
func saveData(data, archive string, limit int64) error {
	root, err := os.OpenRoot(data)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	defer root.Close()
	if err := os.MkdirAll(filepath.Dir(archive), 0o700); err != nil {
		return err
	}
	file, err := os.OpenFile(archive, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600) // secrets in it are not masked
	if err != nil {
		return err
	}
	zip, _ := gzip.NewWriterLevel(&bounded{to: file, limit: limit}, gzip.BestSpeed)
	w := tar.NewWriter(&bounded{to: zip, limit: maxDataBytes})
	err = fs.WalkDir(root.FS(), ".", func(name string, entry fs.DirEntry, err error) error {
		if err == nil && (entry.IsDir() || entry.Type().IsRegular()) {
			err = addFile(w, root, name)
		}
		if errors.Is(err, fs.ErrNotExist) { // the node has removed it
			return nil
		}
		return err
	})
	for _, c := range []io.Closer{w, zip, file} {
		if closeErr := c.Close(); err == nil {
			err = closeErr
		}
	}
	if err != nil {
		_ = os.Remove(archive)
	}
	return err
}

func addFile(w *tar.Writer, root *os.Root, name string) error {
	f, err := root.Open(name)
	if err != nil {
		return err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return err
	}
	header := &tar.Header{Name: name, Mode: int64(info.Mode().Perm()), ModTime: info.ModTime(), Size: info.Size()}
	if info.IsDir() {
		header.Name, header.Size = name+"/", 0
	}
	if err := w.WriteHeader(header); err != nil {
		return err
	}
	if _, err = io.CopyN(w, f, header.Size); err == io.EOF {
		return fmt.Errorf("%s shrank while it was read", name)
	}
	return err
}

// bounded fails rather than write more than its limit.
type bounded struct {
	to             io.Writer
	written, limit int64
}

func (b *bounded) Write(p []byte) (int, error) {
	if b.written += int64(len(p)); b.written > b.limit {
		return 0, fmt.Errorf("it exceeds %d MiB", b.limit>>20)
	}
	return b.to.Write(p)
}
