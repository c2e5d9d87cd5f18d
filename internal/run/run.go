// Package run conducts one measurement. [Run] has four phases, and each returns the value that the
// next one takes:
//
//	prepare  refuses what cannot work, and brings the cluster into the state to be measured
//	measure  applies the load while the observers follow it
//	check    completes the record and judges it
//	write    stores the record and the files that accompany it
//
// A phase's file holds only the order of its steps. That order affects measurements and verdicts,
// and the comments there say where. TestOrderOfARun in loadgen/cli pins it.
//
// The work is done by parts with one job each, such as the fault script, the JIT warm-up or the
// hosts' CPU usage. A part keeps its own state, and the phase passes it what it needs. No part sees
// the value of a phase.
//
// # Adding a check
//
// A check that refuses a run belongs in prepare.go, and also in hostlock.go unless it needs the host to itself.
//
// Write a function that takes the record, and call it in check.go after the steps whose results it
// reads. One that adds a note belongs after judgeValidity, which sets the verdict. If it needs data
// from the load, give it a type whose method returns an observer, and add that to the instruments in
// measure.go. A new field of the record needs a description in docs/record.schema.json. A new safety
// or liveness property is also a key in package proof, from which every output and FAIL_ON take it.
package run

import (
	"context"
	"errors"
	"io"

	"raftrig/internal/host/hostlock"
	"raftrig/internal/option/knobs"
	"raftrig/internal/run/target"
	"raftrig/record"
)

// ErrInterrupted is returned if the user interrupts a run before its load has begun. After that,
// an interrupt ends the load, and the run is checked and written as usual.
var ErrInterrupted = errors.New("interrupted before the run began: nothing was measured")

// Options are the parsed command line of a client.
type Options struct {
	Target *target.Target
	// Knobs have been parsed. The preparation resolves them, and completes them with what it finds.
	Knobs *knobs.Knobs
	// Clients are the private addresses of all clients that share the run, this one's first. A
	// client that is alone has one entry, which may be empty.
	Clients []string
	// ProductFlags returns the product's own flags and their values, for the record.
	ProductFlags func() map[string]string
	// LockDir and LockLimit are as in hostlock.Request.
	LockDir   string
	LockLimit hostlock.Limit
	// Stderr receives notes and progress, with JSON as values of record.Progress.
	Stderr io.Writer
	JSON   bool
}

// Result is a run that has been measured, checked and written.
type Result struct {
	Record *record.Run
	Files  Files
	// WriteErr is the first failure to write a file, during the load or after it.
	WriteErr error
}

// Run conducts one run. It returns either the reason why the load did not start, or the error of
// report.
//
// report is called after the files are written, because the reader of its output may be gone. It is
// called before the run releases the host lock and the cluster, because that may wait for a last
// Prometheus scrape.
func Run(ctx context.Context, o Options, report func(Result) error) error {
	cleanups := new(cleanupStack)
	defer cleanups.run()

	prepared, err := prepare(ctx, o, cleanups)
	if err != nil {
		return err
	}
	measured, err := prepared.measure(ctx, cleanups)
	if err != nil {
		return err
	}
	// Nothing returns early from here on, so that no measurement is lost.
	checked := measured.check(ctx)
	return report(checked.write())
}

// cleanupStack releases what a run has acquired. A resource often outlives the phase that acquires
// it, so that phase cannot defer its release.
type cleanupStack struct{ funcs []func() }

func (s *cleanupStack) add(cleanup func()) { s.funcs = append(s.funcs, cleanup) }

// run calls the cleanups in reverse order, and all of them even if one panics.
func (s *cleanupStack) run() {
	for _, cleanup := range s.funcs {
		defer cleanup()
	}
}
