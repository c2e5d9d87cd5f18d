package gateway

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"net/netip"
	"sync/atomic"
	"time"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"raftrig/gateway/gatewaypb"
	"raftrig/gateway/internal/frame"
	"raftrig/internal/text/about"
	"raftrig/loadgen"
	"raftrig/loadgen/sock"
	"raftrig/record"
)

// Product is a product whose servers run a gateway, on the same port of every
// host unless a flag says otherwise, and whose adapter confirms reads of these levels.
// It registers -port.
func Product(name string, port int, reads ...loadgen.Consistency) loadgen.Product {
	return product(name, port, reads, system)
}

// CommonProduct is Product for servers, in any language, that run the common front end.
func CommonProduct(name string, port int, reads ...loadgen.Consistency) loadgen.Product {
	return product(name, port, reads, commonSystem)
}

func product(name string, port int, reads []loadgen.Consistency, open func([]netip.AddrPort) *remote) loadgen.Product {
	var reading bool
	return loadgen.Product{
		Name:       name,
		Reads:      reads,
		MixedSizes: true,
		Flags: func(f *flag.FlagSet) {
			f.IntVar(&port, "port", port, "the gateway's `port` on every node")
		},
		Check: func(c loadgen.Config) error {
			reading = c.Reads > 0
			if size := c.MeanSize(); c.Mode == loadgen.Closed && c.Threads*size > maxOutstandingBytes {
				most := maxOutstandingBytes / size
				return about.Option("THREADS", loadgen.Usagef("THREADS=%d: the leader accepts 128 MiB of outstanding requests, which is %d of %d bytes (THREADS=%d)", c.Threads, most, size, most))
			}
			return nil
		},
		Open: func(ctx context.Context, hosts []string) (loadgen.System, error) {
			addrs, err := sock.Resolve(ctx, hosts, port)
			c := open(addrs)
			c.reading = reading
			return c.declare(), err
		},
	}
}

// remote is the loadgen.System of both front ends.
type remote struct {
	addrs []netip.AddrPort
	transport
	reading  bool                             // the run has reads
	levels   atomic.Pointer[[]gatewaypb.Read] // that the servers last reported
	metering []metering                       // by node; only Observe uses it
	readAtS  []float64                        // by node: its clock at the last reading
}

// declare returns the system with its capabilities.
func (c *remote) declare() loadgen.System {
	return loadgen.Declare(c, loadgen.Capabilities{
		AnyThread:   true,
		Safety:      loadgen.Safety{Inspector: c},
		Observation: loadgen.Observation{Observe: c.Observe},
		Membership:  loadgen.Membership{Reconfigurer: c},
		Leadership:  loadgen.Leadership{GroupTransferrer: c, Campaign: c.Campaign, CampaignGroups: c.CampaignGroups, RequestTransfer: c.RequestTransfer},
	})
}

// Dial implements loadgen.System.
func (c *remote) Dial(w loadgen.Wiring) (loadgen.Client, error) { return c.dial(w, c) }

// Close implements loadgen.System.
func (c *remote) Close() error { return nil }

// call makes one call on a connection of its own.
func (c *remote) call(ctx context.Context, addr netip.AddrPort, kind frame.Kind, request, response proto.Message) error {
	return c.connect(ctx, addr, func(call caller) error { return call(kind, request, response) })
}

// status asks one node. A poll skips the maps of settings and build, which are most of its garbage.
func (c *remote) status(ctx context.Context, addr netip.AddrPort, r *gatewaypb.StatusResponse) error {
	if !loadgen.IsPolling(ctx) {
		return c.call(ctx, addr, frame.Status, &gatewaypb.StatusRequest{}, r)
	}
	var raw gatewaypb.TransferLeaderResponse // has no fields, so it keeps those of the response undecoded
	if err := c.call(ctx, addr, frame.Status, &gatewaypb.StatusRequest{}, &raw); err != nil {
		return err
	}
	fields, rest := r.ProtoReflect().Descriptor().Fields(), raw.ProtoReflect().GetUnknown()
	kept := rest[:0]
	for len(rest) > 0 {
		number, _, n := protowire.ConsumeField(rest)
		if n < 0 {
			return protowire.ParseError(n)
		}
		if f := fields.ByNumber(number); f != nil && !f.IsMap() {
			kept = append(kept, rest[:n]...)
		}
		rest = rest[n:]
	}
	return proto.Unmarshal(kept, r)
}

