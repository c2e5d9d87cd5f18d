package disk

import (
	"fmt"
	"math"
	"math/rand/v2"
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

// submit is for a sync that no later one delays.
func submit(q *Queue, at int64, w Write) int64 {
	due, _ := q.Submit(0, at, w, func(uint64, int64) { panic("a sync was postponed") })
	return due
}

func sequential(bytes int64) Write { return Write{Bytes: bytes, IOs: (bytes + maxIO - 1) / maxIO} }

// timeline has the completion time of each sync, in the order of submission.
type timeline struct {
	*Queue
	due []int64
}

func (l *timeline) add(at int64, w Write) (index int) {
	due, _ := l.Submit(uint64(len(l.due)), at, w, func(id uint64, due int64) {
		if l.due[id] < at || due <= l.due[id] {
			panic(fmt.Sprintf("at %d, a sync's completion moved from %d to %d", at, l.due[id], due))
		}
		l.due[id] = due
	})
	l.due = append(l.due, due)
	return len(l.due) - 1
}

// No number of writers gets more than the limits, and one is enough to reach them.
func TestLimits(t *testing.T) {
	const end = 100 * second
	for w, perSecond := range map[Write]int64{{}: 500, onePage: 500, {Bytes: 10 * PageSize, IOs: 10}: 50, {Bytes: 1 << 20, IOs: 4}: 20} {
		for _, writers := range []int{1, 16} {
			q, free, syncs := queueOf(1, &record.DiskLimits{IOPS: 500, BytesPerS: 20 << 20}), make([]int64, writers), int64(0)
			for at := int64(0); at <= end; at = slices.Min(free) {
				i := slices.Index(free, at)
				free[i], _ = q.Submit(uint64(i), at, w, func(id uint64, due int64) { free[id] = due })
				if at > 0 {
					syncs++
				}
			}
			if busy := q.Busy(end); !near(syncs, 100*perSecond, 0.01) || !near(busy, end, 0.01) {
				t.Errorf("%d writers of %+v: %d syncs, busy for %d ns", writers, w, syncs, busy)
			}
		}
	}
}

// A sync alone takes its latency, its transfer or the spacing of its operations, whichever is longest.
func TestSyncAlone(t *testing.T) {
	q, at := queueOf(1, &record.DiskLimits{IOPS: 500, BytesPerS: 20 << 20}), int64(0)
	for w, want := range map[Write]int64{sequential(16 << 20): 800 * ms, sequential(maxIO): 25 * ms / 2, {Bytes: 7 * PageSize, IOs: 7}: 12 * ms} {
		at += 60 * second // idle time earns no burst
		if took := submit(q, at, w) - at; took != want {
			t.Errorf("%+v took %d ns instead of %d", w, took, want)
		}
	}
	if took := submit(q, at+second, onePage) - at - second; !near(took, ms, record.SyncJitter) {
		t.Errorf("one page took %d ns", took)
	}
}

// The log waits for one operation of a snapshot, 12.5 ms, and the snapshot for each of the log's, 2 ms.
func TestLogInterleavesWithASnapshot(t *testing.T) {
	l := timeline{Queue: queueOf(1, &record.DiskLimits{IOPS: 500, BytesPerS: 20 << 20})}
	snapshot, between := l.add(0, sequential(16<<20)), int64(0)
	for at := ms; at < 900*ms; between++ {
		log := l.add(at, sequential(8*PageSize))
		if took := l.due[log] - at; took < 11*ms || took > 15*ms {
			t.Fatalf("the log's sync at %d took %d ns", at, took)
		}
		at = l.due[log]
	}
	if want := 800*ms + between*2*ms; between < 60 || l.due[snapshot] != want {
		t.Errorf("with %d syncs in between, the snapshot ended at %d instead of %d", between, l.due[snapshot], want)
	}
}

func TestWithoutLimitsNoSyncWaits(t *testing.T) {
	q := queueOf(1, nil)
	for at := range int64(10) {
		if took := submit(q, at, sequential(maxIO)) - at; !near(took, ms, record.SyncJitter) {
			t.Errorf("a sync took %d ns", took)
		}
	}
}

// A fast disk transfers faster, but a slow sync does not imply less throughput than that of gp3.
func TestLargeSyncTakesItsTransferTime(t *testing.T) {
	for syncUS, want := range map[float64]int64{100: 102_400_000, 2000: 2048 * ms, 50_000: 2048 * ms} {
		for _, limits := range []*record.DiskLimits{nil, {IOPS: 1e6}} {
			q := NewQueue(record.Conditions{SyncUS: []float64{syncUS}, Disk: limits}, 1, 1)
			if took := submit(q, 0, sequential(256<<20)); took != want {
				t.Errorf("at %v us with %v, 256 MiB took %d ns, want %d", syncUS, limits, took, want)
			}
		}
	}
}

// Two syncs of 500 ms that begin 400 ms before a stall share the disk before and after it.
func TestPostponedAcrossAStall(t *testing.T) {
	l := timeline{Queue: queueOf(1, &record.DiskLimits{BytesPerS: 25 << 20, StallUS: 1e6, StallEveryUS: 5e6})}
	at := l.stallAt - 400*ms
	l.add(at, sequential(50*maxIO))
	l.add(at, sequential(50*maxIO))
	if want := []int64{at + 1990*ms, at + 2000*ms}; !slices.Equal(l.due, want) || l.Busy(at+second) != 400*ms {
		t.Errorf("they ended at %v instead of %v, and the disk was busy for %d ns", l.due, want, l.Busy(at+second))
	}
}

// arrival is a sync of TestRandomSyncs, with the time for which each operation occupies the disk.
type arrival struct {
	at, ios, each int64
	// early is how long before the end of its last operation it completes.
	early int64
}

// roundRobin serves one operation at a time, never idles while one waits, and returns when each sync completes.
func roundRobin(arrivals []arrival) []int64 {
	due, served := make([]int64, len(arrivals)), make([]int64, len(arrivals))
	var waiting []int
	for now, next := int64(0), 0; next < len(arrivals) || len(waiting) > 0; waiting = waiting[1:] {
		if len(waiting) == 0 {
			now, waiting, next = max(now, arrivals[next].at), []int{next}, next+1
		}
		i := waiting[0]
		for now += arrivals[i].each; next < len(arrivals) && arrivals[next].at < now; next++ {
			waiting = append(waiting, next)
		}
		if served[i]++; served[i] < arrivals[i].ios {
			waiting = append(waiting, i)
		}
		due[i] = now - arrivals[i].early
	}
	return due
}

// Random syncs, from an idle to an overloaded disk. It has no latency, so all times are exact.
func TestRandomSyncs(t *testing.T) {
	const spacing, perPage = 2 * ms, ms / 5
	for seed := range uint64(100) {
		random := rand.New(rand.NewPCG(seed, 0))
		l := timeline{Queue: NewQueue(record.Conditions{Disk: &record.DiskLimits{IOPS: second / spacing, BytesPerS: PageSize * second / perPage}}, 1, seed)}
		var arrivals []arrival
		var at, work, drained int64
		for range 200 {
			at += random.Int64N(int64(1+seed) * 2 * ms)
			ios, pages := 1+random.Int64N(1<<random.IntN(7)), 1+random.Int64N(1<<random.IntN(7))
			each := max(spacing, pages*perPage)
			arrivals = append(arrivals, arrival{at, ios, each, ios*each - max(ios*pages*perPage, (ios-1)*spacing)})
			l.add(at, Write{Bytes: ios * pages * PageSize, IOs: ios})
			work, drained = work+ios*each, max(drained, at)+ios*each
			if busy := l.Busy(at); busy != work-(drained-at) {
				t.Fatalf("seed %d: busy for %d of %d ns, want %d", seed, busy, at, work-(drained-at))
			}
		}
		if last := slices.Max(l.due); last > drained || last < drained-spacing {
			t.Fatalf("seed %d: work for %d ns ended at %d", seed, drained, last)
		}
		if want := roundRobin(arrivals); !slices.Equal(l.due, want) {
			t.Fatalf("seed %d: the syncs ended at\n%v, want\n%v", seed, l.due, want)
		}
		for i, a := range arrivals {
			within, others := int64(0), int64(0)
			for j, b := range arrivals {
				if b.at >= a.at && l.due[j] <= l.due[i] {
					within += b.ios * b.each
				}
				if b.at <= l.due[i] && l.due[j]+b.early >= a.at {
					others += min(a.ios, b.ios) * b.each
				}
			}
			// The limits hold in every interval, apart from the spacing after its last operation.
			// No sync starves: each other one gets at most as many operations meanwhile.
			if took := l.due[i] - a.at; within > took+spacing || took > others {
				t.Fatalf("seed %d: sync %d took %d ns, want %d to %d", seed, i, took, within-spacing, others)
			}
		}
	}
}

func TestSubmitDoesNotAllocate(t *testing.T) {
	q, at, postponed := queueOf(1, &record.DiskLimits{IOPS: 500}), int64(0), 0
	n := testing.AllocsPerRun(20, func() {
		for range 4 {
			at += 3 * ms
			q.Submit(0, at, sequential(1<<20), func(uint64, int64) { postponed++ })
		}
		at += second
	})
	if n > 0 || postponed == 0 {
		t.Errorf("%v allocations, %d syncs postponed", n, postponed)
	}
}

func TestTail(t *testing.T) {
	for limits, p99 := range map[*record.DiskLimits]int64{{P99US: 8000}: 8 * ms, {P99US: 1500}: 3 * ms / 2, nil: 5 * ms / 4} {
		q, took := queueOf(1, limits), make([]int64, 100_000)
		for i := range took {
			took[i] = submit(q, 0, onePage)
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
			due := submit(q, at, onePage)
			if near(due-at, second, 0.01) {
				began = append(began, at)
				if late := submit(q, at+second/2, onePage); !near(late-at, second, 0.01) {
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
		at = submit(q, at, onePage)
	}
	if !near(at, 10*second, 0.03) {
		t.Errorf("the syncs took %d ns", at)
	}
}
