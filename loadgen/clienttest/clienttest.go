// Package clienttest is what the tests and benchmarks of the products' clients
// share: a clock, a lane in closed mode without the rig around it, the least
// that such a lane could cost, and processes of their own for servers, so that
// a client's CPU and allocations stand alone.
package clienttest

import (
	"bufio"
	"cmp"
	"fmt"
	"io"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"raftrig/loadgen"
	"raftrig/loadgen/sock"
	"raftrig/record"
)

// Clock is the machine's clock, which a test can move forward.
type Clock struct {
	start     time.Time
	leapt     atomic.Int64
	stoppedAt atomic.Int64 // 0 while it runs
}

// NewClock starts at 0.
func NewClock() *Clock { return &Clock{start: time.Now()} }

// Now implements loadgen.Clock.
func (c *Clock) Now() int64 {
	if at := c.stoppedAt.Load(); at != 0 {
		return at
	}
	return time.Since(c.start).Nanoseconds() + c.leapt.Load()
}

// Leap moves the clock forward by ns nanoseconds.
func (c *Clock) Leap(ns int64) { c.leapt.Add(ns) }

// Child starts this test binary anew with a KEY=VALUE more in its environment, at which it
// calls Serve, and ends it with the test. It gives the server's address.
func Child(tb testing.TB, env string) netip.AddrPort {
	tb.Helper()
	cmd := exec.Command(os.Args[0])
	cmd.Env = append(os.Environ(), env)
	cmd.Stderr = os.Stderr
	in, err := cmd.StdinPipe()
	out, outErr := cmd.StdoutPipe()
	if err = cmp.Or(err, outErr); err == nil {
		err = cmd.Start()
	}
	if err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(func() { in.Close(); cmd.Process.Kill(); cmd.Wait() })
	line, err := bufio.NewReader(out).ReadString('\n')
	if err != nil {
		tb.Fatal(err)
	}
	return netip.MustParseAddrPort(strings.TrimSpace(line))
}

// Serve is the child's part: it prints the address of a listener, and ends with its
// standard input.
func Serve(serve func(net.Listener) error) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	go serve(l)
	fmt.Println(l.Addr())
	io.Copy(io.Discard, os.Stdin)
	os.Exit(0)
}

// CPU is the user and system time so far: of this thread
// (unix.RUSAGE_THREAD) or this process (unix.RUSAGE_SELF).
func CPU(who int) time.Duration {
	var u unix.Rusage
	if err := unix.Getrusage(who, &u); err != nil {
		panic(err)
	}
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}

// ClosedLoop is a lane in closed mode, parked between replies.
type ClosedLoop struct {
	Client loadgen.Client
	// Ends counts the requests that have ended, by Outcome.
	Ends [3]uint64
	// Ended is told each request's time from its send to its reply, in
	// nanoseconds; it may be nil.
	Ended func(ns int64)

	clock *Clock
	free  []uint32
	sent  []int64 // when, by id
	n     uint64  // of all requests so far
}

// Bad counts the requests that did not end OK.
func (l *ClosedLoop) Bad() uint64 { return l.Ends[loadgen.Failed] + l.Ends[loadgen.Unknown] }

// StopClock keeps a busy host from looking like a stalled leader, for tests that count the
// allocations of requests. The client would ask who leads, and that answer may allocate.
func (l *ClosedLoop) StopClock() { l.clock.stoppedAt.Store(l.clock.Now()) }

// Keys is how many different ones the operations of tests have.
const Keys = 10_000

// Op is what the request after n others does.
func Op(n uint64) loadgen.Operation { return loadgen.Operation{Key: n % Keys, Number: n + 1} }

// NewClosedLoop dials a client for so many outstanding requests of size bytes,
// and waits until it is ready.
func NewClosedLoop(tb testing.TB, outstanding, size int, dial func(loadgen.Wiring) (loadgen.Client, error)) *ClosedLoop {
	tb.Helper()
	l := &ClosedLoop{clock: NewClock(), sent: make([]int64, outstanding)}
	for id := range outstanding {
		l.free = append(l.free, uint32(id))
	}
	var err error
	l.Client, err = dial(loadgen.Wiring{
		Slots: outstanding, Size: size, Keys: Keys, Clock: l.clock,
		Event: func(e record.Event) { tb.Log(e) },
		Fail:  func(err error) { tb.Errorf("Fail: %v", err) },
		Complete: func(id uint32, c loadgen.Completion) {
			l.free = append(l.free, id)
			l.Ends[c.Outcome]++
			if l.Ended != nil {
				l.Ended(c.At - l.sent[id])
			}
		},
	})
	if err != nil {
		tb.Fatal(err)
	}
	for !l.Client.Ready() {
		l.Client.Wait(l.clock.Now() + 1e9)
	}
	return l
}

// Run makes n requests, burst at a time, 0 for all that may be sent at once, and
// waits for the last.
func (l *ClosedLoop) Run(n, burst int) {
	for all := len(l.free); n > 0 || len(l.free) < all; {
		n -= l.Turn(n, burst, 1e9)
	}
}

// Turn sends up to n requests, as Run does, and waits for a reply, for so many
// nanoseconds at most.
func (l *ClosedLoop) Turn(n, burst int, ns int64) (sent int) {
	now, room := l.clock.Now(), true
	for room && n > sent && len(l.free) >= max(min(burst, n-sent), 1) {
		for range min(cmp.Or(burst, len(l.free)), n-sent) {
			id := l.free[len(l.free)-1]
			if room = l.Client.Submit(id, Op(l.n)); !room {
				break
			}
			l.sent[id] = now
			l.n++
			l.free = l.free[:len(l.free)-1]
			sent++
		}
		l.Client.Flush()
	}
	l.Client.Wait(now + ns)
	return sent
}

// Floor is the CPU that a bare socket costs the lane's thread to send so many
// bytes, the requests of one burst, to an echo at addr and to read them again, as
// a request of the burst, with 100 requests outstanding.
func Floor(b *testing.B, addr netip.AddrPort, size, burst int) {
	p, err := sock.NewPoller()
	if err != nil {
		b.Fatal(err)
	}
	defer p.Close()
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	c := sock.NewConn(0, 0)
	if err := p.Dial(c, addr); err != nil {
		b.Fatal(err)
	}
	msg := make([]byte, size)
	run := func(n int) {
		sent, echoed := 0, 0 // bytes
		for n *= size / burst; echoed < n; {
			for sent < n && sent-echoed+size <= 100*size/burst {
				m := msg[:min(size, n-sent)]
				c.Write(m)
				if err := c.Flush(); err != nil {
					b.Fatal(err)
				}
				sent += len(m)
			}
			for range p.Wait(1e9) {
				got, err := c.Fill()
				if err != nil {
					b.Fatal(err)
				}
				c.Discard(got)
				echoed += got
			}
		}
	}
	run(10_000)
	b.ReportAllocs()
	b.ResetTimer()
	thread := CPU(unix.RUSAGE_THREAD)
	run(b.N)
	b.ReportMetric(float64(CPU(unix.RUSAGE_THREAD)-thread)/1e3/float64(b.N), "thread_cpu_us/op")
}
