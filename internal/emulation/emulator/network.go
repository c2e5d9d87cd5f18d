package emulator

import (
	"encoding/binary"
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
	headerBytes  = 14
)

// network carries frames between sites.
type network struct {
	ports  []*port
	links  [][]link // by destination and source
	siteOf map[[6]byte]int
	// patience is how long an arrival may stay unread and still leave on time.
	patience int64
	audit    *audit

	free    *frame
	frames  int
	batch   []*frame
	backlog bool // a port has more frames
}

func newNetwork(c Config, a *audit) (*network, error) {
	n := &network{siteOf: map[[6]byte]int{}, patience: int64(maxPatience), audit: a, batch: make([]*frame, 0, sendBatch)}
	for to, site := range c.Sites {
		p, err := openPort(site.Port)
		if err != nil {
			return nil, err
		}
		n.ports = append(n.ports, p)
		for _, host := range site.Hosts {
			n.siteOf[host] = to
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
	for from, p := range n.ports {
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
			n.route(from, data, stamp)
			p.pop()
		}
	}
}

func (n *network) route(from int, data []byte, arrived instant) {
	if len(data) < headerBytes {
		return
	}
	switch binary.BigEndian.Uint16(data[12:]) {
	case unix.ETH_P_ARP: // real hosts resolve their router, which is near
		for to, p := range n.ports {
			if to != from {
				p.queue(data)
				p.flush()
			}
		}
	case unix.ETH_P_IP:
		if to, known := n.siteOf[[6]byte(data)]; known && to != from {
			n.hold(&n.links[to][from], data, arrived)
		}
	}
}

func (n *network) hold(l *link, data []byte, arrived instant) {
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
	f.due, f.size = due, copy(f.data[:], data)
	l.push(f)
}

// send delivers a batch of the frames that are due within lead on each link, and returns when
// it should be called again.
func (n *network) send(lead int64) (next instant) {
	if next = never; n.backlog {
		next = 0
	}
	for to, links := range n.links {
		for from := range links {
			l := &links[from]
			if l.first != nil {
				n.deliver(l, n.ports[to], max(lead, l.tolerance()))
			}
			if l.first != nil {
				next = min(next, l.first.due)
			}
		}
	}
	return next
}

func (n *network) deliver(l *link, p *port, early int64) {
	at, bytes := now(), 0
	n.batch = n.batch[:0]
	for l.first != nil && l.first.due <= at+early && len(n.batch) < sendBatch {
		f := l.pop()
		p.queue(f.data[:f.size])
		n.audit.packetError.add(at - f.due)
		n.batch, bytes = append(n.batch, f), bytes+f.size
	}
	if len(n.batch) == 0 {
		return
	}
	n.audit.overflowed.Add(int64(p.flush()))
	n.audit.bytes.Add(int64(bytes))
	if l.bitsPerS > 0 {
		n.audit.sendingNS[l.index].Add(int64(bytes) * 8e9 / l.bitsPerS)
	}
	for _, f := range n.batch {
		f.next, n.free = n.free, f
	}
}
