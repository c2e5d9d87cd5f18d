package disk

import (
	"bytes"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"os/exec"
	"runtime"
	"testing"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// subject is a file on a tmpfs, whose calls are shown to a Counter.
type subject struct {
	*testing.T
	counter *Counter
	file    *os.File
	fd      int
}

func newSubject(t *testing.T) *subject {
	f, err := os.CreateTemp("/dev/shm", "raftrig-test")
	if err != nil || os.Getpagesize() != PageSize {
		t.Skipf("no tmpfs with pages of 4 KiB: %v", err)
	}
	t.Cleanup(func() { f.Close(); os.Remove(f.Name()) })
	return &subject{t, NewCounter(time.Now()), f, int(f.Fd())}
}

func (s *subject) must(_ any, err error) {
	if s.Helper(); err != nil {
		s.Fatal(err)
	}
}

func (s *subject) call(number int, args ...int) Write {
	call := Call{Thread: os.Getpid(), Number: number}
	for i, a := range args {
		call.Args[i] = uint64(a)
	}
	w, _ := s.counter.Count(call)
	return w
}

func (s *subject) write(n int) { s.must(s.file.Write(make([]byte, n))) }

func (s *subject) writeAt(offset, n int) {
	s.call(unix.SYS_PWRITE64, s.fd, 0, n, offset)
	s.must(s.file.WriteAt(make([]byte, n), int64(offset)))
}

func (s *subject) sync() Write { return s.call(unix.SYS_FDATASYNC, s.fd) }

func (s *subject) expect(got Write, pages, ios int64, guessed bool) {
	if s.Helper(); got != (Write{pages * PageSize, ios, guessed, got.Commit, got.Again}) {
		s.Errorf("%+v, want %d pages in %d operations, guessed %v", got, pages, ios, guessed)
	}
}

// Appends cost the same however their space was prepared.
func TestAppends(t *testing.T) {
	for name, prepare := range map[string]func(*subject){
		"growing":   func(*subject) {},
		"fallocate": func(s *subject) { s.must(nil, unix.Fallocate(s.fd, 0, 0, 2<<20)); s.expect(s.sync(), 0, 0, false) },
		"sparse":    func(s *subject) { s.must(nil, s.file.Truncate(2<<20)) },
		"zeroed":    func(s *subject) { s.writeAt(0, 2<<20); s.expect(s.sync(), 512, 8, false) },
	} {
		t.Run(name, func(t *testing.T) {
			s := newSubject(t)
			prepare(s)
			for _, step := range [][3]int64{{64, 1, 1}, {64, 1, 1}, {0, 0, 0}, {PageSize, 2, 1}, {1 << 20, 257, 5}} {
				s.write(int(step[0]))
				s.expect(s.sync(), step[1], step[2], false)
			}
		})
	}
}

// The writes first leave holes, then fill them, and then overwrite.
func TestRandomWrites(t *testing.T) {
	s, random := newSubject(t), rand.New(rand.NewPCG(1, 2))
	for range 200 {
		dirty, runs := map[int]bool{}, int64(0)
		for range 1 + random.IntN(10) {
			offset, n := random.IntN(60*PageSize), 1+random.IntN(3*PageSize)
			s.writeAt(offset, n)
			for page := offset / PageSize; page*PageSize < offset+n; page++ {
				dirty[page] = true
			}
		}
		for page := range dirty {
			if !dirty[page-1] {
				runs++
			}
		}
		s.expect(s.sync(), int64(len(dirty)), runs, false)
	}
}

var vectors = [2][2]uint64{{0, PageSize}, {0, 10}}

func TestVectoredWrite(t *testing.T) {
	s := newSubject(t)
	s.call(unix.SYS_PWRITEV, s.fd, int(uintptr(unsafe.Pointer(&vectors))), len(vectors), PageSize-1)
	s.expect(s.sync(), 3, 1, false)
}

func TestGuessesAreMarked(t *testing.T) {
	s := newSubject(t)
	s.write(10 * PageSize)
	s.sync()
	s.must(s.file.Seek(0, 0)) // a recycled log
	s.write(2 * PageSize)
	s.expect(s.sync(), 2, 1, true)
	s.write(PageSize)
	s.expect(s.sync(), 1, 1, false)
	s.must(nil, os.Chtimes(s.file.Name(), time.Time{}, time.Unix(1, 0))) // all that an unseen write leaves
	s.expect(s.sync(), 1, 1, true)
	s.expect(s.call(unix.SYS_FSYNC, -1), 0, 0, true)
	s.expect(s.call(unix.SYS_SYNCFS, s.fd), 0, 0, true)
}

// raft-engine seeks to the end of a recycled file to learn its size, and writes with pwrite.
func TestSeekingIsNotWriting(t *testing.T) {
	s := newSubject(t)
	for _, pages := range []int{100, 90, 80, 110, 70} {
		s.must(s.file.Seek(0, io.SeekEnd))
		s.writeAt(0, PageSize)
		s.expect(s.sync(), 1, 1, false)
		s.writeAt(0, pages*PageSize)
		s.sync()
		s.must(nil, s.file.Truncate(int64(pages*PageSize)))
		if w := s.sync(); w.Bytes > PageSize {
			t.Errorf("the truncation to %d pages cost %+v", pages, w)
		}
	}
}

// Without its positional writes, that seek must not be charged as a sync of the whole file.
func TestBlindCounterTrustsOnlyAnAdvancingPosition(t *testing.T) {
	s := newSubject(t)
	s.counter.Blind = true
	s.must(s.file.WriteAt(make([]byte, 100*PageSize), 0))
	s.expect(s.sync(), 100, 2, false)
	s.must(s.file.Seek(0, io.SeekEnd))
	s.expect(s.sync(), 0, 0, false)
	s.must(s.file.Seek(10*PageSize, io.SeekStart))
	s.expect(s.sync(), 1, 1, true)
	s.write(5 * PageSize)
	s.expect(s.sync(), 5, 1, false)
}

func TestOldDataIsNotWrittenAgain(t *testing.T) {
	s := newSubject(t)
	if st, _ := s.counter.stat(os.Getpid(), s.fd); st.Btime.Sec == 0 {
		t.Skip("this kernel's tmpfs has no creation times")
	}
	s.write(1 << 20)
	s.counter = NewCounter(time.Now().Add(time.Minute))
	s.expect(s.sync(), 0, 0, false)
	s.write(64)
	s.expect(s.sync(), 1, 1, false)
}

func TestMappedWrites(t *testing.T) {
	s := newSubject(t)
	s.must(nil, s.file.Truncate(8<<20))
	memory, err := unix.Mmap(s.fd, 0, 8<<20, unix.PROT_WRITE, unix.MAP_SHARED)
	s.must(nil, err)
	defer unix.Munmap(memory)
	msync := func(from, n int) Write { return s.call(unix.SYS_MSYNC, int(uintptr(unsafe.Pointer(&memory[from]))), n) }
	copy(memory, bytes.Repeat([]byte{1}, 5*PageSize))
	s.expect(msync(0, 1<<20), 5, 1, false)
	memory[0], memory[2*PageSize], memory[4*PageSize] = 2, 2, 2
	s.expect(msync(PageSize, 1<<20), 2, 2, false)
	memory[5*PageSize] = 1
	s.expect(msync(0, len(memory)), 2, 1, true)
}

func TestExtentsAreBounded(t *testing.T) {
	var e extents
	for i := range int64(3 * maxExtents) {
		e.add(2*i*PageSize, 2*i*PageSize+1)
	}
	if kept, w := len(e.list), e.take(); kept > maxExtents || w.IOs != 3*maxExtents {
		t.Errorf("%d extents for %+v", kept, w)
	}
}

func TestCountingDoesNotAllocate(t *testing.T) {
	s := newSubject(t)
	s.write(64)
	if n := testing.AllocsPerRun(20, func() { s.call(unix.SYS_PWRITE64, s.fd, 0, 64, 0); s.sync() }); n > 0 {
		t.Errorf("%v allocations", n)
	}
}

// More threads than there are open folders are all counted, with a bounded number of descriptors.
func TestManyThreads(t *testing.T) {
	s := newSubject(t)
	descriptors := func() int {
		entries, err := os.ReadDir("/proc/self/fd")
		s.must(nil, err)
		return len(entries)
	}
	before := descriptors()
	for range 2 * maxFolders {
		counted := make(chan Write)
		s.write(PageSize)
		go func() {
			runtime.LockOSThread() // the thread ends with this goroutine
			w, _ := s.counter.Count(Call{Thread: unix.Gettid(), Number: unix.SYS_FDATASYNC, Args: [6]uint64{uint64(s.fd)}})
			counted <- w
		}()
		s.expect(<-counted, 1, 1, false)
	}
	if open := descriptors() - before; open > maxFolders {
		t.Errorf("%d folders are open", open)
	}
}

// A thread may get the number of one that has ended, whose folder is still open.
func TestReusedThreadNumber(t *testing.T) {
	s := newSubject(t)
	ended := exec.Command("sleep", "60")
	s.must(nil, ended.Start())
	stale, err := unix.Open(fmt.Sprintf("/proc/%d/fd", ended.Process.Pid), unix.O_PATH|unix.O_CLOEXEC, 0)
	_ = ended.Process.Kill()
	_ = ended.Wait()
	s.must(nil, err)
	s.counter.folders[folder{os.Getpid(), "/fd"}] = stale
	s.write(PageSize)
	s.expect(s.sync(), 1, 1, false)
}
