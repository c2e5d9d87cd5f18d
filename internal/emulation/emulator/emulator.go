package emulator

import (
	"fmt"
	"io"
	"os"
	"runtime"
	"runtime/debug"
	"strconv"
	"time"

	"golang.org/x/sys/unix"

	"raftrig/internal/system/lanethread"
	"raftrig/record"
)

// Config describes what to emulate.
type Config struct {
	Conditions record.Conditions
	// Sites are numbered from 1. They have no hosts if only syncs are delayed.
	Sites []Site
	// Dir receives the socket that Attach and Read connect to; empty for none.
	Dir string
}

// Site is a group of hosts without delay between them.
type Site []Host

// Host is a network namespace behind a pair of veth devices.
type Host struct {
	// Port is the device at which the host's frames arrive.
	Port string
	// Address is the host's Ethernet address.
	Address [6]byte
}

// instant is a time in nanoseconds on the monotonic clock.
type instant = int64

// never is later than every instant.
const never instant = 1 << 62

var epoch = time.Now()

func now() instant { return int64(time.Since(epoch)) }

type emulator struct {
	network *network
	disks   *disks
	alarm   *alarm
	audit   *audit
	thread  lanethread.Thread
	polled  []unix.PollFd
}

// Serve emulates until the process is killed. The calling thread must be locked and in the namespace
// of the ports. It prints a line that starts with "ready" when frames pass.
func Serve(c Config, stdout io.Writer) error {
	configureRuntime(c.Conditions)
	lanethread.AllowMoves()
	realTime := raisePriority()
	e, err := newEmulator(c)
	if err != nil {
		return err
	}
	e.audit.realTime.Store(realTime)
	fmt.Fprintf(stdout, "ready: %v, real-time priority %v\n", c.Conditions, realTime)
	e.thread = lanethread.Current()
	for err == nil {
		err = e.step()
	}
	return err
}

func newEmulator(c Config) (e *emulator, err error) {
	e = &emulator{audit: new(audit)}
	if e.alarm, err = newAlarm(); err != nil {
		return nil, err
	}
	if e.network, err = newNetwork(c, e.audit); err != nil {
		return nil, err
	}
	reserveDescriptors(e.alarm.timer)
	e.disks = newDisks(c.Conditions, e.audit, e.alarm)
	if c.Dir != "" {
		err = e.listen(c.Dir)
	}
	return e, err
}

// step is one turn of the loop. It passes on what is due, and sleeps until there is more to do.
func (e *emulator) step() error {
	lead := e.alarm.lead.Load()
	// What the loop has woken for comes first. TCP often acknowledges during a delivery, so arrivals follow it.
	e.network.send(lead)
	e.disks.takeEvents()
	e.disks.release(lead)
	if e.network.receive(); e.network.next() <= now()+lead { // as inside a zone
		e.network.send(lead)
	}
	next := e.alarm.plan(e.network.next(), e.disks)

	e.polled = e.disks.pollFds(append(e.polled[:0], e.alarm.pollFd()))
	firstPort, at := len(e.polled), now()
	// Arrivals are stamped by the kernel, so they need not wake the emulator if it will
	// wake in time for them anyway.
	if next-at > e.network.patience {
		e.polled = e.network.pollFds(e.polled)
	}
	// A yield would run a new measurement of a sync on this thread, where it may block.
	if e.disks.unstarted.Load() == 0 {
		if next-lead-at > lanethread.YieldTime {
			e.thread.Idle(at)
		}
		e.thread.Tick(at)
	}
	if err := e.alarm.sleep(e.polled, next); err != nil {
		return err
	}
	e.disks.receive(e.polled[1:firstPort])
	e.network.clearErrors(e.polled[firstPort:])
	return nil
}

// reserveDescriptors grows the process's table of descriptors by duplicating one, so that it has room for
// the counters' open folders. Each later growth would stall a sync for a grace period of RCU.
func reserveDescriptors(fd int) {
	const highest = 1023
	if duplicate, err := unix.FcntlInt(uintptr(fd), unix.F_DUPFD_CLOEXEC, highest); err == nil {
		unix.Close(duplicate)
	}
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
