package aeron

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"net"
	"net/netip"
	"strconv"
	"strings"
	"time"

	"raftrig/internal/text/about"
	"raftrig/loadgen"
	"raftrig/loadgen/nodehttp"
	"raftrig/loadgen/sock"
)

// A node's ports are basePort + portsPerNode*(node-1) and an offset.
const (
	portsPerNode  = 100
	ingressOffset = 2
	statusOffset  = 9 // TCP
	statusPath    = "/status"
)

const (
	// defaultBasePort is where the first node's ports begin.
	defaultBasePort = 9000
	// defaultDir is where the driver beside the client runs.
	defaultDir = "/dev/shm/raftrig-aeron/client"
	// defaultMTU is Aeron's: what an Ethernet frame of 1500 bytes takes.
	defaultMTU     = 1408
	defaultTerm    = 4 << 20
	defaultConnect = 5 * time.Second

	maxMTU  = 65504
	minTerm = 64 << 10
	maxTerm = 512 << 20 // larger ones are not mapped in one piece by aeron-go
	// maxOpening bounds the sessions that a lane asks for at the same time.
	maxOpening = 8
	// maxNodes bounds what -hosts names.
	maxNodes = 100
)

// system is an Aeron cluster, with a media driver on this host for its clients.
type system struct {
	// The flags of the client's own.
	basePort int
	dir      string
	address  string
	mtu      *mtu
	term     size
	connect  time.Duration

	ingress []string         // endpoints, node i's at i-1
	status  []netip.AddrPort // the same
	egress  netip.Addr
}

// Product is Aeron Cluster as the rig takes it.
func Product() loadgen.Product {
	set := system{mtu: newMTU(), term: defaultTerm}
	return loadgen.Product{
		Name:    "aeron",
		Keyless: true, // the service sends back what it gets
		// Behind what tells the client which request it is.
		NumberLen: correlationLen + loadgen.NumberLen,
		Flags: func(f *flag.FlagSet) {
			f.IntVar(&set.basePort, "base-port", defaultBasePort, "the first `port` of node 1; node i uses 100 ports from this + 100*(i-1)")
			f.StringVar(&set.dir, "aeron-dir", defaultDir, "the `folder` of the media driver beside the client")
			f.StringVar(&set.address, "client-addr", "", "the `address` that replies are sent to; by default the one this host reaches node 1 from")
			f.Var(set.mtu, "mtu", "the largest datagram in `bytes`, of requests and replies, or auto for that of the nodes, up to 8192; a request has 64 bytes fewer")
			f.DurationVar(&set.connect, "connect-timeout", defaultConnect, "the `time` that the first session may take")
			f.Var(&set.term, "term-length", "`bytes` of a term of the requests' log; half of it may be in flight (64k to 512m)")
		},
		Check: func(c loadgen.Config) error { return set.fits(c.Size) },
		Open: func(ctx context.Context, hosts []string) (loadgen.System, error) {
			s, err := set.open(ctx, hosts)
			if err != nil {
				return nil, err
			}
			return s.declare(), nil
		},
	}
}

// open a cluster with the flags that s has.
func (s system) open(ctx context.Context, hosts []string) (*system, error) {
	last, mtu := portsPerNode*(len(hosts)-1)+statusOffset, s.mtu.get()
	switch {
	case len(hosts) == 0 || len(hosts) > maxNodes:
		return nil, loadgen.Usagef("%d hosts: expected 1 to %d", len(hosts), maxNodes)
	case s.basePort < 1 || s.basePort+last > 65535:
		return nil, loadgen.Usagef("-base-port %d: expected 1 to %d with %d nodes", s.basePort, 65535-last, len(hosts))
	case s.term < minTerm || s.term > maxTerm || s.term&(s.term-1) != 0:
		return nil, loadgen.Usagef("-term-length %v: expected a power of two from 64k to 512m", &s.term)
	case mtu < 2*frameHeaderLen+messageHeaderLen || mtu > min(maxMTU, int(s.term)/8) || mtu%32 != 0:
		return nil, loadgen.Usagef("-mtu %d: expected a multiple of 32 from %d to %d (at most an eighth of -term-length)",
			mtu, 2*frameHeaderLen+messageHeaderLen, min(maxMTU, int(s.term)/8))
	case s.connect <= 0:
		return nil, loadgen.Usagef("-connect-timeout %v: expected more than 0", s.connect)
	}
	addrs, err := sock.Resolve(ctx, hosts, s.basePort)
	if err != nil {
		return nil, err
	}
	for i, a := range addrs {
		port := a.Port() + uint16(portsPerNode*i)
		s.ingress = append(s.ingress, netip.AddrPortFrom(a.Addr(), port+ingressOffset).String())
		s.status = append(s.status, netip.AddrPortFrom(a.Addr(), port+statusOffset))
	}
	if s.egress, err = ownAddress(ctx, s.address, addrs[0]); err != nil {
		return nil, err
	}
	return &s, nil
}

