package conform

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"raftrig/gateway"
	pb "raftrig/gateway/gatewaypb"
	"raftrig/gateway/internal/frame"
	"raftrig/gateway/internal/null"
	"raftrig/gateway/kv"
	"raftrig/loadgen"
	"raftrig/record"
)

// group is null nodes that share one state machine and pass the leadership around.
type group struct {
	gateway.Replica
	mu    sync.Mutex
	now   gateway.Leadership
	size  int
	moved func(to int) // may be nil
}

type member struct {
	*group
	id int
}

func (g *group) Leadership() gateway.Leadership {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.now
}

func (g *group) TransferLeader(_ context.Context, to int) error {
	g.mu.Lock()
	g.now = gateway.Leadership{Leader: to, Term: g.now.Term + 1}
	g.mu.Unlock()
	if g.moved != nil {
		g.moved(to)
	}
	return nil
}

func (g *group) Reads() []loadgen.Consistency { return g.Replica.(gateway.Reader).Reads() }

func (g *group) Members() gateway.Members { return gateway.Members{Voters: []int{1, 2, 3}[:g.size]} }

func (g *group) ChangeMembers(context.Context, loadgen.Change, int) error { return nil }

func (m member) Propose(batch []gateway.Proposal, sink gateway.Sink) {
	if m.Leadership().Leader == m.id {
		m.Replica.Propose(batch, sink)
		return
	}
	for _, p := range batch {
		sink.Done(p.ID, gateway.Rejected, errors.New("not the leader"))
	}
}

func listen(t *testing.T) (net.Listener, netip.AddrPort) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	return l, l.Addr().(*net.TCPAddr).AddrPort()
}

func serve(t *testing.T, id int, node gateway.Replica, state kv.Machine) netip.AddrPort {
	return run(t, gateway.NewServer(node, serverOptions(id, state)))
}

func serverOptions(id int, state kv.Machine) gateway.ServerOptions {
	return gateway.ServerOptions{Self: id, Check: kv.Check, State: state, LeadershipPoll: 10 * time.Millisecond,
		Version: "test", Durable: record.Memory, Settings: map[string]string{record.Frontend: record.Common}}
}

func run(t *testing.T, s *gateway.Server) netip.AddrPort {
	l, addr := listen(t)
	go s.ServeCommon(l)
	t.Cleanup(func() { s.Stop(t.Context()) })
	return addr
}

func cluster(t *testing.T) (addrs []netip.AddrPort) {
	state := kv.New()
	g := &group{Replica: null.New(state), now: gateway.Leadership{Leader: 1, Term: 1}, size: 3}
	for id := 1; id <= g.size; id++ {
		addrs = append(addrs, serve(t, id, member{g, id}, state))
	}
	return addrs
}

func TestGoFrontEndConforms(t *testing.T) {
	state := kv.New()
	for name, c := range map[string]struct {
		addrs            []netip.AddrPort
		omitted, skipped int
	}{
		"cluster": {cluster(t), 4, 1},
		"groups":  {groupedCluster(t, nil), 1, 2},
		"null":    {[]netip.AddrPort{serve(t, 1, null.New(state), state)}, 4, 4},
	} {
		var out strings.Builder
		err := Run(t.Context(), c.addrs, Options{}, &out)
		if err != nil || strings.Count(out.String(), "\n") != len(rules)-c.omitted || strings.Count(out.String(), "n/a ") != c.skipped {
			t.Errorf("%s: %v\n%s", name, err, &out)
		}
	}
}

func TestSparesMayBeDown(t *testing.T) {
	l, spare := listen(t)
	l.Close()
	var out strings.Builder
	if err := Run(t.Context(), append(cluster(t), spare), Options{Only: []string{"status", "replicas"}}, &out); err != nil {
		t.Errorf("%v\n%s", err, &out)
	}
	if err := Run(t.Context(), []netip.AddrPort{spare}, Options{}, &out); err == nil || !strings.Contains(err.Error(), "connection refused") {
		t.Errorf("without a server: %v", err)
	}
}

// fault breaks a rule, in a proxy before each node.
type fault struct {
	rule, finding string
	// waits means that the rule fails by its timeout, and the finding may then be any.
	waits    bool
	response func(node int, m proto.Message)
	keepOpen bool // hide that the server closes a connection
	oneRead  bool // expect each frame in one read
	// grouped has the cluster run several groups, which server may break.
	grouped bool
	server  func([]*group)
}

func on[M proto.Message](f func(node int, m M)) func(int, proto.Message) {
	return func(node int, m proto.Message) {
		if m, ok := m.(M); ok {
			f(node, m)
		}
	}
}

func (f fault) proxy(t *testing.T, node int, to netip.AddrPort) netip.AddrPort {
	l, addr := listen(t)
	go func() {
		for {
			client, err := l.Accept()
			if err != nil {
				return
			}
			server, err := net.Dial("tcp", to.String())
			if err != nil {
				client.Close()
				return
			}
			go f.forward(client, server)
			go f.answer(node, server, client)
		}
	}()
	return addr
}

func (f fault) forward(client, server net.Conn) {
	defer client.Close()
	defer server.Close()
	for buf := make([]byte, 64<<10); ; {
		n, err := client.Read(buf)
		if err != nil {
			return
		}
		b := buf[:n]
		if f.oneRead {
			_, msg, ok, _ := new(frame.Splitter).Next(&b)
			if !ok {
				return
			}
			b = buf[:frame.HeaderLen+len(msg)]
		}
		server.Write(b)
	}
}

