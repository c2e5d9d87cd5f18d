package option

import (
	"slices"
	"strings"

	"raftrig/internal/catalog"
)

// Command is a word of raftrig and a target of make.
type Command struct{ Name, Help string }

// RootCommands act on the fleet or on several products.
var RootCommands = slices.Concat([]Command{
	{"demo", "start a local cluster, run closed and open loop, verify, stop"},
}, comparisonCommands(true), []Command{
	{"predict", "predict each product's latency and ceiling at a distance and rate, without running it"},
	{"recheck", "measure raftrig's published figures on this host, and say which agree"},
	{"faults", "measure outages and lost writes under a fault script; FAULTS=random searches for bugs, and FAULTS=all is the whole safety check"},
	{"power", "check that acknowledged writes survive a power failure of all nodes"},
	{"report", "write the report page of all runs to results/report.html"},
	{"submit", "check that someone else's record is consistent; nothing is sent"},
	{"calm", "measure how often runs on an idle host are marked INVALID"},
	{"doctor", "list what this host lacks, by product and feature"},
	{"plan", "EC2: show what deploy would do and cost"},
	{"deploy", "EC2: create the fleet and write .env"},
	{"extend", "EC2: postpone the fleet's automatic termination"},
	{"env", "write .env from the terraform state; with TOPOLOGY=netns, create local namespaces"},
	{"destroy", "remove the fleet and its entries in .env"},
	{"node-rtt", "measure the round-trip times between the nodes and keep them for the records"},
	{"partition", "namespaces: isolate a node"},
	{"heal", "namespaces: reconnect a node, or all nodes"},
	{"build", "build everything that this host can build"},
	{"figures", "measure new published results into figures/, in a checkout"},
	{"clean", "stop all clusters and remove builds and node data; results stay"},
	{"version", "print the version"},
})

// ProductCommands act on one product.
var ProductCommands = slices.Concat([]Command{
	{"build", "build the server and the client"},
	{"up", "start a new cluster: start the nodes, and have them form it"},
	{"start", "start only the nodes that are down, and wait for a leader; on failure stop them again"},
	{"stop", "stop the nodes; data on disk stays"},
	{"restart", "stop, then start"},
	{"status", "show the processes and each node's state"},
	{"leader", "print the leader"},
	{"client", "measure throughput and latency of one load; without a started cluster, on a temporary one"},
	{"diagnose", "watch a running cluster and say why it is slow; writes nothing, unless FOREIGN=1 adds a light load"},
	{"verify", "check the latest run's acknowledged writes against each node"},
	{"conformance", "test that a server follows the common front end's protocol, or its description"},
	{"cleanup", strings.Join(catalog.Taking("ENDPOINTS"), ", ") + ": delete what runs have written to an existing cluster, which keeps running"},
}, comparisonCommands(false), []Command{
	{"agree", "check that closed and open loop agree on the median"},
	{"stall", "check that a paused leader shows in open-loop latency"},
	{"faults", "measure outages and lost writes under a fault script; FAULTS=random searches for bugs, and FAULTS=all is the whole safety check"},
	{"power", "check that acknowledged writes survive a power failure of all nodes"},
	{"timeline", "draw the latest run over time as SVG, or list it as CSV"},
	{"transfer-leader", "transfer the leadership"},
	{"signal", "send a signal to nodes"},
	{"logs", "print the end of each node's log"},
	{"push", "copy the programs to the fleet's hosts"},
	{"pull", "fetch records that remained on the client's host"},
	{"clean", "stop the nodes and remove their data; results stay"},
})

// Sets of commands, for the table.
var (
	comparisons      = comparing(func(*Comparison) bool { return true })
	ofSeveral        = comparing((*Comparison).Several)
	onCommonFrontend = comparing(func(c *Comparison) bool { return c.Scope == AllProducts })
	// planning commands make several runs.
	planning = with(comparisons, "client", "agree", "stall", "faults", "power", "figures", "calibrate")
	// loading commands run the client.
	loading = with(planning, "demo", "calm")
	// starting commands start servers.
	starting = with(on("start", "up", "restart"),
		comparing(func(c *Comparison) bool { return c.Scope != RunningCluster }, "faults", "power", "figures", "demo", "calm", "calibrate", "driver")...)
	// deploying commands run terraform.
	deploying = []string{"plan", "deploy", "extend", "env", "destroy"}
	// clustered commands need a product's cluster or its build.
	clustered = slices.Concat(starting, loading, []string{"build", "stop", "status", "leader", "verify", "transfer-leader", "signal", "logs", "push", "pull",
		"clean", "clean-memory", "doctor", "server", "check", "init-cluster", "stats", "java-client", "provision", "cleanup", "conformance", "diagnose"})
	// onFleet commands read the inventory.
	onFleet = slices.Concat(clustered, []string{"node-rtt", "partition", "heal"})
)

// OnRunningCluster are the comparisons that use the cluster that is up.
var OnRunningCluster = comparing(func(c *Comparison) bool { return c.Scope == RunningCluster })

func on(names ...string) []string { return names }

func with(set []string, more ...string) []string { return slices.Concat(set, more) }

// IsCommand reports whether the table knows which options a command reads.
func IsCommand(name string) bool {
	is := func(c Command) bool { return c.Name == name }
	return slices.ContainsFunc(RootCommands, is) || slices.ContainsFunc(ProductCommands, is)
}

// StartsOrLoads reports whether a command starts servers or runs the client.
func StartsOrLoads(command string) bool {
	return slices.Contains(starting, command) || slices.Contains(loading, command)
}

// Deploys reports whether a command runs terraform, unless the topology is netns.
func Deploys(command string) bool { return slices.Contains(deploying, command) }
