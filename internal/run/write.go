package run

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"raftrig/internal/render/terminal"
	"raftrig/internal/run/safety"
	"raftrig/record"
	"raftrig/record/history"
)

// Files are the paths of what a run has stored. Each is empty if there is no such file.
type Files struct {
	Record   string
	Diagram  string // of a linearizability violation
	Evidence string // the operations or events that violate a guarantee
}

// write stores the record, the files that accompany it and the HdrHistogram files. It stores all
// that it can: if the record's folder refuses the record, the temporary folder gets it.
func (c *checkedRun) write() Result {
	terminal.Step("writing the record")
	var files Files
	err := c.output.err
	path, failure := record.Create(c.output.dir, c.record)
	if failure != nil {
		err = cmp.Or(err, failure)
		if path, failure = record.Create(os.TempDir(), c.record); failure == nil {
			err = fmt.Errorf("%w; the record is %s", err, path)
		}
	}
	if path != "" {
		files, failure = c.writeCompanions(path)
		err = cmp.Or(err, failure)
	}
	err = cmp.Or(err, c.output.finishHDR(c.record, c.result.Latency))
	terminal.Step("")
	if c.console.json && path != "" {
		c.console.progress(record.Progress{Record: path})
	}
	return Result{Record: c.record, Files: files, WriteErr: err}
}

// writeCompanions writes the benchmark line, the history and the evidence of violations next to the record.
func (c *checkedRun) writeCompanions(recordPath string) (Files, error) {
	files, base := Files{Record: recordPath}, strings.TrimSuffix(recordPath, ".json")
	err := writeFile(base+".bench", func(w io.Writer) error { return record.WriteBench(w, c.record) })
	h, evidence := c.result.History, c.auditEvidence
	v := violation(c.record, h)
	if v != nil {
		evidence = strings.TrimSuffix(c.transcript.Text(v)+"\n"+evidence, "\n")
	}
	if evidence != "" {
		files.Evidence = base + safety.EvidenceExtension
		err = cmp.Or(err, os.WriteFile(files.Evidence, []byte(evidence), 0o644))
	}
	if h == nil {
		return files, err
	}
	err = cmp.Or(err, writeFile(base+history.Extension, h.Encode))
	if v != nil {
		files.Diagram = base + ".html"
		err = cmp.Or(err, writeFile(files.Diagram, func(w io.Writer) error { return h.Draw(w, v.Key) }))
	}
	return files, err
}

// writeFile leaves no file if it fails, so that a part is not taken for the whole later.
func writeFile(path string, write func(io.Writer) error) error {
	f, err := os.Create(path)
	if err != nil {
		return err
	}
	if err = errors.Join(write(f), f.Close()); err != nil {
		os.Remove(path)
	}
	return err
}
