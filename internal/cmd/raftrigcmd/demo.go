package raftrigcmd

import (
	"cmp"
	"errors"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"

	"raftrig/internal/option"
	"raftrig/internal/option/spec"
	"raftrig/internal/render"
	"raftrig/internal/render/terminal"
	"raftrig/internal/report/summary"
	"raftrig/internal/results/quick"
	"raftrig/internal/study"
	"raftrig/internal/system/exit"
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

// demoBurst is the user's BURST, or else the requests of demoBurstEvery.
func (s *session) demoBurst(rate int) string {
	return cmp.Or(s.options.Text(option.BURST), strconv.Itoa(max(1, int(float64(rate)*demoBurstEvery.Seconds()))))
}

// demoOpen returns the options of the open loop.
func (s *session) demoOpen(rate int) []string {
	load := []string{"MODE=open", "RATE=" + strconv.Itoa(rate), option.BURST.Is(s.demoBurst(rate))}
	if slo, _ := record.ParseSLO(s.options.Text(option.SLO)); len(slo.Rates()) > 0 { // the rate is the demo's choice
		load = append(load, "SLO="+slo.Latencies().String())
	}
	return load
}

// onDemoCluster calls use with a cluster that is started for it and stopped afterwards.
func (s *session) onDemoCluster(use func(*rig.Product) error) error {
	blank := []string{"RATE=", "THREADS=", "REPEATS=",
		option.WARMUP.Is(s.options.OrDefault(option.WARMUP)), option.MEASURE.Is(s.options.OrDefault(option.MEASURE))}
	if !s.options.Has(option.WARMUP) {
		blank = append(blank, option.WARM_JIT.Is(1))
	}
	p, err := s.Product(demoProduct, slices.Concat(blank, s.passed())...)
	if err == nil {
		err = p.Do(s.ctx, s.aside(), "build")
	}
	if err == nil {
		err = p.Free(s.ctx)
	}
	if err != nil {
		return err
	}
	s.printf("== starting a %s cluster\n", demoProduct)
	return p.Fresh(s.ctx, s.Streams, use)
}

// demoRun prints a run's summary and returns its record and that file's path.
func (s *session) demoRun(p *rig.Product, load []string) (*record.Run, string, error) {
	p, err := p.With(load...)
	if err != nil {
		return nil, "", err
	}
	path, text := "", ""
	lines := &rig.Lines{Line: func(line string) {
		if rest, ok := strings.CutPrefix(line, terminal.RecordLabel); ok {
			path = strings.TrimSpace(rest)
		}
		text += line + "\n"
	}}
	// The client writes to a pipe here, so the short summary comes from its record.
	streams, short := s.tee(lines), terminal.Is(s.Stdout) && !s.options.On(option.DETAILS)
	if short {
		streams.Stdout = lines
		defer func() { s.printf("%s", text) }()
	}
	err = p.Do(s.ctx, streams, "client")
	if isResult(err) {
		err = nil
	}
	if err = cmp.Or(s.ctx.Err(), err); err != nil {
		return nil, "", err
	}
	run, err := record.Read(s.path(path))
	if short && err == nil {
		err = summary.ShortSummary(record.Printable(s.Stdout), run)
		text = text[strings.LastIndex(text, "\n"+terminal.RecordLabel)+1:]
	}
	return run, path, err
}

func (s *session) demo() error {
	var closed, open *record.Run
	err := s.onDemoCluster(func(p *rig.Product) (err error) {
		s.printf("\n== closed loop: 100 requests outstanding\n")
		if closed, _, err = s.demoRun(p, spec.Run{Load: spec.ClosedLoop(study.ThroughputThreads)}.Options()); err != nil {
			return err
		}
		rate := max(1, min(int(closed.Throughput())/20, demoMaxRate))
		s.printf("\n== open loop: %d requests per second in bursts of %s, whether or not replies arrive\n", rate, s.demoBurst(rate))
		if open, _, err = s.demoRun(p, s.demoOpen(rate)); err != nil {
			return err
		}
		s.printf("\n== checking that every node has every acknowledged write\n")
		return p.Do(s.ctx, s.aside(), "verify")
	})
	if err != nil {
		return err
	}
	s.printf("\ndemo: closed loop %s, open loop %s, verified; the records are in results/%s\n", closed.Verdict.Word(), open.Verdict.Word(), demoProduct)
	quiet := *s
	quiet.Streams = rig.Streams{Stdout: io.Discard, Stderr: s.Stderr, Again: s.Again}
	if err := quiet.report(); err != nil {
		return err
	}
	s.printf("open the report: %s\n", s.path(reportFile))
	if err := s.writeResult(map[string]any{"closed": closed, "open": open, "verified": true, "report": s.path(reportFile)}); err != nil {
		return err
	}
	if status := sloStatus(closed, open); status != 0 {
		s.say("demo: both runs must be VALID and meet the SLO")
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

// calm repeats the demo's runs, each after the host has been idle for a while. A run
// that is INVALID then is a false alarm; one in twenty is allowed.
func (s *session) calm() error {
	const fullRuns, quickRuns = 20, 4
	usual, shortened := fullRuns, s.options.On(option.QUICK)
	if shortened {
		usual = quickRuns
	}
	runs, err := strconv.Atoi(cmp.Or(s.options.Text(option.RUNS), strconv.Itoa(usual)))
	if err != nil || runs < 1 || runs > 9999 {
		return exit.Usagef("RUNS=%s: expected a number from 1 to 9999", s.options.Text(option.RUNS))
	}
	s.Last = false
	valid, files, version := 0, []string(nil), ""
	var records []*record.Run
	err = s.onDemoCluster(func(p *rig.Product) error {
		for n := range runs {
			s.printf("\n== run %d of %d, once this host is idle\n", n+1, runs)
			if err := s.Exec(s.ctx, s.Streams, nil, demoProduct+"-client", "quiet"); err != nil {
				return err
			}
			load := spec.Run{Load: spec.ClosedLoop(study.ThroughputThreads)}.Options()
			if n%2 == 1 {
				load = s.demoOpen(demoMaxRate)
			}
			run, file, err := s.demoRun(p, load)
			if err != nil {
				return err
			}
			version = run.Cluster.Versions[run.Product]
			files, records = append(files, file), append(records, run)
			if run.Verdict.Valid {
				valid++
			}
		}
		return nil
	})
	if files != nil && s.ctx.Err() == nil {
		s.printf("\n")
		err = errors.Join(err, render.Write(s.Stdout, "md", summary.Table(records)))
	}
	s.printf("calm: %d of %d runs were VALID\n", valid, len(files))
	result := map[string]any{"runs": len(files), "valid": valid, "records": files, "version": version}
	if shortened {
		note := quick.New("a few runs reveal only a host that rejects many of them", quick.Fewer(runs, fullRuns, "runs"))
		result["quick"] = note
		s.printf("%s\n", strings.Join(note.Lines(), "\n"))
	}
	err = cmp.Or(err, s.writeResult(result))
	if err == nil && 20*valid < 19*runs {
		err = errors.New("calm: at least 19 of 20 runs must be VALID")
	}
	return err
}
