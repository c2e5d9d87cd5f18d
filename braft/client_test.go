package braft

import (
	"bytes"
	"fmt"
	"net"
	"net/netip"
	"strings"
	"sync"
	"testing"

	"raftrig/loadgen"
	"raftrig/loadgen/clienttest"
	"raftrig/loadgen/follow"
)

// newRig is a client of the group.
func newRig(tb testing.TB, slots int, g *group) (*clienttest.Rig, *protocol) {
	tb.Helper()
	return newRigAt(tb, slots, g.addrs(), "Atomic")
}

func newRigAt(tb testing.TB, slots int, addrs []netip.AddrPort, group string) (*clienttest.Rig, *protocol) {
	tb.Helper()
	var p *protocol
	r := clienttest.NewRig(tb, loadgen.Wiring{Slots: slots}, func(w loadgen.Wiring) (*follow.Client, error) {
		p = newProtocol(w, addrs, group)
		return follow.New(w, addrs, p, options)
	})
	return r, p
}

// once makes a node's hook act on the next compare_exchange only.
func (n *node) once(f func(*exchange)) {
	n.times(1, f)
}

// times is once, for so many.
func (n *node) times(count int, f func(*exchange)) {
	n.g.do(func() {
		usual := n.exchange
		n.exchange = func(e *exchange) {
			if count--; count == 0 {
				n.exchange = usual
			}
			f(e)
		}
	})
}

// reading has the client read where a test's lane writes.
type reading struct{ *protocol }

func (r reading) Send(l *follow.Link, id uint32, op loadgen.Operation) bool {
	return r.protocol.Send(l, id, loadgen.Operation{Kind: loadgen.Read, Key: op.Key})
}

// What is written is read again, by the call that promises what was asked for.
func TestClientWritesAndReads(t *testing.T) {
	g := newGroup(t, 2)
	r, _ := newRig(t, 100, g)
	r.Ready()
	if leader, _ := r.Client.Leader(); leader != 2 {
		t.Errorf("leader %d", leader)
	}
	for range 3 {
		r.Submit(0, 100)
		r.Idle()
	}
	r.WantEnds(300, 0, 0)
	r.WantEvent("node 2 leads")
	for i, e := range g.received() {
		if op := clienttest.Op(uint64(i)); e.node.self != 2 || e.method != "exchange" || e.key != counterOf(op.Key) || e.value != int64(op.Number) {
			t.Fatalf("node %d: %s %d, %d; want %+v", e.node.self, e.method, e.key, e.value, op)
		}
	}
	for level, method := range map[loadgen.Consistency]string{
		loadgen.Linearizable: "get", loadgen.Lease: "lease_get", loadgen.Local: "local_get",
	} {
		found := map[uint64]int{}
		r := clienttest.NewRig(t, loadgen.Wiring{Slots: 100, Consistency: level}, func(w loadgen.Wiring) (*follow.Client, error) {
			complete := w.Complete
			w.Complete = func(id uint32, c loadgen.Completion) { found[c.Value]++; complete(id, c) }
			return follow.New(w, g.addrs(), reading{newProtocol(w, g.addrs(), "Atomic")}, options)
		})
		r.Ready()
		for range 4 {
			r.Submit(0, 100)
			r.Idle()
		}
		r.WantEnds(400, 0, 0)
		calls := g.received()
		if last := calls[len(calls)-1]; last.method != method || found[1] != 1 || found[300] != 1 || found[0] != 100 || len(found) != 301 {
			t.Errorf("%v: %s, values %v", level, last.method, found)
		}
	}
}

// A read changes nothing, so it is never unknown; and a level that the server does not
// have ends the run.
func TestClientReadsRefused(t *testing.T) {
	g := newGroup(t, 1)
	r := clienttest.NewRig(t, loadgen.Wiring{Slots: 1, Consistency: loadgen.Lease}, func(w loadgen.Wiring) (*follow.Client, error) {
		return follow.New(w, g.addrs(), reading{newProtocol(w, g.addrs(), "Atomic")}, options)
	})
	r.MayFail = true
	for i, code := range []int{1, codeNoMethod} {
		r.Ready()
		g.nodes[0].once(func(e *exchange) { e.fail(code, "scripted") })
		r.Submit(0, 1)
		r.Idle()
		r.WantEnds(0, i+1, 0)
	}
	r.WantFailure(`node 1 has no lease reads: error 1002: "scripted"`)
}

