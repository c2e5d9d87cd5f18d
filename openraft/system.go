package openraft

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"net/http"
	"net/netip"
	"sync/atomic"

	"raftrig/internal/httpclient/textvalue"
	"raftrig/internal/text/about"
	"raftrig/loadgen"
	"raftrig/loadgen/follow"
	"raftrig/loadgen/nodehttp"
	"raftrig/loadgen/sock"
)

const (
	// defaultPort of a node's HTTP API.
	defaultPort = 21001
	// maxInflight is the default cap: each outstanding request is a connection.
	maxInflight = 2000
)

// Product is openraft as the rig takes it. It registers -port.
func Product() loadgen.Product {
	port := defaultPort
	return loadgen.Product{
		Name:        "openraft",
		MaxInflight: maxInflight,
		OneRequest:  true,
		NumberLen:   textvalue.NumberLen,
		Reads:       []loadgen.Consistency{loadgen.Linearizable, loadgen.Lease, loadgen.Local},
		Flags: func(f *flag.FlagSet) {
			f.IntVar(&port, "port", port, "the HTTP API's `port` on every node")
		},
		Check: func(c loadgen.Config) error {
			if most := maxRequest - len(newWrite(nil, 0).body); c.Size > most {
				return about.Option("SIZE", loadgen.Usagef("SIZE=%d: a request is a JSON body of 1 MiB at most, which holds 0 to %d bytes", c.Size, most))
			}
			return nil
		},
		Open: func(ctx context.Context, hosts []string) (loadgen.System, error) {
			addrs, err := sock.Resolve(ctx, hosts, port)
			if err != nil {
				return nil, err
			}
			return (&system{addrs: addrs}).declare(), nil
		},
		Form: func(ctx context.Context, s loadgen.System, did func(string)) (string, error) {
			own := loadgen.Underlying(s).(*system)
			return initCluster(ctx, own.addrs, own.memberIDs(), did, own.nonVoters...)
		},
	}
}

// system is a cluster of openraft servers.
type system struct {
	addrs   []netip.AddrPort      // node i's API at i-1
	members atomic.Pointer[[]int] // nil if all nodes are members

	nonVoters []int
}

// declare returns the system with its capabilities.
func (s *system) declare() loadgen.System {
	return loadgen.Declare(s, loadgen.Capabilities{
		AnyThread:  true,
		Safety:     loadgen.Safety{Inspector: s},
		Membership: loadgen.Membership{Reconfigurer: s, MemberSetter: s, NonVoterSetter: s},
		Leadership: loadgen.Leadership{RequestTransfer: s.RequestTransfer},
	})
}

// Dial implements loadgen.System.
func (s *system) Dial(w loadgen.Wiring) (loadgen.Client, error) {
	c, err := dial(w, s.addrs)
	if err != nil {
		return nil, err
	}
	return follow.Declare(c), nil
}

// Status implements loadgen.System. A server that is not raftrig's has openraft's
// metrics alone.
func (s *system) Status(ctx context.Context) []loadgen.NodeStatus {
	return nodehttp.Status(ctx, s.addrs, "/status", func(addr netip.AddrPort) (n loadgen.NodeStatus, err error) {
		var says struct{ Ok metrics }
		err = nodehttp.Get(ctx, addr, "/metrics", &says)
		m := says.Ok
		return loadgen.NodeStatus{Node: m.ID, Leads: m.State == "Leader", Leader: m.CurrentLeader, Term: m.CurrentTerm, Applied: m.LastApplied.Index}, err
	})
}

// TransferLeader implements loadgen.System.
func (s *system) TransferLeader(ctx context.Context, node int) error {
	search, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	leader, err := loadgen.HandsOver(s.Status(search), node)
	if leader == 0 {
		return err
	}
	return s.RequestTransfer(ctx, leader, node)
}

// RequestTransfer implements loadgen.Leadership.RequestTransfer.
func (s *system) RequestTransfer(ctx context.Context, leader, node int) error {
	err := nodehttp.Post(ctx, s.addrs[leader-1], "/transfer-leader", node, nil)
	var refused *nodehttp.StatusError
	if errors.As(err, &refused) && (refused.Code == http.StatusNotImplemented || refused.Code == http.StatusNotFound) {
		return fmt.Errorf("this server has no leader transfer (%w): it requires raftrig's server on openraft 0.10", errors.ErrUnsupported)
	}
	if err != nil {
		return fmt.Errorf("leader %d: transfer to node %d: %w", leader, node, err)
	}
	return nil
}

// Close implements loadgen.System.
func (s *system) Close() error { return nil }