// ownAddress is where replies are sent to: as given, or this host's address on
// the way to a node.
func ownAddress(ctx context.Context, given string, node netip.AddrPort) (netip.Addr, error) {
	if given != "" {
		found, err := net.DefaultResolver.LookupNetIP(ctx, "ip", given)
		if err != nil {
			return netip.Addr{}, fmt.Errorf("-client-addr: %w", err)
		}
		return found[0].Unmap(), nil
	}
	own, err := sock.Own(node.String())
	if err != nil {
		return netip.Addr{}, fmt.Errorf("node 1: %w", err)
	}
	return own, nil
}

// fits refuses a payload that is too short for its correlation ID, or too long for one datagram.
func (s *system) fits(payload int) error {
	if most := s.mtu.get() - frameHeaderLen - messageHeaderLen; payload < correlationLen || payload > most {
		return about.Option("SIZE", loadgen.Usagef("SIZE %d: expected %d to %d bytes with -mtu %v: change SIZE or MTU", payload, correlationLen, most, s.mtu))
	}
	return nil
}

// declare returns the system with its capabilities.
func (s *system) declare() loadgen.System {
	return loadgen.Declare(s, loadgen.Capabilities{
		AnyThread:       true,
		PrimingRequests: s.PrimingRequests,
		Safety:          loadgen.Safety{Inspector: s},
		Storage:         loadgen.Storage{LogGrower: s},
	})
}

// Dial implements loadgen.System. Each client has its own connection to the
// media driver, which has to run by now. Dial waits for the first session, for
// -connect-timeout at most, so that the reason for none is told in full.
func (s *system) Dial(w loadgen.Wiring) (loadgen.Client, error) {
	if s.mtu.auto && !s.mtu.asked.Load() { // a run's further clients have read no status
		ctx, cancel := context.WithTimeout(context.Background(), s.connect)
		defer cancel()
		s.Status(ctx)
	}
	if err := s.fits(w.Size); err != nil {
		return nil, err
	}
	n := max(w.Conns, 1)
	// Both directions have the MTU, or a reply might come in parts.
	channel := func(endpoint string) string {
		return fmt.Sprintf("aeron:udp?endpoint=%s|mtu=%v|term-length=%d", endpoint, s.mtu, s.termOf(n))
	}
	d, err := openDriver(s.dir, channel(netip.AddrPortFrom(s.egress, 0).String()), channel)
	if err != nil {
		return nil, err
	}
	var failed error
	c := newClient(w, s.ingress, s.connect)
	c.w.Fail = func(err error) { failed = err }
	for k := range n {
		c.join(d.link())
		// The first finds the leader; of the others a few are opened at a time.
		most := min(k, maxOpening)
		if k == n-1 {
			most = 0
		}
		for c.opening() > most && failed == nil {
			c.Wait(w.Clock.Now() + tickConnecting)
		}
		if failed != nil {
			_ = c.Close()
			return nil, failed
		}
	}
	c.w.Fail = w.Fail
	return loadgen.DeclareClient(c, loadgen.ClientCapabilities{}), nil
}

// termOf the logs of each of n sessions: -term-length is what all have together,
// so that many sessions need no more memory than one.
func (s *system) termOf(n int) size {
	term := s.term
	for ; n > 1 && term/2 >= max(minTerm, 8*size(s.mtu.get())); n = (n + 1) / 2 {
		term /= 2
	}
	return term
}

// Status implements loadgen.System.
func (s *system) Status(ctx context.Context) []loadgen.NodeStatus {
	nodes := nodehttp.Status(ctx, s.status, statusPath, nil)
	s.mtu.follow(nodes)
	return nodes
}

// TransferLeader implements loadgen.System.
func (s *system) TransferLeader(context.Context, int) error {
	return about.Option("APPOINTED_LEADER", fmt.Errorf("an Aeron cluster cannot hand leadership over: APPOINTED_LEADER=n at start pins it: %w", errors.ErrUnsupported))
}

// Close implements loadgen.System.
func (s *system) Close() error { return nil }

// size is a flag in bytes; k and m stand for KiB and MiB, as in Aeron's own
// settings.
type size int

// Set implements flag.Value.
func (s *size) Set(text string) error {
	number, shift := text, 0
	for suffix, by := range map[string]int{"k": 10, "K": 10, "m": 20, "M": 20} {
		if n, ok := strings.CutSuffix(text, suffix); ok {
			number, shift = n, by
		}
	}
	n, err := strconv.ParseUint(number, 10, 31)
	if err != nil || n > (1<<31-1)>>shift {
		return errors.New("expected a number of bytes, as in 65536, 64k or 4m")
	}
	*s = size(n << shift)
	return nil
}

func (s *size) String() string {
	switch n := int(*s); {
	case n >= 1<<20 && n%(1<<20) == 0:
		return strconv.Itoa(n>>20) + "m"
	case n >= 1<<10 && n%(1<<10) == 0:
		return strconv.Itoa(n>>10) + "k"
	default:
		return strconv.Itoa(n)
	}
}
