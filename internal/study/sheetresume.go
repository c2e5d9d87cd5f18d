package study

import (
	"bytes"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"raftrig/internal/study/engine"
	"raftrig/internal/system/exit"
	"raftrig/internal/text/textfile"
	"raftrig/record"
	"raftrig/sweep/ladder"
)

// resume returns the results of the journal's entries, and gives the CSV file exactly their rows. The two
// differ if a crash came between an entry and its row, or if a run must be made again. All other lines of
// the file stay as they are. A row that no entry accounts for is the user's, so the file is then refused.
func (s *Sheet) resume(entries []journalEntry, subjects []*Subject, notes io.Writer) ([]Result, error) {
	rows, err := s.storedRows(entries)
	if err != nil {
		return nil, err
	}
	substitutes := map[string]ladder.Row{}
	for name, row := range rows {
		if s.RowsSuffice || slices.Contains(row.Invalid(), record.Violated) {
			substitutes[name] = row
		}
	}
	results, err := s.journal.results(entries, subjects, substitutes, notes)
	if err != nil {
		return nil, err
	}
	var rowless []Result
	stale := maps.Clone(rows)
	for _, r := range results {
		name := recordName(r.Row.Record)
		if _, ok := rows[name]; !ok {
			rowless = append(rowless, r)
		}
		delete(stale, name)
	}
	if err := s.removeRows(stale, len(rows)); err != nil {
		return nil, err
	}
	for _, r := range rowless {
		if err := s.add(r); err != nil {
			return nil, err
		}
	}
	return results, nil
}

// storedRows returns the rows of the CSV file by their [recordName].
func (s *Sheet) storedRows(entries []journalEntry) (map[string]ladder.Row, error) {
	if !exists(s.CSV()) {
		return nil, nil
	}
	stored, err := ladder.ReadFigures(s.CSV())
	if err != nil {
		return nil, err
	}
	unmatched, rows := map[string]bool{}, map[string]ladder.Row{}
	for _, e := range entries {
		unmatched[recordName(e.Record)] = true
	}
	for _, row := range stored.Rows {
		name := recordName(row.Record)
		if !unmatched[name] {
			slot := Slot{Rate: row.Offered, Repeat: row.Repeat}
			return nil, exit.Usagef("%s:%d: %s is not in this plan or appears twice; the file was not changed: %s", row.File, row.Line, slot.Kind(), otherName)
		}
		unmatched[name], rows[name] = false, row
	}
	return rows, nil
}

// removeRows deletes some rows of the CSV file, which has that many in all.
func (s *Sheet) removeRows(rows map[string]ladder.Row, total int) error {
	switch len(rows) {
	case 0:
		return nil
	case total:
		return os.Remove(s.CSV())
	}
	data, err := os.ReadFile(s.CSV())
	if err != nil {
		return err
	}
	lines := slices.Collect(bytes.Lines(data))
	for _, row := range rows {
		lines[row.Line-1] = nil
	}
	return record.WriteFile(s.CSV(), bytes.Join(lines, nil))
}

// orphans finds runs that have finished but are not in the journal, because the command was killed: a client
// outlives its command. Such a run may have found a safety violation. Its record is recognized by the seed of its slot.
func (s *Sheet) orphans(subject *Subject, stored []Result) ([]Result, error) {
	planned, err := os.Stat(s.planPath())
	if err != nil {
		return nil, nil // without the plan's start, an earlier plan's record could pass for one of this plan
	}
	files, err := os.ReadDir(filepath.Dir(s.stem))
	if err != nil {
		return nil, err
	}
	left := slices.DeleteFunc(s.Slots(), func(slot Slot) bool {
		return slices.ContainsFunc(stored, func(r Result) bool { return r.Row.Offered == slot.Rate && r.Kind == slot.Kind() })
	})
	var orphans []Result
	for _, file := range files {
		name := file.Name()
		info, err := file.Info()
		finished := strings.Contains(name, "-open-") && strings.HasSuffix(name, ".json") && !strings.HasSuffix(name, ".partial.json")
		if len(left) == 0 || !finished || err != nil || info.ModTime().Before(planned.ModTime()) {
			continue
		}
		path := filepath.Join(filepath.Dir(s.stem), name)
		run, err := record.Read(path)
		if err != nil || run.Product != s.product {
			continue
		}
		row := ladder.FromRun(run)
		row.Record = path
		i := slices.IndexFunc(left, func(slot Slot) bool { return slot.Seed == run.Knobs.Seed && slot.Rate == row.Offered })
		if i >= 0 && !row.Interrupted() && !s.hasRowInAnySheet(files, name) {
			orphans = append(orphans, Result{Result: engine.Result{Run: run, Row: row}, Subject: subject, Kind: left[i].Kind(), Stored: true})
			left = slices.Delete(left, i, i+1)
		}
	}
	return orphans, nil
}

// hasRowInAnySheet reports whether a record belongs to a sheet among the files, such as that of another plan
// with the same seed.
func (s *Sheet) hasRowInAnySheet(files []fs.DirEntry, name string) bool {
	const maxCSVBytes = 64 << 20
	return slices.ContainsFunc(files, func(file fs.DirEntry) bool {
		other, isPlan := strings.CutSuffix(file.Name(), ".plan")
		if !isPlan {
			return false
		}
		rows, _ := textfile.Read(filepath.Join(filepath.Dir(s.stem), other+".csv"), maxCSVBytes) // a plan may have no rows yet
		return bytes.Contains(rows, []byte(name))
	})
}

// recordName identifies a record in its folder, also after it has been compressed.
func recordName(path string) string { return textfile.Stem(filepath.Base(path)) }
