package raftrigcmd

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"

	"raftrig/internal/option"
	"raftrig/internal/option/spec"
	"raftrig/internal/render/terminal"
	"raftrig/internal/report/summary"
	"raftrig/internal/study"
	"raftrig/internal/system/exit"
	"raftrig/internal/system/osfile"
	"raftrig/record"
	"raftrig/rig"
)

const (
	demoProduct = "hashiraft"
	// demoMaxRate is far below the knee, so that two cores have room for the client beside the servers.
	demoMaxRate = 5000
	// demoBurstEvery is the time between the open loop's bursts. Single requests take about 300 us, a tenth
	// of which is less than a virtual CPU needs to wake, and their many wakeups count as CPU steal. A burst
	// takes milliseconds, and the next one finds the cores idle. The period does not divide a second, so that
	// the bursts do not coincide with the observers' readings.
	demoBurstEvery = 48 * time.Millisecond
)

// demo runs a closed and an open loop on a temporary cluster, for the commands demo and calm.
type demo struct {
	workspace rig.Workspace
	products  productOpener
	options   option.Set
	out       console
}

// burst is the user's BURST, or else the requests of demoBurstEvery.
func (d demo) burst(rate int) string {
	return cmp.Or(d.options.Text(option.BURST), strconv.Itoa(max(1, int(float64(rate)*demoBurstEvery.Seconds()))))
}

// demoClosedLoop returns the options of the closed loop.
func demoClosedLoop() []string {
	return spec.Run{Load: spec.ClosedLoop(study.ThroughputThreads)}.Options()
}

// openLoop returns the options of the open loop.
func (d demo) openLoop(rate int) []string {
	load := []string{"MODE=open", "RATE=" + strconv.Itoa(rate), option.BURST.Is(d.burst(rate))}
	if slo, _ := record.ParseSLO(d.options.Text(option.SLO)); len(slo.Rates()) > 0 { // the rate is the demo's choice
		load = append(load, "SLO="+slo.Latencies().String())
	}
	return load
}

// onCluster calls use with a cluster that is started for it and stopped afterwards.
func (d demo) onCluster(ctx context.Context, use func(*rig.Product) error) error {
	blank := []string{"RATE=", "THREADS=", "REPEATS=",
		option.WARMUP.Is(d.options.OrDefault(option.WARMUP)), option.MEASURE.Is(d.options.OrDefault(option.MEASURE))}
	if !d.options.Has(option.WARMUP) {
		blank = append(blank, option.WARM_JIT.Is(1))
	}
	p, err := d.products.open(demoProduct, slices.Concat(blank, passedOn(d.options))...)
	if err == nil {
		err = p.Do(ctx, d.out.aside(), "build")
	}
	if err == nil {
		err = p.Free(ctx)
	}
	if err != nil {
		return err
	}
	d.out.printf("== starting a %s cluster\n", demoProduct)
	return p.Fresh(ctx, d.out.Streams, use)
}

// measure runs a load, prints its summary, and returns its record and that file's path.
func (d demo) measure(ctx context.Context, p *rig.Product, load []string) (*record.Run, string, error) {
	p, err := p.With(append(load, option.JSON.Is(1))...)
	if err != nil {
		return nil, "", err
	}
	// The summary is held back until all progress has been shown.
	var fullSummary bytes.Buffer
	progress := &clientProgress{stderr: d.out.Stderr, eachSecond: !terminal.Live()}
	streams := d.out.aside()
	streams.Stdout, streams.Stderr = &fullSummary, &rig.Lines{Line: progress.line}
	err = p.Do(ctx, streams, "client")
	if isResult(err) {
		err = nil
	}
	var run *record.Run
	if err = cmp.Or(ctx.Err(), err); err == nil {
		run, err = record.Read(osfile.From(d.workspace.Root, progress.record))
	}
	if err != nil || !terminal.Is(d.out.Stdout) || d.options.On(option.DETAILS) {
		d.out.printf("%s", &fullSummary)
		return run, progress.record, err
	}
	screen := record.Printable(d.out.Stdout)
	err = summary.ShortSummary(screen, run)
	fmt.Fprintln(screen, terminal.RecordLabel+progress.record)
	return run, progress.record, err
}

// clientProgress reads the standard error of a client that reports [record.Progress] as JSON.
// It keeps the record's path, and shows the rest as the client would have.
type clientProgress struct {
	stderr io.Writer
	// eachSecond is off where a progress bar replaces those lines.
	eachSecond bool
	record     string
}

func (c *clientProgress) line(text string) {
	var p record.Progress
	switch {
	case !strings.HasPrefix(text, "{") || json.Unmarshal([]byte(text), &p) != nil:
		fmt.Fprintln(c.stderr, text)
	case p.Record != "":
		c.record = p.Record
	case p.Second == nil && p.Line != "":
		fmt.Fprintf(record.Printable(c.stderr), "%s-client: %s\n", demoProduct, p.Line)
	case p.Second != nil && c.eachSecond:
		fmt.Fprintln(record.Printable(c.stderr), p.Line)
	}
}

func (d demo) run(ctx context.Context) error {
	var closed, open *record.Run
	err := d.onCluster(ctx, func(p *rig.Product) (err error) {
		d.out.printf("\n== closed loop: 100 requests outstanding\n")
		if closed, _, err = d.measure(ctx, p, demoClosedLoop()); err != nil {
			return err
		}
		rate := max(1, min(int(closed.Throughput())/20, demoMaxRate))
		d.out.printf("\n== open loop: %d requests per second in bursts of %s, whether or not replies arrive\n", rate, d.burst(rate))
		if open, _, err = d.measure(ctx, p, d.openLoop(rate)); err != nil {
			return err
		}
		d.out.printf("\n== checking that every node has every acknowledged write\n")
		return p.Do(ctx, d.out.aside(), "verify")
	})
	if err != nil {
		return err
	}
	d.out.printf("\ndemo: closed loop %s, open loop %s, verified; the records are in results/%s\n", closed.Verdict.Word(), open.Verdict.Word(), demoProduct)
	if err := writeReport(ctx, d.workspace, d.options, io.Discard, d.out.Stderr); err != nil {
		return err
	}
	d.out.printf("open the report: %s\n", osfile.From(d.workspace.Root, reportFile))
	if err := d.out.writeJSON(map[string]any{"closed": closed, "open": open, "verified": true, "report": osfile.From(d.workspace.Root, reportFile)}); err != nil {
		return err
	}
	if status := sloStatus(closed, open); status != 0 {
		d.out.say("demo: both runs must be VALID and meet the SLO")
		return rig.ExitError(status)
	}
	return nil
}

// sloStatus returns the exit status that the runs' SLO requires. Without an SLO it is 0,
// also for INVALID runs, so that the demo works on a busy host.
func sloStatus(runs ...*record.Run) (status int) {
	for _, run := range runs {
		if run.Missed() {
			return exit.Missed
		}
		if run.SLO != nil && run.Evidence() != record.ProvenMet {
			status = exit.Invalid
		}
	}
	return status
}
