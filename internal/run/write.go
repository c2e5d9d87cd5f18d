package run

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"

	"raftrig/internal/render/terminal"
	"raftrig/internal/results/proof"
	"raftrig/internal/run/safety"
	"raftrig/loadgen"
	"raftrig/record"
	"raftrig/record/history"
)

// Files are the paths of what Write has stored. Each is empty if there is no such file.
type Files struct {
	Record   string
	Diagram  string // of a linearizability violation
	Evidence string // the operations or events that violate a guarantee
}

// Write stores the record, the files beside it and the HdrHistogram files. If the record's folder
// refuses it, the temporary folder gets it. Write stores all that it can, and returns the first
// failure, including one during the load.
func (r *Run) Write(run *record.Run) (files Files, err error) {
	terminal.Step("writing the record")
	o := r.output
	err = o.err
	var failure error
	if files.Record, failure = record.Create(r.knobs.Out, run); failure != nil {
		err = cmp.Or(err, failure)
		if files.Record, failure = record.Create(os.TempDir(), run); failure == nil {
			err = fmt.Errorf("%w; the record is %s", err, files.Record)
		}
	}
	if files.Record != "" {
		err = cmp.Or(err, r.writeBeside(&files, run))
	}
	if r.knobs.HDROut != "" {
		err = cmp.Or(err, r.writeHDR(run))
	}
	terminal.Step("")
	if r.console.json && files.Record != "" {
		r.console.progress(record.Progress{Record: files.Record})
	}
	return files, err
}

// writeBeside writes the benchmark line, the history and the evidence of violations.
func (r *Run) writeBeside(files *Files, run *record.Run) error {
	base := strings.TrimSuffix(files.Record, ".json")
	err := writeFile(base+".bench", func(w io.Writer) error { return record.WriteBench(w, run) })
	h, v, evidence := r.result.History, r.violation(run), r.output.evidence
	if v != nil {
		transcript := safety.Transcript{Run: run, History: h, Config: r.knobs.Config, Levels: safety.Levels(r.target.Product), Has: r.can.Safety}
		evidence = strings.TrimSuffix(transcript.Text(v)+"\n"+evidence, "\n")
	}
	if evidence != "" {
		files.Evidence = base + safety.EvidenceExtension
		err = cmp.Or(err, os.WriteFile(files.Evidence, []byte(evidence), 0o644))
	}
	if h == nil {
		return err
	}
	err = cmp.Or(err, writeFile(base+history.Extension, h.Encode))
	if v != nil {
		files.Diagram = base + ".html"
		err = cmp.Or(err, writeFile(files.Diagram, func(w io.Writer) error { return h.Draw(w, v.Key) }))
	}
	return err
}

// violation returns the operations that are not linearizable, unless that is excused.
func (r *Run) violation(run *record.Run) *history.Violation {
	if r.result.History == nil || !proof.Violated(run) {
		return nil
	}
	_, v := r.result.History.Check()
	return v
}

// writeHDR writes the percentile table and completes the interval log.
func (r *Run) writeHDR(run *record.Run) error {
	o, beyond, beyondNS := r.output, run.Latency.Beyond, int64(run.Latency.BeyondUS*1e3)
	err := writeFile(r.knobs.HDROut+".hgrm", func(w io.Writer) error {
		return record.WriteHGRM(w, r.result.Latency, beyond, beyondNS)
	})
	if beyond > 0 {
		// The format has no place for unacknowledged requests, so they form a last interval.
		h := hdrhistogram.New(1, max(2, beyondNS), 3)
		err = cmp.Or(err, h.RecordValues(beyondNS, beyond))
		from := run.Started.Add(time.Duration(run.Knobs.WarmupS * 1e9))
		if o.logged.After(from) {
			from = o.logged
		}
		o.interval(from, from.Add(time.Second), loadgen.Histograms{Latency: h, Service: h, Lag: hdrhistogram.New(1, 2, 3)})
		err = cmp.Or(err, o.err)
	}
	err = cmp.Or(err, o.hlog.Close())
	o.hlog = nil
	return err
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
