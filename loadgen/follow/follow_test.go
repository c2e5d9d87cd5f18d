package follow_test

import (
	"bufio"
	"bytes"
	"cmp"
	"fmt"
	"math/rand/v2"
	"net"
	"net/netip"
	"strings"
	"sync"
	"testing"
	"time"

	"raftrig/loadgen"
	"raftrig/loadgen/clienttest"
	"raftrig/loadgen/follow"
)

// protocol is the one of the package's documentation.
type protocol struct{ follow.Basic }

func (protocol) Ask(l *follow.Link) bool { return l.Write([]byte("WHO\n")) }

func (protocol) Send(l *follow.Link, id uint32, op loadgen.Operation) bool {
	return l.Write(fmt.Appendf(nil, "SET %d %d %d\n", id, op.Key, op.Number))
}

func (protocol) Read(l *follow.Link, in []byte) (used int, err error) {
	for err == nil {
		line, _, whole := bytes.Cut(in[used:], []byte("\n"))
		if !whole {
			break
		}
		used += len(line) + 1
		var word string
		var n, term uint64
		fmt.Sscan(string(line), &word, &n, &term)
		switch id := uint32(n); {
		case word == "LEADS":
			err = l.Leads(int(n), term)
		case word == "OK" && l.Holds(id):
			l.Done(id, loadgen.Completion{Outcome: loadgen.OK})
		case word == "NO" && l.Holds(id):
			l.Again(id)
		default:
			err = fmt.Errorf("it says %.40q", line)
		}
	}
	return used, err
}

// cluster of scripted nodes.
type cluster struct {
	tb    testing.TB
	nodes []*server

	mu      sync.Mutex
	leader  int
	term    int
	held    bool            // requests are not answered
	applied map[uint64]bool // requests, by number
}

type server struct {
	*cluster
	id    int
	addr  netip.AddrPort
	lis   net.Listener
	takes sync.WaitGroup // connections
	wg    sync.WaitGroup
	conns map[net.Conn]int // requests that came over each, ever
	limit int              // of the connections
	reads string           // the answer to GET: OK if empty, NO or SILENT
}

func newCluster(tb testing.TB, leader int) *cluster {
	c := &cluster{tb: tb, leader: leader, term: 1, applied: map[uint64]bool{}}
	for id := 1; id <= 3; id++ {
		n := &server{cluster: c, id: id, addr: netip.MustParseAddrPort("127.0.0.1:0"), conns: map[net.Conn]int{}, limit: 1000}
		c.nodes = append(c.nodes, n)
		n.start()
		tb.Cleanup(n.stop)
	}
	return c
}

func (c *cluster) do(f func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	f()
}

func (c *cluster) lead(leader int) { c.do(func() { c.leader, c.term = leader, c.term+1 }) }

func (n *server) start() {
	l, err := net.Listen("tcp", n.addr.String())
	if err != nil {
		n.tb.Fatal(err)
	}
	n.lis, n.addr = l, l.Addr().(*net.TCPAddr).AddrPort()
	n.takes.Go(func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			n.do(func() {
				if len(n.conns) == n.limit {
					conn.Close()
					return
				}
				n.conns[conn] = 0
				n.wg.Go(func() { n.serve(conn) })
			})
		}
	})
}

func (n *server) stop() {
	n.lis.Close()
	n.takes.Wait()
	n.cut(1000)
	n.wg.Wait()
}

// cut resets so many connections.
func (n *server) cut(count int) {
	n.do(func() {
		for conn := range n.conns {
			if count--; count < 0 {
				return
			}
			conn.(*net.TCPConn).SetLinger(0)
			conn.Close()
			delete(n.conns, conn)
		}
	})
}

func (n *server) serve(conn net.Conn) {
	for in := bufio.NewScanner(conn); in.Scan(); {
		n.do(func() {
			var id uint32
			var key, number uint64
			switch _, err := fmt.Sscanf(in.Text(), "SET %d %d %d", &id, &key, &number); {
			case in.Text() == "WHO":
				fmt.Fprintf(conn, "LEADS %d %d\n", n.leader, n.term)
			case strings.HasPrefix(in.Text(), "GET "):
				if n.reads != "SILENT" {
					fmt.Fprintln(conn, cmp.Or(n.reads, "OK"), in.Text()[4:])
				}
			case err != nil:
				n.tb.Errorf("%q: %v", in.Text(), err)
			case n.leader != n.id:
				fmt.Fprintf(conn, "NO %d\n", id)
			default:
				if n.applied[number] {
					n.tb.Errorf("request %d came again after it had been applied", number)
				}
				n.applied[number] = true
				if n.conns[conn]++; !n.held {
					fmt.Fprintf(conn, "OK %d\n", id)
				}
			}
		})
	}
	conn.Close()
	n.do(func() { delete(n.conns, conn) })
}

