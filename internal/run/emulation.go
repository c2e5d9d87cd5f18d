package run

import (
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

// zones returns the emulated zone of each of so many hosts, or the actual ones if none are emulated.
func (e *emulation) zones(hosts int, actual []string) []string {
	if e.conditions == nil || e.conditions.NodeZones == nil {
		return actual
	}
	var zones []string
	for i := range hosts {
		zones = append(zones, e.conditions.ZoneOf(i+1))
	}
	return zones
}

func (e *emulation) observer() observer {
	return observer{windowOpens: e.read, windowCloses: e.read, drained: e.read}
}

// record records what the emulator did in the window, for a cluster with so many hosts.
func (e *emulation) record(run *record.Run, hosts int) {
	run.Emulation = e.account(hosts)
	if account := run.Emulation; account != nil && account.Seconds > 0 { // the time after the last reply has no traffic
		lateS := e.taken[closing].Sub(run.Started).Seconds() - run.Knobs.WarmupS - run.MeasuredS
		account.Seconds = max(0, account.Seconds-cputime.IdleS(run, lateS))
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
