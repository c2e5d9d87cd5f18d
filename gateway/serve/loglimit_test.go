package serve

import (
	"flag"
	"slices"
	"testing"
)

func TestLogLimit(t *testing.T) {
	due := func(l *LogLimit) bool {
		select {
		case <-l.Due():
			return true
		default:
			return false
		}
	}
	limit := func(args ...string) *LogLimit {
		var o Options
		fs := flag.NewFlagSet("", flag.PanicOnError)
		o.LogFlags(fs)
		fs.Parse(args)
		return o.LogLimit()
	}
	l, index := limit(), uint64(0)
	apply := func(n, size int) {
		for range n {
			index++
			l.Applied([]uint64{index}, [][]byte{make([]byte, size)})
		}
	}
	apply(127, 1<<20)
	if due(l) || l.Excess() != 0 {
		t.Errorf("127 MiB: due, or %d too much", l.Excess())
	}
	apply(1, 1<<20)
	if !due(l) || l.Excess() != 0 {
		t.Errorf("128 MiB: not due, or %d too much", l.Excess())
	}
	apply(72, 1<<20)
	if !due(l) || l.Excess() != 72 {
		t.Errorf("200 MiB, no snapshot yet: not due, or %d too much", l.Excess())
	}
	l.Saved(1 << 20)
	apply(126, 1<<20)
	if due(l) {
		t.Error("due 126 MiB after a snapshot")
	}
	l.Saved(300 << 20) // not for less than it takes
	apply(299, 1<<20)
	if due(l) {
		t.Error("due before 300 MiB")
	}
	apply(1, 1<<20)
	if !due(l) {
		t.Error("not due after 300 MiB")
	}
	apply(1<<16, 256) // 16 MiB
	if want := index - 1<<16 - 112; l.Excess() != want {
		t.Errorf("%d too much, want %d", l.Excess(), want)
	}

	l, index = limit("-snapshot-threshold", "300", "-snapshot-trailing", "100"), 0
	apply(299, 8)
	if due(l) || l.Excess() != 199 {
		t.Errorf("299 entries: due, or %d too much", l.Excess())
	}
	apply(1, 8)
	if !due(l) || l.Excess() != 200 {
		t.Errorf("300 entries: not due, or %d too much", l.Excess())
	}
	l.Saved(1 << 30)
	apply(300, 8)
	if !due(l) {
		t.Error("not due 300 entries after a snapshot")
	}
}

func TestNodesTakeSnapshotsInTurn(t *testing.T) {
	for trigger, size := range map[string]int{"-snapshot-threshold=30": 1, "-log-mib=30": 1 << 20} {
		for id, first := range map[int]uint64{1: 30, 2: 20, 3: 10, 4: 30} {
			o := Options{ID: id, Voters: 3, Peers: map[int]string{1: "a", 2: "b", 3: "c", 4: "spare"}}
			fs := flag.NewFlagSet("", flag.PanicOnError)
			o.LogFlags(fs)
			fs.Parse([]string{trigger})
			l, cmds := o.LogLimit(), [][]byte{make([]byte, size)}
			l.Restored(0) // as etcdraft does on a new node
			var taken []uint64
			for index := uint64(1); index <= 60; index++ {
				if l.Applied([]uint64{index}, cmds); len(l.Due()) > 0 {
					taken = append(taken, index)
					l.Saved(0)
				}
			}
			if want := []uint64{first, first + 30}; !slices.Equal(taken, want) {
				t.Errorf("%s: node %d took snapshots at %v, want %v", trigger, id, taken, want)
			}
		}
	}
}
