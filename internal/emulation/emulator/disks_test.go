package emulator_test

import (
	"encoding/json"
	"errors"
	"math"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"raftrig/internal/emulation/emulator"
	"raftrig/internal/emulation/emulatortest"
	"raftrig/internal/results/signals"
	"raftrig/internal/system/capability"
	"raftrig/internal/testkit/noise"
	"raftrig/internal/testkit/short"
	"raftrig/record"
)

// start returns the emulator's folder, which is on a tmpfs as the nodes' are.
func start(t testing.TB, option string) string {
	dir, err := os.MkdirTemp("/dev/shm", "raftrig-test")
	if err != nil {
		t.Skip(err)
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	emulatortest.Start(t, dir, option)
	return dir
}

// observeUntil reads the signals of node 2, which must be the only one, until they satisfy done.
func observeUntil(t *testing.T, dir string, done func(map[string]float64) bool) {
	t.Helper()
	for deadline := time.Now().Add(time.Minute); ; time.Sleep(time.Millisecond) {
		samples, missing := emulator.Monitor{Dir: dir}.Observe(t.Context())
		values := map[string]float64{}
		for _, s := range samples {
			if values[s.Name] = s.Value; s.Node != 2 {
				t.Fatalf("a node without a disk: %+v", s)
			}
		}
		if done(values) {
			return
		} else if missing != nil || time.Now().After(deadline) {
			t.Fatal(values, missing)
		}
	}
}

func TestDiskChargesAppendsAndOverwrites(t *testing.T) {
	dir := start(t, "DISK=10MiB/s")
	f, err := os.Create(dir + "/file")
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	synced := func(_ int, err error) error { return errors.Join(err, unix.Fdatasync(int(f.Fd()))) }
	// Each is a process of the same node, as after a restart.
	if err := errors.Join(
		<-emulatortest.AsNode(dir, 2, func() error { return synced(f.Write(make([]byte, 768<<10))) }),
		<-emulatortest.AsNode(dir, 2, func() error { return synced(f.WriteAt(make([]byte, 256<<10), 0)) }),
	); err != nil {
		t.Fatal(err)
	}
	observeUntil(t, dir, func(v map[string]float64) bool {
		return v[signals.Syncs] == 2 && v[signals.DiskBytes] == 1<<20 && v[signals.SyncTime] > 0.099 && v[signals.SyncLongest] == 0 &&
			v[signals.SyncShortest] > 0.024 && v[signals.SyncShortest] <= v[signals.SyncTime]/2
	})
	r, err := emulator.Read(dir)
	if s := r.Since(emulator.Reading{}, 3).Syncs[1]; err != nil || s.Bytes != 1<<20 || s.IOs != 4+record.JournalIOs || s.Uncounted != 0 || s.Use == 0 {
		t.Errorf("%+v, %v", s, err)
	}
}

// Without DISK, a busy log's syncs are sampled. The bytes that those miss are charged later, and a
// snapshot is charged at once. At 125 MiB/s, 16 MiB take 128 ms.
func TestLargeSyncsTakeLongerWithoutDisk(t *testing.T) {
	for name, sizes := range map[string][]int{"snapshot": {16 << 20}, "log": append(slices.Repeat([]int{64}, 12), 24<<20, 64, 64, 64)} {
		dir := start(t, "SYNC_LATENCY=2ms")
		if err := <-emulatortest.AsNode(dir, 2, func() error {
			f, err := os.Create(dir + "/file")
			for i := 0; i < len(sizes) && err == nil; i++ {
				if _, err = f.Write(make([]byte, sizes[i])); i > 12 {
					time.Sleep(60 * time.Millisecond) // the next sample is then due, and the last one complete
				}
				err = errors.Join(err, f.Sync())
			}
			return errors.Join(err, f.Close())
		}); err != nil {
			t.Fatal(err)
		}
		var held float64
		observeUntil(t, dir, func(v map[string]float64) bool {
			held = v[signals.SyncTime]
			return v[signals.Syncs] == float64(len(sizes))
		})
		if held < 0.127 {
			t.Errorf("%s: the syncs were held for %v s", name, held)
		}
	}
}

// A log's sync does not wait for a snapshot that takes a minute.
func TestSmallSyncOvertakesALargeOne(t *testing.T) {
	dir := start(t, "DISK=512KiB/s")
	dd := func(name, size string) *exec.Cmd {
		return exec.CommandContext(t.Context(), "dd", "if=/dev/zero", "of="+dir+"/"+name, "bs="+size, "count=1", "conv=fsync")
	}
	snapshot := dd("snapshot", "30M")
	if err := <-emulatortest.AsNode(dir, 2, snapshot.Start); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = snapshot.Wait() })
	observeUntil(t, dir, func(v map[string]float64) bool { return v[signals.SyncLongest] > 0 })
	if err := <-emulatortest.AsNode(dir, 2, dd("log", "4k").Run); err != nil {
		t.Fatal(err)
	}
	observeUntil(t, dir, func(v map[string]float64) bool { return v[signals.Syncs] == 1 && v[signals.DiskBytes] == 4096 })
}

