package emulator

import (
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"raftrig/internal/system/capability"
	"raftrig/record"
)

// bench is an emulator between three sites, in a network namespace that ends with the test.
// The test holds the far end of each site's port, and so has the kernel's time of arrival.
type bench struct {
	testing.TB
	*emulator
	dir   string
	hosts []*port
}

func address(site int) [6]byte { return [6]byte{2, 0, 0, 0, 0, byte(site)} }

// onThread runs f on a thread that ends with it.
func onThread(f func() error) <-chan error {
	done := make(chan error, 1)
	go func() { runtime.LockOSThread(); done <- f() }()
	return done
}

func newBench(tb testing.TB, c record.Conditions) *bench {
	capability.Require(tb, capability.Root, capability.Network)
	b := &bench{TB: tb, dir: tb.TempDir()}
	ip := func(words string) error {
		if out, err := exec.Command("sh", "-c", "PATH=$PATH:/usr/sbin:/sbin; ip "+words).CombinedOutput(); err != nil {
			return fmt.Errorf("ip %s: %w: %s", words, err, out)
		}
		return nil
	}
	ready, end := make(chan struct{}), make(chan struct{})
	made := onThread(func() (err error) {
		config := Config{Conditions: c, Dir: b.dir}
		err = unix.Unshare(unix.CLONE_NEWNET)
		for site := 1; site <= 3 && err == nil; site++ {
			var host *port
			if err = ip(fmt.Sprintf("link add h%d up type veth peer name e%[1]d && ip link set e%[1]d up", site)); err == nil {
				host, err = openPort(fmt.Sprint("h", site))
			}
			b.hosts, config.Sites = append(b.hosts, host), append(config.Sites, Site{fmt.Sprint("e", site), [][6]byte{address(site)}})
		}
		if err == nil {
			b.emulator, err = newEmulator(config)
		}
		if err != nil {
			return err
		}
		close(ready)
		<-end
		return ip("link del e1")
	})
	select {
	case <-ready:
	case err := <-made:
		tb.Fatal(err)
	}
	served := onThread(func() error {
		_ = unix.Prctl(unix.PR_SET_TIMERSLACK, 1, 0, 0, 0)
		return b.loop()
	})
	tb.Cleanup(func() {
		close(end)
		if err := <-made; err != nil {
			tb.Fatal(err)
		}
		if err := <-served; !errors.Is(err, errPortGone) {
			tb.Errorf("without its device: %v", err)
		}
		for _, p := range slices.Concat(b.hosts, b.network.ports) {
			_ = unix.Munmap(p.ring)
			unix.Close(p.fd)
		}
	})
	return b
}

// send sends count frames that carry their number and the time.
func (b *bench) send(from, to, first, count int) {
	destination, sent := address(to), uint64(time.Now().UnixNano())
	for i := range count {
		f := make([]byte, 128)
		copy(f, destination[:])
		binary.BigEndian.PutUint16(f[12:], unix.ETH_P_IP)
		binary.BigEndian.PutUint64(f[headerBytes:], uint64(first+i))
		binary.BigEndian.PutUint64(f[headerBytes+8:], sent)
		if b.hosts[from-1].queue(f); i == count-1 || b.hosts[from-1].queued == sendBatch {
			b.hosts[from-1].flush()
		}
	}
}

