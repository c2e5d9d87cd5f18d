package emulator

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"strings"
	"sync"
	"testing"
	"time"

	"raftrig/record"
)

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
	b := newIdleBench(newLab(t), record.Conditions{RTTUS: []float64{2e3}})
	b.send(1, 2, 0, ringFrames+100)
	time.Sleep(50 * time.Millisecond)
	for b.network.receive(); b.network.next() != never; b.network.receive() {
		b.network.send(0)
	}
	if a := b.account(); a.Overflowed < 100 || a.PacketError.P50US < 49e3 {
		t.Errorf("%+v", a)
	}
}

// Frames within a site must not fill a ring, and frames between sites reach the right one of a site's hosts.
func TestSiteOfTwoHosts(t *testing.T) {
	l := newLab(t)
	l.sites = []Site{append(l.sites[0], l.sites[1]...), l.sites[2]}
	b := newIdleBench(l, record.Conditions{RTTUS: []float64{2e3}})
	b.send(1, 2, 0, ringFrames+100)
	b.start()
	for number := range 100 {
		b.send(3, 1+number%2, number, 1)
	}
	total := 0
	b.await("delivery", func() bool {
		for host := 1; host <= 2; host++ {
			b.poll(host, func(number int, _ time.Duration) {
				if total++; number >= 100 || host != 1+number%2 {
					t.Fatalf("frame %d reached host %d", number, host)
				}
			})
		}
		return total == 100
	})
	if a := b.account(); a.Packets != 100 || a.Overflowed != 0 {
		t.Errorf("%+v", a)
	}
}

// A fault that sets a port down loses its frames without making the run INVALID, and frames pass again afterwards.
func TestPortGoesDownAndUp(t *testing.T) {
	b := newBench(t, record.Conditions{RTTUS: []float64{2e3}})
	ctx, stop := context.WithCancel(t.Context())
	var sending sync.WaitGroup
	sending.Go(func() {
		for ; ctx.Err() == nil; time.Sleep(100 * time.Microsecond) {
			b.send(3, 2, 0, 2)
		}
	})
	for range 3 {
		b.ip("link set e2 down && ip link set e2 up")
	}
	stop()
	sending.Wait()

	b.ip("link set e2 down")
	b.await("loop that sleeps while a port is down", func() bool {
		before := b.steps.Load()
		time.Sleep(5 * time.Millisecond)
		return b.steps.Load() == before
	})
	b.ip("link set e2 up")
	for _, pair := range [][2]int{{1, 2}, {2, 1}} {
		arrived := false
		b.await("delivery", func() bool {
			b.send(pair[0], pair[1], 7, 1)
			b.poll(pair[1], func(number int, _ time.Duration) { arrived = arrived || number == 7 })
			return arrived
		})
	}
	if a := b.account(); a.Overflowed != 0 {
		t.Errorf("%+v", a)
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
