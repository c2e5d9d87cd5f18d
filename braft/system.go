package braft

import (
	"context"
	"flag"
	"fmt"
	"net/netip"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"raftrig/loadgen"
	"raftrig/loadgen/follow"
	"raftrig/loadgen/nodehttp"
	"raftrig/loadgen/sock"
	"raftrig/record/requests"
)

const (
	// defaultPort is of everything that a node offers: brpc tells protocols
	// apart by their first bytes.
	defaultPort  = 8300
	defaultGroup = "Atomic"
	// maxInflight is the highest default cap. brpc has no back-pressure, and our server rejects
	// requests beyond kMaxPending. The margin is for those that it has answered but still counts.
	maxInflight = 100_000

	statusPath   = "/raftrig/status"
	valuesPath   = "/raftrig/values"
	writesPath   = "/raftrig/writes"
	statPath     = "/raft_stat/"
	transferPath = "/braft.CliService/transfer_leader"
	campaignPath = "/braft.RaftService/timeout_now"
)

// Product is braft with its replicated counters. It registers -port, -group and
// -workload.
func Product() loadgen.Product {
	port, group := defaultPort, defaultGroup
	var load workload
	return loadgen.Product{
		Name:        "braft",
		MaxInflight: maxInflight,
		Size:        loadgen.NumberLen, // what a counter holds
		Reads:       []loadgen.Consistency{loadgen.Linearizable, loadgen.Lease, loadgen.Local},
		Writes:      fmt.Sprintf("counters from %d on", int64(firstCounter)),
		Flags: func(f *flag.FlagSet) {
			f.IntVar(&port, "port", port, "the `port` of every node")
			f.StringVar(&group, "group", group, "`name` of the Raft group")
			f.Var(&load, "workload", "`kind` of request: exchange (default), or compare-exchange, one chain per outstanding request")
		},
		Check: load.check,
		Open: func(ctx context.Context, hosts []string) (loadgen.System, error) {
			s, err := open(ctx, hosts, port, group)
			if err != nil {
				return nil, err
			}
			if load == compareExchange {
				return chained{s, s}.declare(), nil
			}
			return s.declare(), nil
		},
	}
}

// system is a braft group.
type system struct {
	addrs []netip.AddrPort
	group string
}

// open resolves the hosts, once: node i is hosts[i-1], at port. It connects to
// none.
func open(ctx context.Context, hosts []string, port int, group string) (*system, error) {
	if len(group) == 0 || len(group) > maxGroup {
		return nil, loadgen.Usagef("-group %.60q: a name of 1 to %d bytes is possible", group, maxGroup)
	}
	addrs, err := sock.Resolve(ctx, hosts, port)
	if err != nil {
		return nil, err
	}
	// A node is known by its address.
	for i, a := range addrs {
		if first := slices.Index(addrs, a); first < i {
			return nil, fmt.Errorf("nodes %d and %d have one address, %s", first+1, i+1, a)
		}
	}
	return &system{addrs: addrs, group: group}, nil
}

// declare returns the system with its capabilities.
func (s *system) declare() loadgen.System {
	return loadgen.Declare(s, loadgen.Capabilities{
		AnyThread:   true,
		Safety:      loadgen.Safety{Inspector: s},
		Observation: loadgen.Observation{Observe: s.Observe},
		Membership:  loadgen.Membership{Reconfigurer: s},
		Leadership:  loadgen.Leadership{Campaign: s.Campaign, RequestTransfer: s.RequestTransfer},
	})
}

// Dial implements loadgen.System.
func (s *system) Dial(w loadgen.Wiring) (loadgen.Client, error) {
	return follow.Dial(w, s.addrs, newProtocol(w, s.addrs, s.group), options)
}

// Close implements loadgen.System.
func (s *system) Close() error { return nil }

// Status implements loadgen.System. A server that is not raftrig's has braft's page
// on Raft in its place.
func (s *system) Status(ctx context.Context) []loadgen.NodeStatus {
	return nodehttp.Status(ctx, s.addrs, statusPath, func(addr netip.AddrPort) (n loadgen.NodeStatus, err error) {
		page, err := s.stat(ctx, addr)
		if err != nil {
			return n, err
		}
		return s.parseStat(addr, page)
	})
}

