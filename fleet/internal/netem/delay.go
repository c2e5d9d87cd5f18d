package netem

import (
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"runtime"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"raftrig/fleet/internal/inventory"
	"raftrig/fleet/internal/proc"
)

const (
	// delaySlots is how many frames the router holds; above that the devices'
	// own queues fill.
	delaySlots = 8192
	// maxEthernetBytes is the largest Ethernet frame at an MTU of 9001, with a VLAN tag.
	maxEthernetBytes = 9019
	// delayBatch bounds how many frames are read from one port before the
	// others have their turn.
	delayBatch = 64
	// maxEarly bounds how long before its instant a frame is waited for without
	// sleep.
	maxEarly = 100 * time.Microsecond
)

// DelayRouter carries Ethernet frames between the zones of a Netns, each after
// oneWay, for kernels that have no netem. It serves until it is killed. It
// prints a line with "ready" when it carries frames.
//
// A frame's instant is counted from when it was read, and it is never written
// before: a round trip takes the delay and what the host itself needs for it.
// How late this host wakes up a sleeper is measured first, and so much earlier
// the router wakes up and polls.
func DelayRouter(netns string, oneWay time.Duration, stdout io.Writer) error {
	if oneWay <= 0 || oneWay > maxRTT {
		return fmt.Errorf("delay router: %v: expected up to %v", oneWay, maxRTT)
	}
	runtime.LockOSThread()
	if err := proc.EnterNetns(netns); err != nil {
		return err
	}
	d := &Delayer{OneWay: oneWay}
	for z := 1; z <= netZones; z++ {
		fd, err := OpenTap(uplink(z))
		if err != nil {
			return fmt.Errorf("delay router: %s: %w", uplink(z), err)
		}
		d.Ports = append(d.Ports, fd)
	}
	realTime := TuneRouter()
	d.Calibrate()
	fmt.Fprintf(stdout, "ready: %v each way, wakes up %v early, real-time priority %v\n", oneWay, d.early, realTime)
	return d.Serve()
}

// OpenTap opens a TAP device of this thread's namespace.
func OpenTap(name string) (int, error) {
	fd, err := unix.Open("/dev/net/tun", unix.O_RDWR|unix.O_NONBLOCK|unix.O_CLOEXEC, 0)
	if err != nil {
		return -1, fmt.Errorf("/dev/net/tun: %w", err)
	}
	req, err := unix.NewIfreq(name)
	if err == nil {
		req.SetUint16(unix.IFF_TAP | unix.IFF_NO_PI)
		err = unix.IoctlIfreq(fd, unix.TUNSETIFF, req)
	}
	if err != nil {
		unix.Close(fd)
		return -1, err
	}
	return fd, nil
}

// TuneRouter gives this thread exact timers, and real-time priority where it
// may have it.
func TuneRouter() (realTime bool) {
	_ = unix.Prctl(unix.PR_SET_TIMERSLACK, 1, 0, 0, 0)
	if runtime.NumCPU() < 2 {
		return false // it would keep the only core to itself while it polls
	}
	return unix.SchedSetAttr(0, &unix.SchedAttr{Size: unix.SizeofSchedAttr, Policy: unix.SCHED_FIFO, Priority: 1}, 0) == nil
}

// held is a frame on its way.
type held struct {
	due  time.Time
	to   uint8 // bit i: port i
	size int
	data []byte // made when it is first needed
}

// Delayer is the router proper: ports are file descriptors that give and take
// whole frames. No frame overtakes another, so one queue is in the order of the
// instants.
type Delayer struct {
	Ports  []int
	OneWay time.Duration
	Jitter time.Duration // how far oneWay strays, up and down
	early  time.Duration
	Back   bool // frames go back to where they came from

	queue       [delaySlots]held
	first, used int
	last        time.Time // the newest instant in it
}

// Calibrate measures how late a sleep ends, of which nine in ten are allowed
// for.
func (d *Delayer) Calibrate() {
	const sleeps, each = 100, 200 * time.Microsecond
	late := make([]time.Duration, sleeps)
	for i := range late {
		begun := time.Now()
		sleep := unix.NsecToTimespec(int64(each))
		_, _ = unix.Ppoll(nil, &sleep, nil)
		late[i] = max(0, time.Since(begun)-each)
	}
	slices.Sort(late)
	d.early = min(late[sleeps*9/10], maxEarly)
}

// route gives the ports that a frame from port from goes to: the one of its
// destination, all others for a group address, none when it is not known or on
// the side that it came from.
func (d *Delayer) route(frame []byte, from int) (to uint8) {
	const header = 14
	if len(frame) < header {
		return 0
	}
	if d.Back {
		return 1 << from
	}
	if frame[0]&1 != 0 {
		return (1<<len(d.Ports) - 1) &^ (1 << from)
	}
	host := int(frame[5]) - firstHost
	if [6]byte(frame[:6]) != macOf(frame[5]) || host < 0 || host > inventory.MaxNodes {
		return 0
	}
	return 1 << (zoneOf(host) - 1) &^ (1 << from)
}

// Serve carries frames until a port is gone.
func (d *Delayer) Serve() error {
	ports := make([]unix.PollFd, len(d.Ports))
	for i, fd := range d.Ports {
		ports[i] = unix.PollFd{Fd: int32(fd), Events: unix.POLLIN}
	}
	for {
		d.SendDue(time.Now())
		polled := ports
		if d.used == delaySlots {
			polled = nil // what comes waits in the ports
		}
		var timeout *unix.Timespec
		if d.used > 0 {
			t := unix.NsecToTimespec(max(0, int64(time.Until(d.queue[d.first].due)-d.early)))
			timeout = &t
		}
		if _, err := unix.Ppoll(polled, timeout, nil); err != nil && err != unix.EINTR {
			return fmt.Errorf("ppoll: %w", err)
		}
		for i, p := range polled {
			if p.Revents == 0 {
				continue
			}
			if err := d.read(i, d.Ports[i]); err != nil {
				return err
			}
		}
	}
}

// read takes frames from a port into the queue.
func (d *Delayer) read(port, fd int) error {
	for range delayBatch {
		if d.used == delaySlots {
			return nil
		}
		h := &d.queue[(d.first+d.used)%delaySlots]
		if h.data == nil {
			h.data = make([]byte, maxEthernetBytes)
		}
		n, err := unix.Read(fd, h.data)
		if errors.Is(err, unix.EAGAIN) || errors.Is(err, unix.EINTR) {
			return nil
		}
		if err != nil {
			return fmt.Errorf("port %d: %w", port+1, os.NewSyscallError("read", err))
		}
		if n == 0 {
			return fmt.Errorf("port %d is closed", port+1)
		}
		if h.to = d.route(h.data[:n], port); h.to == 0 {
			continue
		}
		h.size, h.due = n, time.Now().Add(d.OneWay)
		if d.Jitter > 0 {
			h.due = h.due.Add(rand.N(2*d.Jitter+1) - d.Jitter)
			if last := d.last; h.due.Before(last) {
				h.due = last
			}
		}
		d.last = h.due
		d.used++
	}
	return nil
}

// SendDue writes the frames whose instant has come. One that a port does not
// take is lost, as on a wire.
func (d *Delayer) SendDue(now time.Time) {
	for d.used > 0 && !d.queue[d.first].due.After(now) {
		h := &d.queue[d.first]
		for i, fd := range d.Ports {
			if h.to&(1<<i) != 0 {
				_, _ = unix.Write(fd, h.data[:h.size])
			}
		}
		d.first = (d.first + 1) % delaySlots
		d.used--
	}
}