// The monitor sees a sync that is stuck far beyond the requested latency, until its process is killed.
func TestMonitorSeesASyncInProgress(t *testing.T) {
	for option, bytes := range map[string]float64{"SYNC_LATENCY=1ms": 64 << 10, "DISK=gp3": 0} {
		dir := start(t, option)
		undo, err := emulator.Slow(dir, 2, time.Hour)
		if err != nil {
			t.Fatal(err)
		}
		defer undo()
		dd := exec.CommandContext(t.Context(), "dd", "if=/dev/zero", "of="+dir+"/file", "bs=64k", "count=1", "conv=fsync")
		if err := <-emulatortest.AsNode(dir, 2, dd.Start); err != nil {
			t.Fatal(err)
		}
		observeUntil(t, dir, func(v map[string]float64) bool {
			return v[signals.SyncLongest] > 0.05 && v[signals.Syncs] == 0 && v[signals.DiskBytes] == bytes
		})
		_ = dd.Process.Kill()
		_ = dd.Wait()
		observeUntil(t, dir, func(v map[string]float64) bool { return v[signals.SyncLongest] == 0 })
	}
}

// The real-time threads must not wait for each other forever when they collect garbage on one core.
func TestDiskOnOneCore(t *testing.T) {
	short.Skip(t, "occupies a core at real-time priority")
	runtime.LockOSThread() // the affinity ends with the test
	var cores unix.CPUSet
	err := unix.SchedGetaffinity(0, &cores)
	for i := 0; cores.Count() > 1; i++ {
		cores.Clear(i)
	}
	if err = errors.Join(err, unix.SchedSetaffinity(0, &cores)); err != nil {
		t.Fatal(err)
	}
	dir := start(t, "DISK=gp3")
	if err := <-emulatortest.AsNode(dir, 1, func() (err error) {
		for i := 0; i < 3000 && err == nil; i++ { // each answer leaves garbage
			_, err = emulator.Read(dir)
		}
		return err
	}); err != nil {
		t.Error(err)
	}
}

// fio, which knows nothing of the model, must find its limits within 10%. It overwrites files that it has
// laid out before, so that the journal has no part.
func TestFio(t *testing.T) {
	short.Skip(t, "runs fio for a minute")
	capability.Require(t, capability.Debian("fio", "fio"))
	for _, c := range []struct {
		disk, job  string
		writesPerS float64
	}{
		// At 500 IOPS, the latency of 2 ms and the host's wake-ups would limit a single writer, not the IOPS.
		{"200iops,20MiB/s", "--bs=4k --rw=write --ioengine=sync --numjobs=1", 200},
		{"500iops,20MiB/s", "--bs=4k --rw=randwrite", 500},
		{"500iops,20MiB/s", "--bs=4k --rw=randwrite --ioengine=pvsync --fdatasync=8", 500},
		{"500iops,20MiB/s", "--bs=1m --rw=write --ioengine=sync --numjobs=1", 20},
		{"500iops,20MiB/s", "--bs=1m --rw=randwrite", 20},
		{"500iops,stall=250ms/1s", "--bs=4k --rw=randwrite", 375},
		{"gp2", "--bs=4k --rw=randwrite", 300},
		{"gp2", "--bs=1m --rw=write", 75}, // 300 operations of 256 KiB
		{"gp3", "--bs=4k --rw=randwrite --numjobs=16", 3000},
		{"gp3", "--bs=1m --rw=write", 125},
		{"nvme", "--bs=1m --rw=write --numjobs=8", 350},
	} {
		t.Run(c.disk+" "+c.job, func(t *testing.T) {
			dir := start(t, "DISK="+c.disk)
			fio := exec.Command("fio", strings.Fields("--output-format=json --name=job --size=4m --time_based --runtime=5 --overwrite=1 --fdatasync=1 --numjobs=4 --group_reporting "+c.job)...)
			fio.Dir, fio.Stderr = dir, os.Stderr
			var result struct {
				Jobs [1]struct{ Write struct{ IOPS float64 } }
			}
			stalled := noise.Watch(t)
			if err := <-emulatortest.AsNode(dir, 1, func() error {
				// Where it is permitted, this keeps other tests from limiting fio.
				_ = unix.SchedSetAttr(0, &unix.SchedAttr{Size: unix.SizeofSchedAttr, Policy: unix.SCHED_FIFO, Priority: 1}, 0)
				out, err := fio.Output()
				return errors.Join(err, json.Unmarshal(out, &result))
			}); err != nil {
				t.Fatal(err)
			}
			got := result.Jobs[0].Write.IOPS
			t.Logf("%.1f of %g writes/s (%+.1f%%)", got, c.writesPerS, 100*(got/c.writesPerS-1))
			if got < 0.9*c.writesPerS && stalled() {
				noise.Errorf(t, "fio did not reach the limit on a busy host")
			} else if math.Abs(got/c.writesPerS-1) > 0.1 {
				t.Fail()
			}
		})
	}
}

// BenchmarkPositionalWrite shows what DISK adds to each pwrite.
func BenchmarkPositionalWrite(b *testing.B) {
	for _, option := range []string{"SYNC_LATENCY=1ms", "DISK=gp3"} {
		b.Run(option, func(b *testing.B) {
			dir, page := start(b, option), make([]byte, 4096)
			if err := <-emulatortest.AsNode(dir, 1, func() error {
				f, err := os.Create(dir + "/file")
				for err == nil && b.Loop() {
					_, err = f.WriteAt(page, 0)
				}
				return errors.Join(err, f.Close())
			}); err != nil {
				b.Fatal(err)
			}
		})
	}
}
