package gateway

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"testing"

	"raftrig/gateway/kv"
	"raftrig/loadgen"
	"raftrig/loadgen/clienttest"
)

func commonRig(t *testing.T, w loadgen.Wiring, fixtures ...*serverFixture) *clienttest.Rig {
	t.Helper()
	return clienttest.NewRig(t, w, func(w loadgen.Wiring) (clienttest.Client, error) {
		c, err := commonSystem(addrsOfFixtures(fixtures...)).Dial(w)
		return loadgen.Underlying(c).(clienttest.Client), err
	})
}

func addrsOfFixtures(fixtures ...*serverFixture) (addrs []netip.AddrPort) {
	for _, f := range fixtures {
		addrs = append(addrs, netip.MustParseAddrPort(f.addr))
	}
	return addrs
}

func TestCommonClientNoAllocations(t *testing.T) {
	addr := clienttest.Child(t, childVariable+"=common")
	for _, conns := range []int{1, 100} {
		l := clienttest.NewClosedLoop(t, 100, 64, func(w loadgen.Wiring) (loadgen.Client, error) {
			w.Conns = conns
			return commonSystem([]netip.AddrPort{addr}).Dial(w)
		})
		l.Run(2000, 0)
		if n := testing.AllocsPerRun(10, func() { l.Run(200, 1); l.Run(200, 100) }); n != 0 || l.Bad() != 0 {
			t.Errorf("%d connections: %v allocations for 400 requests, %d not OK", conns, n, l.Bad())
		}
		l.Client.Close()
	}
}

// With 100 connections each carries one request, and a follower has a single idle one.
func TestCommonClientConnections(t *testing.T) {
	first, second := newServerHolder(), newServerHolder()
	first.lead(1, 1)
	second.lead(1, 1)
	a, b := newServerFixture(t, first, ServerOptions{Self: 1}), startServerFixture(t, second, ServerOptions{Self: 2})
	r := commonRig(t, loadgen.Wiring{Slots: 100, Conns: 100, Size: 64}, a, b)
	r.Settled()
	r.All()
	r.Until("100 messages", func() bool { return len(first.taken) == 100 })
	b.waitForStreams(t, 1)
	if busy := a.server.busy(); len(busy) != 100 {
		t.Errorf("100 requests on %d connections", len(busy))
	}
	first.release(100)
	r.Idle()
	r.WantEnds(100, 0, 0)
}

// The client refuses requests while the server does not read, and loses none.
func TestCommonClientBackPressure(t *testing.T) {
	for _, size := range []int{0, 5000, loadgen.MaxSize} {
		t.Run(fmt.Sprint(size), func(t *testing.T) {
			gate := make(chan struct{})
			open := sync.OnceFunc(func() { close(gate) })
			defer open()
			f := newServerFixture(t, &serverScript{leadership: Leadership{1, 1}, propose: func(batch []Proposal, sink Sink) {
				<-gate
				for _, p := range batch {
					if len(p.Command) != kv.KeySize+size {
						t.Errorf("a command of %d bytes", len(p.Command))
					}
					sink.Done(p.ID, Applied, nil)
				}
			}}, ServerOptions{Self: 1})
			const slots = 20_000
			r := commonRig(t, loadgen.Wiring{Slots: slots, Size: size}, f)
			r.Ready()
			sent := uint32(0)
			for sent < slots-1 && r.Try(sent) {
				sent++
			}
			if size > 0 && sent == slots-1 {
				t.Fatal("the client took every request")
			}
			open()
			r.Until("room", func() bool { return r.Try(sent) })
			r.Client.Flush()
			r.Idle()
			r.WantEnds(int(sent)+1, 0, 0)
		})
	}
}

// changingNode records membership changes.
type changingNode struct {
	serverScript
	changes []string
}

func (*changingNode) Members() Members { return Members{Voters: []int{2, 3}, Learners: []int{1}} }

func (*changingNode) SnapshotsInstalled() uint64 { return 4 }

