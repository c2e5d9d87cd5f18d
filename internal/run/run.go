// Package run conducts one measurement. A run has four phases, which the caller invokes in order:
//
//	Prepare  refuses what cannot work, and brings the cluster into the state to be measured
//	Measure  applies the load while the observers follow it
//	Check    completes the record and judges it
//	Write    stores the record and the files beside it
//
// Each of the first three is an ordered list: preparation in prepare.go, observers in measure.go
// and checks in check.go. The order affects measurements and verdicts, and the comments in the
// lists say where. TestOrderOfARun in loadgen/cli pins it.
//
// # Adding a check
//
// Write a method of [Run] that takes a context and the record, and add it to checks, after the entries
// whose results it reads. One that adds a note belongs after judgeValidity, which sets the verdict. If
// it needs data from the load, add an entry to observers too, whose annotate function puts that data
// into the record. A new field of the record needs a description in docs/record.schema.json. A new safety
// or liveness property is also a key in package proof, from which every output and FAIL_ON take it.
package run

import (
	"context"
	"errors"
	"io"
	"sync"
	"time"

	"raftrig/internal/cluster"
	"raftrig/internal/fault"
	"raftrig/internal/fault/faultrun"
	"raftrig/internal/fault/groupprobe"
	"raftrig/internal/option/knobs"
	"raftrig/internal/results/proof"
	"raftrig/internal/run/metrics"
	"raftrig/internal/run/placement"
	"raftrig/internal/run/safety"
	"raftrig/internal/run/slo"
	"raftrig/internal/run/target"
	"raftrig/internal/text/runname"
	"raftrig/loadgen"
	"raftrig/record"
)

// ErrInterrupted is returned if the user interrupts a run before its load has begun. After that,
// an interrupt ends the load, and the run is checked and written as usual.
var ErrInterrupted = errors.New("interrupted before the run began: nothing was measured")

// Options are the parsed command line of a client.
type Options struct {
	Target *target.Target
	// Knobs have been parsed. Prepare resolves them.
	Knobs *knobs.Knobs
	// Clients are the private addresses of all clients that share the run, this one's first. A
	// client that is alone has one entry, which may be empty.
	Clients []string
	// ProductFlags returns the product's own flags and their values, for the record.
	ProductFlags func() map[string]string
	// LockDir is as in package hostlock.
	LockDir string
	// Stderr receives notes and progress, with JSON as values of record.Progress.
	Stderr io.Writer
	JSON   bool
}

// Run is the state that the phases share.
type Run struct {
	options Options
	target  *target.Target
	knobs   *knobs.Knobs
	product string
	console *console
	// fleet connects to the fleet process that has started this client, once.
	fleet    func() (*fault.Fleet, error)
	cleanups []func()
	// cannotTransfer limits the note on a fixed leader to one.
	cannotTransfer sync.Once

	// Set by Prepare.
	hosts     []string // of all nodes, spares included
	cluster   *cluster.Cluster
	can       loadgen.Capabilities
	nodes     []loadgen.NodeStatus // the members' status before the load
	nodeHosts *fault.Fleet         // reads the nodes' hosts; nil if they are this one
	script    *script              // nil without -faults
	trips     map[int]time.Duration
	jit       *compilers
	settling  settling
	clients   clients
	changes   *faultrun.MemberWatch
	usage     *hostUsage
	emulation *emulation
	placement *placement.Placement
	logMarks  map[int]string // nil if the servers' logs cannot be read
	// membershipNote is empty if the nodes were shown to be one cluster.
	membershipNote string

	// base is the part of the record that the rig does not know. During the load, mu guards it
	// and window, because checkpoints read them.
	mu   sync.Mutex
	base record.Run

	// Set by Measure.
	loading    context.Context // ends with the load, or with an interrupt
	observers  []observer
	rig        *loadgen.Rig
	window     window
	output     *output
	metrics    *metrics.Server // nil without -metrics
	audit      proof.Audit     // nil if the product has none for this run
	polls      *polls
	probe      *safety.Probe     // nil if the run has none
	groupProbe *groupprobe.Probe // nil unless a fault run has several Raft groups
	signals    *observation
	slo        *slo.Tracker
	result     *loadgen.Result
}

// New returns a run that has not begun. The caller must close it.
func New(o Options) *Run {
	name := o.Target.Product.Name
	return &Run{
		options: o, target: o.Target, knobs: o.Knobs, product: name,
		console: &console{out: o.Stderr, product: name, json: o.JSON},
		fleet:   sync.OnceValues(fault.ByFleet),
	}
}

// Close releases what the phases have acquired, in reverse order. It may wait for a last
// Prometheus scrape, so the caller prints the results first.
func (r *Run) Close() {
	for _, cleanup := range r.cleanups {
		defer cleanup()
	}
}

func (r *Run) onClose(cleanup func()) { r.cleanups = append(r.cleanups, cleanup) }

// assemble combines what the rig has measured so far with what it cannot know.
func (r *Run) assemble(res *loadgen.Result) *record.Run {
	r.mu.Lock()
	defer r.mu.Unlock()
	run, base := res.Run, &r.base
	run.Product, run.Cluster, run.Environment, run.AppliedBefore = base.Product, base.Cluster, base.Environment, base.AppliedBefore
	run.Name, run.Conditions, run.Script = runname.Get(), base.Conditions, base.Script
	run.Knobs.Product, run.Knobs.PaceReason, run.Knobs.Idle = base.Knobs.Product, base.Knobs.PaceReason, base.Knobs.Idle
	run.Knobs.Preload = r.knobs.WantPreload
	if r.knobs.Leader > 1 {
		run.Knobs.Leader = r.knobs.Leader
	}
	if r.script != nil {
		run.Knobs.MeasureS = r.script.minWindow.Seconds()
	}
	for i, reader := range run.Readers {
		run.Readers[i].RoundTripUS = float64(r.trips[reader.Node]) / 1e3
	}
	run.Rig.RealTime = r.placement.RealTime()
	run.Lacked = r.lacked()
	for _, o := range r.observers {
		if o.annotate != nil {
			o.annotate(&run)
		}
	}
	return &run
}
