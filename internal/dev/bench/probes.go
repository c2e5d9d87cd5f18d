package bench

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"raftrig/internal/system/osfile"
	"raftrig/record"
	"raftrig/rig"
)

// probe is one side of a row.
type probe struct {
	name string // of a baseline
	line string // the shell line that it runs, if any
	unit Unit
	take func(context.Context, *workspace) (sample, error)
	// derived means that it reads the subject's records, and so comes second.
	derived bool
}

type sample struct {
	value   float64
	invalid bool // it is the rate of an INVALID run
	runs    int  // that a timed command made
}

func (p probe) describe() string { return cmp.Or(p.line, p.name) }

func (p probe) named(name string) probe {
	p.name = name
	return p
}

// elapsed is the time that a command takes.
func elapsed(line string) probe {
	return probe{line: line, unit: seconds, take: func(ctx context.Context, w *workspace) (sample, error) {
		took, err := w.timed(ctx, line)
		return sample{value: took.Seconds(), runs: len(w.records)}, err
	}}
}

// despiteInvalid is for a command that reports an INVALID run as a failure. That record shows that it has worked.
func despiteInvalid(p probe) probe {
	take := p.take
	p.take = func(ctx context.Context, w *workspace) (sample, error) {
		s, err := take(ctx, w)
		if slices.ContainsFunc(w.records, func(run *record.Run) bool { return !run.Verdict.Valid }) {
			err = nil
		}
		return s, err
	}
	return p
}

// throughput is the rate of a command's run.
func throughput(line string) probe {
	return probe{line: line, unit: rate, take: func(ctx context.Context, w *workspace) (sample, error) {
		if _, err := w.timed(ctx, line); err != nil {
			return sample{}, err
		}
		if len(w.records) != 1 || w.records[0].Throughput() == 0 {
			return sample{}, fmt.Errorf("%s: it measured no throughput", line)
		}
		return sample{value: w.records[0].Throughput(), invalid: !w.records[0].Verdict.Valid}, nil
	}}
}

// loadTime is the floor of a command that makes runs: the sum of their warm-ups and windows.
var loadTime = probe{name: "its time under load", derived: true, take: func(_ context.Context, w *workspace) (s sample, err error) {
	for _, run := range w.records {
		s.value += run.Knobs.WarmupS + run.MeasuredS
	}
	if s.value == 0 {
		err = errors.New("it measured nothing")
	}
	return s, err
}}

// loadTimeAnd adds to loadTime a wait that is part of the command's method.
func loadTimeAnd(wait time.Duration, of string) probe {
	return probe{name: fmt.Sprintf("%s, and %v %s", loadTime.name, wait, of), derived: true, take: func(ctx context.Context, w *workspace) (sample, error) {
		s, err := loadTime.take(ctx, w)
		return sample{value: s.value + wait.Seconds()}, err
	}}
}

// bound is a rate that follows from a row's options.
func bound(name string, rate float64) probe {
	return probe{name: name, take: func(context.Context, *workspace) (sample, error) { return sample{value: rate}, nil }}
}

// fillTime is the baseline of a run with PRELOAD: its time under load, and a write per key at its throughput.
var fillTime = probe{name: "the load, and a write per key at its rate", derived: true, take: func(ctx context.Context, w *workspace) (sample, error) {
	s, err := loadTime.take(ctx, w)
	for _, run := range w.records {
		s.value += float64(run.Knobs.Keys) / max(1, run.Throughput())
	}
	return s, err
}}

// inCheckout guards a probe that runs in the checkout, where a .env may describe a fleet.
func inCheckout(p probe) probe {
	take := p.take
	p.take = func(ctx context.Context, w *workspace) (sample, error) {
		if osfile.Exists(filepath.Join(w.Checkout, ".env")) {
			return sample{}, errors.New("the checkout's .env would change the run: use a checkout without one")
		}
		return take(ctx, w)
	}
	return p
}

// throughMake is the time of a client run by make.
func throughMake(options string) probe {
	return inCheckout(despiteInvalid(elapsed(`make -C "$CHECKOUT/etcdraft" client OUT="$PWD/results" ` + options)))
}

// throughGo is the time of a call of rig.Run.
func throughGo(options string) probe {
	return inCheckout(probe{name: "rig.Run with " + options, unit: seconds, take: func(ctx context.Context, w *workspace) (sample, error) {
		config := rig.Config{Root: w.Checkout, Product: "etcdraft", Options: map[string]string{"OUT": w.results()}}
		for option := range strings.FieldsSeq(options) {
			name, value, _ := strings.Cut(option, "=")
			config.Options[name] = value
		}
		began := time.Now()
		run, err := rig.Run(ctx, config)
		w.records = []*record.Run{run}
		return sample{value: time.Since(began).Seconds(), runs: 1}, err
	}})
}

// amongCopies takes p while the results have so many further copies of the scene's record, a minute apart.
func amongCopies(copies int, p probe) probe {
	take := p.take
	p.take = func(ctx context.Context, w *workspace) (s sample, err error) {
		run, err := record.Read(filepath.Join(w.dir, sceneRecord))
		if err != nil {
			return s, err
		}
		dir := filepath.Join(w.results(), "copies")
		defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
		var text strings.Builder // record.Write would take longer than the row
		started := run.Started.Format(time.RFC3339Nano)
		err = errors.Join(os.Mkdir(dir, 0o755), record.Print(&text, run))
		for i := 0; i < copies && err == nil; i++ {
			run.Started = run.Started.Add(-time.Minute)
			moved := strings.Replace(text.String(), started, run.Started.Format(time.RFC3339Nano), 1)
			err = os.WriteFile(filepath.Join(dir, record.FileName(run)+".json"), []byte(moved), 0o644)
		}
		if err != nil {
			return s, err
		}
		return take(ctx, w)
	}
	return p
}

// decoding is the floor of a command that reads all results.
var decoding = probe{name: "decoding the records on one core", take: func(_ context.Context, w *workspace) (sample, error) {
	began := time.Now()
	for _, path := range w.recordFiles() {
		if _, err := record.Read(path); err != nil {
			return sample{}, err
		}
	}
	return sample{value: time.Since(began).Seconds()}, nil
}}