func (n *changingNode) ChangeMembers(_ context.Context, change loadgen.Change, node int) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.changes = append(n.changes, fmt.Sprint(int(change), node))
	return nil
}

func TestCommonSystem(t *testing.T) { testSystemOnServers(t, commonSystem, system) }

func TestSystemOnServers(t *testing.T) { testSystemOnServers(t, system, commonSystem) }

func testSystemOnServers(t *testing.T, open, other func([]netip.AddrPort) *remote) {
	state := kv.New()
	var keys, want []uint64
	for key := range uint64(300) {
		value := make([]byte, max(8, (1<<20)>>(key/5*10))) // five of 1 MiB
		loadgen.FillValue(value)
		loadgen.SetNumber(value, key+1)
		state.Apply(key+1, kv.Append(nil, key, value))
		keys, want = append(keys, key), append(want, key+1)
	}
	learner, leader, fixed := new(changingNode), new(changingNode), new(serverScript)
	learner.lead(2, 1)
	leader.lead(2, 1)
	fixed.lead(1, 1)
	addrs := addrsOfFixtures(newServerFixture(t, learner, ServerOptions{Self: 1, State: state}), startServerFixture(t, leader, ServerOptions{Self: 2}))
	sys := open(addrs)
	nodes := sys.Status(t.Context())
	if n := nodes[0]; !n.Learner || nodes[1].Learner || !slices.Equal(n.Voters, []int{2, 3}) || !slices.Equal(n.Learners, []int{1}) || n.SnapshotsInstalled != 4 {
		t.Errorf("%+v", nodes)
	}
	if got, applied, err := sys.Values(t.Context(), 1, keys); err != nil || applied != 300 || !slices.Equal(got, want) {
		t.Errorf("values %v at %d: %v", got, applied, err)
	}
	// A slow host may miss the leader.
	change := func(sys *remote) (err error) {
		for err = errNoLeader; err == errNoLeader; {
			err = sys.ChangeMembers(t.Context(), loadgen.Promote, 1)
		}
		return err
	}
	if err := change(sys); err != nil {
		t.Error(err)
	}
	leader.mu.Lock()
	defer leader.mu.Unlock()
	if !slices.Equal(leader.changes, []string{"2 1"}) {
		t.Errorf("the leader was asked for %q", leader.changes)
	}
	if err := change(open(addrsOfFixtures(startServerFixture(t, fixed, ServerOptions{Self: 1})))); !errors.Is(err, errors.ErrUnsupported) {
		t.Errorf("a library with fixed members: %v", err)
	}
	if err := other(addrs[:1]).Status(t.Context())[0].Err; err == nil || !overFrames(t) && !strings.Contains(err.Error(), "FRONTEND=common") {
		t.Errorf("the client of the other front end: %v", err)
	}
}

type localOnly struct{ serverScript }

func (*localOnly) Reads() []loadgen.Consistency { return []loadgen.Consistency{loadgen.Local} }

// A level that needs a server option is refused before the run, not by every read.
func TestCommonClientRefusesADisabledLevel(t *testing.T) {
	addr := addrsOfFixtures(newServerFixture(t, new(localOnly), ServerOptions{Self: 1}))[0]
	for _, c := range []struct {
		reads   float64
		level   loadgen.Consistency
		refused bool
	}{{0.5, loadgen.Lease, true}, {0, loadgen.Lease, false}, {0.5, loadgen.Local, false}} {
		p := CommonProduct("test", int(addr.Port()), loadgen.Lease, loadgen.Local)
		p.Check(loadgen.Config{Reads: c.reads})
		sys, err := p.Open(t.Context(), []string{addr.Addr().String()})
		if err != nil {
			t.Fatal(err)
		}
		sys.Status(t.Context())
		client, err := sys.Dial(loadgen.Wiring{Slots: 1, Consistency: c.level, Clock: clienttest.NewClock()})
		if errors.As(err, new(*loadgen.UsageError)) != c.refused {
			t.Errorf("%+v: %v", c, err)
		}
		if err == nil {
			client.Close()
		}
	}
}
