package disk

import (
	"math"
	"os"
	"slices"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"raftrig/record"
)

// The expected values are the device's writes per fdatasync on ext4, from /sys/block/*/stat of a
// loop device without a write cache. fio on EBS also shows 2.13 for 2,300 bytes in preallocated space.
func TestOperationsAreThoseOfExt4(t *testing.T) {
	sizes := []int{100, 2300, 16 << 10}
	for name, c := range map[string]struct {
		prepare func(*subject)
		want    []float64
	}{
		"growing":   {func(*subject) {}, []float64{3, 3, 3}},
		"fallocate": {func(s *subject) { s.must(nil, unix.Fallocate(s.fd, 0, 0, 4<<20)) }, []float64{1.05, 2.13, 3}},
		"sparse":    {func(s *subject) { s.must(nil, s.file.Truncate(4<<20)) }, []float64{1.05, 2.13, 3}},
		"zeroed":    {func(s *subject) { s.writeAt(0, 4<<20) }, []float64{1, 1, 1}},
	} {
		for i, size := range sizes {
			const syncs = 200
			s, q, at, total := newSubject(t), queueOf(1, &record.DiskLimits{IOPS: 3000}), int64(0), int64(0)
			c.prepare(s)
			s.sync()
			for range syncs {
				s.write(size)
				due, ios := q.Submit(0, at, s.sync(), nil)
				at, total = due, total+ios
			}
			if got := float64(total) / syncs; math.Abs(got-c.want[i]) > 0.02 {
				t.Errorf("%s, %d bytes: %.2f operations per sync, want %.2f", name, size, got, c.want[i])
			}
		}
	}
}

func TestOnlyFsyncCommitsTheModificationTime(t *testing.T) {
	s := newSubject(t)
	s.write(PageSize)
	s.sync()
	s.must(nil, os.Chtimes(s.file.Name(), time.Time{}, time.Unix(1, 0)))
	got := []bool{s.sync().Commit, s.call(unix.SYS_FSYNC, s.fd).Commit, s.call(unix.SYS_FSYNC, s.fd).Commit}
	if !slices.Equal(got, []bool{false, true, false}) {
		t.Error(got)
	}
}

// One log pays for each commit, and many logs share them. On an idle disk a commit adds no latency.
func TestCommitsAreShared(t *testing.T) {
	const end = 10 * second
	growing := Write{Bytes: PageSize, IOs: 1, Commit: true}
	if took := submit(queueOf(1, &record.DiskLimits{IOPS: 300}), 0, growing); !near(took, ms, record.SyncJitter) {
		t.Errorf("a sync alone took %d ns", took)
	}
	for writers, perSecond := range map[int][2]int64{1: {99, 101}, 64: {240, 300}} {
		q, free, syncs := queueOf(1, &record.DiskLimits{IOPS: 300}), make([]int64, writers), int64(0)
		for at := int64(0); at <= end; at = slices.Min(free) {
			i := slices.Index(free, at)
			free[i], _ = q.Submit(uint64(i), at, growing, func(id uint64, due int64) { free[id] = due })
			syncs++
		}
		if syncs/10 < perSecond[0] || syncs/10 > perSecond[1] {
			t.Errorf("%d writers made %d syncs per second, want %v", writers, syncs/10, perSecond)
		}
	}
}
