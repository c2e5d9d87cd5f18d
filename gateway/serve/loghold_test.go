package serve

import (
	"flag"
	"testing"
	"time"

	"raftrig/gateway/kv"
)

// heldLog is a LogLimit in virtual time, with a trailing log of 100 entries.
type heldLog struct {
	*LogLimit
	index uint64
	time  time.Time
}

func newHeldLog(state kv.Machine, args ...string) *heldLog {
	o := Options{State: state}
	fs := flag.NewFlagSet("", flag.PanicOnError)
	o.LogFlags(fs)
	fs.Parse(append([]string{"-snapshot-threshold", "100", "-snapshot-trailing", "100", "-log-mib", "1"}, args...))
	l := &heldLog{LogLimit: o.LogLimit(), time: time.Unix(1, 0)}
	l.now = func() time.Time { return l.time }
	return l
}

func (l *heldLog) apply(n, size int) {
	cmd := make([]byte, size)
	for range n {
		l.index++
		l.Applied([]uint64{l.index}, [][]byte{cmd})
	}
}

func (l *heldLog) wait(d time.Duration) { l.time = l.time.Add(d) }

func TestHold(t *testing.T) {
	// Each case starts with 2000 entries, and the snapshot at 1000 on its way to peer 2.
	for name, tc := range map[string]struct {
		then func(*heldLog)
		want uint64
	}{
		"slow transfer":       {func(l *heldLog) { l.wait(9 * time.Minute) }, 999},
		"endless transfer":    {func(l *heldLog) { l.wait(10 * time.Minute) }, 1900},
		"failed transfer":     {func(l *heldLog) { l.Sent(2, false) }, 1900},
		"installing":          {func(l *heldLog) { l.Sent(2, true); l.wait(holdIdle) }, 999},
		"follower is gone":    {func(l *heldLog) { l.Sent(2, true); l.wait(holdIdle + 1) }, 1900},
		"catching up":         {func(l *heldLog) { l.Sent(2, true); l.wait(holdIdle); l.Replicated(2, 1500); l.wait(holdIdle) }, 1499},
		"barely in the log":   {func(l *heldLog) { l.Sent(2, true); l.wait(holdIdle); l.Replicated(2, 1910); l.apply(1000, 8) }, 1909},
		"caught up":           {func(l *heldLog) { l.Sent(2, true); l.wait(holdIdle); l.Replicated(2, 1990); l.apply(1000, 8) }, 2900},
		"still restoring":     {func(l *heldLog) { l.Sent(2, true); l.Replicated(2, 1990); l.apply(1000, 8) }, 1989},
		"another peer":        {func(l *heldLog) { l.Replicated(3, 2000) }, 999},
		"two transfers":       {func(l *heldLog) { l.Sending(3, 1200); l.Sent(2, false) }, 1199},
		"too many bytes":      {func(l *heldLog) { l.apply(1000, 8<<10) }, 2900},
		"too many entries":    {func(l *heldLog) { l.apply(70000, 8) }, 71900},
		"bytes of huge state": {func(l *heldLog) { l.Saved(1 << 30); l.apply(1000, 8<<10) }, 999},
	} {
		l := newHeldLog(nil)
		l.apply(2000, 8)
		l.Sending(2, 1000)
		if tc.then(l); l.Excess() != tc.want {
			t.Errorf("%s: compacts to %d, want %d", name, l.Excess(), tc.want)
		}
	}
}

type sizedState struct {
	kv.Machine
	keys uint64
}

func (s sizedState) Size() (uint64, int64) { return s.keys, int64(s.keys) * 128 }

func TestEntryTriggerGrowsWithTheState(t *testing.T) {
	for keys, want := range map[uint64]uint64{10_000: 100, keysPerThreshold: 100, 8 * keysPerThreshold: 800} {
		l := newHeldLog(sizedState{keys: keys})
		l.index = 5000
		l.Restored(l.index)
		for len(l.Due()) == 0 {
			l.apply(1, 8)
		}
		if got := l.index - 5000; got != want {
			t.Errorf("%d keys: due %d entries after a restore, want %d", keys, got, want)
		}
	}
}

func TestHeadroom(t *testing.T) {
	for _, tc := range [][3]int{{1, 10, 400}, {1, 96, 200}, {64, 400, 100}, {256, 260, 100}, {256, 448, 25}, {256, 900, 10}, {256, 0, 100}} {
		if got := headroom(0, int64(tc[0])<<20, uint64(tc[1])<<20); got != tc[2] {
			t.Errorf("state of %d MiB, %d MiB live: GOGC=%d, want %d", tc[0], tc[1], got, tc[2])
		}
	}
	// 5 million values of 64 bytes, with their tables, the last snapshot's and the log.
	const keys, live = 5_000_000, 720 << 20
	if got := headroom(keys, keys*72, live); got < 80 || live*(100+got)/100 > 3*keys*(64+64) {
		t.Errorf("small values: GOGC=%d", got)
	}
}