// Replies come in any order, and in pieces.
func TestClientRepliesInAnyOrder(t *testing.T) {
	g := newGroup(t, 1)
	var held []*exchange
	g.do(func() {
		g.nodes[0].exchange = func(e *exchange) {
			if held = append(held, e); len(held) < 10 {
				return
			}
			client, server := net.Pipe()
			defer client.Close()
			conn := e.conn
			go func() {
				for i := len(held) - 1; i >= 0; i-- {
					held[i].conn = server
					held[i].reply(g.carryOut(held[i]))
				}
				server.Close()
			}()
			b := make([]byte, 7)
			for {
				n, err := client.Read(b)
				if err != nil {
					break
				}
				conn.Write(b[:n])
			}
			held = nil
		}
	})
	r, _ := newRig(t, 10, g)
	r.Ready()
	for range 5 {
		r.Submit(0, 10)
		r.Idle()
	}
	r.WantEnds(50, 0, 0)
}

// A redirected request goes to the leader, at its own expense.
func TestClientRedirect(t *testing.T) {
	g := newGroup(t, 1)
	r, _ := newRig(t, 20, g)
	r.Ready()
	g.do(func() { g.leader = 3 })
	r.Submit(0, 10)
	r.Idle()
	r.WantEnds(10, 0, 0)
	if leader, _ := r.Client.Leader(); leader != 3 || r.Client.Retries() != 10 {
		t.Errorf("leader %d, %d retries", leader, r.Client.Retries())
	}
	r.WantEvent("node 3 leads: ", ", 0 requests ended unknown")
}

// A node that redirects to nobody, and one that transfers the leadership: it says
// that it leads and takes nothing.
func TestClientLeaderTakesNothing(t *testing.T) {
	g := newGroup(t, 1)
	r, _ := newRig(t, 10, g)
	r.Settled()
	g.do(func() {
		g.nodes[0].exchange = func(e *exchange) { e.redirect(0) }
	})
	began := r.Clock.Now()
	r.Submit(0, 10)
	r.Until("not ready", func() bool { return !r.Client.Ready() })
	r.WantEvent("node 1 no longer leads")
	// It goes on to say that it leads, and is not believed for a while.
	r.Led(1)
	if early := began + follow.BarTime - r.Clock.Now(); early > 0 {
		t.Errorf("believed %d ns too early", early)
	}
	g.do(func() { g.leader = 2 })
	r.Led(2)
	r.Idle()
	r.WantEnds(10, 0, 0)
}

func TestClientThreeTries(t *testing.T) {
	g := newGroup(t, 1)
	g.do(func() {
		for _, n := range g.nodes {
			n.exchange = func(e *exchange) {
				g.leader = n.self%3 + 1
				e.redirect(g.leader)
			}
		}
	})
	r, _ := newRig(t, 1, g)
	r.Ready()
	r.Submit(0, 1)
	r.Idle()
	r.WantEnds(0, 1, 0)
	if n := len(g.received()); n != follow.MaxTries {
		t.Errorf("sent %d times, want %d", n, follow.MaxTries)
	}
	g.do(func() { g.nodes[0].exchange, g.leader = func(e *exchange) { e.reply(g.carryOut(e)) }, 1 })
	r.Led(1)
	r.Submit(0, 1)
	r.Idle()
	r.WantEnds(1, 1, 0)
}

// Nobody leads yet.
func TestClientWaitsForLeader(t *testing.T) {
	g := newGroup(t, 0)
	r, _ := newRig(t, 1, g)
	r.Until("all asked", func() (all bool) {
		g.do(func() { all = g.nodes[0].asks > 0 && g.nodes[1].asks > 1 && g.nodes[2].asks > 0 })
		return all
	})
	if r.Client.Ready() {
		t.Error("ready without a leader")
	}
	g.do(func() { g.leader = 2 })
	r.Led(2)
}

