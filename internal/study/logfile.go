package study

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"

	"raftrig/internal/system/filelock"
)

// These limits are far above what any plan writes.
const (
	maxLogBytes   = 64 << 20
	maxLogEntries = 100_000
)

// logFile is an append-only file of JSON lines that survives a crash: a header, the entries, and
// perhaps an [ending]. It is locked while it is open.
type logFile[Entry any] struct {
	file *os.File
	// stored is what the file had when it was opened.
	stored logContents[Entry]
	// changed is set by the first write. Until then the file keeps its ending.
	changed bool
}

// logContents is a parsed [logFile].
type logContents[Entry any] struct {
	header  string
	entries []Entry
	ending  ending
	// size is that of the header and the entries in bytes, which is where the next entry belongs.
	size int64
}

// ending is the last line of a log whose command has reported its results.
type ending string

const (
	// incomplete means that the same command could add results. Any other command may replace the log.
	incomplete ending = "released"
	// complete means that no run is left.
	complete ending = "finished"
)

// openLog creates or opens a log. It refuses one that another process has open, and a file that is no log.
func openLog[Entry any](path string) (*logFile[Entry], error) {
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return nil, err
	}
	file, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE|os.O_APPEND, 0o644)
	if err != nil {
		return nil, err
	}
	log := &logFile[Entry]{file: file}
	if unix.Flock(int(file.Fd()), unix.LOCK_EX|unix.LOCK_NB) != nil {
		err = fmt.Errorf("%s is in use by another process: wait for it to finish", path)
	} else {
		log.stored, err = parseLog[Entry](file)
	}
	if err != nil {
		return nil, errors.Join(err, log.close())
	}
	return log, nil
}

// peekLog reads a log without locking or changing it. A missing or damaged log is empty, because
// openLog reports the damage.
func peekLog[Entry any](path string) logContents[Entry] {
	file, err := os.OpenFile(path, os.O_RDONLY|unix.O_NONBLOCK, 0) // a FIFO must not block
	if err != nil {
		return logContents[Entry]{}
	}
	defer file.Close()
	contents, _ := parseLog[Entry](file)
	return contents
}

func parseLog[Entry any](file *os.File) (logContents[Entry], error) {
	notALog := func(line int) (logContents[Entry], error) {
		return logContents[Entry]{}, fmt.Errorf("%s:%d: not a journal, and left unchanged: %s", file.Name(), line, otherName)
	}
	info, err := file.Stat()
	if err != nil {
		return logContents[Entry]{}, err
	}
	if !info.Mode().IsRegular() || info.Size() > maxLogBytes {
		return notALog(1)
	}
	data := make([]byte, info.Size())
	if _, err := io.ReadFull(file, data); err != nil {
		return logContents[Entry]{}, err
	}

	// A crash may have left the beginning of a line, or zeros in its place.
	lines := data[:bytes.LastIndexByte(data, '\n')+1]
	if len(lines) == 0 {
		if len(data) > 0 && data[0] != '"' && data[0] != 0 {
			return notALog(1)
		}
		return logContents[Entry]{}, nil
	}
	var contents logContents[Entry]
	for _, e := range []ending{incomplete, complete} {
		if before, found := bytes.CutSuffix(lines, fmt.Appendf(nil, "%q\n", e)); found && bytes.HasSuffix(before, []byte("\n")) {
			lines, contents.ending = before, e
		}
	}
	contents.size = int64(len(lines))
	header, entries, _ := bytes.Cut(lines, []byte("\n"))
	if json.Unmarshal(header, &contents.header) != nil {
		return notALog(1)
	}
	for line := range bytes.Lines(entries) {
		var entry Entry
		if len(contents.entries) == maxLogEntries || json.Unmarshal(line, &entry) != nil {
			return notALog(len(contents.entries) + 2)
		}
		contents.entries = append(contents.entries, entry)
	}
	return contents, nil
}

// restart empties a log that was just opened, and gives it a new header.
func (l *logFile[Entry]) restart(header string) error {
	l.stored = logContents[Entry]{}
	return l.writeLine(header)
}

// add appends an entry, which is on disk when add returns.
func (l *logFile[Entry]) add(entry Entry) error { return l.writeLine(entry) }

// end appends the last line, and closes the log.
func (l *logFile[Entry]) end(e ending) error { return errors.Join(l.writeLine(e), l.close()) }

// remove deletes and closes the log.
func (l *logFile[Entry]) remove() error { return errors.Join(os.Remove(l.file.Name()), l.close()) }

// close releases the lock, and leaves the file as it is.
func (l *logFile[Entry]) close() error { return filelock.Close(l.file) }

func (l *logFile[Entry]) writeLine(value any) error {
	line, err := json.Marshal(value)
	if err == nil && !l.changed { // an ending or a torn line makes room
		err = l.file.Truncate(l.stored.size)
		l.changed = err == nil
	}
	if err == nil {
		_, err = l.file.Write(append(line, '\n'))
	}
	return errors.Join(err, l.file.Sync())
}
