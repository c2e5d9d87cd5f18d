package inject

import (
	"context"
	"errors"
	"slices"
	"time"

	"raftrig/fault"
	"raftrig/fleet/internal/inventory"
	"raftrig/fleet/internal/wire"
	"raftrig/internal/emulation/outage"
)

// simulates reports whether the nodes have disks that can lose power, and these make the fault.
func (l *Host) simulates(kind fault.Kind) bool {
	return (kind == fault.SlowDisk || kind == fault.FillDisk) && l.Disks().Served()
}

func (l *Host) onSimulatedDisk(n inventory.Node, p wire.Part, met *uint64) (undo func(context.Context) error, err error) {
	op := map[fault.Kind]outage.Op{fault.SlowDisk: outage.Slow, fault.FillDisk: outage.Fill}[p.Kind]
	end, err := l.Disks().Hold(outage.Request{Op: op, Dir: l.File(n, ""), Delay: p.Delay})
	if err != nil {
		return nil, err
	}
	return func(context.Context) (err error) {
		*met, err = end()
		return err
	}, nil
}

// powerOff kills the node before its disk fails, so that it never sees an I/O error.
func (f *nodeFault) powerOff(ctx context.Context) error {
	if !f.Disks().Served() {
		return errors.New("it requires " + PrivateFleet)
	}
	dir := f.File(f.node, "")
	if !slices.Contains(f.part.Stalled, f.node.ID) {
		time.Sleep(f.part.Delay)
	}
	end, err := f.Disks().Hold(outage.Request{Op: outage.Stall, Dir: dir})
	if err != nil {
		return err
	}
	if slices.Contains(f.part.Stalled, f.node.ID) {
		time.Sleep(f.part.Delay)
	}
	f.sigkill()
	err = f.Disks().Do(outage.Request{Op: outage.Fail, Dir: dir, Share: f.part.Share, Seed: f.part.Seed + uint64(f.node.ID)})
	_, ended := end()
	return errors.Join(err, ended, f.kill(ctx))
}