// open is how many connections a node has, and what came over the busiest and the
// idlest.
func (n *server) open() (count, most, least int) {
	n.do(func() {
		count, least = len(n.conns), 1<<30
		for _, requests := range n.conns {
			most, least = max(most, requests), min(least, requests)
		}
	})
	return count, most, least
}

func newRig(tb testing.TB, c *cluster, slots, conns int, o follow.Options) *clienttest.Rig {
	tb.Helper()
	var addrs []netip.AddrPort
	for _, n := range c.nodes {
		addrs = append(addrs, n.addr)
	}
	o.Request = 100
	return clienttest.NewRig(tb, loadgen.Wiring{Slots: slots, Conns: conns}, func(w loadgen.Wiring) (*follow.Client, error) {
		return follow.New(w, addrs, protocol{}, o)
	})
}

// The requests are spread evenly over the connections, whether one carries many
// requests or one at a time; others get one connection, to say who leads.
func TestConnections(t *testing.T) {
	for name, x := range map[string]struct {
		slots, conns int
		one          bool
		want         int // at the leader
	}{
		"one":                              {100, 0, false, 1},
		"ten":                              {100, 10, false, 10},
		"one request each":                 {100, 0, true, 101},
		"one request each, ten":            {100, 10, true, 11},
		"one request each, not dividing":   {10, 3, true, 4},
		"as many as requests are possible": {100, 100, false, 100},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t, 2)
			r := newRig(t, c, x.slots, x.conns, follow.Options{OneRequest: x.one})
			r.Settled()
			r.Until("accepted", func() bool { count, _, _ := c.nodes[1].open(); return count == x.want })
			for range 9 {
				r.Submit(0, uint32(x.slots))
				r.Idle()
			}
			r.WantEnds(9*x.slots, 0, 0)
			count, most, least := c.nodes[1].open()
			if x.one {
				least = most // one has questions only
			}
			conns := max(x.conns, 1)
			if x.one && x.conns == 0 {
				conns = x.slots
			}
			if share := 9 * ((x.slots + conns - 1) / conns); count != x.want || most != share || least != share {
				t.Errorf("%d connections with %d to %d requests, want %d with %d", count, least, most, x.want, share)
			}
			for _, i := range []int{0, 2} {
				if count, most, _ := c.nodes[i].open(); count != 1 || most != 0 {
					t.Errorf("node %d has %d connections, %d requests came", i+1, count, most)
				}
			}
		})
	}
}

// When another node leads, its connections are made and the old ones closed.
func TestConnectionsMove(t *testing.T) {
	for _, one := range []bool{false, true} {
		c := newCluster(t, 1)
		r := newRig(t, c, 50, 20, follow.Options{OneRequest: one})
		r.Settled()
		r.Submit(0, 50)
		r.Idle()
		c.lead(3)
		r.Submit(0, 50)
		r.Idle()
		r.WantEnds(100, 0, 0)
		r.Until("moved", func() bool {
			old, _, _ := c.nodes[0].open()
			count, _, _ := c.nodes[2].open()
			return old == 1 && count >= 20
		})
	}
}

// One connection of ten is lost with what was sent over it; the leader stays, and
// the next request makes the connection again.
func TestConnectionLost(t *testing.T) {
	c := newCluster(t, 1)
	r := newRig(t, c, 100, 10, follow.Options{OneRequest: true})
	r.Settled()
	c.do(func() { c.held = true })
	r.Submit(0, 100) // ten are sent, and ninety wait for their answers
	r.Until("ten sent", func() (sent bool) { c.do(func() { sent = len(c.applied) == 10 }); return sent })
	c.do(func() { c.held = false })
	c.nodes[0].cut(1000)
	r.Idle()
	r.WantEnds(90, 0, 10)
	r.Submit(0, 100)
	r.Idle()
	r.WantEnds(190, 0, 10)
}

// A node loses one request, and answers the others.
func TestForgottenRequest(t *testing.T) {
	for _, forgetful := range []bool{true, false} {
		c := newCluster(t, 1)
		r := newRig(t, c, 10, 1, follow.Options{Forgetful: forgetful})
		r.Settled()
		c.do(func() { c.held = true })
		r.Submit(0, 1)
		r.Until("sent", func() (sent bool) { c.do(func() { sent = len(c.applied) == 1 }); return sent })
		c.do(func() { c.held = false })
		for range follow.Patience/follow.LookEvery - 1 {
			r.Submit(1, 2)
			r.Until("the other answered", func() bool { return r.InFlight == 1 })
			r.Clock.Leap(follow.LookEvery)
		}
		r.WantEnds(19, 0, 0)
		r.Turn(0)
		r.Clock.Leap(follow.LookEvery)
		if r.Turn(0); !forgetful {
			r.WantEnds(19, 0, 0)
			continue
		}
		r.WantEnds(19, 0, 1)
		r.WantEvent("node 1 is down: ", "it left a request unanswered for 10 s; 1 requests lost with it")
		r.Ready()
		r.Submit(0, 10)
		r.Idle()
		r.WantEnds(29, 0, 1)
	}
}

