package run

import (
	"context"
	"time"

	"raftrig/internal/fault/faultrun"
	"raftrig/internal/host/cputime"
	"raftrig/internal/run/starvation"
	"raftrig/loadgen"
	"raftrig/record"
)

// saveServersEvery is the number of seconds between two savings of the servers' counters. They are also
// saved before each fault, but a node may exit by itself.
const saveServersEvery = 5

// faults executes a script during the load. A run without a script has nil faults.
type faults struct {
	runner *faultrun.Run
	// startMeter begins to measure how much time the servers lose to other processes.
	startMeter func(origin time.Time)
	// saveServers keeps the counters of the servers' processes, which are lost when one exits.
	saveServers func()
}

// newFaults sets up a script's runner. Only the processes of local servers can be metered.
func newFaults(options faultrun.Options, product string, serversAreLocal bool, cleanups *cleanupStack) *faults {
	f := &faults{startMeter: func(time.Time) {}, saveServers: options.Before}
	if serversAreLocal {
		meter := &starvation.Meter{Processes: func() []cputime.Process { return cputime.Processes(product) }}
		// The meter outlasts the load, because the cluster's recovery after it is judged too.
		metering, stop := context.WithCancel(context.Background())
		cleanups.add(stop)
		options.CPU = meter.CPU
		f.startMeter = func(origin time.Time) { meter.Start(metering, origin) }
	}
	f.runner = faultrun.New(options)
	return f
}

// observer starts the script with the load, and calls closeWindow when the script is over.
func (f *faults) observer(loading context.Context, load loadgen.Config, closeWindow func()) observer {
	if f == nil {
		return observer{}
	}
	return observer{
		begin: func(origin time.Time) {
			f.startMeter(origin)
			f.runner.Start(loading, origin, load.Warmup, closeWindow)
		},
		windowDue: func(_ time.Time, warmup time.Duration) {
			if load.SpareWarmup > 0 { // Start was given the longest warm-up
				f.runner.OpensAt(warmup)
			}
		},
		second: func(second record.Second) {
			f.runner.Second(second)
			if second.Second%saveServersEvery == 0 {
				f.saveServers()
			}
		},
	}
}

// awaitUndoAndRecord waits until every fault is undone, and records what each has cost.
func (f *faults) awaitUndoAndRecord(ctx context.Context, run *record.Run, result *loadgen.Result, load loadgen.Config) {
	if f == nil {
		return
	}
	if run.Rig.Interrupted {
		run.Faults = f.runner.Faults()
	} else {
		run.Faults = f.runner.CheckRun(ctx, run, result)
	}
	run.Exits = f.runner.Exits()
	end := time.Duration((run.Knobs.WarmupS + run.MeasuredS) * 1e9)
	result.Run.Lacked = run.Lacked
	run.Tenths = faultrun.Cost(run.Faults, result, load, end)
	f.runner.GroupCosts(run.Faults, end)
	faultrun.Spikes(run, result.Endings)
	addEvents(run, f.runner.Events())
}
