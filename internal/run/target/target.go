// Package target is the cluster that a client's flags name: its hosts, which of them are members,
// and what the fleet knows about them. Every command of a client begins with it.
package target

import (
	"context"
	"flag"
	"net"
	"os"
	"strings"
	"time"

	"raftrig/internal/cluster"
	"raftrig/internal/fault/faultrun"
	"raftrig/internal/host/started"
	"raftrig/internal/text/about"
	"raftrig/internal/text/secret"
	"raftrig/loadgen"
)

// AdminTimeout bounds one administrative step, such as discovery.
const AdminTimeout = 30 * time.Second

// Target is valid once its flags have been parsed.
type Target struct {
	Product loadgen.Product
	// Endpoints name an existing cluster, whose other members are discovered.
	Endpoints string
	// Roster is nil if all hosts are members. Hosts sets it.
	Roster *faultrun.Roster

	note                       func(string)
	hosts                      string
	members, spares, nonVoters string
	discovered                 []string

	// What the fleet reports, for the record.
	topology, zones, rtt, machines string
}

// Register adds the flags that name a cluster to f. note prints a remark for the user.
func Register(f *flag.FlagSet, p loadgen.Product, note func(string)) *Target {
	t := &Target{Product: p, note: note}
	f.StringVar(&t.hosts, "hosts", "127.0.0.11,127.0.0.12,127.0.0.13", "the nodes' `hosts`, in node order")
	f.StringVar(&t.members, "members", os.Getenv("RAFTRIG_MEMBERS"), "`numbers` of the hosts that are members, with commas; fleet sets it if not all are")
	f.StringVar(&t.spares, "spares", os.Getenv("RAFTRIG_SPARES"), "`numbers` of the hosts that add and replace steps may start; fleet sets it")
	f.StringVar(&t.nonVoters, "non-voters", os.Getenv("RAFTRIG_NON_VOTERS"), "`numbers` of the hosts that are permanent non-voters; fleet sets it")
	f.StringVar(&t.topology, "topology", "local", "the fleet's topology, for the record")
	f.StringVar(&t.zones, "zones", "", "the nodes' availability `zones` in the order of -hosts, for the record")
	f.StringVar(&t.rtt, "rtt", "", "round trips between the nodes, the `JSON` of raftrig node-rtt, for the record")
	f.StringVar(&t.machines, "machines", "", "the nodes' hosts, where they are not this one: a `JSON` array of what fleet host prints on each, for the record")
	if p.Discover != nil {
		f.StringVar(&t.Endpoints, "endpoints", "", "`host:port` of one or more members of an existing cluster, separated by commas; the others are discovered, and -hosts is ignored")
	}
	return t
}

// Hosts returns the host of each node, spares included. With Endpoints, the first call discovers them.
func (t *Target) Hosts(ctx context.Context) ([]string, error) {
	if t.discovered != nil {
		return t.discovered, nil
	} else if t.Endpoints != "" {
		return t.Discover(ctx, t.note)
	}
	hosts := strings.Split(t.hosts, ",")
	for i, h := range hosts {
		hosts[i] = strings.TrimSpace(h)
		if hosts[i] == "" {
			return nil, loadgen.Usagef("-hosts %q: expected one host per node, separated by commas", t.hosts)
		}
	}
	return hosts, t.readRoster(len(hosts))
}

// Discover asks the Endpoints for the cluster's members, even if they are known already.
func (t *Target) Discover(ctx context.Context, note func(string)) (hosts []string, err error) {
	if err := secret.CheckEndpoints(t.Endpoints); err != nil {
		return nil, loadgen.Usagef("%v", err)
	}
	endpoints := strings.FieldsFunc(t.Endpoints, func(r rune) bool { return r == ',' || r == ' ' })
	if len(endpoints) == 0 {
		return nil, about.Option("ENDPOINTS", loadgen.Usagef("ENDPOINTS: expected host:port of one or more members, separated by commas"))
	}
	ctx, cancel := context.WithTimeout(ctx, AdminTimeout)
	defer cancel()
	started.Forget()
	t.discovered, err = t.Product.Discover(ctx, endpoints, note)
	// What the fleet knows describes other nodes.
	t.topology, t.zones, t.rtt, t.machines = "existing", "", "", ""
	return t.discovered, err
}

// ForgetMembers makes the next call of Hosts discover them again.
func (t *Target) ForgetMembers() { t.discovered = nil }

// Discovered reports whether Discover has found the members.
func (t *Target) Discovered() bool { return t.discovered != nil }

// Open connects to the cluster. The caller closes its System.
func (t *Target) Open(ctx context.Context) (*cluster.Cluster, error) {
	hosts, err := t.Hosts(ctx)
	if err != nil {
		return nil, err
	}
	sys, err := t.Product.Connect(ctx, hosts)
	if err != nil {
		return nil, err
	}
	has := loadgen.CapabilitiesOf(sys).Membership
	if has.MemberSetter != nil && t.Roster.Members() != nil {
		has.MemberSetter.SetMembers(t.Roster.Members())
	}
	if has.NonVoterSetter != nil {
		has.NonVoterSetter.SetNonVoters(t.Roster.NonVoters())
	}
	// The Roster may be replaced later.
	return &cluster.Cluster{System: sys, Members: func() []int { return t.Roster.Members() }}, nil
}

// IsExisting reports whether raftrig did not start the cluster that has these nodes.
func (t *Target) IsExisting(nodes []loadgen.NodeStatus) bool {
	return t.Endpoints != "" || loadgen.Foreign(nodes) != nil
}

// OnFleet reports whether the nodes are on a fleet's hosts, which only package fleet can read.
func (t *Target) OnFleet() bool { return t.machines != "" }

// RunsHere reports whether a node's host is this machine. In the topology netns every host is,
// although its address is in another network namespace.
func (t *Target) RunsHere(host string) bool { return t.topology == "netns" || isLocal(host) }

// ServersHere returns how many of the members run on this machine.
func (t *Target) ServersHere(hosts []string) (servers int) {
	for i, host := range hosts {
		if t.Roster.Has(i+1) && t.RunsHere(host) {
			servers++
		}
	}
	return servers
}

// isLocal reports whether addr is an address of this machine.
func isLocal(addr string) bool {
	if name, _, err := net.SplitHostPort(addr); err == nil {
		addr = name
	}
	ips, err := net.LookupIP(addr)
	if err != nil {
		return false
	}
	own, _ := net.InterfaceAddrs()
	for _, ip := range ips {
		if ip.IsLoopback() {
			return true
		}
		for _, a := range own {
			if n, ok := a.(*net.IPNet); ok && n.IP.Equal(ip) {
				return true
			}
		}
	}
	return false
}
