package disk

import (
	"math"
	"slices"
	"testing"

	"raftrig/record"
)

const ms, second = int64(1e6), int64(1e9)

var onePage = Write{Bytes: PageSize, IOs: 1}

func queueOf(node int, limits *record.DiskLimits) *Queue {
	return NewQueue(record.Conditions{SyncUS: []float64{1000}, Disk: limits}, node, 1)
}

func near(got, want int64, share float64) bool {
	return math.Abs(float64(got-want)) <= share*float64(want)
}

// No number of writers gets more than the limits, and one is enough to reach them.
func TestLimits(t *testing.T) {
	for w, perSecond := range map[Write]int64{{}: 500, onePage: 500, {Bytes: 10 * PageSize, IOs: 10}: 50, {Bytes: 1 << 20, IOs: 4}: 20} {
		for _, writers := range []int{1, 16} {
			q, free, syncs := queueOf(1, &record.DiskLimits{IOPS: 500, BytesPerS: 20 << 20}), make([]int64, writers), int64(0)
			for ; free[0] <= 10*second; slices.Sort(free) {
				if free[0] = q.Submit(free[0], w); free[0] <= 10*second {
					syncs++
				}
			}
			if busy := q.Busy(10 * second); !near(syncs, 10*perSecond, 0.01) || !near(busy, 10*second, 0.01) {
				t.Errorf("%d writers of %+v: %d syncs, busy for %d ns", writers, w, syncs, busy)
			}
		}
	}
}

func TestSnapshotDelaysTheLog(t *testing.T) {
	for limits, want := range map[*record.DiskLimits]int64{{IOPS: 100, BytesPerS: 16 << 20}: 1500 * ms, nil: 0} {
		q := queueOf(1, limits)
		q.Submit(60*second, Write{Bytes: 32 << 20, IOs: 128}) // idle time earns no burst
		if took := q.Submit(60500*ms, onePage) - 60500*ms; !near(took-want, ms, record.SyncJitter) {
			t.Errorf("%+v: a sync behind the snapshot took %d ns", limits, took)
		}
		if took := q.Submit(70*second, onePage) - 70*second; !near(took, ms, record.SyncJitter) {
			t.Errorf("%+v: a sync on the idle disk took %d ns", limits, took)
		}
	}
}

func TestTail(t *testing.T) {
	for limits, p99 := range map[*record.DiskLimits]int64{{P99US: 8000}: 8 * ms, {P99US: 1500}: 3 * ms / 2, nil: 5 * ms / 4} {
		q, took := queueOf(1, limits), make([]int64, 100_000)
		for i := range took {
			took[i] = q.Submit(0, onePage)
		}
		if slices.Sort(took); took[0] < 3*ms/4 || !near(took[50_000], ms, 0.02) || !near(took[99_000], p99, 0.1) {
			t.Errorf("%+v: shortest %d, p50 %d, p99 %d ns", limits, took[0], took[50_000], took[99_000])
		}
	}
}

// Each node stalls once per period, at a time of its own.
func TestStalls(t *testing.T) {
	var began []int64
	for node := 1; node <= 3; node++ {
		q := queueOf(node, &record.DiskLimits{StallUS: 1e6, StallEveryUS: 5e6})
		for at := int64(0); at < 20*second; {
			due := q.Submit(at, onePage)
			if near(due-at, second, 0.01) {
				began = append(began, at)
				if late := q.Submit(at+second/2, onePage); !near(late-at, second, 0.01) {
					t.Errorf("a sync from the middle of a stall ended at %d instead of %d", late, due)
				}
			} else if !near(due-at, ms, record.SyncJitter) {
				t.Fatalf("a sync at %d took %d ns", at, due-at)
			}
			at = due
		}
	}
	slices.Sort(began)
	if apart := slices.CompactFunc(slices.Clone(began), func(a, b int64) bool { return max(a-b, b-a) < second }); len(began) != 12 || len(apart) != 12 {
		t.Errorf("stalls began at %v", began)
	}
}

func TestJitterKeepsTheIOPS(t *testing.T) {
	q, at := queueOf(1, &record.DiskLimits{IOPS: 1000}), int64(0)
	for range 10_000 {
		at = q.Submit(at, onePage)
	}
	if !near(at, 10*second, 0.03) {
		t.Errorf("the syncs took %d ns", at)
	}
}
