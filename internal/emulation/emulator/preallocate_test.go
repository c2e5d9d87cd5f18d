package emulator

import (
	"errors"
	"fmt"
	"runtime"
	"testing"

	"golang.org/x/sys/unix"
)

// Reserving space allocates nothing, and the modes that change a file still do.
func TestReservationsAreSkipped(t *testing.T) {
	fd, err := unix.MemfdCreate("log", unix.MFD_CLOEXEC)
	if err != nil {
		t.Skipf("no file in memory: %v", err)
	}
	defer unix.Close(fd)
	var sizes []string
	ended := make(chan error)
	go func() {
		runtime.LockOSThread() // the thread ends with the goroutine, and its filter with it
		listener, err := trapSyncs()
		if err != nil {
			ended <- errors.ErrUnsupported
			return
		}
		defer unix.Close(listener)
		for _, mode := range []uint32{unix.FALLOC_FL_KEEP_SIZE, 0, unix.FALLOC_FL_KEEP_SIZE | unix.FALLOC_FL_PUNCH_HOLE} {
			var st unix.Stat_t
			err = errors.Join(err, unix.Fallocate(fd, mode, 0, 4<<20), unix.Fstat(fd, &st))
			sizes = append(sizes, fmt.Sprint(st.Size>>20, st.Blocks > 0))
		}
		ended <- err
	}()
	if err := <-ended; errors.Is(err, errors.ErrUnsupported) {
		t.Skip("seccomp notifications are not available")
	} else if got, want := fmt.Sprint(sizes), "[0 false 4 true 4 false]"; err != nil || got != want {
		t.Errorf("MiB and whether pages are allocated: %s, %v; want %s", got, err, want)
	}
}