// The leader says that it leads no longer, when an error made the client ask.
func TestClientStepDown(t *testing.T) {
	g := newGroup(t, 1)
	r, _ := newRig(t, 2, g)
	r.Settled()
	r.Clock.Leap(follow.AskEvery)
	g.nodes[0].once(func(e *exchange) {
		g.leader = 2
		e.fail(1, "node 127.0.0.1:8300:0 is in state\nFOLLOWER")
	})
	r.Submit(0, 1)
	r.Idle()
	r.WantEnds(0, 0, 1)
	r.Led(2)
	r.WantEvent("node 1 refuses: error 1: ", "is in state")
	r.WantEvent("node 2 leads: ", ", 1 requests ended unknown")
	r.Submit(0, 1)
	r.Idle()
	r.WantEnds(1, 0, 1)
}

func TestClientErrors(t *testing.T) {
	g := newGroup(t, 1)
	r, _ := newRig(t, 1, g)
	r.Settled()
	for _, test := range []struct {
		code int
		ends [3]int
	}{
		{codeNoService, [3]int{0, 1, 0}},
		{codeNoMethod, [3]int{0, 1, 0}},
		{codeBadRequest, [3]int{0, 1, 0}},
		{codeOvercrowded, [3]int{0, 1, 0}},
		{codeLimit, [3]int{0, 1, 0}},
		{codeLogOff, [3]int{1, 0, 0}}, // sent again
		{2001, [3]int{0, 0, 1}},
		{-1, [3]int{0, 0, 1}},
	} {
		r.Ends = [3]int{}
		r.Ready()
		g.nodes[0].once(func(e *exchange) { e.fail(test.code, "scripted") })
		r.Submit(0, 1)
		r.Idle()
		if r.Ends != test.ends {
			t.Errorf("code %d: ends %v, want %v", test.code, r.Ends, test.ends)
		}
		r.WantEvent(fmt.Sprintf("node 1 refuses: error %d: \"scripted\"", test.code))
	}
	r.WantEvent("node 1 no longer leads")
}

// The connection is lost with requests on it, some of which had been carried
// out. None is sent again.
func TestClientLostConnection(t *testing.T) {
	g := newGroup(t, 1)
	r, _ := newRig(t, 10, g)
	r.Settled()
	r.Submit(0, 10)
	r.Idle()
	lost := 0
	g.nodes[0].times(10, func(e *exchange) {
		if e.key%2 == 0 {
			g.carryOut(e)
		}
		if lost++; lost == 10 {
			e.node.cut()
		}
	})
	r.Submit(0, 10)
	r.Until("lost", func() bool { return !r.Client.Ready() })
	r.Idle()
	r.Ready()
	r.WantEnds(10, 0, 10)
	r.WantEvent("node 1 is down: 127.0.0.1:", "10 requests lost with it")
	r.WantEvent("node 1 leads: for ", " s none was known, 10 requests ended unknown")
	r.Submit(0, 10)
	r.Idle()
	r.WantEnds(20, 0, 10)
	if n := len(g.received()); n != 30 {
		t.Errorf("%d requests came", n)
	}
}

// braft's example redirects also what a leader had in its log when it stepped down:
// a write that is redirected has perhaps been applied, and is not sent again.
func TestClientForeignRedirect(t *testing.T) {
	g := newGroup(t, 1)
	r := clienttest.NewRig(t, loadgen.Wiring{Slots: 10, Foreign: true}, func(w loadgen.Wiring) (*follow.Client, error) {
		return follow.New(w, g.addrs(), newProtocol(w, g.addrs(), "Atomic"), options)
	})
	r.Settled()
	g.nodes[0].times(10, func(e *exchange) {
		g.carryOut(e)
		g.leader = 3
		e.redirect(3)
	})
	r.Submit(0, 10)
	r.Idle()
	r.WantEnds(0, 0, 10)
	r.Led(3)
	r.Submit(0, 10)
	r.Idle()
	r.WantEnds(10, 0, 10)
}

