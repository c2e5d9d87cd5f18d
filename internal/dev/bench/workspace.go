package bench

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"raftrig/internal/system/exit"
	"raftrig/internal/text/shell"
	"raftrig/record"
)

// stopTime is how long an interrupted command has to stop its clusters.
const stopTime = 30 * time.Second

// commandLimit ends a timed command, so that one that hangs costs only its row.
const commandLimit = 2 * time.Minute

// workspace is a temporary working directory.
type workspace struct {
	Programs
	dir   string
	scene *scene
	// records are those that the last timed command wrote.
	records []*record.Run
}

// scene is a cluster that stays up for consecutive rows, with the record of one run.
type scene struct{ line string }

func newWorkspace(ctx context.Context, programs Programs, progress io.Writer) (*workspace, error) {
	dir, err := os.MkdirTemp("", "raftrig-bench-")
	if err != nil {
		return nil, err
	}
	w := &workspace{Programs: programs, dir: dir}
	if w.Prefix == "" {
		fmt.Fprintln(progress, "installing raftrig in a temporary folder")
		w.Prefix = filepath.Join(dir, "prefix")
		_, err = w.run(ctx, `make -s -C "$CHECKOUT" bin/fleet etcdraft.build install PREFIX=`+shell.Quote(w.Prefix))
	}
	if err == nil { // the first command also fills the working directory
		_, err = w.run(ctx, shell.Quote(filepath.Join(w.Prefix, "bin/raftrig"))+" etcdraft build")
	}
	if err != nil {
		return nil, errors.Join(err, os.RemoveAll(dir))
	}
	return w, nil
}

// remove stops what is still running. If that fails, the folder stays.
func (w *workspace) remove() error {
	if _, err := w.run(context.Background(), "raftrig clean"); err != nil {
		return fmt.Errorf("%s: %w", w.dir, err)
	}
	return os.RemoveAll(w.dir)
}

// enter replaces the current scene by s, which may be nil. Results are removed with it, so that
// no plan resumes.
func (w *workspace) enter(ctx context.Context, s *scene) error {
	if s != nil && s == w.scene {
		return nil
	}
	if w.scene != nil {
		if _, err := w.run(ctx, "raftrig etcdraft clean"); err != nil {
			return err
		}
	}
	w.scene = nil
	if err := os.RemoveAll(w.results()); err != nil || s == nil {
		return err
	}
	w.scene = new(scene) // it has to be cleaned even if it fails
	if _, err := w.timed(ctx, s.line); err != nil {
		return err
	}
	if len(w.records) == 0 {
		return fmt.Errorf("%s: it wrote no record", s.line)
	}
	w.scene = s
	return record.Write(filepath.Join(w.dir, sceneRecord), w.records[0])
}

func (w *workspace) results() string { return filepath.Join(w.dir, "results") }

// run returns how long a shell line took. An INVALID run or a missed SLO is no failure here.
func (w *workspace) run(ctx context.Context, line string) (time.Duration, error) {
	cmd := exec.CommandContext(ctx, "sh", "-c", "exec "+line)
	cmd.Dir = w.dir
	cmd.Env = append(os.Environ(), "CHECKOUT="+w.Checkout, "PATH="+filepath.Join(w.Prefix, "bin")+":"+os.Getenv("PATH"))
	cmd.Cancel, cmd.WaitDelay = func() error { return cmd.Process.Signal(os.Interrupt) }, stopTime
	began := time.Now()
	out, err := cmd.CombinedOutput()
	took := time.Since(began)
	if status := cmd.ProcessState.ExitCode(); err == nil || status == exit.Invalid || status == exit.Missed {
		return took, nil
	}
	lines := strings.Split(strings.TrimSpace(string(out)), "\n")
	return took, fmt.Errorf("%s: %w: %s", line, err, strings.Join(lines[max(0, len(lines)-2):], "; "))
}

// timed is run, and sets records.
func (w *workspace) timed(ctx context.Context, line string) (time.Duration, error) {
	earlier := w.recordFiles()
	w.records = nil
	limited, cancel := context.WithTimeout(ctx, commandLimit)
	defer cancel()
	took, err := w.run(limited, line)
	if limited.Err() != nil { // an interrupted run has the status of an INVALID one
		return took, fmt.Errorf("%s: it did not end within %v", line, commandLimit)
	}
	for _, path := range w.recordFiles() {
		if slices.Contains(earlier, path) {
			continue
		}
		if run, unread := record.Read(path); unread == nil { // plans are JSON too
			w.records = append(w.records, run)
		}
	}
	return took, err
}

func (w *workspace) recordFiles() (paths []string) {
	filepath.WalkDir(w.results(), func(path string, _ fs.DirEntry, err error) error {
		if err == nil && record.IsName(path) {
			paths = append(paths, path)
		}
		return nil
	})
	return paths
}
