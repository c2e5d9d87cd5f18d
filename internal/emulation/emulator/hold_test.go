package emulator

import (
	"slices"
	"testing"
	"time"

	"raftrig/internal/emulation/disk"
	"raftrig/record"
)

// A sync postpones only its own node's, which keep the delay that a fault gave them.
func TestHoldPostponesALargeSync(t *testing.T) {
	const ms = int64(time.Millisecond)
	d := newDisks(record.Conditions{Disk: &record.DiskLimits{BytesPerS: 25 << 20}}, new(audit), nil)
	hold := func(node int, id uint64, at instant, ios int64) { // of 10 ms each
		d.hold(heldSync{listener: listener{node: node}, id: id, began: at, write: disk.Write{Bytes: ios << 18, IOs: ios}})
	}
	d.extra[0].Store(7 * ms)
	hold(1, 1, 0, 50)
	hold(2, 1, 0, 50)
	d.extra[0].Store(0)
	hold(1, 2, 15*ms, 1)
	first, second := &d.volumes[0], &d.volumes[1]
	held := slices.Concat(first.held, second.held)
	for i, want := range []instant{517 * ms, 30 * ms, 500 * ms} {
		if due := held[i].due; due != want {
			t.Errorf("sync %d is due at %d instead of %d", i, due, want)
		}
	}
	if next := d.next(); next != 30*ms {
		t.Errorf("the loop would wake at %d", next)
	}
	at := 15 * ms
	if n := testing.AllocsPerRun(20, func() { at += 20 * ms; first.held = first.held[:1]; hold(1, 3, at, 1) }); n > 0 {
		t.Errorf("%v allocations", n)
	}
}