// A node that takes no connections any more has lost nothing that waits for one.
func TestConnectRefused(t *testing.T) {
	c := newCluster(t, 1)
	r := newRig(t, c, 100, 100, follow.Options{})
	r.Settled()
	c.nodes[0].stop()
	r.Turn(1e6)
	for id := range uint32(100) {
		r.Try(id)
	}
	r.Client.Flush()
	r.Until("not ready", func() bool { return !r.Client.Ready() })
	c.lead(2)
	r.Idle()
	r.WantEnds(r.Submitted(), 0, 0)
}

// A node that takes fewer connections than are wanted: the client is not ready and
// says why, until it takes them.
func TestConnectionLimit(t *testing.T) {
	c := newCluster(t, 1)
	c.do(func() { c.nodes[0].limit = 5 })
	r := newRig(t, c, 10, 10, follow.Options{})
	r.WantEvent("node 1 refuses: connection ", " of 10: ", "use fewer (CONNS)")
	if r.Client.Ready() {
		t.Error("ready")
	}
	c.do(func() { c.nodes[0].limit = 10 })
	r.Ready()
	r.Submit(0, 10)
	r.Idle()
}

// More connections than this process may have files: a line, up front.
func TestTooManyConnections(t *testing.T) {
	w := loadgen.Wiring{Slots: 1, Conns: 1 << 40, Clock: clienttest.NewClock()}
	if _, err := follow.New(w, make([]netip.AddrPort, 3), protocol{}, follow.Options{}); err == nil || !strings.Contains(err.Error(), "ulimit -Hn") {
		t.Error(err)
	}
	for n, want := range map[int]string{0: "0 nodes", 201: "201 nodes"} {
		if _, err := follow.New(w, make([]netip.AddrPort, n), protocol{}, follow.Options{}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %s", err, want)
		}
	}
}

// Whatever the nodes do, each request ends once and is never sent again when it
// may have been applied (cluster and Rig check), and its end is true.
func TestAnyOrder(t *testing.T) {
	for seed := range uint64(8) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			const slots = 64
			c := newCluster(t, 1)
			r := newRig(t, c, slots, []int{0, 7, slots, 1}[seed%4], follow.Options{OneRequest: seed >= 4})
			r.OnEnd = func(op loadgen.Operation, outcome loadgen.Outcome) {
				c.do(func() {
					if outcome != loadgen.Unknown && c.applied[op.Number] != (outcome == loadgen.OK) {
						t.Errorf("request %d is %v, applied %t", op.Number, outcome, c.applied[op.Number])
					}
				})
			}
			stop := make(chan struct{})
			var wg sync.WaitGroup
			wg.Go(func() {
				for chaos := rand.New(rand.NewPCG(seed, 1)); ; {
					select {
					case <-stop:
						return
					case <-time.After(time.Duration(chaos.IntN(5000)) * time.Microsecond):
					}
					n := c.nodes[chaos.IntN(3)]
					switch chaos.IntN(10) {
					case 0:
						n.stop()
						n.start()
					case 1, 2:
						n.cut(1 + chaos.IntN(3))
					case 3:
						c.do(func() { c.held = !c.held })
					default:
						c.lead(chaos.IntN(4))
					}
				}
			})
			lane := rand.New(rand.NewPCG(seed, 2))
			for began := time.Now(); time.Since(began) < time.Second || r.Ends[loadgen.OK] < 500 && time.Since(began) < time.Minute; {
				for range lane.IntN(20) {
					r.Try(lane.Uint32N(slots))
				}
				if lane.IntN(3) > 0 {
					r.Client.Flush()
				}
				if lane.IntN(20) == 0 {
					r.Clock.Leap(lane.Int64N(follow.Grace))
				}
				r.Turn(lane.Int64N(2) * lane.Int64N(1e6))
			}
			close(stop)
			wg.Wait()
			// It recovers.
			c.do(func() { c.held = false })
			for _, n := range c.nodes {
				n.cut(1000) // and with them what it has not answered
			}
			c.lead(2)
			r.Idle()
			r.Led(2)
			before := r.Ends[loadgen.OK]
			r.Until("all taken", func() bool {
				for id := range uint32(slots) {
					r.Try(id)
				}
				return r.Ends[loadgen.OK] >= before+slots
			})
			r.Close()
			if sum := r.Ends[0] + r.Ends[1] + r.Ends[2]; sum != r.Submitted() {
				t.Errorf("%d submitted, %d ended", r.Submitted(), sum)
			}
			t.Logf("ends %v, %d retries", r.Ends, r.Client.Retries())
		})
	}
}