// A reply to another request than the one that was sent ends the run.
func TestClientWrongReply(t *testing.T) {
	for name, answer := range map[string]func(e *exchange) []byte{
		"not carried out": func(e *exchange) []byte { return values(false, e.key, e.value, e.value) },
		"another value":   func(e *exchange) []byte { return values(true, e.key, e.value+1, 0) },
		"another counter": func(e *exchange) []byte { return values(true, e.key+1, e.value, 0) },
	} {
		t.Run(name, func(t *testing.T) {
			g := newGroup(t, 1)
			r, _ := newRig(t, 1, g)
			r.MayFail = true
			r.Ready()
			g.nodes[0].once(func(e *exchange) { e.reply(answer(e)) })
			r.Submit(0, 1)
			r.Idle()
			r.WantEnds(0, 0, 1)
			r.WantFailure("wrong reply of node 1 to ", "counter 72387440000000000")
			// The lane goes on to use the client.
			r.Ready()
			r.Submit(0, 1)
			r.Idle()
		})
	}
}

// silence lets the client notice that the leader does not answer.
func silence(r *clienttest.Rig) {
	for range follow.SilentLooks + 1 {
		r.Clock.Leap(follow.LookEvery)
		r.Turn(1)
	}
}

// The leader hangs and another is elected: what the old one held ends as
// unknown, after a grace.
func TestClientSilentLeaderReplaced(t *testing.T) {
	g := newGroup(t, 1)
	r, _ := newRig(t, 20, g) // with spare slots, or there is no grace
	r.Settled()
	g.do(func() {
		g.nodes[0].exchange = func(*exchange) {}
		g.nodes[0].says = func(*call) {}
		g.leader = 2
	})
	r.Submit(0, 10)
	r.Until("received", func() bool { return len(g.received()) == 10 })
	r.Clock.Leap(follow.StallTime)
	r.Led(2)
	r.WantEvent("node 2 leads: after node 1")
	r.WantEnds(0, 0, 0)
	r.Clock.Leap(follow.Grace)
	r.Idle()
	r.WantEnds(0, 0, 10)
	r.WantEvent("node 1 was abandoned by the client: ", "left 10 requests unanswered for 1 s after another node became the leader")
	r.Submit(0, 10)
	r.Idle()
	r.WantEnds(10, 0, 10)
}

// The old leader is alive and answers within the grace; that it still claims to
// lead, in an answer to a question from before, counts for nothing.
func TestClientDeposedLeaderAnswers(t *testing.T) {
	g := newGroup(t, 1)
	r, _ := newRig(t, 20, g) // with spare slots, or there is no grace
	r.Settled()
	var held []*exchange
	var question *call
	g.do(func() {
		g.nodes[0].exchange = func(e *exchange) { held = append(held, e) }
		g.nodes[0].says = func(c *call) { question = c }
		g.leader = 2
	})
	r.Submit(0, 10)
	r.Until("received", func() bool { return len(g.received()) == 10 })
	r.Clock.Leap(follow.StallTime)
	r.Led(2)
	r.Until("node 1 asked", func() (asked bool) {
		g.do(func() { asked = question != nil })
		return asked
	})
	g.do(func() {
		question.leader(1)
		for i, e := range held {
			switch i {
			case 0, 1:
				e.fail(1, "it was in the log when I ceased to lead")
			case 2, 3, 4:
				e.redirect(2)
			default:
				e.reply(g.carryOut(e))
			}
		}
	})
	r.Idle()
	r.WantEnds(8, 0, 2)
	if leader, _ := r.Client.Leader(); leader != 2 || r.Client.Retries() != 3 {
		t.Errorf("leader %d, %d retries", leader, r.Client.Retries())
	}
	r.Clock.Leap(2 * follow.Grace)
	r.Submit(0, 10)
	r.Idle()
	r.WantEnds(18, 0, 2)
}

// The leader is silent and still leads: the client waits.
func TestClientSilentLeaderStays(t *testing.T) {
	g := newGroup(t, 1)
	r, _ := newRig(t, 10, g)
	r.Settled()
	var held []*exchange
	asks := 0
	g.do(func() {
		g.nodes[0].exchange = func(e *exchange) { held = append(held, e) }
		g.nodes[0].says = func(*call) {}
		asks = g.nodes[1].asks
	})
	r.Submit(0, 10)
	r.Until("received", func() bool { return len(g.received()) == 10 })
	for range 3 {
		silence(r)
	}
	r.Until("the others asked", func() (asked bool) {
		g.do(func() { asked = g.nodes[1].asks > asks })
		return asked
	})
	if !r.Client.Ready() || r.InFlight != 10 {
		t.Fatalf("ready %t, in flight %d", r.Client.Ready(), r.InFlight)
	}
	g.do(func() {
		for _, e := range held {
			e.reply(g.carryOut(e))
		}
	})
	r.Idle()
	r.WantEnds(10, 0, 0)
}

