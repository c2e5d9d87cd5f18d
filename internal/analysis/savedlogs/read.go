package savedlogs

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"slices"
	"time"

	"raftrig/internal/analysis/logs"
)

// headBytes of a file decide whether it is a log, so that other files leave no trace in the digest.
const headBytes = 64 << 10

// InputError means that the files cannot be diagnosed.
type InputError struct{ error }

// opened is a log that has not been read yet.
type opened struct {
	io.Reader
	name  string
	first time.Time
}

// read adds the logs to the digest, from the oldest, and lists the other files as skipped. It fails if none is a log.
func (r *Result) read(d *logs.Digest, q Query) (total logs.Counts, err error) {
	files, err := filesBelow(q.Files)
	if err != nil {
		return total, InputError{err}
	}
	var all []opened
	for _, f := range files {
		log, err := opened{Reader: q.Stdin, name: f.name}, f.refusal
		if err == nil && f.path != Stdin {
			var file *os.File
			if file, err = os.Open(f.path); err == nil {
				defer file.Close()
				log.Reader = file
			}
		}
		if err == nil {
			err = log.probe(q.Now)
		}
		if err != nil {
			r.skip(f.name, err)
			continue
		}
		all = append(all, log)
	}
	slices.SortStableFunc(all, func(a, b opened) int { return a.first.Compare(b.first) })
	for _, log := range all {
		n, err := d.Read(log.name, log)
		if n.Lines == 0 {
			r.skip(log.name, cmp.Or(err, errEmpty))
			continue
		}
		if err != nil {
			r.Notes = append(r.Notes, fmt.Sprintf("%s is damaged after line %d: %v", log.name, n.Lines, err))
		}
		r.Logs = append(r.Logs, Log{Name: log.name, Lines: n.Lines})
		total = logs.Counts{Lines: total.Lines + n.Lines, Unzoned: total.Unzoned + n.Unzoned, Undated: total.Undated + n.Undated}
	}
	if r.Logs == nil {
		return total, r.nothingRead()
	}
	slices.SortFunc(r.Logs, func(a, b Log) int { return cmp.Compare(a.Name, b.Name) })
	return total, nil
}

var errEmpty = errors.New("it is empty")

// probe finds a log's first time, and fails for another kind of file.
func (o *opened) probe(now time.Time) error {
	head, err := io.ReadAll(io.LimitReader(o, headBytes))
	if err != nil {
		return err
	}
	d := &logs.Digest{Now: now}
	n, _ := d.Read(o.name, bytes.NewReader(head)) // the whole file shows whether it is damaged
	if 20*n.Recognized < n.Lines {
		return errors.New("it is not a log: its lines have no time or level, or are not UTF-8 text")
	}
	if o.first = d.Span.From; len(head) < headBytes { // a terminal reports its end only once
		o.Reader = bytes.NewReader(head)
	} else {
		o.Reader = io.MultiReader(bytes.NewReader(head), o.Reader)
	}
	return nil
}

func (r *Result) skip(name string, why error) {
	if named, ok := errors.AsType[*fs.PathError](why); ok {
		why = named.Err
	}
	r.Skipped = append(r.Skipped, Skipped{name, why.Error(), errors.Is(why, errEmpty)})
}

func (r *Result) nothingRead() error {
	first := r.Skipped[0]
	if first.empty {
		first.Reason += ": servers log to their standard error, so save that with 2>&1"
	}
	if len(r.Skipped) > 1 {
		return InputError{fmt.Errorf("none of the %d files can be read, such as %s: %s", len(r.Skipped), first.Name, first.Reason)}
	}
	return InputError{fmt.Errorf("%s: %s", first.Name, first.Reason)}
}