func (f fault) answer(node int, server, client net.Conn) {
	if !f.keepOpen {
		defer client.Close()
	}
	var frames frame.Splitter
	for buf := make([]byte, 64<<10); ; {
		n, err := server.Read(buf)
		if err != nil {
			return
		}
		for in := buf[:n]; len(in) > 0; {
			kind, msg, ok, _ := frames.Next(&in)
			if !ok {
				break
			}
			m := []proto.Message{new(pb.Error), new(pb.ProposeResponse), new(pb.StatusResponse), new(pb.TransferLeaderResponse),
				new(pb.ValuesResponse), new(pb.WritesResponse), new(pb.ChangeMembersResponse)}[kind]
			proto.Unmarshal(msg, m)
			if f.response != nil {
				f.response(node, m)
			}
			b, _ := frame.Append(nil, kind, m)
			client.Write(b)
		}
	}
}

type (
	status   = *pb.StatusResponse
	response = *pb.ProposeResponse
)

var faults = []fault{
	{rule: "status", finding: "frontend=common", response: on(func(_ int, r status) { r.Settings = nil })},
	{rule: "status", waits: true, response: on(func(node int, r status) { r.Term += uint64(node) })},
	{rule: "hello", finding: "no leadership", response: on(func(_ int, r response) { r.Leadership = nil })},
	{rule: "hello", finding: "node 2 reports self 1", response: on(func(_ int, r response) { r.Leadership.Self = 1 })},
	{rule: "framing", waits: true, oneRead: true},
	{rule: "bad-frames", waits: true, keepOpen: true},
	{rule: "errors", finding: "unsupported", response: on(func(_ int, e *pb.Error) { e.Unsupported = false })},
	{rule: "ids", finding: "not outstanding", response: on(func(_ int, r response) { r.Applied = append(r.Applied, r.Applied...) })},
	{rule: "ids", waits: true, response: on(func(_ int, r response) { r.Applied = r.Applied[min(1, len(r.Applied)):] })},
	{rule: "entries", finding: "applied index", response: on(func(_ int, r status) { r.Applied /= 10 })},
	{rule: "entries", finding: "moved count", response: on(func(_ int, r status) { r.Count *= 2 })},
	{rule: "acknowledged", finding: "0 bytes", response: on(func(_ int, r *pb.ValuesResponse) { r.Values[0] = nil })},
	{rule: "sizes", finding: "instead of rejected", response: on(func(_ int, r response) { r.Applied, r.Rejected = append(r.Applied, r.Rejected...), nil })},
	{rule: "reads", finding: "READ_LOCAL as read", response: on(func(_ int, r status) { r.Reads = r.Reads[:1] })},
	{rule: "reads", finding: "returned 0 bytes", response: on(func(_ int, r response) { clear(r.Values) })},
	{rule: "large", finding: "exceeds the limit", response: on(func(_ int, r *pb.ValuesResponse) { r.Values = append(r.Values, r.Values[:2]...) })},
	{rule: "writes", finding: "twice=0", response: on(func(_ int, r *pb.WritesResponse) { r.Twice = 0 })},
	{rule: "writes", finding: "twice=1", response: on(func(_ int, r *pb.WritesResponse) { r.Twice = 1 })},
	{rule: "writes", finding: "not the 6 written", response: on(func(_ int, r *pb.WritesResponse) { r.Writes[100] ^= 1 })},
	{rule: "pages", finding: "written", response: on(func(_ int, r *pb.WritesResponse) { r.Next = 0 })},
	{rule: "replicas", waits: true, response: on(func(_ int, r status) { r.Digest = "constant" })},
	{rule: "replicas", waits: true, response: on(func(node int, r status) { r.Digest += strings.Repeat("x", node/3) })},
	{rule: "follower", finding: "unknown instead of rejected", response: on(func(_ int, r response) { r.Unknown, r.Rejected = r.Rejected, nil })},
	{rule: "follower", finding: "claims to lead", response: on(func(node int, r response) { r.Leadership = &pb.Leadership{Leader: uint32(node), Self: uint32(node)} })},
	{rule: "members", finding: "voters []", response: on(func(_ int, r status) { r.Voters = nil })},
	{rule: "transfer", waits: true, response: on(func(_ int, r response) {
		if r.Leadership.GetTerm() > 1 {
			r.Leadership = &pb.Leadership{}
		}
	})},
}

func TestBrokenRulesFail(t *testing.T) {
	broken := map[string]bool{"commit-cost": true, "apply": true} // in cost_test.go and apply_test.go
	for _, f := range slices.Concat(faults, groupFaults) {
		broken[f.rule] = true
		t.Run(f.rule, func(t *testing.T) {
			t.Parallel()
			addrs := cluster(t)
			if f.grouped {
				addrs = groupedCluster(t, f.server)
			}
			for i, addr := range addrs {
				addrs[i] = f.proxy(t, i+1, addr)
			}
			o := Options{Only: []string{f.rule}}
			if f.waits {
				o.Timeout = 200 * time.Millisecond
			}
			var out strings.Builder
			err := Run(t.Context(), addrs, o, &out)
			for f.waits && errors.Is(err, errNoLeader) && o.Timeout < time.Minute { // a slow host
				o.Timeout *= 4
				err = Run(t.Context(), addrs, o, &out)
			}
			if err == nil || !strings.HasPrefix(out.String(), "FAIL  "+f.rule) || !strings.Contains(out.String(), f.finding) {
				t.Errorf("%v; expected %q in: %s", err, f.finding, &out)
			}
		})
	}
	page, err := os.ReadFile("../../../docs/frontend.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range Names() {
		if !broken[name] || !strings.Contains(string(page), "`"+name+"`") {
			t.Errorf("rule %s lacks a broken server here, or its text in docs/frontend.md", name)
		}
	}
}
