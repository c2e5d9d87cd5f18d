package emulator

import (
	"os"
	"sync"
	"sync/atomic"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

const (
	// maxLead bounds how much earlier than needed the loop asks to be woken.
	maxLead = 100 * time.Microsecond
	// leadStep is how far one wakeup moves the lead, in nanoseconds.
	leadStep = 500
)

// agenda is work that other threads give to the loop.
type agenda interface {
	// next returns when the earliest of that work is due.
	next() instant
}

// alarm puts the loop to sleep. A wakeup costs more than all that the loop does with a sync, so a
// thread that has work for the loop does not wake it. That thread only ensures that the loop will
// be awake when the work is due.
type alarm struct {
	// lead follows the median time that this host takes to wake a sleeper.
	lead atomic.Int64
	// planned is the instant until which the loop sleeps at most, or 0 while it is awake.
	planned atomic.Int64

	// timer is a timerfd, with which other threads shorten the sleep. The loop never takes mu.
	timer int
	mu    sync.Mutex
	// timerDue is the instant for which the timer was last set.
	timerDue atomic.Int64
}

func newAlarm() (*alarm, error) {
	timer, err := unix.TimerfdCreate(unix.CLOCK_MONOTONIC, unix.TFD_CLOEXEC|unix.TFD_NONBLOCK)
	return &alarm{timer: timer}, os.NewSyscallError("timerfd_create", err)
}

func (a *alarm) pollFd() unix.PollFd { return unix.PollFd{Fd: int32(a.timer), Events: unix.POLLIN} }

// plan returns until when the loop may sleep, given when its own work is due.
func (a *alarm) plan(own instant, others agenda) instant {
	for until := own; ; {
		// In this order, either the loop sees new work, or notify sees that the loop would miss it.
		a.planned.Store(until)
		next := others.next()
		if next >= until {
			return until
		}
		until = next
	}
}

// notify follows an addition to the agenda by another thread.
func (a *alarm) notify(others agenda) {
	if others.next() >= a.planned.Load() {
		return
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	// Setting the timer cancels an expiry that the loop has not seen, so it is set for the earliest of all work.
	due := others.next()
	wait := due - a.lead.Load() - now()
	if due == never || wait > 0 && due == a.timerDue.Load() {
		return
	}
	if wait <= 0 {
		due = 0 // a wakeup that was asked for too late says nothing about the lead
	}
	a.timerDue.Store(due)
	_ = unix.TimerfdSettime(a.timer, 0, &unix.ItimerSpec{Value: unix.NsecToTimespec(max(1, wait))}, nil) // 0 would stop it
}

// sleep waits for a descriptor or until an instant. The first descriptor is that of pollFd.
func (a *alarm) sleep(polled []unix.PollFd, until instant) error {
	lead, began := a.lead.Load(), now()
	var timeout *unix.Timespec
	if until != never {
		timeout = new(unix.NsecToTimespec(max(0, until-lead-began)))
	}
	ready, errno := poll(polled, timeout)
	a.planned.Store(0)
	switch {
	case errno == unix.EINTR:
		return nil
	case errno != 0:
		return os.NewSyscallError("ppoll", errno)
	case polled[0].Revents != 0:
		until = a.timerDue.Load()
		var expiries uint64
		_, _, _ = unix.RawSyscall(unix.SYS_READ, uintptr(a.timer), uintptr(unsafe.Pointer(&expiries)), unsafe.Sizeof(expiries))
	case ready > 0:
		return nil
	}
	if until-lead > began { // it has slept until a known instant
		a.adjustLead(now() > until)
	}
	return nil
}

func (a *alarm) adjustLead(wokeLate bool) {
	if lead := a.lead.Load(); wokeLate {
		a.lead.Store(min(lead+leadStep, int64(maxLead)))
	} else {
		a.lead.Store(max(lead-leadStep, 0))
	}
}

// poll is a raw call, which keeps the Go runtime's monitor thread from waking up as often as the
// caller does. The runtime interrupts it to preempt. A timeout of nil is none.
func poll(polled []unix.PollFd, timeout *unix.Timespec) (ready int, errno unix.Errno) {
	n, _, errno := unix.RawSyscall6(unix.SYS_PPOLL, uintptr(unsafe.Pointer(&polled[0])), uintptr(len(polled)), uintptr(unsafe.Pointer(timeout)), 0, 0, 0)
	return int(n), errno
}
