package report

import (
	"context"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"raftrig/internal/results"
	"raftrig/internal/results/archive"
	"raftrig/internal/results/saved"
	"raftrig/record"
	"raftrig/sweep/ladder"
)

// inParallel returns the result of f for each item, from all cores. It skips the rest once interrupted returns an error.
func inParallel[T, R any](interrupted func() error, items []T, f func(T) R) []R {
	all := make([]R, len(items))
	var next atomic.Int64
	var workers sync.WaitGroup
	for range runtime.GOMAXPROCS(0) {
		workers.Go(func() {
			for i := next.Add(1) - 1; int(i) < len(items) && interrupted() == nil; i = next.Add(1) - 1 {
				all[i] = f(items[i])
			}
		})
	}
	workers.Wait()
	return all
}

// reading is what one file had. What cannot be read is a note, and does not hold up the rest.
type reading struct {
	runs  []*run
	notes []string
}

func (r *reading) note(err error) { r.notes = append(r.notes, strings.TrimSpace(err.Error())) }

// read reads records, archives, and CSV files with the records that their rows name. It skips the
// files in seen, and adds the others to it.
func read(ctx context.Context, files []string, seen map[string]bool) (runs []*run, notes []string) {
	var rest reading
	var paths []string
	sheets := map[string]string{}
	for _, path := range files {
		switch suffix := filepath.Ext(path); {
		case slices.Contains(saved.Suffixes, suffix):
		case suffix == ".csv":
			l, err := ladder.ReadFigures(path)
			if err != nil {
				rest.note(err)
				continue
			}
			if l.Warning != "" {
				rest.notes = append(rest.notes, path+": "+l.Warning)
			}
			for _, row := range l.Rows {
				if _, err := os.Stat(row.RecordPath()); row.Record != "" && err == nil {
					paths, sheets[absolute(row.RecordPath())] = append(paths, row.RecordPath()), path
				} else {
					rest.runs = append(rest.runs, &run{Row: row, sheet: path})
				}
			}
		default:
			paths = append(paths, path)
		}
	}
	paths = slices.DeleteFunc(paths, func(path string) bool {
		known := seen[absolute(path)]
		seen[absolute(path)] = true
		return known
	})
	all := inParallel(ctx.Err, paths, func(path string) (r reading) {
		if strings.HasSuffix(path, ".tar.gz") {
			r.archive(ctx, path)
		} else if row, rec, err := ladder.ReadRecord(path); err != nil {
			r.note(err)
		} else {
			r.runs = []*run{{Row: row, Rec: rec, sheet: sheets[absolute(path)]}}
		}
		return r
	})
	for _, r := range append(all, rest) {
		runs, notes = append(runs, r.runs...), append(notes, r.notes...)
	}
	return runs, notes
}

// archive reads the runs in a *.tar.gz.
func (r *reading) archive(ctx context.Context, path string) {
	err := archive.Records(path, func(name string, rec *record.Run, err error) error {
		if err != nil {
			r.note(fmt.Errorf("%s: %w", path, err))
			return ctx.Err()
		}
		row := ladder.FromRun(rec)
		row.File, row.Record = filepath.Join(path, name), filepath.Base(name)
		if row.Product == "" || !(row.MeasureS > 0) && !results.Unfinished(rec) || row.Mode != record.ClosedLoop && (row.Mode != record.OpenLoop || row.Offered < 1) {
			r.note(fmt.Errorf("%s: %s lacks a product, a load or a measured window", path, name))
		} else {
			r.runs = append(r.runs, &run{Row: row, Rec: rec, archived: true})
		}
		return ctx.Err()
	})
	if err != nil {
		r.note(err)
	}
}

// absolute returns the path as it is if the working directory is gone.
func absolute(path string) string {
	if whole, err := filepath.Abs(path); err == nil {
		return whole
	}
	return path
}

// files returns those that paths name, in a folder or in a folder of it. It leaves out the runs that
// are under way, and those of a search of tune.
func files(paths []string) (all []string) {
	for _, path := range paths {
		if info, err := os.Stat(path); err != nil || !info.IsDir() {
			all = append(all, path)
			continue
		}
		for _, folder := range []string{"", "*"} {
			for _, suffix := range append([]string{".json", ".json.gz", ".csv"}, saved.Suffixes...) {
				found, _ := filepath.Glob(filepath.Join(escaped(path), folder, "*"+suffix))
				all = append(all, slices.DeleteFunc(found, func(f string) bool {
					return folder != "" && strings.HasSuffix(filepath.Dir(f), saved.RunsSuffix) || strings.HasSuffix(f, ".partial.json")
				})...)
			}
		}
	}
	return all
}

// escaped takes the meaning of a pattern from a path.
func escaped(path string) string {
	return strings.NewReplacer(`\`, `\\`, "*", `\*`, "?", `\?`, "[", `\[`).Replace(path)
}

// publishedFiles returns the archives and records in a folder of figures, the large ones first. The
// JSON files at its top are summaries.
func publishedFiles(dir string) []string {
	if dir == "" {
		return nil
	}
	entries, _ := os.ReadDir(dir)
	folders := results.Map(results.Where(entries, fs.DirEntry.IsDir), func(e fs.DirEntry) string { return filepath.Join(dir, e.Name()) })
	archives, _ := filepath.Glob(filepath.Join(escaped(dir), "*/*.tar.gz"))
	return append(archives, files(folders)...)
}
