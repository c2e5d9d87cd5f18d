package study

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"raftrig/internal/study/engine"
	"raftrig/internal/system/exit"
	"raftrig/internal/text/textfile"
	"raftrig/record"
	"raftrig/sweep/ladder"
)

// Journal lists a plan's settings and its finished runs, so that the same command resumes the plan after
// an interruption. The journal is removed once the results are reported. The same command then starts
// over, because the systems may have changed.
type Journal struct {
	Path string

	// output is the CSV file of a [Sheet], or empty. The journal of a sheet is marked as complete instead of
	// being removed. replay then reports that plan again, as a [Series] needs after an interruption.
	output string
	replay bool

	log *logFile[journalEntry]
}

// journalFormat is the first line of a journal's header, and each further line is a setting. A plan with
// another format starts again, so change the number whenever a release cannot continue earlier runs.
var journalFormat = fmt.Sprint("settings 2, emulator ", record.EmulatorModel)

// journalEntry is a finished run, or the failure of an optional one. Most fields are those of [Result].
type journalEntry struct {
	Subject string `json:"product"`
	Kind    string `json:"kind,omitempty"`
	// Record is a path, or only the name of a record in the journal's folder, which can then be moved.
	Record  string  `json:"record,omitempty"`
	TookS   float64 `json:"took_s,omitempty"`
	Paused  int     `json:"paused,omitempty"`
	PausedS float64 `json:"paused_s,omitempty"`
	// Violated keeps a safety violation from being forgotten with its record.
	Violated bool   `json:"violated,omitempty"`
	Failure  string `json:"failure,omitempty"`
}

// open locks the journal, and reports whether the plan resumes from it or starts anew. It refuses an
// unfinished plan with other settings, unless that plan can give way.
func (j *Journal) open(settings []string, notes io.Writer) (resumes bool, err error) {
	if j.log, err = openLog[journalEntry](j.Path); err != nil {
		return false, exit.Usagef("%w", err)
	}
	stored := j.log.stored
	storedSettings, resumable := j.resumable(stored)
	if resumable {
		difference := differences(storedSettings, settings, notes)
		if difference == "" {
			return true, nil
		}
		if !j.givesWay(stored) {
			return false, otherPlan(j.Path, difference)
		}
	} else if len(stored.entries) > 0 && storedSettings == nil {
		if err := j.keepOtherRelease(notes); err != nil {
			return false, err
		}
	}
	header := append([]string{journalFormat}, sealed(settings)...)
	return false, j.log.restart(strings.Join(header, "\n"))
}

// resumable returns the settings of a stored plan, and whether the same settings continue that plan.
// The settings are nil in a journal of another format.
func (j *Journal) resumable(stored logContents[journalEntry]) (settings []string, ok bool) {
	lines := strings.Split(stored.header, "\n")
	if lines[0] != journalFormat {
		return nil, false
	}
	// A user who deletes the CSV file wants to start over. The first entry precedes that file, so with a
	// single entry a crash may be the reason.
	abandoned := j.lacksOutput() && len(stored.entries) > 1
	return lines[1:], !abandoned && (stored.ending != complete || j.replay)
}

// givesWay reports whether a plan with other settings may replace the stored one.
func (j *Journal) givesWay(stored logContents[journalEntry]) bool {
	return len(stored.entries) == 0 || stored.ending == incomplete || j.lacksOutput()
}

func (j *Journal) lacksOutput() bool { return j.output != "" && !exists(j.output) }

// keepOtherRelease copies the journal to a free name, because it says which records belong together.
func (j *Journal) keepOtherRelease(notes io.Writer) error {
	data, err := os.ReadFile(j.Path)
	if err != nil {
		return err
	}
	kept := freeName(j.Path, "")
	if err := record.WriteFile(kept, data); err != nil {
		return err
	}
	fmt.Fprintf(notes, "note: another release began this plan, so it starts again; the earlier records remain, and %s lists them\n", kept)
	for _, e := range j.log.stored.entries {
		if e.Violated {
			fmt.Fprintf(notes, "warning: that plan has found a safety violation of %s (%s)\n", e.Subject, j.recordPath(e))
		}
	}
	return nil
}

// results reads the records of the entries. A run whose record is gone does not count and is made again,
// unless rows has a substitute under the [recordName].
func (j *Journal) results(entries []journalEntry, subjects []*Subject, rows map[string]ladder.Row, notes io.Writer) ([]Result, error) {
	var results []Result
	for _, e := range entries {
		i := slices.IndexFunc(subjects, func(s *Subject) bool { return s.Name == e.Subject })
		if i < 0 {
			return nil, exit.Usagef("%s lists a run of %q, which is not in this plan: %s", j.Path, e.Subject, otherName)
		}
		result := Result{
			Subject: subjects[i], Kind: e.Kind, Stored: true, Failure: e.Failure,
			Took: time.Duration(e.TookS * float64(time.Second)), Paused: e.Paused, PausedS: e.PausedS,
		}
		if e.Failure != "" {
			results = append(results, result)
			continue
		}
		path := j.recordPath(e)
		run, err := record.Read(path)
		row, known := rows[recordName(path)]
		if err == nil {
			row, known = ladder.FromRun(run), true
		}
		switch {
		case known:
			row.Record = path
			result.Result = engine.Result{Run: run, Row: row}
			results = append(results, result)
		case e.Violated:
			return nil, exit.Usagef("%s lists a safety violation of %s (%v): %s", j.Path, e.Subject, err, otherName)
		case errors.Is(err, fs.ErrNotExist):
			fmt.Fprintf(notes, "note: %v: that run does not count\n", err)
		default: // such an error may pass, so the run is not given up
			return nil, exit.Usagef("%w: make the record readable, or delete it to repeat that run", err)
		}
	}
	return results, nil
}

func (j *Journal) recordPath(e journalEntry) string {
	if e.Record == filepath.Base(e.Record) {
		return textfile.Locate(filepath.Join(filepath.Dir(j.Path), e.Record))
	}
	return textfile.Locate(e.Record)
}

// add appends a finished run.
func (j *Journal) add(r Result) error {
	path := r.Row.Record
	if filepath.Dir(path) == filepath.Dir(j.Path) {
		path = filepath.Base(path)
	}
	return j.log.add(journalEntry{
		Subject: r.Subject.Name, Kind: r.Kind, Record: path, Failure: r.Failure, Violated: Violation(r.Result) != nil,
		TookS: r.Took.Seconds(), Paused: r.Paused, PausedS: r.PausedS,
	})
}

// close ends the journal. retryable means that the same command could add results to the reported ones.
func (j *Journal) close(reported, retryable bool) error {
	switch {
	case !reported, retryable && j.output != "": // the rows of a sheet stay resumable, so no other plan replaces it
		return j.log.close()
	case retryable:
		return j.log.end(incomplete)
	case j.output != "":
		return j.log.end(complete)
	}
	return j.log.remove()
}

// abort ends the journal of a plan that could not begin. A journal that the plan has just started is removed,
// so that the next command does not take the plan for begun.
func (j *Journal) abort() error {
	switch {
	case j.log == nil:
		return nil
	case j.log.changed && j.log.stored.header == "":
		return j.log.remove()
	}
	return j.log.close()
}

// freeName returns the first of stem.1, stem.2 and so on that no file has with any of the suffixes.
func freeName(stem string, suffixes ...string) string {
	for n := 1; ; n++ {
		name := fmt.Sprint(stem, ".", n)
		if !slices.ContainsFunc(suffixes, func(suffix string) bool { return exists(name + suffix) }) {
			return name
		}
	}
}

func exists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}
