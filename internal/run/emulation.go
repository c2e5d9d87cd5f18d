package run

import (
	"context"
	"time"

	"raftrig/internal/emulation/emulator"
	"raftrig/internal/host/cputime"
	"raftrig/internal/results/signals"
	"raftrig/record"
)

// emulation is the network and disk that fleet emulates for this client's cluster.
type emulation struct {
	conditions *record.Conditions // nil for none
	dir        string             // of the emulator; empty for none
	readings   []emulator.Reading
	taken      []time.Time // by reading
	err        error
}

func openEmulation() (*emulation, error) {
	conditions, dir, err := emulator.FromEnv()
	if err != nil {
		return nil, err
	}
	return &emulation{conditions: conditions, dir: dir}, nil
}

func (r *Run) findEmulation(context.Context) (err error) {
	r.emulation, err = openEmulation()
	return err
}

func (r *Run) observeEmulator(context.Context) (observer, error) {
	read := r.emulation.read
	return observer{windowOpens: read, windowCloses: read, drained: read}, nil
}

func (r *Run) recordEmulation(_ context.Context, run *record.Run) {
	run.Emulation = r.emulation.account(len(r.hosts))
	if e := run.Emulation; e != nil && e.Seconds > 0 { // the time after the last reply has no traffic
		lateS := r.emulation.taken[closing].Sub(run.Started).Seconds() - run.Knobs.WarmupS - run.MeasuredS
		e.Seconds = max(0, e.Seconds-cputime.IdleS(run, lateS))
	}
}

// delaysSyncs reports whether the emulator stands in for the nodes' disks.
func (e *emulation) delaysSyncs() bool { return e.conditions != nil && len(e.conditions.SyncUS) > 0 }

// sources returns the monitor of the emulated disks, if there are any.
func (e *emulation) sources() []signals.Source {
	if e.dir == "" || !e.delaysSyncs() {
		return nil
	}
	return []signals.Source{emulator.Monitor{Dir: e.dir}}
}

// read is called as the measured window opens and closes, and after the drain.
func (e *emulation) read() {
	if e.dir != "" && e.err == nil {
		var r emulator.Reading
		r, e.err = emulator.Read(e.dir)
		e.readings, e.taken = append(e.readings, r), append(e.taken, time.Now())
	}
}

// account returns nil without an emulator or a measured window.
func (e *emulation) account(nodes int) *record.Emulation {
	switch {
	case e.err != nil:
		return &record.Emulation{Err: e.err.Error()}
	case len(e.readings) < 3:
		return nil
	}
	account := e.readings[1].Since(e.readings[0], nodes)
	drain := e.readings[2].Since(e.readings[1], nodes)
	account.DrainPackets, account.DrainBytes = drain.Packets, drain.Bytes
	return &account
}
