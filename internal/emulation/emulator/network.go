package emulator

import (
	"encoding/binary"
	"slices"
	"time"

	"golang.org/x/sys/unix"
)

const (
	// maxFrames bounds the frames in flight, and with them the emulator's memory, to 200 MB.
	maxFrames = 1 << 17
	// maxPatience bounds how long frames wait unread in a port's ring.
	maxPatience = 2 * time.Millisecond
	// receiveBatch bounds the frames that one port delivers before due ones are sent.
	receiveBatch = 256
	// An Ethernet header has two addresses and a type.
	typeOffset, headerBytes = 12, 14
)

// network carries frames between sites. It takes them from the hosts' own ports and delivers
// them there, because each further device on the way would cost as much again.
type network struct {
	ports  []*port
	portOf map[[6]byte]*port
	links  [][]link // by destination and source site
	// patience is how long an arrival may stay unread and still leave on time.
	patience int64
	audit    *audit

	free    *frame
	frames  int
	batch   []*frame
	backlog bool // a port has more frames
}

func newNetwork(c Config, a *audit) (*network, error) {
	n := &network{portOf: map[[6]byte]*port{}, patience: int64(maxPatience), audit: a, batch: make([]*frame, 0, sendBatch)}
	for to, site := range c.Sites {
		elsewhere := slices.Concat(slices.Concat(c.Sites[:to], c.Sites[to+1:])...)
		for _, host := range site {
			p, err := openPort(host.Port, framesFor(elsewhere))
			if err != nil {
				return nil, err
			}
			p.site = to
			n.ports, n.portOf[host.Address] = append(n.ports, p), p
		}
		links := make([]link, len(c.Sites))
		for from := range links {
			if links[from] = newLink(c.Conditions, from+1, to+1); from != to {
				n.patience = min(n.patience, links[from].delay-links[from].jitter)
			}
		}
		n.links = append(n.links, links)
	}
	return n, nil
}

// framesFor returns a socket filter for ARP and for frames to one of the hosts. The frames that a
// bridge carries within a site then neither fill a ring nor wake the emulator.
func framesFor(hosts []Host) []unix.SockFilter {
	const load, equal, result = unix.BPF_LD | unix.BPF_ABS, unix.BPF_JMP | unix.BPF_JEQ, unix.BPF_RET
	code := []unix.SockFilter{
		{Code: load | unix.BPF_H, K: typeOffset},
		{Code: equal, K: unix.ETH_P_ARP, Jt: uint8(len(hosts) + 2)},
		{Code: load | unix.BPF_W, K: 2}, // the last four bytes of the destination; route compares all six
	}
	for i, h := range hosts {
		code = append(code, unix.SockFilter{Code: equal, K: binary.BigEndian.Uint32(h.Address[2:]), Jt: uint8(len(hosts) - i)})
	}
	return append(code, unix.SockFilter{Code: result}, unix.SockFilter{Code: result, K: ringFrameBytes})
}

// clearErrors takes the error that a poll of pollFds announces when a fault has set a port down.
func (n *network) clearErrors(polled []unix.PollFd) {
	for _, p := range polled {
		if p.Revents&unix.POLLERR != 0 {
			_, _ = unix.GetsockoptInt(int(p.Fd), unix.SOL_SOCKET, unix.SO_ERROR)
		}
	}
}

func (n *network) pollFds(to []unix.PollFd) []unix.PollFd {
	for _, p := range n.ports {
		to = append(to, unix.PollFd{Fd: int32(p.fd), Events: unix.POLLIN})
	}
	return to
}

// receive moves arrivals from the ports to the links.
func (n *network) receive() {
	wall := time.Now()
	at := int64(wall.Sub(epoch))
	n.backlog = false
	for _, p := range n.ports {
		for i := 0; ; i++ {
			data, arrived := p.peek()
			if data == nil || i == receiveBatch {
				n.backlog = n.backlog || data != nil
				break
			}
			// The stamp is on the wall clock, which may be set back. It is also ahead of at if this
			// thread has been preempted since.
			stamp := at + arrived - wall.UnixNano()
			if stamp > at {
				stamp = min(stamp, now())
			}
			n.route(p.site, data, stamp)
			p.pop()
		}
	}
}

func (n *network) route(from int, data []byte, arrived instant) {
	if len(data) < headerBytes {
		return
	}
	switch binary.BigEndian.Uint16(data[typeOffset:]) {
	case unix.ETH_P_ARP: // real hosts resolve their router, which is near
		for _, p := range n.ports {
			if p.site != from {
				p.queue(data)
				p.flush()
			}
		}
	case unix.ETH_P_IP:
		if to := n.portOf[[6]byte(data)]; to != nil && to.site != from {
			n.hold(&n.links[to.site][from], to, data, arrived)
		}
	}
}

func (n *network) hold(l *link, to *port, data []byte, arrived instant) {
	if len(data) > maxFrame || n.free == nil && n.frames == maxFrames {
		n.audit.overflowed.Add(1)
		return
	}
	if l.loses() {
		n.audit.lost.Add(1)
		return
	}
	jitter := l.jitter
	if isProbe(data) {
		l.jitter, l.offset, l.offsetUntil = 0, 0, 0
	}
	due, ok := l.schedule(arrived, len(data))
	l.jitter = jitter
	if !ok {
		n.audit.congested.Add(1)
		return
	}
	f := n.free
	if f == nil {
		f = new(frame)
		n.frames++
	}
	n.free = f.next
	f.due, f.to, f.size = due, to, copy(f.data[:], data)
	l.push(f)
}

// send delivers a batch of the frames that are due within lead on each link.
func (n *network) send(lead int64) {
	for l := range n.busyLinks {
		n.deliver(l, max(lead, l.tolerance()))
	}
}

// next returns when receive and send should be called again.
func (n *network) next() instant {
	if n.backlog {
		return 0
	}
	next := never
	for l := range n.busyLinks {
		next = min(next, l.first.due)
	}
	return next
}

func (n *network) busyLinks(yield func(*link) bool) {
	for _, links := range n.links {
		for from := range links {
			if l := &links[from]; l.first != nil && !yield(l) {
				return
			}
		}
	}
}

func (n *network) deliver(l *link, early int64) {
	at, bytes := now(), 0
	n.batch = n.batch[:0]
	for l.first != nil && l.first.due <= at+early && len(n.batch) < sendBatch {
		f := l.pop()
		f.to.queue(f.data[:f.size])
		n.audit.packetError.add(at - f.due)
		n.batch, bytes = append(n.batch, f), bytes+f.size
	}
	if len(n.batch) == 0 {
		return
	}
	for _, f := range n.batch {
		if refused := f.to.flush(); refused > 0 && f.to.isRunning() { // otherwise a fault has cut the host off
			n.audit.overflowed.Add(int64(refused))
		}
		f.next, n.free = n.free, f
	}
	n.audit.bytes.Add(int64(bytes))
	if l.bitsPerS > 0 {
		n.audit.sendingNS[l.index].Add(int64(bytes) * 8e9 / l.bitsPerS)
	}
}
