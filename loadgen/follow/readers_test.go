package follow_test

import (
	"errors"
	"net/netip"
	"testing"
	"time"

	"raftrig/loadgen"
	"raftrig/loadgen/clienttest"
	"raftrig/loadgen/follow"
	"raftrig/record"
)

// reading sends every request as a read, without allocating.
type reading struct {
	protocol
	line []byte
}

func (p reading) Send(l *follow.Link, id uint32, _ loadgen.Operation) bool {
	p.line[4] = '0' + byte(id)
	return l.Write(p.line)
}

// reader is a client with 6 slots on 2 connections.
type reader struct {
	*follow.Client
	t       *testing.T
	clock   *clienttest.Clock
	waiting int
	ends    [4]int // by the node that answered; 0 for none
}

func newReader(t *testing.T, c *cluster, from loadgen.ReadFrom, nodes ...int) *reader {
	return newReaderAt(t, c, loadgen.Linearizable, from, nodes...)
}

func newReaderAt(t *testing.T, c *cluster, level loadgen.Consistency, from loadgen.ReadFrom, nodes ...int) *reader {
	r := &reader{t: t, clock: clienttest.NewClock()}
	var addrs []netip.AddrPort
	for _, n := range c.nodes {
		addrs = append(addrs, n.addr)
	}
	var err error
	r.Client, err = follow.New(loadgen.Wiring{
		Slots: 6, Conns: 2, Consistency: level, ReadFrom: from, Readers: loadgen.NewReaders(nodes...), Clock: r.clock,
		Complete: func(_ uint32, how loadgen.Completion) { r.waiting--; r.ends[how.Node]++ },
		Event:    func(record.Event) {},
		Fail:     func(err error) { t.Error(err) },
	}, addrs, reading{line: []byte("GET 0\n")}, follow.Options{Request: 100, FollowerReads: true})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { r.Close() })
	r.until(r.Ready)
	return r
}

func (r *reader) until(done func() bool) {
	r.t.Helper()
	for deadline := time.Now().Add(20 * time.Second); !done(); r.Wait(r.clock.Now() + 2e6) {
		if time.Now().After(deadline) {
			r.t.Fatalf("%d reads wait, and these have ended: %v", r.waiting, r.ends)
		}
	}
}

// read submits the slots from one up to another.
func (r *reader) read(from, to uint32) {
	for id := from; id < to; id++ {
		if r.waiting++; !r.Submit(id, loadgen.Operation{Kind: loadgen.Read}) {
			r.t.Fatalf("read %d was refused", id)
		}
	}
	r.Flush()
}

// want waits until only so many reads are left, and checks who has ended the others.
func (r *reader) want(left int, ends [4]int) {
	r.t.Helper()
	if r.until(func() bool { return r.waiting <= left }); r.ends != ends {
		r.t.Fatalf("ended by nobody and by each node: %v, want %v", r.ends, ends)
	}
	r.ends = [4]int{}
}

func TestReadsFromAll(t *testing.T) {
	c := newCluster(t, 1)
	r := newReader(t, c, loadgen.FromAll, 1, 2, 3)
	r.read(0, 6)
	r.want(0, [4]int{0, 2, 2, 2})

	// What a follower rejects goes to the leader.
	c.do(func() { c.nodes[1].reads = "NO" })
	r.read(0, 6)
	r.want(0, [4]int{0, 4, 0, 2})

	// Nothing is flushed meanwhile, so the scripted nodes allocate nothing either.
	c.do(func() { c.nodes[1].reads = "" })
	r.clock.Leap(follow.BarTime)
	r.Poll()
	if allocs := testing.AllocsPerRun(5, func() {
		r.Submit(uint32(r.waiting), loadgen.Operation{Kind: loadgen.Read})
		r.waiting++
	}); allocs > 0 {
		t.Errorf("%v allocations per read", allocs)
	}
	r.want(0, [4]int{0, 2, 2, 2})
}

// The next nearest node stands in for one that is silent or dead.
func TestReadsFromNearest(t *testing.T) {
	c := newCluster(t, 1)
	r := newReader(t, c, loadgen.FromNearest, 3, 2, 1)
	r.read(0, 6)
	r.want(0, [4]int{0, 0, 0, 6})

	c.do(func() { c.nodes[2].reads = "SILENT" })
	r.read(0, 2)
	r.clock.Leap(follow.Grace)
	r.Poll()
	r.read(2, 6)
	r.want(2, [4]int{0, 0, 4, 0})
	r.until(r.Settled)
	r.clock.Leap(follow.Patience)
	r.want(0, [4]int{2, 0, 0, 0})

	// In a closed loop it soon has every slot.
	r.until(r.Settled)
	r.read(0, 6)
	r.clock.Leap(follow.Grace)
	r.want(0, [4]int{6, 0, 0, 0})

	c.nodes[2].stop()
	r.until(func() bool { return !r.Settled() })
	r.read(0, 6)
	r.want(0, [4]int{0, 0, 6, 0})
}

func TestOnlyLocalReadsGoOnWithoutALeader(t *testing.T) {
	for _, level := range []loadgen.Consistency{loadgen.Local, loadgen.Linearizable} {
		c := newCluster(t, 1)
		r := newReaderAt(t, c, level, loadgen.FromAll, 1, 2, 3)
		r.until(r.Settled)
		c.nodes[0].stop()
		r.until(func() bool { return !r.Ready() })
		if r.ReadsWithoutLeader() != (level == loadgen.Local) || r.Submit(0, loadgen.Operation{Kind: loadgen.Write}) {
			t.Fatalf("%v: the wrong requests are taken", level)
		}
		if level == loadgen.Local {
			r.read(0, 6)
			r.want(0, [4]int{0, 0, 3, 3})
		}
	}
}

func TestFollowerReadsAreOptional(t *testing.T) {
	w := loadgen.Wiring{Slots: 1, ReadFrom: loadgen.FromAll, Readers: loadgen.NewReaders(1), Clock: clienttest.NewClock()}
	_, err := follow.New(w, []netip.AddrPort{newCluster(t, 1).nodes[0].addr}, protocol{}, follow.Options{Request: 100})
	if !errors.As(err, new(*loadgen.UsageError)) {
		t.Error(err)
	}
}
