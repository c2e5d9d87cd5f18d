package engine

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"
)

// Journal lists the steps that a command has finished, so that the same command can resume
// after an interruption or a crash. Its first line is the plan.
type Journal struct{ *os.File }

// released is the last line of a journal that another plan may replace.
const released = "\"released\"\n"

// OpenJournal creates a journal, or reopens it and returns the finished steps. It refuses
// one that another process has open, or that holds another plan and was not released.
func OpenJournal[T any](path, asked string) (done []T, j *Journal, err error) {
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return nil, nil, err
	}
	f, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE, 0o644)
	if err != nil {
		return nil, nil, err
	}
	defer func() {
		if err != nil {
			f.Close()
		}
	}()
	if unix.Flock(int(f.Fd()), unix.LOCK_EX|unix.LOCK_NB) != nil {
		return nil, nil, fmt.Errorf("%s is in use by another process: wait for it to finish", path)
	}
	data, err := io.ReadAll(io.LimitReader(f, 64<<20))
	if err != nil {
		return nil, nil, err
	}
	// A crash may have left half a line.
	whole := data[:bytes.LastIndexByte(data, '\n')+1]
	if steps, ok := bytes.CutSuffix(whole, []byte("\n"+released)); ok {
		whole = whole[:len(steps)+1]
		if plan, _ := json.Marshal(asked); !bytes.HasPrefix(whole, append(plan, '\n')) {
			whole = nil
		}
	}
	j = &Journal{f}
	if err := errors.Join(f.Truncate(int64(len(whole))), seek(f, len(whole))); err != nil {
		return nil, nil, err
	}
	if len(whole) == 0 {
		return nil, j, j.Add(asked)
	}
	for i, line := range bytes.Split(bytes.TrimSuffix(whole, []byte("\n")), []byte("\n")) {
		var was string
		var one T
		if i == 0 {
			err = json.Unmarshal(line, &was)
			if err == nil && was != asked {
				return nil, nil, fmt.Errorf("%s holds another plan (%s) that has not finished: resume it with its original command, or choose another name (NAME=...)", path, was)
			}
		} else if err = json.Unmarshal(line, &one); err == nil {
			done = append(done, one)
		}
		if err != nil {
			return nil, nil, fmt.Errorf("%s:%d: not a journal, and left unchanged: choose another name (NAME=...)", path, i+1)
		}
	}
	return done, j, nil
}

func seek(f *os.File, to int) error {
	_, err := f.Seek(int64(to), io.SeekStart)
	return err
}

// Release marks the journal of a command that has reported incomplete results. The same
// command resumes from it, and any other replaces it.
func (j *Journal) Release() error {
	_, err := j.WriteString(released)
	return errors.Join(err, j.Sync())
}

// End removes the journal once the results are reported. The same command then starts
// over, because the systems that it compares may have changed.
func (j *Journal) End() error { return errors.Join(os.Remove(j.Name()), j.Close()) }

// Finish closes the journal of a command. It stays as it is if the results were not
// reported, is released if the same command could add to them, and is removed otherwise.
func (j *Journal) Finish(reported, incomplete bool) error {
	switch {
	case !reported:
		return j.Close()
	case incomplete:
		return errors.Join(j.Release(), j.Close())
	}
	return j.End()
}

// Add appends a finished step and syncs it to disk.
func (j *Journal) Add(step any) error {
	line, err := json.Marshal(step)
	if err == nil {
		_, err = j.Write(append(line, '\n'))
	}
	return errors.Join(err, j.Sync())
}
