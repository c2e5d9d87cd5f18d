package report

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"raftrig/internal/system/owned"
	"raftrig/record"
)

// folder of a site that has the pages and the records of its runs.
const runsFolder = "runs"

// WriteSite writes the page as dir/index.html, and beside it a page and the record of each
// run. Of an earlier site it removes the runs that are no more; a folder with anything
// else in it is refused.
func (r *Report) WriteSite(dir string) error {
	entries, err := os.ReadDir(dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	own := slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return e.Name() == runsFolder })
	if len(entries) > 0 && !(own && owned.Page.At(filepath.Join(dir, "index.html"))) {
		return fmt.Errorf("%s: the folder contains other files: choose a new one, or one that holds an earlier site", dir)
	}
	recorded := where(r.Runs, func(x *run) bool { return x.Rec != nil })
	if err := cmp.Or(inParallel(r.interrupted, where(recorded, func(x *run) bool { return x.Published }), r.options.edit)...); err != nil {
		return err
	}
	for _, one := range recorded {
		if one.Link, one.recordLink = "#"+one.ID, runsFolder+"/"+one.ID+".json"; one.Published {
			one.Link = runsFolder + "/" + one.ID + ".html"
		}
	}
	index, err := r.render(where(r.Runs, func(x *run) bool { return x.Judged() || !x.Published }))
	if err != nil {
		return err
	}
	// The index marks the directory as a site, so it is written first and regardless of
	// an interruption: the next attempt would refuse a directory without it.
	runs := filepath.Join(dir, runsFolder)
	if err := os.MkdirAll(runs, 0o755); err != nil {
		return err
	}
	if err := record.WriteFile(filepath.Join(dir, "index.html"), index); err != nil {
		return err
	}
	if err := cmp.Or(cmp.Or(inParallel(r.interrupted, recorded, func(one *run) error { return r.writeRun(runs, one) })...), r.interrupted()); err != nil {
		return err
	}
	written := map[string]bool{}
	for _, one := range recorded {
		written[one.ID+".html"] = true
	}
	old, err := os.ReadDir(runs)
	for _, e := range old {
		page := filepath.Join(runs, e.Name())
		if written[e.Name()] || !owned.Page.At(page) {
			continue
		}
		if data := strings.TrimSuffix(page, ".html") + ".json"; owned.Record.At(data) {
			err = errors.Join(err, os.Remove(data))
		}
		err = errors.Join(err, os.Remove(page))
	}
	return err
}

// writeRun writes a run's page and record into a folder.
func (r *Report) writeRun(dir string, one *run) error {
	var data bytes.Buffer
	if err := record.Print(&data, one.Rec); err != nil {
		return err
	}
	v := viewOf(one)
	v.Index, v.RecordLink = "../index.html", one.ID+".json"
	page, err := execute("run page", v)
	if err != nil {
		return err
	}
	return errors.Join(r.writeFile(owned.Record, filepath.Join(dir, v.RecordLink), data.Bytes()), r.writeFile(owned.Page, filepath.Join(dir, one.ID+".html"), page))
}
