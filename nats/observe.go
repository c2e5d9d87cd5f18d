package nats

import (
	"cmp"
	"context"
	"crypto/tls"
	"fmt"
	"net/netip"
	"net/url"
	"slices"
	"sync"
	"time"

	"raftrig/internal/cluster/monitor"
	"raftrig/internal/system/wait"
)

const (
	// pingTimeout is also the longest pause whose length a ping can show.
	pingTimeout = 15 * time.Second
	// infoTimeout is short because a stream without a leader may never answer.
	infoTimeout = 3 * time.Second
)

// observer reads the state of one stream and of the servers that hold it. It pings each server,
// asks for the stream's information, and reads the monitoring pages where it can.
type observer struct {
	mu      sync.Mutex
	access  *access
	name    string    // of the stream; "" if none could be found
	grouped bool      // name is empty because no stream stands for the others
	members []*member // node i is at i-1
	numbers []int     // by which a watch calls the nodes; nil if they are the same
	at      *monitor.Addresses
	ports   []*monitorPort
	relays  []*relay // relay i is to node i+1, if that has an address

	began   time.Time // the first reading
	led     bool      // the latest reading named a leader
	cluster string
	last    replica // the newest information that named a leader
}

type entry struct {
	keptTalk
	addr netip.AddrPort
}

// member is a server with a replica. Its addr is invalid if discovery did not reach it.
type member struct {
	entry
	identity
	ping  query[pong]
	probe entry // for Ping, which runs beside the readings
	totals
	wasDisabled bool // it has answered without JetStream

	// Of the latest reading:
	pong    pong
	pingErr error
	pages   *monitored
}

// identity tells a server from one of the same name in another cluster. A restart changes id.
type identity struct{ id, name, version string }

type pong struct {
	greeting greeting
	took     time.Duration
}

func newObserver(a *access, name string, addrs []netip.AddrPort) *observer {
	o := &observer{access: a, name: name}
	for _, addr := range addrs {
		o.members = append(o.members, &member{entry: entry{addr: addr}, probe: entry{addr: addr}})
		o.relays = append(o.relays, &relay{entry: entry{addr: addr}})
	}
	return o
}

func (o *observer) followNoStream() {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.name, o.grouped = "", true
}

// monitorAt sets the monitoring addresses. A certificate is verified as on that host's client port.
func (o *observer) monitorAt(at *monitor.Addresses, addrs []netip.AddrPort) {
	o.at = at
	o.ports = o.portsAt(addrs)
}

func (o *observer) portsAt(addrs []netip.AddrPort) (ports []*monitorPort) {
	var hosts []string
	for _, addr := range addrs {
		hosts = append(hosts, addr.Addr().String())
	}
	for _, address := range o.at.URLs(hosts) {
		secure := o.access.secure.Clone()
		if u, err := url.Parse(address); err == nil && slices.Contains(hosts, u.Hostname()) {
			secure = cmp.Or(secure, new(tls.Config))
			secure.ServerName = o.access.names[addrs[slices.Index(hosts, u.Hostname())]]
		}
		ports = append(ports, newMonitorPort(address, secure))
	}
	return ports
}

func (o *observer) close() {
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, r := range o.relays {
		r.info.stop()
		r.close()
	}
	for _, m := range o.members {
		m.ping.stop()
		m.close()
		m.probe.close()
	}
	for _, p := range o.ports {
		p.close()
	}
}

// reading has the results that belong to no member.
type reading struct {
	info                *replica // nil unless it names a leader
	infoErr, monitorErr error
}

// read asks everything at once, so that a server which hangs delays no other.
func (o *observer) read(ctx context.Context) reading {
	if o.began.IsZero() { // the pages are matched with what the client ports have said
		o.began = time.Now()
		wait := infoTimeout
		if end, ok := ctx.Deadline(); ok {
			wait = time.Until(end) / 2
		}
		first, cancel := context.WithTimeout(ctx, wait)
		o.readFrom(first, nil)
		cancel()
	}
	return o.readFrom(ctx, o.ports)
}

