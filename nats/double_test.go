package nats

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"net/netip"
	"strings"
	"sync"
	"testing"
	"time"
)

// double is a cluster of scripted servers, which know the protocol as far as publishers
// need it.
type double struct {
	nodes []*scripted

	mu     sync.Mutex
	leader int // 0: the stream has none
	since  time.Time
	seq    int
	level  int // of the JetStream API
	asked  int // who leads
	// answer to a publish; nil acknowledges it, and "" is none.
	answer  func(seq int) string
	greet   string           // in place of INFO
	streams *scriptedStreams // in place of the one stream, unless nil
}

type scripted struct {
	*double
	id    int
	lis   net.Listener
	conns map[*peer]bool
	wg    sync.WaitGroup
}

// peer is a client's connection.
type peer struct {
	net.Conn
	out  *bufio.Writer
	subs []string // SUBJECT ID
}

func newDouble(tb testing.TB, leader int) (d *double, addrs []netip.AddrPort) {
	tb.Helper()
	d = &double{leader: leader, since: time.Now(), level: datedLevel}
	for id := 1; id <= 3; id++ {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			tb.Fatal(err)
		}
		n := &scripted{double: d, id: id, lis: l, conns: map[*peer]bool{}}
		d.nodes = append(d.nodes, n)
		addrs = append(addrs, l.Addr().(*net.TCPAddr).AddrPort())
		n.wg.Go(n.accept)
		tb.Cleanup(n.stop)
	}
	return d, addrs
}

func (n *scripted) accept() {
	for {
		conn, err := n.lis.Accept()
		if err != nil {
			return
		}
		p := &peer{Conn: conn, out: bufio.NewWriterSize(conn, 64<<10)}
		n.do(func() { n.conns[p] = true })
		n.wg.Go(func() { n.serve(p) })
	}
}

func (n *scripted) stop() {
	n.lis.Close()
	n.do(func() {
		for p := range n.conns {
			p.Close()
		}
	})
	n.wg.Wait()
}

func (d *double) do(f func()) {
	d.mu.Lock()
	defer d.mu.Unlock()
	f()
}

func (d *double) answers(f func(seq int) string) { d.do(func() { d.answer = f }) }

// lead tells all clients of another leader.
func (d *double) lead(leader int) {
	d.do(func() {
		d.leader, d.since = leader, time.Now()
		for _, n := range d.nodes {
			for p := range n.conns {
				p.tell("$JS.EVENT.ADVISORY.STREAM.LEADER_ELECTED."+stream, "", "{}")
				p.out.Flush()
			}
		}
	})
}

func (n *scripted) serve(p *peer) {
	defer p.Close()
	in := bufio.NewReaderSize(p, 64<<10)
	n.do(func() {
		fmt.Fprintf(p.out, "%s\r\n", n.greeting())
		p.out.Flush()
	})
	for {
		line, err := in.ReadString('\n')
		if err != nil {
			break
		}
		words := strings.Fields(line)
		n.do(func() {
			switch words[0] {
			case "SUB":
				p.subs = append(p.subs, words[1]+" "+words[len(words)-1])
			case "PING":
				p.out.WriteString("PONG\r\n")
			case "PUB":
				size := 0
				fmt.Sscan(words[len(words)-1], &size)
				if _, err = io.CopyN(io.Discard, in, int64(size)+2); err == nil && len(words) == 4 {
					n.published(p, words[1], words[2])
				}
			}
			if in.Buffered() == 0 {
				p.out.Flush()
			}
		})
		if err != nil {
			break
		}
	}
	n.do(func() { delete(n.conns, p) })
}

func (n *scripted) greeting() string {
	if n.greet != "" {
		return n.greet
	}
	return fmt.Sprintf(`INFO {"server_id":"N%d","server_name":"n%[1]d","version":"2.15.3","proto":1,"headers":true,"max_payload":1048576,"jetstream":true,"api_lvl":%[2]d}`, n.id, n.level)
}

func (n *scripted) published(p *peer, to, reply string) {
	switch {
	case n.streams != nil:
		n.streams.published(n.id, p, to, reply)
	case to == subject && n.leader == 0:
		p.tell(reply, "NATS/1.0 503\r\n\r\n", "")
	case to == subject:
		n.seq++
		text := fmt.Sprintf(`{"stream":"%s","seq":%d}`, stream, n.seq)
		if n.answer != nil {
			text = n.answer(n.seq)
		}
		if text != "" {
			p.tell(reply, "", text)
		}
	case n.leader != 0: // who leads
		n.asked++
		p.tell(reply, "", fmt.Sprintf(`{"cluster":{"leader":"n%d","leader_since":"%s"}}`, n.leader, n.since.Format(time.RFC3339Nano)))
	}
}

// tell a message to whoever has subscribed to its subject.
func (p *peer) tell(to, headers, payload string) {
	for _, s := range p.subs {
		pattern, id, _ := strings.Cut(s, " ")
		if !matches(pattern, to) {
			continue
		}
		if headers != "" {
			fmt.Fprintf(p.out, "HMSG %s %s %d %d\r\n%s%s\r\n", to, id, len(headers), len(headers)+len(payload), headers, payload)
		} else {
			fmt.Fprintf(p.out, "MSG %s %s %d\r\n%s\r\n", to, id, len(payload), payload)
		}
	}
}

func matches(pattern, to string) bool {
	for {
		a, restA, moreA := strings.Cut(pattern, ".")
		b, restB, moreB := strings.Cut(to, ".")
		if a != "*" && a != b || moreA != moreB {
			return false
		}
		if !moreA {
			return true
		}
		pattern, to = restA, restB
	}
}
