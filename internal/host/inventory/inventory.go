// Package inventory describes the hosts of a fleet: it reads and writes .env,
// selects the nodes of a cluster and expands placeholders in commands.
package inventory

import (
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"raftrig/internal/text/hint"
	"raftrig/record"
)

// How many nodes a cluster has when nobody says, and at most; and how many clients a run.
const (
	DefaultNodes = 3
	MaxNodes     = 7
	MaxClients   = 8
)

// Transports, the values of TRANSPORT.
const (
	TransportLocal = "local" // processes on this host
	TransportSSH   = "ssh"   // hosts reached by ssh
)

// TopologyNetns is the topology of network namespaces on this host.
const TopologyNetns = "netns"

// Host is one machine of the fleet.
type Host struct {
	// Addr is how this host reaches it: an IP address or a host name.
	Addr string
	// Private is how the fleet's hosts reach it among themselves.
	Private string
	// Zone is its availability zone; empty when not known.
	Zone string
}

// Node is a host that runs one member of the cluster.
type Node struct {
	// ID is the node's number, from 1. 0 is the client's host, and -2, -3 and so on are
	// those of further clients.
	ID int
	Host
}

// Title is "node N" for a node's number, "client" for 0 and "client N" for -N.
func Title(id int) string {
	switch {
	case id == 0:
		return "client"
	case id < 0:
		return fmt.Sprintf("client %d", -id)
	}
	return fmt.Sprintf("node %d", id)
}

// IsClient says whether n is the host of a client.
func (n Node) IsClient() bool { return n.ID == 0 || n.ID < RouterID }

// RouterID is the delay router of a Netns among the nodes.
const RouterID = -1

// Name is what the node's files and output lines are named by.
func (n Node) Name() string {
	switch n.ID {
	case 0:
		return "client"
	case RouterID:
		return "delay"
	}
	if n.IsClient() {
		return "client" + strconv.Itoa(-n.ID)
	}
	return "node" + strconv.Itoa(n.ID)
}

// Inventory is what .env says: where things run.
type Inventory struct {
	// Product is named in the commands that errors recommend.
	Product hint.Product `json:"-"`

	// Nodes are the cluster's initial members and then its spares, in order of their
	// numbers: the first of all.
	Nodes []Node
	// Spares is how many of Nodes are not initial members.
	Spares int `json:",omitempty"`
	// NonVoters is how many of the Spares, the first ones, join as permanent learners once the
	// cluster has formed.
	NonVoters int `json:",omitempty"`
	// Changes lists, in order, the nodes that have joined and, negated, those removed.
	Changes []int `json:",omitempty"`
	// Options are those of the running cluster's Launch.
	Options string `json:",omitempty"`
	// kept is the run directory that SizedAs has read.
	kept string
	// all are the nodes that a cluster could have.
	all []Node
	// Client is the host of the load generator.
	Client Host
	// Clients are the hosts of all load generators that take part in a run, Client first.
	// At home several may have one address.
	Clients []Node
	// named are those that a run could have.
	named []Node
	// SSHUser, SSHKey and SSHOpts are for TRANSPORT=ssh.
	SSHUser string
	SSHKey  string
	SSHOpts []string
	// RemoteDir is raftrig's folder on hosts reached by ssh; a relative one is
	// below the login's home.
	RemoteDir string
	// Transport is how nodes are reached: TransportLocal or TransportSSH.
	Transport string
	// Topology is the name of the fleet's shape, for records: "local" at home.
	Topology string
	// Netns begins the names of the namespaces of TOPOLOGY=netns.
	Netns string
	// NodeRTT is the JSON document of the last measurement of round trips
	// between the nodes; empty without one. See RTT.
	NodeRTT string
	// RTT is what is added to round trips between the zones of TOPOLOGY=netns.
	RTT time.Duration
	// Emulation has the conditions of a fleet that was created for one command; nil otherwise.
	Emulation *record.Conditions `json:",omitempty"`
	// NodeDisk is the size of a file system in memory that each node's folder becomes
	// when it is started on this host, as 512m; empty for none. It needs root.
	NodeDisk string
}

// shared says whether another node runs on n's host.
func (inv Inventory) shared(n Node) bool {
	return slices.ContainsFunc(inv.Nodes, func(o Node) bool {
		return o.ID != n.ID && (inv.Transport == TransportLocal || o.Addr == n.Addr)
	})
}

// zones are those of the nodes, with commas; empty when none is known.
func (inv Inventory) zones() string {
	zones := strings.Join(inv.each(func(n Node) string { return n.Zone }), ",")
	if strings.Trim(zones, ",") == "" {
		return ""
	}
	return zones
}

// Hosts are the nodes' addresses as this host reaches them.
func (inv Inventory) Hosts() []string { return inv.each(func(n Node) string { return n.Addr }) }

// PrivateHosts are the nodes' addresses among themselves.
func (inv Inventory) PrivateHosts() []string {
	return inv.each(func(n Node) string { return n.Private })
}

func (inv Inventory) each(what func(Node) string) []string {
	all := make([]string, len(inv.Nodes))
	for i, n := range inv.Nodes {
		all[i] = what(n)
	}
	return all
}

// HasPort says whether an address has one.
func HasPort(addr string) bool {
	_, _, err := net.SplitHostPort(addr)
	return err == nil
}

// HostPort puts a port behind an address; port 0 leaves it as it is, as does an
// address that has one.
func HostPort(addr string, port int) string {
	if port == 0 || HasPort(addr) {
		return addr
	}
	return net.JoinHostPort(addr, strconv.Itoa(port))
}

// Every returns all hosts that the inventory names, including unused ones.
func (inv Inventory) Every() []Node { return slices.Concat(inv.all, inv.named) }

// Namespace is the network namespace of a host; empty, which is this process's
// own, without a prefix.
func Namespace(prefix string, n Node) string {
	switch {
	case prefix == "":
		return ""
	case n.IsClient():
		return prefix + "-" + n.Name()
	}
	return prefix + "-" + strconv.Itoa(n.ID)
}

// Namespaces begins the names of the inventory's namespaces; empty when its
// hosts are in none.
func (inv Inventory) Namespaces() string {
	if inv.Transport == TransportLocal && inv.Topology == TopologyNetns {
		return inv.Netns
	}
	return ""
}
