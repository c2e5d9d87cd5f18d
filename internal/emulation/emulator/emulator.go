package emulator

import (
	"fmt"
	"io"
	"os"
	"runtime"
	"runtime/debug"
	"strconv"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"raftrig/record"
)

// Config describes what to emulate.
type Config struct {
	Conditions record.Conditions
	// Sites are numbered from 1. There are none if only syncs are delayed.
	Sites []Site
	// Dir receives the socket that Attach and Read connect to; empty for none.
	Dir string
}

// Site is a group of hosts without delay between them.
type Site struct {
	// Port is the network device at which the site's frames arrive.
	Port string
	// Hosts are the Ethernet addresses behind it.
	Hosts [][6]byte
}

// instant is a time in nanoseconds on the monotonic clock.
type instant = int64

// never is later than every instant.
const never instant = 1 << 62

var epoch = time.Now()

func now() instant { return int64(time.Since(epoch)) }

// maxLead bounds how much earlier than needed the emulator asks to be woken.
const maxLead = 100 * time.Microsecond

type emulator struct {
	network *network
	disks   *disks
	audit   *audit
	// lead follows the median time that this host takes to wake a sleeper.
	lead int64
}

// Serve emulates until a port is gone. The calling thread must be locked and in the namespace
// of the ports. It prints a line that starts with "ready" when frames pass.
func Serve(c Config, stdout io.Writer) error {
	configureRuntime(c.Conditions)
	realTime := raisePriority()
	e, err := newEmulator(c)
	if err != nil {
		return err
	}
	e.audit.realTime.Store(realTime)
	fmt.Fprintf(stdout, "ready: %v, real-time priority %v\n", c.Conditions, realTime)
	return e.loop()
}

func newEmulator(c Config) (e *emulator, err error) {
	e = &emulator{audit: new(audit)}
	if e.network, err = newNetwork(c, e.audit); err == nil {
		e.disks, err = newDisks(c.Conditions, e.audit)
	}
	if err == nil && c.Dir != "" {
		err = e.listen(c.Dir)
	}
	return e, err
}

func (e *emulator) loop() error {
	var polled []unix.PollFd
	for {
		e.network.receive()
		next := min(e.network.send(e.lead), e.disks.release(e.lead))
		polled = e.disks.pollFds(polled[:0])
		forDisks := len(polled)
		// Arrivals are stamped by the kernel, so they need not wake the emulator if it will
		// wake in time for them anyway.
		if next-now() > e.network.patience {
			polled = e.network.pollFds(polled)
		}
		if err := e.sleep(polled, next); err != nil {
			return err
		}
		e.disks.receive(polled[:forDisks])
		for _, p := range polled[forDisks:] {
			if p.Revents&unix.POLLERR != 0 {
				return errPortGone
			}
		}
	}
}

// sleep waits for a descriptor or until an instant.
func (e *emulator) sleep(polled []unix.PollFd, until instant) error {
	var timeout *unix.Timespec
	wake := until - e.lead
	wait := max(0, wake-now())
	if until != never {
		t := unix.NsecToTimespec(wait)
		timeout = &t
	}
	// A raw call keeps the Go runtime's monitor thread asleep, which would otherwise wake up
	// as often as the emulator does.
	n, _, errno := unix.RawSyscall6(unix.SYS_PPOLL, uintptr(unsafe.Pointer(&polled[0])), uintptr(len(polled)), uintptr(unsafe.Pointer(timeout)), 0, 0, 0)
	switch {
	case errno == unix.EINTR:
	case errno != 0:
		return os.NewSyscallError("ppoll", errno)
	case n > 0 || wait == 0:
	case now()-wake > e.lead:
		e.lead = min(e.lead+500, int64(maxLead))
	default:
		e.lead = max(e.lead-500, 0)
	}
	return nil
}

// configureRuntime provides the processors that raw calls hold, and makes garbage collections rare.
func configureRuntime(c record.Conditions) {
	processors := 2 // the loop keeps one for itself
	if c.Disk != nil {
		processors += maxNodes // and so does each node's counter
	}
	runtime.GOMAXPROCS(processors)
	debug.SetGCPercent(1000)
	debug.SetMemoryLimit(2 * maxFrames * maxFrame)
	runtime.GC() // so that none is in progress while the threads' priorities differ
}

// raisePriority lets all threads of this process preempt the cluster's: with real-time
// priority where that is permitted, and otherwise with a short time slice.
func raisePriority() (realTime bool) {
	_ = unix.Prctl(unix.PR_SET_TIMERSLACK, 1, 0, 0, 0)
	threads, _ := os.ReadDir("/proc/self/task")
	for _, thread := range threads {
		tid, _ := strconv.Atoi(thread.Name())
		// The client's lanes have priority 1. The runtime's sweeper spins until other threads have
		// finished, which on one core under SCHED_FIFO they never would.
		realTime = unix.SchedSetAttr(tid, &unix.SchedAttr{Size: unix.SizeofSchedAttr, Policy: unix.SCHED_RR, Priority: 2}, 0) == nil
		if attr, err := unix.SchedGetAttr(tid, 0); !realTime && err == nil {
			attr.Runtime = uint64(100 * time.Microsecond)
			_ = unix.SchedSetAttr(tid, attr, 0) // kernels before 6.12 ignore it
		}
	}
	return realTime
}