func (s *system) stat(ctx context.Context, addr netip.AddrPort) (page string, err error) {
	err = nodehttp.Get(ctx, addr, statPath+url.PathEscape(s.group)+"?console=1", &page)
	return page, err
}

func statFacts(page string) map[string]string {
	facts := map[string]string{}
	for line := range strings.Lines(page) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), ": ")
		facts[name] = value
	}
	return facts
}

// parseStat reads the page of the node at addr.
func (s *system) parseStat(addr netip.AddrPort, page string) (loadgen.NodeStatus, error) {
	n := loadgen.NodeStatus{Node: slices.Index(s.addrs, addr) + 1}
	facts := statFacts(page)
	if facts["state"] == "" {
		return n, noGroup(s.group)
	}
	var err error
	if n.Term, err = strconv.ParseUint(facts["term"], 10, 64); err != nil {
		return n, fmt.Errorf("its page %s has no term", statPath)
	}
	n.Applied, _ = strconv.ParseUint(facts["known_applied_index"], 10, 64) // 0: unknown
	if n.Leads = facts["state"] == "LEADER"; n.Leads {
		n.Leader = n.Node
	} else if leader, err := parsePeerID(facts["leader"]); err == nil { // else it knows none
		n.Leader = slices.Index(s.addrs, leader) + 1
	}
	return n, nil
}

// TransferLeader implements loadgen.System: it asks the leader, over the same
// service as braft's own command-line tool. It does nothing when node leads
// already.
func (s *system) TransferLeader(ctx context.Context, node int) error {
	leader, err := loadgen.HandsOver(s.Status(ctx), node)
	if leader == 0 {
		return err
	}
	return s.RequestTransfer(ctx, leader, node)
}

// RequestTransfer implements loadgen.Leadership.RequestTransfer.
func (s *system) RequestTransfer(ctx context.Context, leader, node int) error {
	request := map[string]string{"group_id": s.group, "leader_id": peerID(s.addrs[leader-1]), "peer_id": peerID(s.addrs[node-1])}
	err := nodehttp.Post(ctx, s.addrs[leader-1], transferPath, request, nil)
	if err != nil {
		return fmt.Errorf("transfer from node %d to node %d: %w", leader, node, err)
	}
	return nil
}

// initialTerm is that of a node that has seen no election.
const initialTerm = 1

// Campaign implements loadgen.Leadership.Campaign, by the request with which a leader hands over. braft
// refuses it in any other term.
func (s *system) Campaign(ctx context.Context, node int) error {
	self := peerID(s.addrs[node-1])
	request := map[string]any{"group_id": s.group, "server_id": self, "peer_id": self, "term": initialTerm}
	var says struct{ Success bool }
	err := nodehttp.Post(ctx, s.addrs[node-1], campaignPath, request, &says)
	if err == nil && !says.Success {
		err = fmt.Errorf("node %d is not a founder of a new cluster", node)
	}
	return err
}

// Values implements loadgen.Inspector.
func (s *system) Values(ctx context.Context, node int, keys []uint64) ([]uint64, uint64, error) {
	var says struct {
		Values  []uint64
		Applied uint64
	}
	ids := make([]int64, len(keys))
	for i, key := range keys {
		ids[i] = counterOf(key)
	}
	err := nodehttp.Post(ctx, s.addrs[node-1], valuesPath, map[string]any{"ids": ids}, &says)
	if err == nil && len(says.Values) != len(keys) {
		err = fmt.Errorf("%d values for %d keys", len(says.Values), len(keys))
	}
	return says.Values, says.Applied, err
}

// Writes implements loadgen.Inspector.
func (s *system) Writes(ctx context.Context, node int, first, last uint64) (*requests.Set, uint64, error) {
	return requests.Gather(first, func(from uint64) (p requests.Page, err error) {
		err = nodehttp.Post(ctx, s.addrs[node-1], writesPath, map[string]any{"first": from, "last": last}, &p)
		return p, err
	})
}
