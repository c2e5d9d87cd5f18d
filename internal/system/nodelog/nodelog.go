// Package nodelog saves the logs and the data of local nodes.
package nodelog

import (
	"bufio"
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"raftrig/internal/text/secret"
)

// Save copies the logs in a product's run directory to dir, without the known secrets.
func Save(run, dir string) error {
	// fleet keeps the nodes' command and their secrets in these files.
	var launch struct{ Argv, Secrets []string }
	for _, name := range []string{"cluster", "setup"} {
		text, _ := os.ReadFile(filepath.Join(run, name))
		_ = json.Unmarshal(text, &launch)
	}
	filter := secret.WithEnvironment(launch.Argv...).With(launch.Secrets...)
	names, err := fs.Glob(os.DirFS(run), "node*.log")
	for _, name := range names {
		log := filepath.Join(run, name)
		err = errors.Join(err, os.MkdirAll(dir, 0o755), joinTails(filepath.Join(dir, name), filter, log+".2", log+".1", log))
	}
	return err
}

// joinTails writes the ends of the files that exist to one.
func joinTails(path string, filter secret.Filter, files ...string) error {
	const tailBytes = 16 << 20
	to, err := os.Create(path)
	if err != nil {
		return err
	}
	filtered := filter.Writer(to)
	for _, file := range files {
		if from, missing := os.Open(file); missing == nil {
			tail := bufio.NewReader(io.LimitReader(from, tailBytes))
			if _, shorter := from.Seek(-tailBytes, io.SeekEnd); shorter == nil {
				_, _ = tail.ReadSlice('\n') // it may begin within a secret
			}
			_, copyErr := io.Copy(filtered, tail)
			err = errors.Join(err, copyErr, from.Close())
		}
	}
	err = errors.Join(err, filtered.Close())
	if size, _ := to.Seek(0, io.SeekCurrent); size == 0 && err == nil {
		_, err = to.WriteString("raftrig: this node logged nothing; most built-in servers log more with UNTIMED=1\n")
	}
	return errors.Join(err, to.Close())
}
