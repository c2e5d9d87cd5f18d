package run

import (
	"cmp"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"

	"raftrig/internal/option/knobs"
	"raftrig/internal/system/osfile"
	"raftrig/internal/system/owned"
	"raftrig/internal/text/about"
	"raftrig/internal/text/redact"
	"raftrig/loadgen"
	"raftrig/record"
)

// PartialSuffix ends the name of the record of a run that is under way. Such a file remains only
// if the client has crashed.
const PartialSuffix = ".partial.json"

// output is where a run's files go. It writes those that grow during the load: the partial record
// and the HdrHistogram interval log.
type output struct {
	dir       string // of the record
	hdrPrefix string // of the HdrHistogram files; empty for none
	partial   string // path of the partial record
	limits    loadgen.Limits

	hlog   *os.File
	log    *record.HLog // nil without hdrPrefix
	logged time.Time    // end of the last interval in log
	err    error        // the first failure, which does not stop the run
}

// checkOutput refuses the destinations that openOutput would, as far as that is known without creating them.
func checkOutput(k *knobs.Knobs) error {
	if err := osfile.CheckWritable(k.Out); err != nil {
		return about.Option("OUT", fmt.Errorf("OUT=%s: %w: name a folder that you can write to", k.Out, err))
	}
	if k.HDROut == "" {
		return nil
	}
	if err := cmp.Or(osfile.CheckWritable(filepath.Dir(k.HDROut)), owned.CheckHistograms(k.HDROut)); err != nil {
		return about.Option("HDR_OUT", fmt.Errorf("HDR_OUT=%s: %w", k.HDROut, err))
	}
	return nil
}

// openOutput writes to each of the run's destinations, so that a folder that cannot be written or
// a full disk is found before the load. base becomes the first partial record.
func openOutput(k *knobs.Knobs, base record.Run, cleanups *cleanupStack) (*output, error) {
	if err := os.MkdirAll(k.Out, 0o755); err != nil {
		return nil, about.Option("OUT", fmt.Errorf("OUT: %w", err))
	}
	if k.HDROut != "" {
		if err := owned.CheckHistograms(k.HDROut); err != nil {
			return nil, about.Option("HDR_OUT", fmt.Errorf("HDR_OUT: %w", err))
		}
	}
	base.Knobs.Mode, base.Knobs.Rate, base.Knobs.Threads = k.Mode.String(), k.Rate, k.Threads
	base.Knobs.RampTo = knobs.Offered(k.Config).RampTo
	base.Verdict.Reasons = []record.Reason{{Code: "interrupted", Text: "the client exited before anything was recorded"}}
	o := &output{dir: k.Out, hdrPrefix: k.HDROut, partial: filepath.Join(k.Out, record.FileName(&base)+PartialSuffix), limits: k.Limits}
	if err := record.Write(o.partial, &base); err != nil {
		return nil, about.Option("OUT", fmt.Errorf("OUT: %w: free some space or choose another folder", err))
	}
	cleanups.add(o.close)
	if err := o.openLog(o.hdrPrefix); err != nil {
		return nil, about.Option("HDR_OUT", fmt.Errorf("HDR_OUT: %w: free some space or choose another prefix", err))
	}
	return o, nil
}

func (o *output) observer() observer { return observer{interval: o.interval, checkpoint: o.checkpoint} }

// checkpoint replaces the partial record. Its verdict is for the only case in which it is read: a crash.
func (o *output) checkpoint(run *record.Run) {
	run.Verdict = record.Verdict{Limits: o.limits.Map(), Reasons: []record.Reason{{
		Code: "interrupted", Text: "the client exited unexpectedly: this is a partial record",
	}}}
	redact.Learned(run)
	o.err = cmp.Or(o.err, record.Write(o.partial, run))
}

// openLog creates the HdrHistogram interval log, unless prefix is empty.
func (o *output) openLog(prefix string) (err error) {
	if prefix == "" {
		return nil
	}
	if err := os.MkdirAll(filepath.Dir(prefix), 0o755); err != nil {
		return err
	}
	if o.hlog, err = os.Create(prefix + ".hlog"); err != nil {
		return err
	}
	o.log, err = record.NewHLog(o.hlog, time.Now(), "latency from the scheduled time or the send; service from the send; lag from scheduled to sent; unacknowledged requests are in the last interval")
	return err
}

// interval adds a part of the measured window to the interval log.
func (o *output) interval(from, to time.Time, h loadgen.Histograms) {
	if o.log == nil || o.err != nil {
		return
	}
	o.logged = to
	for _, x := range []struct {
		tag string
		h   *loadgen.Histogram
	}{{"latency", h.Latency}, {"service", h.Service}, {"lag", h.Lag}} {
		if o.err == nil {
			o.err = o.log.Write(x.tag, from, to, x.h)
		}
	}
}

// finishHDR writes the percentile table and completes the interval log, if the run has them.
func (o *output) finishHDR(run *record.Run, latency *loadgen.Histogram) error {
	if o.hdrPrefix == "" {
		return nil
	}
	unacknowledged, atLeastNS := run.Latency.Beyond, int64(run.Latency.BeyondUS*1e3)
	err := writeFile(o.hdrPrefix+".hgrm", func(w io.Writer) error {
		return record.WriteHGRM(w, latency, unacknowledged, atLeastNS)
	})
	if unacknowledged > 0 {
		// The format has no place for unacknowledged requests, so they form a last interval.
		h := hdrhistogram.New(1, max(2, atLeastNS), 3)
		err = cmp.Or(err, h.RecordValues(atLeastNS, unacknowledged))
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

// close removes the partial record. A finished run has its record, and one that did not start has
// nothing to keep.
func (o *output) close() {
	if o.hlog != nil {
		o.hlog.Close()
	}
	os.Remove(o.partial)
}