// A node that is down comes back.
func TestClientReconnects(t *testing.T) {
	g := newGroup(t, 1)
	r, _ := newRig(t, 10, g)
	r.Settled()
	g.nodes[0].stop()
	r.WantEvent("node 1 is down: " + g.nodes[0].addr.String())
	r.Until("not ready", func() bool { return !r.Client.Ready() })
	g.do(func() { g.leader = 2 })
	r.Led(2)
	g.nodes[0].start()
	g.do(func() { g.leader = 1 })
	r.Submit(0, 10)
	r.Idle()
	r.Led(1)
	r.WantEnds(10, 0, 0)
	n := 0
	for _, e := range r.Events {
		if strings.HasPrefix(e, "node 1 is down: ") {
			n++
		}
	}
	if n != 1 {
		t.Errorf("%d events of one loss: %q", n, r.Events)
	}
}

// Peers that are no braft, and answers that cannot be.
func TestClientBadPeers(t *testing.T) {
	for name, test := range map[string]struct {
		serve func(net.Conn)
		want  string
	}{
		"http":     {func(c net.Conn) { c.Write([]byte("HTTP/1.1 400 Bad Request\r\n\r\n")) }, "does not speak baidu_std, but sent \"HTTP/1.1 400 Bad Req\""},
		"garbage":  {func(c net.Conn) { c.Write(bytes.Repeat([]byte{0xff, 0, '\n'}, 30_000)) }, "does not speak baidu_std"},
		"closes":   {func(c net.Conn) { c.Close() }, ""},
		"length":   {func(c net.Conn) { c.Write(header(1<<31, 8)) }, "a reply of 2147483648 bytes"},
		"meta":     {func(c net.Conn) { c.Write(header(100, 1<<30)) }, "with a meta of 1073741824"},
		"unasked":  {func(c net.Conn) { c.Write(frame([]byte{0x12, 0, 0x20, 5}, nil)) }, "a reply with correlation id 0x5, which is not outstanding"},
		"question": {func(c net.Conn) { c.Write(readRecordedRequest(t)) }, "a frame that is not a reply"},
		"no braft": {func(c net.Conn) {
			if q, err := readCall(c); err == nil {
				q.conn = c
				q.fail(codeNoService, "Fail to find service")
			}
		}, "it is not a braft node: error 1001"},
		"empty leader": {func(c net.Conn) {
			if q, err := readCall(c); err == nil {
				q.conn = c
				q.reply(nil)
			}
		}, "malformed reply to get_leader"},
		"strange leader": {func(c net.Conn) {
			if q, err := readCall(c); err == nil {
				q.conn = c
				q.names("10.9.8.7:1:0:0")
			}
		}, "reports \"10.9.8.7:1:0:0\" as the leader, which is not among the hosts"},
		"denied": {func(c net.Conn) {
			if q, err := readCall(c); err == nil {
				q.conn = c
				q.fail(13, "not\nallowed")
			}
		}, `error 13: "not\nallowed"`},
	} {
		t.Run(name, func(t *testing.T) {
			r, _ := newRigAt(t, 1, []netip.AddrPort{serveConns(t, test.serve)}, "Atomic")
			r.WantEvent("node 1 is down: 127.0.0.1:", test.want)
			if r.Client.Ready() {
				t.Error("ready")
			}
		})
	}
	t.Run("silent", func(t *testing.T) {
		accepted := make(chan bool, 1)
		r, _ := newRigAt(t, 1, []netip.AddrPort{serveConns(t, func(net.Conn) { accepted <- true })}, "Atomic")
		<-accepted
		r.Turn(1e9)
		r.Clock.Leap(follow.Timeout)
		r.WantEvent("connected, but did not report a leader within 2 s")
	})
	t.Run("refused", func(t *testing.T) {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		l.Close()
		r, _ := newRigAt(t, 1, []netip.AddrPort{l.Addr().(*net.TCPAddr).AddrPort()}, "Atomic")
		r.WantEvent("connection refused")
	})
	t.Run("wrong group", func(t *testing.T) {
		r, _ := newRigAt(t, 1, newGroup(t, 1).addrs(), "Nope")
		r.WantEvent("node ", `it has no group "Nope": name the servers' group (-group)`)
	})
}

