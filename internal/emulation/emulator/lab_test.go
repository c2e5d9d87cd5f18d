package emulator

import (
	"encoding/binary"
	"fmt"
	"os/exec"
	"runtime"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"raftrig/internal/system/capability"
	"raftrig/record"
)

// lab is three sites of one host each, in a network namespace that ends with the test. The test
// holds the far end of each host's port, and so has the kernel's time of arrival.
type lab struct {
	testing.TB
	hosts []*port
	sites []Site
	calls chan func()
}

func address(host int) [6]byte { return [6]byte{2, 0, 0, 0, 0, byte(host)} }

// onThread runs f on a thread that ends with it.
func onThread(f func() error) <-chan error {
	done := make(chan error, 1)
	go func() { runtime.LockOSThread(); done <- f() }()
	return done
}

func newLab(tb testing.TB) *lab {
	capability.Require(tb, capability.Root, capability.Network)
	l := &lab{TB: tb, calls: make(chan func())}
	onThread(func() error {
		for call := range l.calls {
			call()
		}
		return nil
	})
	tb.Cleanup(func() { close(l.calls); closePorts(l.hosts) })
	l.inside(func() error { return unix.Unshare(unix.CLONE_NEWNET) })
	for host := 1; host <= 3; host++ {
		l.ip(fmt.Sprintf("link add h%d up type veth peer name e%[1]d && ip link set e%[1]d up", host))
		l.inside(func() error {
			p, err := openPort(fmt.Sprint("h", host), framesFor([]Host{{Address: address(host)}}))
			l.hosts, l.sites = append(l.hosts, p), append(l.sites, Site{{fmt.Sprint("e", host), address(host)}})
			return err
		})
	}
	return l
}

// inside calls f in the lab's namespace.
func (l *lab) inside(f func() error) {
	l.Helper()
	done := make(chan error)
	l.calls <- func() { done <- f() }
	if err := <-done; err != nil {
		l.Fatal(err)
	}
}

func (l *lab) ip(words string) {
	l.Helper()
	l.inside(func() error {
		if out, err := exec.Command("sh", "-c", "PATH=$PATH:/usr/sbin:/sbin; ip "+words).CombinedOutput(); err != nil {
			return fmt.Errorf("ip %s: %w: %s", words, err, out)
		}
		return nil
	})
}

func closePorts(ports []*port) {
	for _, p := range ports {
		if p != nil {
			_ = unix.Munmap(p.ring)
			unix.Close(p.fd)
		}
	}
}

// bench is a lab with an emulator in this process.
type bench struct {
	*lab
	*emulator
	dir string
	// steps counts the turns of the loop.
	steps atomic.Int64
}

// newIdleBench does not start the emulator's loop.
func newIdleBench(l *lab, c record.Conditions) *bench {
	b := &bench{lab: l, dir: l.TempDir()}
	l.inside(func() (err error) {
		b.emulator, err = newEmulator(Config{Conditions: c, Sites: l.sites, Dir: b.dir})
		return err
	})
	l.Cleanup(func() { closePorts(b.network.ports) })
	return b
}

func newBench(tb testing.TB, c record.Conditions) *bench { return newIdleBench(newLab(tb), c).start() }

func (b *bench) start() *bench {
	var stopped atomic.Bool
	served := onThread(func() (err error) {
		_ = unix.Prctl(unix.PR_SET_TIMERSLACK, 1, 0, 0, 0)
		for ; err == nil && !stopped.Load(); b.steps.Add(1) {
			err = b.step()
		}
		return err
	})
	b.Cleanup(func() {
		stopped.Store(true)
		b.disks.post(event{kind: ended, heldSync: heldSync{listener: listener{fd: -1, node: 1}}}) // wakes the loop
		if err := <-served; err != nil {
			b.Error(err)
		}
	})
	return b
}

// send sends count frames that carry their number and the time.
func (l *lab) send(from, to, first, count int) {
	destination, sent := address(to), uint64(time.Now().UnixNano())
	for i := range count {
		f := make([]byte, 128)
		copy(f, destination[:])
		binary.BigEndian.PutUint16(f[typeOffset:], unix.ETH_P_IP)
		binary.BigEndian.PutUint64(f[headerBytes:], uint64(first+i))
		binary.BigEndian.PutUint64(f[headerBytes+8:], sent)
		if l.hosts[from-1].queue(f); i == count-1 || l.hosts[from-1].queued == sendBatch {
			l.hosts[from-1].flush()
		}
	}
}

// poll calls got for each of the test's frames that has arrived at a site.
func (l *lab) poll(site int, got func(number int, delay time.Duration)) {
	p := l.hosts[site-1]
	for f, arrived := p.peek(); f != nil; f, arrived = p.peek() {
		if binary.BigEndian.Uint16(f[typeOffset:]) == unix.ETH_P_IP {
			got(int(binary.BigEndian.Uint64(f[headerBytes:])), time.Duration(arrived-int64(binary.BigEndian.Uint64(f[headerBytes+8:]))))
		}
		p.pop()
	}
}

func (b *bench) await(what string, done func() bool) {
	for deadline := time.Now().Add(time.Minute); !done(); time.Sleep(time.Millisecond) {
		if time.Now().After(deadline) {
			b.Fatalf("no %s: %+v", what, b.account())
		}
	}
}

func (b *bench) account() record.Emulation {
	r, err := Read(b.dir)
	if err != nil {
		b.Fatal(err)
	}
	return r.Since(Reading{}, 3)
}