// poll calls got for each of the test's frames that has arrived at a site.
func (b *bench) poll(site int, got func(number int, delay time.Duration)) {
	p := b.hosts[site-1]
	for f, arrived := p.peek(); f != nil; f, arrived = p.peek() {
		if binary.BigEndian.Uint16(f[12:]) == unix.ETH_P_IP {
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

// Each frame reaches its own site only, in order, and not before that pair's delay.
func TestFramesAreDelayedByPair(t *testing.T) {
	c := record.Conditions{RTTUS: []float64{2e3, 60e3, 30e3}}
	b := newBench(t, c)
	const frames = 500
	for from := 1; from <= 3; from++ {
		for to := 1; to <= 4; to++ { // also to itself, and to no site
			b.send(from, to, from*frames, frames)
		}
	}
	for to := 1; to <= 3; to++ {
		seen, total := map[int]int{}, 0
		b.await("delivery", func() bool {
			b.poll(to, func(number int, delay time.Duration) {
				from := number / frames
				if from == to || number%frames != seen[from] || delay < c.RTT(from, to)/2*199/200-maxLead {
					t.Fatalf("frame %d of site %d reached site %d after %d others and %v", number%frames, from, to, seen[from], delay)
				}
				seen[from]++
				total++
			})
			return total == 2*frames
		})
	}
	b.await("account", func() bool { return b.account().Bytes == 6*frames*128 })
	if e := b.account(); e.Packets != 6*frames || e.Lost+e.Overflowed != 0 {
		t.Errorf("%+v", e)
	}
}

// The use of the bandwidth is that of the busiest link, not the sum of all.
func TestLinkUse(t *testing.T) {
	b := newBench(t, record.Conditions{RTTUS: []float64{2e3}, BitsPerS: 128 * 8 * 1000}) // a frame takes 1 ms
	b.send(1, 2, 0, 10)
	b.send(1, 3, 0, 4)
	b.send(2, 1, 0, 4)
	b.await("10 ms of sending", func() bool {
		e := b.account()
		return e.Bytes == 18*128 && int(1e3*e.LinkUse*e.Seconds+0.5) == 10
	})
}

// An emulator that gets no CPU must say so, and not count the wait in its ring as delay that
// was asked for.
func TestStalledEmulatorAccusesItself(t *testing.T) {
	capability.Require(t, capability.Root, capability.Network)
	if err := <-onThread(func() error {
		if err := unix.Unshare(unix.CLONE_NEWNET); err != nil {
			return err
		}
		if out, err := exec.Command("sh", "-c", "PATH=$PATH:/usr/sbin:/sbin; ip link add h1 up type veth peer name e1; ip link set e1 up; ip link set lo up").CombinedOutput(); err != nil {
			return fmt.Errorf("%w: %s", err, out)
		}
		host, err := openPort("h1")
		if err != nil {
			return err
		}
		e, err := newEmulator(Config{Conditions: record.Conditions{RTTUS: []float64{2e3}}, Sites: []Site{{"e1", nil}, {"lo", [][6]byte{address(2)}}}})
		if err != nil {
			return err
		}
		(&bench{hosts: []*port{host}}).send(1, 2, 0, ringFrames+100)
		time.Sleep(50 * time.Millisecond)
		for e.network.receive(); e.network.send(0) != never; {
			e.network.receive()
		}
		if a := e.read().Since(Reading{}, 2); a.Overflowed < 100 || a.PacketError.P50US < 49e3 {
			return fmt.Errorf("%+v", a)
		}
		return nil
	}); err != nil {
		t.Error(err)
	}
}

// The syncs of a child process are held and counted for its node, and other calls are not.
func TestSyncsAreDelayedByNode(t *testing.T) {
	b := newBench(t, record.Conditions{SyncUS: []float64{0, 20e3, 0}})
	began := time.Now()
	if err := <-onThread(func() error {
		if err := Attach(b.dir, 2); err != nil {
			return err
		}
		script := "for conv in fsync fdatasync fsync notrunc; do dd if=/dev/zero of=" + b.dir + "/file count=1 conv=$conv; done"
		return exec.Command("sh", "-ec", script).Run()
	}); err != nil {
		t.Fatal(err)
	}
	least := time.Duration(float64(20*time.Millisecond)*(1-record.SyncJitter)) - maxLead
	b.await("account", func() bool { return b.account().Syncs[1].Count >= 3 })
	if s, took := b.account().Syncs, time.Since(began); s[0].Count != 0 || s[1].Count != 3 || s[2].Count != 0 || s[1].MeanUS < float64(least.Microseconds()) || took < 3*least {
		t.Errorf("%+v in %v", s, took)
	}
}

// A fault's delay applies to one node, and only until it is undone.
func TestSlowSyncs(t *testing.T) {
	b := newBench(t, record.Conditions{SyncUS: []float64{100}})
	sync := func(node int) (took time.Duration) {
		began := time.Now()
		if err := <-onThread(func() error {
			if err := Attach(b.dir, node); err != nil {
				return err
			}
			return exec.Command("dd", "if=/dev/zero", "of="+b.dir+"/file", "count=1", "conv=fsync").Run()
		}); err != nil {
			t.Fatal(err)
		}
		return time.Since(began)
	}
	if HoldsSyncs(b.dir, 1) {
		t.Error("node 1 has made no sync")
	}
	undo, err := Slow(b.dir, 1, 200*time.Millisecond)
	if err != nil {
		t.Fatal(err)
	}
	took := sync(1)
	sync(2)
	if syncs, err := undo(); syncs != 1 || err != nil || took < 199*time.Millisecond {
		t.Errorf("%d syncs in %v, %v", syncs, took, err)
	}
	sync(1)
	if r, err := Read(b.dir); err != nil || r.Slowed != [maxNodes]int64{1} || !HoldsSyncs(b.dir, 1) {
		t.Errorf("slowed %v, %v", r.Slowed, err)
	}
}

func TestAbsentEmulator(t *testing.T) {
	if _, err := Read(t.TempDir()); !errors.Is(err, os.ErrNotExist) || !strings.Contains(err.Error(), "does not answer") {
		t.Error(err)
	}
}

// BenchmarkDelay reports how far one-way delays are from the requested one, by the kernel's
// clock at the receiver, and the emulator's CPU time per packet. Use -benchtime 3000x.
//
// The target is a median error under 50 us or 2% of the delay, and 200,000 packets per second on
// one core. The emulator is one thread, and shares the host with the sender and the receiver.
// figures/trials/rig-costs.jsonl has the medians of three runs with -benchtime 2000x. Its delay of 0.5 ms misses
// the target at 250,000 packets per second.
func BenchmarkDelay(b *testing.B) {
	for _, rtt := range []time.Duration{time.Millisecond, 20 * time.Millisecond, 60 * time.Millisecond} {
		for _, perMS := range []int{1, 20, 250} {
			b.Run(fmt.Sprintf("rtt=%v/rate=%dk", rtt, perMS), func(b *testing.B) {
				x := newBench(b, record.Conditions{RTTUS: []float64{float64(rtt.Microseconds())}})
				errorsUS := make([]float64, 0, b.N*perMS)
				got := func(_ int, delay time.Duration) { errorsUS = append(errorsUS, float64((delay-rtt/2).Abs())/1e3) }
				began := time.Now()
				for i := range b.N {
					for sent := 0; sent < perMS; sent += 10 {
						x.send(1, 2, 0, min(10, perMS-sent))
					}
					x.poll(2, got)
					time.Sleep(time.Until(began.Add(time.Duration(i+1) * time.Millisecond)))
				}
				took := time.Since(began)
				x.await("delivery", func() bool {
					x.poll(2, got)
					return len(errorsUS)+int(x.account().Overflowed) >= b.N*perMS
				})
				slices.Sort(errorsUS)
				b.ReportMetric(0, "ns/op")
				b.ReportMetric(float64(len(errorsUS))/took.Seconds(), "packets/s")
				b.ReportMetric(errorsUS[len(errorsUS)/2], "p50-error-us")
				b.ReportMetric(errorsUS[len(errorsUS)*99/100], "p99-error-us")
				b.ReportMetric(x.account().PacketError.P50US, "p50-audit-us")
				b.ReportMetric(float64(b.N*perMS-len(errorsUS)), "dropped")
			})
		}
	}
}
