package run

import (
	"os"
	"os/signal"
	"runtime"
	"runtime/debug"
	"syscall"

	"raftrig/loadgen"
)

// stopOnInterrupt makes the first signal stop the load, and the second cut the drain short.
func stopOnInterrupt(rig *loadgen.Rig, note func(string)) (restore func()) {
	signals := make(chan os.Signal, 2)
	signal.Notify(signals, os.Interrupt, syscall.SIGTERM)
	done := make(chan struct{})
	go func() {
		for first := true; ; first = false {
			select {
			case <-done:
				return
			case <-signals:
			}
			if first {
				signal.Ignore(syscall.SIGPIPE) // the output's reader may have ended too, and the record is not written yet
				note("stopping: waiting for the last replies; press Ctrl-C again to exit now")
				rig.Stop()
			} else {
				rig.Abort()
			}
		}
	}()
	return func() {
		signal.Stop(signals)
		close(done)
	}
}

// limitMemory bounds a client that allocates faster than the rig's scheduled collections free.
func limitMemory() {
	if os.Getenv("GOMEMLIMIT") == "" {
		debug.SetMemoryLimit(2 << 30)
	}
}

// collectEagerly keeps the analysis of a run from doubling the client's memory. Its data has
// few pointers, so that collections are cheap.
func collectEagerly() (restore func()) {
	percent := debug.SetGCPercent(25)
	runtime.GC()
	return func() { debug.SetGCPercent(percent) }
}
