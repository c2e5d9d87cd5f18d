package serve

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"slices"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"raftrig/gateway"
)

const (
	// connsPerPeer is more than any library has open to a peer.
	connsPerPeer = 16
	// groupConnsPerPeer allows for the snapshots of many groups, each on its own connection.
	groupConnsPerPeer = 256

	dialTimeout     = 5 * time.Second
	greetingTimeout = 5 * time.Second
	// lostTimeout is how long a host may have vanished. Without it that is noticed
	// after a quarter of an hour.
	lostTimeout = 10 * time.Second
)

// Peers connects a node with the others of its cluster, and with nobody else. Each
// side of a connection begins with a greeting; in the answer the list is why the
// other one is refused, empty if it is not. All integers are little-endian.
type Peers struct {
	*gateway.Listener
	Options
}

type greeting struct {
	Magic    [8]byte
	From, To uint32 // nodes
	Note     uint64 // the product's own
	Length   uint16 // of the list of peers, which follows as text
}

var greetingMagic = [8]byte([]byte("rrigraft"))

// Refusal is why a peer does not talk to this node.
type Refusal string

func (r Refusal) Error() string { return "refuses this node: " + string(r) }

// ListenRaft listens on this node's own address of Peers, where there is always
// room for a peer, whoever else has connected.
func (o Options) ListenRaft() (*Peers, error) {
	l, err := listen(o.Peers[o.ID], "-raft-port")
	if err != nil {
		return nil, err
	}
	each := connsPerPeer
	if o.Groups > 1 {
		each = groupConnsPerPeer
	}
	return &Peers{gateway.Bound(l, each*len(o.Peers), nil), o}, nil
}

// List is all nodes as text, the same on each of them.
func (o Options) List() string {
	var list []string
	for _, id := range slices.Sorted(maps.Keys(o.Peers)) {
		list = append(list, fmt.Sprintf("%d=%s", id, o.Peers[id]))
	}
	return strings.Join(list, ",")
}

// layout is what all nodes must agree on before they talk: the peers, and their spares or groups.
func (o Options) layout() string {
	if o.Groups > 1 {
		return fmt.Sprintf("%s with -%s %d", o.List(), GroupsFlag, o.Groups)
	}
	if len(o.Founders()) == len(o.Peers) {
		return o.List()
	}
	return fmt.Sprintf("%s with -voters %d", o.List(), o.Voters)
}

// Dial connects to the node at addr, and returns what it had to note. It dials from
// this node's own address too: nodes that share a host are told apart by it, for
// delays between them.
func (p *Peers) Dial(ctx context.Context, addr string, note uint64) (_ net.Conn, theirs uint64, err error) {
	d := net.Dialer{Timeout: dialTimeout}
	d.Control = func(_, _ string, c syscall.RawConn) (err error) {
		return errors.Join(c.Control(func(fd uintptr) {
			err = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_USER_TIMEOUT, int(lostTimeout.Milliseconds()))
		}), err)
	}
	if own, ok := p.Addr().(*net.TCPAddr); ok {
		d.LocalAddr = &net.TCPAddr{IP: own.IP, Zone: own.Zone}
	}
	conn, err := d.DialContext(ctx, "tcp", addr)
	if err != nil {
		return nil, 0, err
	}
	defer func() {
		if err != nil {
			conn.Close()
		}
	}()
	defer context.AfterFunc(ctx, func() { conn.Close() })()
	conn.SetDeadline(time.Now().Add(greetingTimeout))
	to := 0
	for id, a := range p.Peers {
		if strings.EqualFold(a, addr) {
			to = id
		}
	}
	if err := p.greet(conn, to, note, p.layout()); err != nil {
		return nil, 0, err
	}
	g, refusal, err := readGreeting(conn)
	if err == nil && refusal != "" {
		err = Refusal(refusal)
	}
	if err != nil {
		return nil, 0, err
	}
	return conn, g.Note, conn.SetDeadline(time.Time{})
}

// Welcome answers a connection that was accepted, and returns whose it is.
func (p *Peers) Welcome(conn net.Conn, note uint64) (from int, theirs uint64, err error) {
	conn.SetDeadline(time.Now().Add(greetingTimeout))
	defer conn.SetDeadline(time.Time{})
	g, list, err := readGreeting(conn)
	if err != nil {
		return 0, 0, err
	}
	from, refusal := int(g.From), ""
	switch {
	case list != p.layout():
		refusal = fmt.Sprintf("its -peers are %s, those of node %d are %s: start all nodes with the same", p.layout(), from, list)
	case int(g.To) != p.ID:
		refusal = fmt.Sprintf("it is node %d", p.ID)
	case p.Peers[from] == "" || from == p.ID:
		refusal = fmt.Sprintf("there is no other node %d", from)
	}
	if err := p.greet(conn, from, note, refusal); err != nil {
		return 0, 0, err
	}
	if refusal != "" {
		return 0, 0, errors.New("refused: " + refusal)
	}
	return from, g.Note, nil
}

func (p *Peers) greet(w io.Writer, to int, note uint64, text string) error {
	text = text[:min(len(text), 1<<16-1)]
	var b bytes.Buffer
	binary.Write(&b, binary.LittleEndian, greeting{greetingMagic, uint32(p.ID), uint32(to), note, uint16(len(text))})
	b.WriteString(text)
	_, err := w.Write(b.Bytes())
	return err
}

func readGreeting(r io.Reader) (g greeting, text string, err error) {
	if err := binary.Read(r, binary.LittleEndian, &g); err != nil {
		return g, "", fmt.Errorf("no greeting: %w", err)
	}
	if g.Magic != greetingMagic {
		return g, "", fmt.Errorf("begins with %x, not with %x: another program or version", g.Magic, greetingMagic)
	}
	b := make([]byte, g.Length)
	_, err = io.ReadFull(r, b)
	return g, string(b), err
}
