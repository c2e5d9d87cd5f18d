package option

import (
	"slices"

	"raftrig/internal/emulation/conditions"
)

// Fleet options are the inventory, usually in .env. The EC2 commands take the shape of a fleet from
// the terraform state.
var (
	Fleet = &Group{Title: "Fleet", PerCall: true}

	CLUSTER = Fleet.text(Option{Name: "CLUSTER", Default: "3", Commands: with(deploying, onFleet...), OwnWith: deploying,
		Help: "number of voting nodes: 1, 3, 5 or 7; the cluster keeps it until stop"})
	NON_VOTERS = Fleet.number(Option{Name: "NON_VOTERS", Default: "0", Commands: onFleet, Requires: nonVotersRequirement,
		Help: "number of further nodes that replicate the log and never vote; the cluster keeps it until stop"})
	SPARES = Fleet.number(Option{Name: "SPARES", Default: "0", Commands: with(deploying, onFleet...), OwnWith: deploying,
		Help: "number of spare nodes for the add and replace steps of a fault script; the cluster keeps it until stop"})
	CLIENTS = Fleet.text(Option{Name: "CLIENTS", Commands: with(deploying, onFleet...), OwnWith: deploying,
		Help: "number of clients that share a run, 1 to 8; by default all that the inventory names"})
	TOPOLOGY = Fleet.text(Option{Name: "TOPOLOGY", Default: "local", Commands: deploying, OwnWith: deploying,
		Help: "kind of fleet; local (this host), netns (network namespaces on this host), single_az or multi_az (EC2 in one zone or three)"})
	TRANSPORT = Fleet.text(Option{Name: "TRANSPORT", Type: choice("local", "ssh"), Default: "local", Commands: onFleet,
		Help: "how commands reach the hosts: local runs them on this host, and ssh logs in to each"})
	NODE1 = Fleet.text(Option{Name: "NODE1", Default: "127.0.0.11", Commands: onFleet,
		Help: "address of node 1, likewise up to NODE7; host:port for an existing cluster"})
	NODE1_PRIVATE = Fleet.text(Option{Name: "NODE1_PRIVATE", Commands: onFleet,
		Help: "address at which the other hosts reach node 1, if it differs from NODE1; likewise for the other nodes"})
	NODE1_ZONE = Fleet.text(Option{Name: "NODE1_ZONE", Commands: onFleet,
		Help: "availability zone of node 1, such as use1-az4; likewise for the other nodes"})
	CLIENT = Fleet.text(Option{Name: "CLIENT", Default: "127.0.0.10", Commands: onFleet,
		Help: "address of the client's host, likewise CLIENT2 to CLIENT8"})
	CLIENT_PRIVATE = Fleet.text(Option{Name: "CLIENT_PRIVATE", Commands: onFleet,
		Help: "address at which the other hosts reach the client's host, if it differs from CLIENT"})
	CLIENT_ZONE = Fleet.text(Option{Name: "CLIENT_ZONE", Commands: onFleet,
		Help: "availability zone of the client's host"})
	SSH_USER = Fleet.text(Option{Name: "SSH_USER", Commands: with(deploying, onFleet...),
		Help: "user name for ssh to the hosts; ubuntu on EC2"})
	SSH_KEY = Fleet.text(Option{Name: "SSH_KEY", Commands: with(deploying, onFleet...),
		Help: "file with the private key for ssh; deploy requires FILE.pub beside it"})
	SSH_OPTS = Fleet.text(Option{Name: "SSH_OPTS", Commands: with(deploying, onFleet...),
		Help: "further arguments for ssh, such as -o ConnectTimeout=5"})
	REMOTE_DIR = Fleet.text(Option{Name: "REMOTE_DIR", Default: "raftrig", Commands: with(deploying, onFleet...),
		Help: "folder on each ssh host for raftrig's programs and files"})
	FLEET_ARCH = Fleet.text(Option{Name: "FLEET_ARCH", Type: choice("amd64", "arm64"), Commands: onFleet,
		Help: "architecture of the hosts; the Go programs are also built for it"})
	NETNS = Fleet.text(Option{Name: "NETNS", Default: "raftrig", Commands: with(onFleet, "env", "destroy"), Flag: "name",
		Help: "prefix of the namespace names with TOPOLOGY=netns"})
	NODE_DISK = Fleet.text(Option{Name: "NODE_DISK", Commands: onFleet,
		Help: "size of a tmpfs mounted as each local node's folder, such as 512m; requires root"})
	NODE_RTT = Fleet.text(Option{Name: "NODE_RTT", Commands: onFleet,
		Help: "round-trip times between the nodes, for the records; node-rtt writes them to .env"})
)