// Status implements loadgen.System.
func (c *remote) Status(ctx context.Context) []loadgen.NodeStatus {
	return loadgen.AskNodes(c.addrs, func(addr netip.AddrPort) (loadgen.NodeStatus, error) {
		var r gatewaypb.StatusResponse
		began := time.Now()
		err := c.status(ctx, addr, &r)
		if len(r.Reads) > 0 {
			c.levels.Store(&r.Reads)
		}
		n := loadgen.NodeStatus{
			Node: int(r.Node), Leads: r.Leader == r.Node, Leader: int(r.Leader), Term: r.Term,
			Applied: r.Applied, Count: r.Count, Digest: r.Digest,
			Version: r.Version, Log: r.Log, Durable: r.Durable, Snapshot: r.Snapshot, First: r.First, Settings: r.Settings, Build: r.Build,
			SnapshotsInstalled: r.SnapshotsInstalled,
		}
		if loadgen.IsPolling(ctx) {
			n.Elapsed = time.Since(began)
		}
		for _, g := range r.Groups {
			n.Groups = append(n.Groups, loadgen.GroupStatus{Leader: int(g.Leader), Term: g.Term, Applied: g.Applied, Count: g.Count, Digest: g.Digest})
		}
		n.Apply = record.ApplyCost{Writes: r.ApplyWrites, CPUS: time.Duration(r.ApplyCpuNs).Seconds()}
		if j := r.Jit; j != nil {
			n.JIT = &loadgen.JITStatus{Optimizing: j.Optimizing, CompileMS: j.CompileMs, RunnableMS: j.RunnableMs, WarmupWrites: j.WarmupWrites}
		}
		for _, id := range r.Voters {
			n.Voters = append(n.Voters, int(id))
		}
		for _, id := range r.Learners {
			n.Learners = append(n.Learners, int(id))
			n.Learner = n.Learner || id == r.Node
		}
		return n, err
	})
}

// TransferLeader implements loadgen.System: it asks the leader. It does
// nothing when node leads already.
func (c *remote) TransferLeader(ctx context.Context, node int) error {
	leader, err := loadgen.HandsOver(c.Status(ctx), node)
	if leader == 0 {
		return err
	}
	return c.RequestTransfer(ctx, leader, node)
}

// RequestTransfer implements loadgen.Leadership.RequestTransfer.
func (c *remote) RequestTransfer(ctx context.Context, leader, node int) error {
	return c.requestTransfer(ctx, leader, &gatewaypb.TransferLeaderRequest{To: uint32(node)})
}

func (c *remote) requestTransfer(ctx context.Context, leader int, request *gatewaypb.TransferLeaderRequest) error {
	if err := c.call(ctx, c.addrs[leader-1], frame.TransferLeader, request, new(gatewaypb.TransferLeaderResponse)); err != nil {
		return fmt.Errorf("transfer from node %d to node %d: %w", leader, request.To, err)
	}
	return nil
}

// leaderTimeout bounds the search for the leader, so that a paused or partitioned node
// does not use up the time of a membership change.
const leaderTimeout = time.Second

var errNoLeader = errors.New("no leader")

// ChangeMembers implements loadgen.Reconfigurer: it asks the leader.
func (c *remote) ChangeMembers(ctx context.Context, change loadgen.Change, node int) error {
	search, cancel := context.WithTimeout(ctx, leaderTimeout)
	defer cancel()
	leader := loadgen.Leading(c.Status(search))
	if leader == nil {
		return errNoLeader
	}
	request := &gatewaypb.ChangeMembersRequest{Change: gatewaypb.Change(change), Node: uint32(node)}
	if err := c.call(ctx, c.addrs[leader.Node-1], frame.ChangeMembers, request, new(gatewaypb.ChangeMembersResponse)); err != nil {
		return fmt.Errorf("leader %d: %w", leader.Node, err)
	}
	return nil
}
