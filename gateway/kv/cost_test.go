package kv

import (
	"runtime"
	"sync"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// Far more groups than processors take turns, for longer than Go lets a goroutine run at a time. A cost
// by the wall clock, or by a thread that they share, would let each count the others' work as its own.
func TestCostIsCPUTimeOfEachWrite(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	const groups, perWrite = 4, 15 * time.Millisecond
	processCPU := func() time.Duration {
		var now unix.Timespec
		if err := unix.ClockGettime(unix.CLOCK_PROCESS_CPUTIME_ID, &now); err != nil {
			t.Fatal(err)
		}
		return time.Duration(now.Nano())
	}
	cost, began, free := NewCost(perWrite), processCPU(), NewGroup(groups)
	indexes, cmds := []uint64{1, 2, 3}, [][]byte{Append(nil, 1, nil), []byte("short"), Append(nil, 2, nil)}
	free.ApplyBatch(indexes, cmds)
	var wg sync.WaitGroup
	for range groups {
		wg.Go(func() {
			m := NewGroup(groups)
			m.SetCost(cost)
			if m.ApplyBatch(indexes, cmds); m.Status() != free.Status() {
				t.Errorf("the cost has changed the state from %+v to %+v", free.Status(), m.Status())
			}
		})
	}
	wg.Wait()
	writes, cpu := cost.Paid()
	if used := processCPU() - began; writes != 2*groups || cpu < 2*groups*perWrite || used < cpu {
		t.Errorf("%d writes have paid %v, and the process has used %v", writes, cpu, used)
	}
}

func TestSnapshotsAreFreeAndKeepTheCost(t *testing.T) {
	from, to, cost := New(), New(), NewCost(time.Microsecond)
	from.Apply(1, Append(nil, 1, nil))
	to.SetCost(cost)
	if err := to.Restore(from.Snapshot().Reader()); err != nil {
		t.Fatal(err)
	}
	to.Apply(2, Append(nil, 2, nil))
	if writes, _ := cost.Paid(); writes != 1 || to.Status().Count != 2 {
		t.Errorf("%d of %d writes have paid", writes, to.Status().Count)
	}
}
