package deploy

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"raftrig/internal/fleet/ssh"
	"raftrig/internal/host/inventory"
)

// state is terraform's, as its file has it. terraform show says the same, and takes
// seconds to load what it does not need.
type state struct {
	Version int `json:"version"`
	Outputs struct {
		Nodes    outputOf[int]               `json:"nodes"`
		Spares   outputOf[int]               `json:"spares"`
		Clients  outputOf[int]               `json:"clients"`
		Topology outputOf[string]            `json:"topology"`
		Cost     outputOf[string]            `json:"cost"`
		Platform outputOf[ssh.Platform]      `json:"platform"`
		Images   outputOf[map[string]string] `json:"images"`
		NodeType outputOf[string]            `json:"node_type"`
		Zones    outputOf[[]string]          `json:"zones"`
	} `json:"outputs"`
	Resources []resource `json:"resources"`
}

// stateVersion is that of terraform 0.12 and all since.
const stateVersion = 4

// outputOf is one of outputs.tf.
type outputOf[T any] struct {
	Value T `json:"value"`
}

// resource is a block of the terraform files, with what was made of it.
type resource struct {
	Mode      string     `json:"mode"` // managed or data
	Type      string     `json:"type"`
	Instances []instance `json:"instances"`
}

type instance struct {
	Index      any    `json:"index_key"` // a string with for_each
	Status     string `json:"status"`    // may be tainted
	Attributes struct {
		ID               string   `json:"id"` // the name of a key pair or a placement group
		ARN              string   `json:"arn"`
		Name             string   `json:"name"`
		AMI              string   `json:"ami"`
		CIDR             string   `json:"cidr_ipv4"`
		InstanceType     string   `json:"instance_type"`
		InstanceProfile  string   `json:"iam_instance_profile"`
		PlacementGroup   string   `json:"placement_group"`
		PublicIP         string   `json:"public_ip"`
		PublicIPs        []string `json:"public_ips"`
		PrivateIP        string   `json:"private_ip"`
		PublicKey        string   `json:"public_key"`
		AvailabilityZone string   `json:"availability_zone"`
		ZoneID           string   `json:"availability_zone_id"`
	} `json:"attributes"`
}

// made counts what there is.
func (st *state) made() (n int) {
	for _, r := range st.Resources {
		if r.Mode == "managed" {
			n += len(r.Instances)
		}
	}
	return n
}

// instances lists the resources and data sources of one type.
func (st *state) instances(kind string) (all []instance) {
	for _, r := range st.Resources {
		if r.Type == kind {
			all = append(all, r.Instances...)
		}
	}
	return all
}

// host is a machine of the fleet.
type host struct {
	name            string
	public, private string
	zone            string // by id
}

// hosts are those of a state that can be used.
type hosts struct {
	nodes    int    // how many the last apply was to make; 0 without a fleet
	spares   int    // the same
	clients  int    // the same
	list     []host // in the order of hostNames
	missing  []string
	topology string // of nodes 2 and 3; "" without any, "mixed" between two
	wanted   string // the topology that the last apply was to make
	key      string // the public half of what they know
	cost     string
	nodeType string // instance type of node 1
	arch     string
}

// hosts reads the fleet from the resources, for a host whose making failed is
// not among them, or tainted, while the outputs still show the one before.
func (st *state) hosts() *hosts {
	zoneID := make(map[string]string)
	found := make(map[string]instance)
	h := &hosts{nodes: st.Outputs.Nodes.Value, wanted: st.Outputs.Topology.Value, cost: st.Outputs.Cost.Value, arch: st.Outputs.Platform.Value.Arch}
	for _, r := range st.Resources {
		for _, x := range r.Instances {
			switch r.Type {
			case "aws_subnet":
				zoneID[x.Attributes.AvailabilityZone] = x.Attributes.ZoneID
			case "aws_key_pair":
				h.key = strings.TrimSpace(x.Attributes.PublicKey)
			case "aws_instance":
				if name, ok := x.Index.(string); ok && x.Status != "tainted" {
					found[name] = x
				}
			}
		}
	}
	if len(found) > 0 {
		h.nodes = cmp.Or(h.nodes, inventory.DefaultNodes) // older ones did not say
		h.arch = cmp.Or(h.arch, "amd64")                  // nor this, and had no other
	}
	h.clients = min(cmp.Or(st.Outputs.Clients.Value, 1), inventory.MaxClients)
	h.spares = max(0, st.Outputs.Spares.Value)
	for _, name := range hostNames(min(cmp.Or(h.nodes, inventory.DefaultNodes)+h.spares, inventory.MaxNodes), h.clients) {
		x, ok := found[name]
		if !ok {
			h.missing = append(h.missing, name)
			continue
		}
		h.list = append(h.list, host{name, x.Attributes.PublicIP, x.Attributes.PrivateIP, zoneID[x.Attributes.AvailabilityZone]})
		if name == "node1" {
			h.nodeType = x.Attributes.InstanceType
		}
		if name != "node2" && name != "node3" {
			continue
		}
		topology := MultiAZ
		if x.Attributes.PlacementGroup != "" { // it lies in the zone of node 1
			topology = SingleAZ
		}
		if h.topology != "" && h.topology != topology {
			topology = "mixed"
		}
		h.topology = topology
	}
	return h
}

// complete says what a fleet lacks.
func (h *hosts) complete() error {
	switch {
	case len(h.list) == 0:
		return fmt.Errorf("there is no fleet: raftrig deploy")
	case len(h.missing) > 0:
		return fmt.Errorf("%s missing: raftrig deploy completes the fleet", isAre(h.missing))
	}
	for _, x := range h.list {
		if x.public == "" || x.private == "" || x.zone == "" {
			return fmt.Errorf("%s has no address: is it stopped? Start it, then raftrig deploy", x.name)
		}
	}
	return nil
}

func isAre(names []string) string {
	if len(names) == 1 {
		return names[0] + " is"
	}
	return strings.Join(names, ", ") + " are"
}

// plan is what a plan does.
type plan struct {
	changes int
	totals  string
	hosts   map[string][]string // by action
}

// heed takes in what terraform plan says.
func (p *plan) heed(m *message) {
	switch m.Type {
	case "change_summary":
		p.changes = m.Changes.Add + m.Changes.Change + m.Changes.Remove
		p.totals = fmt.Sprintf("plan: %d to add, %d to change, %d to destroy", m.Changes.Add, m.Changes.Change, m.Changes.Remove)
	case "planned_change":
		if name, ok := m.Change.Resource.Key.(string); ok && m.Change.Resource.Type == "aws_instance" {
			p.hosts[m.Change.Action] = append(p.hosts[m.Change.Action], name)
		}
	}
}

func (p *plan) createsHosts() bool { return len(p.hosts["create"])+len(p.hosts["replace"]) > 0 }

// summary is a line.
func (p *plan) summary() string {
	return strings.Join(append([]string{p.totals}, p.losses()...), "; ")
}

// losses say of which hosts a plan ends what runs on them.
func (p *plan) losses() (all []string) {
	for _, x := range []struct{ action, says string }{{"replace", "replaces"}, {"update", "changes"}, {"delete", "removes"}} {
		if names := p.hosts[x.action]; len(names) > 0 {
			slices.Sort(names)
			all = append(all, fmt.Sprintf("it %s %s", x.says, strings.Join(names, ", ")))
		}
	}
	return all
}