func readRecordedRequest(tb testing.TB) []byte {
	return readRecorded(tb)["CliService get_leader"].Request
}

// serveConns serves each connection of a listener, and closes it when the test
// ends.
func serveConns(t *testing.T, serve func(net.Conn)) netip.AddrPort {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	var mu sync.Mutex
	var wg sync.WaitGroup
	var conns []net.Conn
	wg.Go(func() {
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			mu.Lock()
			conns = append(conns, c)
			mu.Unlock()
			wg.Go(func() { serve(c) })
		}
	})
	t.Cleanup(func() {
		l.Close()
		mu.Lock()
		for _, c := range conns {
			c.Close()
		}
		mu.Unlock()
		wg.Wait()
	})
	return l.Addr().(*net.TCPAddr).AddrPort()
}

// Replies that cannot be end the connection, and what is on it as unknown.
func TestClientBadReplies(t *testing.T) {
	for name, test := range map[string]struct {
		answer func(*exchange)
		want   string
	}{
		"unknown correlation id": {func(e *exchange) {
			e.correlation += 1 << slotBits
			e.reply(values(true, e.key, e.value, 0))
		}, "which is not outstanding on the connection"},
		"correlation id beyond the slots": {func(e *exchange) {
			e.correlation |= slotMask
			e.reply(values(true, e.key, e.value, 0))
		}, "which is not outstanding on the connection"},
		"two replies": {func(e *exchange) {
			e.reply(values(true, e.key, e.value, 0))
			e.reply(values(true, e.key, e.value, 0))
		}, "which is not outstanding on the connection"},
		"answer to no question": {func(e *exchange) {
			e.correlation = question
			e.leader(1)
		}, "which is not outstanding on the connection"},
		"no body":       {func(e *exchange) { e.reply(nil) }, "a malformed reply"},
		"success alone": {func(e *exchange) { e.reply([]byte{8, 1}) }, "a malformed reply"},
		"huge":          {func(e *exchange) { e.reply(make([]byte, 2*maxFrame)) }, "at most"},
	} {
		t.Run(name, func(t *testing.T) {
			g := newGroup(t, 1)
			r, _ := newRig(t, 2, g)
			r.Settled()
			g.nodes[0].times(2, func(e *exchange) {
				if e.key == counterOf(1) {
					test.answer(e)
				}
			})
			r.Submit(0, 2)
			r.WantEvent("node 1 is down: ", test.want)
			r.Idle()
			if r.Ends[loadgen.Unknown] == 0 {
				t.Errorf("ends %v", r.Ends)
			}
			r.WantEvent(test.want, " requests lost with it")
		})
	}
}

// Back-pressure: the server reads nothing, and the buffers have an end.
func TestClientBackPressure(t *testing.T) {
	const slots = 200_000
	g := newGroup(t, 1)
	r, _ := newRig(t, slots, g)
	r.Settled()
	release := make(chan struct{})
	g.nodes[0].once(func(e *exchange) {
		g.mu.Unlock()
		<-release
		g.mu.Lock()
		e.reply(g.carryOut(e))
	})
	for n := uint32(0); n < slots && r.Try(n); n++ {
		if n%100 == 0 {
			r.Client.Flush()
		}
	}
	if r.Submitted() == slots {
		t.Error("no back-pressure")
	}
	close(release)
	// What was buffered goes on its way.
	r.Until("some ended", func() bool { return r.Ends[loadgen.OK] > 1000 })
}

func TestClientClose(t *testing.T) {
	g := newGroup(t, 1)
	r, _ := newRig(t, 10, g)
	r.Settled()
	g.do(func() {
		g.nodes[0].exchange = func(e *exchange) {
			if e.key < counterOf(5) {
				g.leader = 0
				e.redirect(0)
			}
		}
	})
	r.Submit(0, 10)
	r.Until("not ready", func() bool { return !r.Client.Ready() })
	r.Close()
	r.WantEnds(0, 0, 10)
}