// EC2 options go to terraform.
var (
	EC2 = &Group{Title: "EC2", PerCall: true}

	TTL = EC2.duration(Option{Name: "TTL", Default: "8h", Commands: deploying,
		Help: "time after which an unused fleet terminates itself; 0 for never"})
	SSH_CIDR = EC2.text(Option{Name: "SSH_CIDR", Commands: deploying,
		Help: "range of addresses that may reach the hosts, such as 203.0.113.7/32; at most a /16"})
	NODE_TYPE = EC2.text(Option{Name: "NODE_TYPE", Default: "c6i.2xlarge", Commands: deploying,
		Help: "instance type of the nodes"})
	CLIENT_TYPE = EC2.text(Option{Name: "CLIENT_TYPE", Default: "c6i.2xlarge", Commands: deploying,
		Help: "instance type of the clients"})
	WAIT = EC2.duration(Option{Name: "WAIT", Default: "10m", Commands: deploying,
		Help: "time allowed for the hosts to boot; 0 does not wait"})
	REPLACE = EC2.text(Option{Name: "REPLACE", Commands: deploying, LineOnly: true,
		Help: "host to recreate, such as node1 or client"})
	YES = EC2.boolean(Option{Name: "YES", Commands: deploying, LineOnly: true,
		Help: "do not ask for confirmation before hosts are replaced or removed"})
	DEPLOY_DIR = EC2.text(Option{Name: "DEPLOY_DIR", Type: Path, Default: "deploy", Commands: deploying,
		Help: "folder of the terraform files and state"})
	AWS_PROFILE = EC2.text(Option{Name: "AWS_PROFILE", Commands: deploying,
		Help: "profile of the AWS credentials to use; any AWS_ variable is passed on to terraform"})
	TF_MIRROR = EC2.text(Option{Name: "TF_MIRROR", Commands: deploying,
		Help: "folder containing terraform's AWS provider; any TF_ variable is passed on to terraform"})
)

// emulating commands can run under conditions. power has disks of its own, and figures publishes
// results of loopback.
var emulating = slices.DeleteFunc(slices.Concat(starting, loading), func(c string) bool {
	return slices.Contains(on("power", "figures", "calibrate", "driver"), c)
})

// Conditions describe a network and a disk that are emulated for one command line.
var (
	Conditions = &Group{Title: "Conditions", PerCall: true}

	CONDITIONS = Conditions.text(Option{Name: "CONDITIONS", Type: choice(conditions.PresetNames()...), Commands: with(emulating, "predict", "recheck"), LineOnly: true,
		Defaults: []Default{{"cross-region", on("compare", "predict")}},
		Help:     "emulated network and disk; a preset of RTT and SYNC_LATENCY, which those options override"})
	ZONES = Conditions.text(Option{Name: "ZONES", Commands: with(emulating, "predict"), LineOnly: true,
		Help: "emulated zone of each node, such as a,a,b,b,c; it implies CLUSTER, and RTT=1ms between zones unless that or CONDITIONS is given"})
	RTT = Conditions.text(Option{Name: "RTT", Commands: with(emulating, "predict", "env"), LineOnly: true,
		Help: "emulated round-trip time between nodes, or with ZONES between zones; a list such as 2ms,60ms,60ms has one per pair. With env it is the round trip between the zones of TOPOLOGY=netns"})
	SYNC_LATENCY = Conditions.text(Option{Name: "SYNC_LATENCY", Commands: with(emulating, "predict"), LineOnly: true,
		Help: "emulated time of a sync, or a list with one per node; it implies DURABLE=synced"})
	DISK = Conditions.text(Option{Name: "DISK", Commands: emulating, LineOnly: true,
		Help: "emulated disk with a queue: gp3, gp2, nvme, or limits such as 500iops,20MiB/s,1ms,p99=5ms,stall=1s/30s; it implies DURABLE=synced"})
	JITTER = Conditions.text(Option{Name: "JITTER", Commands: emulating, LineOnly: true,
		Help: "largest random deviation of a round trip, up or down, such as 2ms"})
	LOSS = Conditions.text(Option{Name: "LOSS", Commands: emulating, LineOnly: true,
		Help: "share of packets that is lost in each direction, such as 0.1%"})
	BANDWIDTH = Conditions.text(Option{Name: "BANDWIDTH", Commands: emulating, LineOnly: true,
		Help: "bandwidth limit in each direction between two nodes, such as 100Mbit"})
	CLIENT_AT = Conditions.text(Option{Name: "CLIENT_AT", Default: "leader", Commands: with(emulating, "predict"), LineOnly: true,
		Help: "node or zone at whose site the client is placed; it then has that node's round trips to the others"})
	EMULATE = Conditions.boolean(Option{Name: "EMULATE", Commands: emulating,
		Help: "emulate the conditions on this host, although .env describes a real fleet"})
)