func (o *observer) readFrom(ctx context.Context, ports []*monitorPort) (r reading) {
	var wg sync.WaitGroup
	indexOf, last := o.matcher(), o.last
	pages, errs := make([]*monitored, len(ports)), make([]error, len(ports))
	for i, p := range ports {
		wg.Go(func() {
			pages[i], errs[i] = p.poll(ctx, endpointTimeout, func(ctx context.Context) (*monitored, error) {
				return p.read(ctx, last, func(v *varz) bool { return indexOf(v) >= 0 })
			})
		})
	}
	for _, m := range o.members {
		if m.pages = nil; m.addr.IsValid() {
			wg.Go(func() { m.pong, m.pingErr = m.ping.poll(ctx, pingTimeout, m.pinger(o.access)) })
		}
	}
	r.info, r.infoErr = o.askStream(ctx)
	wg.Wait()
	for i, page := range pages {
		if page != nil {
			m := o.members[indexOf(&page.varz)]
			m.pages = page
			m.follow(&page.varz)
		} else if r.monitorErr == nil {
			r.monitorErr = fmt.Errorf("%s: %w", ports[i].url, errs[i])
		}
	}
	o.learn(r.info)
	return r
}

// matcher returns a function that finds a page's member, or -1. It stays valid after the reading.
func (o *observer) matcher() func(*varz) int {
	known, cluster := make([]identity, len(o.members)), o.cluster
	for i, m := range o.members {
		known[i] = m.identity
	}
	return func(v *varz) int {
		return slices.IndexFunc(known, func(k identity) bool {
			return v.Name != "" && k.name == v.Name && (k.id == v.ID || k.id == "" && cluster == v.Cluster.Name)
		})
	}
}

// Ping implements loadgen.Observation.Ping.
func (o *observer) Ping(ctx context.Context, node int) time.Duration {
	probe := &o.members[node-1].probe
	if !probe.addr.IsValid() {
		return 0
	}
	p, err := probe.pinger(o.access)(ctx)
	if err != nil {
		wait.Sleep(ctx, time.Second) // the next call logs in again
	}
	return p.took
}

func (e *entry) pinger(a *access) func(context.Context) (pong, error) {
	return func(ctx context.Context) (p pong, err error) {
		p.greeting, err = e.use(ctx, a, e.addr, func(t *talk) error {
			began := time.Now()
			err := t.ping()
			p.took = time.Since(began)
			return err
		})
		return p, err
	}
}

// learn keeps what later readings need.
func (o *observer) learn(info *replica) {
	for _, m := range o.members {
		if g := m.pong.greeting; g.Name != "" {
			m.identity, o.cluster = identity{g.ID, g.Name, g.Version}, g.Cluster
		}
		if m.answered() {
			m.shortest(0, m.pong.took)
		}
	}
	if info != nil {
		o.count(&o.last, info)
		o.last = *info
	}
	o.led = info != nil
}

// count adds what has happened to the stream between two readings.
func (o *observer) count(was, is *replica) {
	if was.Cluster.Leader == "" {
		return
	}
	elected := was.Cluster.Leader != is.Cluster.Leader || !was.Cluster.Since.IsZero() && is.Cluster.Since.After(was.Cluster.Since)
	for _, m := range o.members {
		if elected {
			m.leaderChanges++
		}
		if m.name == is.Cluster.Leader && is.State.Last > was.State.Last {
			m.writes += float64(is.State.Last - was.State.Last)
		}
	}
}

func (m *member) answered() bool { return m.addr.IsValid() && m.pingErr == nil }

// node returns 0 for a server that is no member.
func (o *observer) node(name string) int {
	return 1 + slices.IndexFunc(o.members, func(m *member) bool { return name != "" && m.name == name })
}

// number is what the user calls a node. The client is 0.
func (o *observer) number(node int) int {
	if o.numbers == nil || node == 0 {
		return node
	}
	return o.numbers[node-1]
}
