package option

import (
	"slices"
	"strings"

	"raftrig/internal/results/past"
)

func on(names ...string) []string { return names }

// Load has the client's knobs, followed by these.
var Load = &Group{Title: "Load", PerCall: true, Options: []Option{
	{Name: "FLAGS", Type: Text, Commands: loading, Help: "further client flags, such as the verdict's limits: '-max-lag-p99 0.2'; split at spaces"},
}}

// Server options are read when nodes start.
var Server = &Group{Title: "Servers", Options: []Option{
	{Name: "DURABLE", Type: choice("memory", "written", "synced"), Default: "memory", Commands: slices.Concat(starting, loading),
		Help: "what a node does with an entry before it acknowledges it; memory, written (no fsync, survives a crash of all processes) or synced (fsync, survives a power failure). client refuses a cluster that has another durability"},
	{Name: "DATA_DIR", Type: NodePath, Default: "run/PRODUCT/nodeN/data", Commands: starting,
		Help: "folder for the nodes' logs on disk; each node uses DATA_DIR/nodeN/PRODUCT, which stays until clean"},
	{Name: "ELECTION_TIMEOUT", Type: Timeout, Default: "2s", Commands: starting,
		Help: "minimum time without a heartbeat before a node starts an election"},
	{Name: "FRONTEND", Type: choice("native", "common"), Default: "native", Commands: clustered, Products: some,
		Help: "protocol by which clients reach a library; native is its own, and common is the one that all libraries share, with the same client and state machine. Give it to every command on that cluster. A library without a native one always uses common"},
	{Name: "PROFILE", Type: choice("stock", "tuned"), Default: "tuned", Commands: starting, Products: some,
		Help: "set of server settings; stock is the product's own defaults, including its election timeout, and tuned has the changes that the product's README lists"},
	{Name: "SNAPSHOT_EVERY", Type: Number, Commands: starting, Products: some,
		Help: "number of log entries between snapshots, and of entries kept after compaction"},
	{Name: "UNTIMED", Type: Boolean, Commands: on("faults", "client", "start", "up", "restart"),
		Help: "make a fault run look only for violations, as a round of the search does; faults ignores INVALID timings, and the run shares the host with others, waits longer for a slow node, and has servers log at info level"},
	{Name: "SERVER_CONFIG", Type: Path, Commands: starting, Products: some,
		Help: "configuration file of the servers, whose placeholders are filled in for each node. With several products, write PRODUCT@ before the file of each"},
	{Name: "SERVER_FLAGS", Type: Text, Commands: starting, Help: "further server flags; split at spaces. With several products, write PRODUCT@ before the flags of each, as in 'etcd@--log-level info'"},
}}

// Control options select nodes, records and output.
var Control = &Group{Title: "Nodes, records and reports", PerCall: true, Options: []Option{
	{Name: "NODES", Type: List, Default: "all", Help: "nodes to act on, such as 1,3",
		Commands: on("start", "up", "stop", "restart", "status", "signal", "logs", "push", "stats", "provision")},
	{Name: "NODE", Type: Text, Commands: on("partition", "heal"), Help: "number of the node to isolate or reconnect"},
	{Name: "TO", Type: Number, Commands: on("transfer-leader"), Help: "number of the node that becomes the leader"},
	{Name: "RULES", Type: Text, Commands: on("conformance"), Help: "conformance rules to test, with commas, such as commit-cost; by default all"},
	{Name: "SIG", Type: Text, Commands: on("signal"), Help: "signal to send: STOP, CONT, TERM, KILL, INT, QUIT or HUP"},
	{Name: "N", Type: Number, Default: "20", Commands: on("logs"), Help: "number of log lines to print per node; -1 prints all"},
	{Name: "JSON", Type: Boolean, Commands: readers("JSON", "client", "status", "plan"), Help: "older option for JSON output; with status, plan and operations it is FORMAT=json. With client it reports each second as JSON on the standard error, and with REPEATS it prints the records"},
	{Name: "DETAILS", Type: Boolean, Commands: on("client", "demo", "calm"), Help: "print a run's full summary on a terminal, as a pipe always gets it"},
	{Name: "RECORD", Type: Path, Commands: on("verify", "timeline", "submit"), Help: "record file of the run; verify and timeline use the latest by default"},
	{Name: "RECORDS", Type: Text, Commands: on("predict"), Help: "fit these records, folders or *.tar.gz archives, such as results; by default the published fits are used"},
	{Name: "SITE", Type: Path, Commands: on("report"), Help: "write a static site with a page per run to this folder"},
	{Name: "PRIVATE", Type: Boolean, Commands: on("report"), Help: "keep host names, addresses and paths in the report"},
}}

// Products has the options that several products share, followed by those that one declares.
var Products = &Group{Title: "Single products", Options: []Option{
	{Name: "PORT", Type: Number, Commands: clustered, Products: some, Help: "port on which each node serves clients; the product's README gives the default"},
	{Name: "RAFT_PORT", Type: Number, Commands: clustered, Products: some, Help: "port for Raft traffic between the nodes; the product's README gives the default"},
	{Name: "PEER_PORT", Type: Number, Commands: clustered, Products: some, Help: "port for traffic between the servers; the product's README gives the default"},
	{Name: "STOCK", Type: Boolean, Commands: slices.Concat(starting, loading), Products: some, Help: "use the server's default settings: PROFILE=stock with its default durability"},
	{Name: "ENDPOINTS", Type: endpoints, Products: some, Help: "host:port of one or more members of an existing cluster, with commas",
		Commands: slices.Concat(on("client", "diagnose", "status", "leader", "verify", "transfer-leader"), OnRunningCluster, on("agree", "cleanup", "init-cluster"))},
	{Name: "CACERT", Type: Path, Commands: clustered, Products: some, Help: "file with the CA certificate of an existing cluster; it turns TLS on"},
	{Name: "CERT", Type: Path, Commands: clustered, Products: some, Help: "file with the client's TLS certificate, for an existing cluster"},
	{Name: "KEY", Type: Path, Commands: clustered, Products: some, Help: "file with the private key of CERT"},
	{Name: "LOGIN", Type: Path, Commands: clustered, Products: some, Help: "file containing name:password; for NATS also a token, an NKey seed or user credentials"},
	{Name: "MONITOR_AT", Type: monitorAddresses, Commands: clustered, Products: some,
		Help: "where an existing cluster serves its metrics; one port for all members, such as 2381 or https://:2381, or each member's [https://]host:port, with commas"},
	{Name: "PROMETHEUS", Type: prometheusURL, Commands: on("diagnose"), Products: some,
		Help: "URL of a Prometheus that has scraped the cluster; diagnose finds the worst period there, and does not contact the cluster"},
	{Name: "PROMETHEUS_HEADERS", Type: Path, Commands: on("diagnose"), Products: some, Help: "file with a header for PROMETHEUS on each line, such as X-Scope-OrgID: tenant"},
	{Name: "SINCE", Type: Text, Default: "1h", Commands: on("diagnose"), Products: some,
		Help: "when the search of PROMETHEUS begins, such as 2h, 1w, 03:00, yesterday or 2026-05-17T03:00:00Z"},
	{Name: "UNTIL", Type: Text, Commands: on("diagnose"), Products: some, Help: "when the search of PROMETHEUS ends, written like SINCE; by default now"},
	{Name: "MATCH", Type: checked(Text.Name, past.ParseMatch), Commands: on("diagnose"), Products: some,
		Help: `labels that select one cluster in PROMETHEUS, such as 'job="etcd",namespace="prod"'`},
}}

// Fleet options are the inventory, usually in .env.
var Fleet = &Group{Title: "Fleet", PerCall: true, Options: []Option{
	{Name: "CLUSTER", Type: Text, Default: "3", Commands: slices.Concat(onFleet, deploying), Help: "number of voting nodes: 1, 3, 5 or 7; the cluster keeps it until stop"},
	{Name: "NON_VOTERS", Type: Number, Default: "0", Commands: onFleet, Help: "number of further nodes that replicate the log and never vote; the cluster keeps it until stop"},
	{Name: "SPARES", Type: Number, Default: "0", Commands: slices.Concat(onFleet, deploying), Help: "number of spare nodes for the add and replace steps of a fault script; the cluster keeps it until stop"},
	{Name: "CLIENTS", Type: Text, Commands: slices.Concat(onFleet, deploying), Help: "number of clients that share a run, 1 to 8; by default all that the inventory names"},
	{Name: "TOPOLOGY", Type: Text, Default: "local", Commands: deploying, Help: "kind of fleet; local (this host), netns (network namespaces on this host), single_az or multi_az (EC2 in one zone or three)"},
	{Name: "TRANSPORT", Type: choice("local", "ssh"), Default: "local", Commands: onFleet, Help: "how commands reach the hosts: local runs them on this host, and ssh logs in to each"},
	{Name: "NODE1", Type: Text, Default: "127.0.0.11", Commands: onFleet, Help: "address of node 1, likewise up to NODE7; host:port for an existing cluster"},
	{Name: "NODE1_PRIVATE", Type: Text, Commands: onFleet, Help: "address at which the other hosts reach node 1, if it differs from NODE1; likewise for the other nodes"},
	{Name: "NODE1_ZONE", Type: Text, Commands: onFleet, Help: "availability zone of node 1, such as use1-az4; likewise for the other nodes"},
	{Name: "CLIENT", Type: Text, Default: "127.0.0.10", Commands: onFleet, Help: "address of the client's host, likewise CLIENT2 to CLIENT8"},
	{Name: "CLIENT_PRIVATE", Type: Text, Commands: onFleet, Help: "address at which the other hosts reach the client's host, if it differs from CLIENT"},
	{Name: "CLIENT_ZONE", Type: Text, Commands: onFleet, Help: "availability zone of the client's host"},
	{Name: "SSH_USER", Type: Text, Commands: slices.Concat(onFleet, deploying), Help: "user name for ssh to the hosts; ubuntu on EC2"},
	{Name: "SSH_KEY", Type: Text, Commands: slices.Concat(onFleet, deploying), Help: "file with the private key for ssh; deploy requires FILE.pub beside it"},
	{Name: "SSH_OPTS", Type: Text, Commands: slices.Concat(onFleet, deploying), Help: "further arguments for ssh, such as -o ConnectTimeout=5"},
	{Name: "REMOTE_DIR", Type: Text, Default: "raftrig", Commands: slices.Concat(onFleet, deploying), Help: "folder on each ssh host for raftrig's programs and files"},
	{Name: "FLEET_ARCH", Type: choice("amd64", "arm64"), Commands: onFleet, Help: "architecture of the hosts; the Go programs are also built for it"},
	{Name: "NETNS", Type: Text, Default: "raftrig", Commands: with(onFleet, "env", "destroy"), Help: "prefix of the namespace names with TOPOLOGY=netns"},
	{Name: "NODE_DISK", Type: Text, Commands: onFleet, Help: "size of a tmpfs mounted as each local node's folder, such as 512m; requires root"},
	{Name: "NODE_RTT", Type: Text, Commands: onFleet, Help: "round-trip times between the nodes, for the records; node-rtt writes them to .env"},
}}

// EC2 options go to terraform.
var EC2 = &Group{Title: "EC2", PerCall: true, Options: []Option{
	{Name: "TTL", Type: Duration, Default: "8h", Commands: deploying, Help: "time after which an unused fleet terminates itself; 0 for never"},
	{Name: "SSH_CIDR", Type: Text, Commands: deploying, Help: "range of addresses that may reach the hosts, such as 203.0.113.7/32; at most a /16"},
	{Name: "NODE_TYPE", Type: Text, Default: "c6i.2xlarge", Commands: deploying, Help: "instance type of the nodes"},
	{Name: "CLIENT_TYPE", Type: Text, Default: "c6i.2xlarge", Commands: deploying, Help: "instance type of the clients"},
	{Name: "WAIT", Type: Duration, Default: "10m", Commands: deploying, Help: "time allowed for the hosts to boot; 0 does not wait"},
	{Name: "REPLACE", Type: Text, Commands: deploying, Help: "host to recreate, such as node1 or client"},
	{Name: "YES", Type: Boolean, Commands: deploying, Help: "do not ask for confirmation before hosts are replaced or removed"},
	{Name: "DEPLOY_DIR", Type: Path, Default: "deploy", Commands: deploying, Help: "folder of the terraform files and state"},
	{Name: "AWS_PROFILE", Type: Text, Commands: deploying, Help: "profile of the AWS credentials to use; any AWS_ variable is passed on to terraform"},
	{Name: "TF_MIRROR", Type: Text, Commands: deploying, Help: "folder containing terraform's AWS provider; any TF_ variable is passed on to terraform"},
}}

// Build options say where servers come from. The products declare further ones.
var Build = &Group{Title: "Builds", Options: []Option{
	{Name: ServerVersion, Type: releases, Commands: with(clustered, "soak"), Products: some, Help: releaseHelp()},
}}

// Aliases are older names; Resolve translates them.
var Aliases = &Group{Title: "Aliases", Options: []Option{
	{Name: "DATA", Type: Text, Commands: starting, Help: dataHelp()},
	{Name: "SYNC", Type: Boolean, Commands: starting, Help: "older name for DURABLE=synced"},
	{Name: "FSYNC", Type: choice("0", "1", "2"), Commands: starting, Help: "older name for DURABLE=synced if it is 1 or 2; 0 has no effect"},
	{Name: "KEEP", Type: Boolean, Commands: starting, Help: "older name for DURABLE=written"},
	{Name: "ARCHIVE_DIR", Type: Text, Commands: starting, Help: "older name for DURABLE=written with this folder as DATA_DIR"},
	{Name: "ELECTION", Type: Number, Commands: starting, Help: "older name for ELECTION_TIMEOUT, in milliseconds"},
}}

// Makefile has the variables that Makefiles set, which may be overridden.
var Makefile = &Group{Title: "Makefile variables", Hidden: true, Options: variables(`
	PRODUCT SERVER_CMD CLIENT_FLAGS MISSING PROGRAMS SERVER_FILES CLIENT_FILES FORM LEFT COLD START_FLAGS START_NOTE FIXED_MEMBERS NO_TRANSFER NO_RETURN NO_LEARNERS FOLLOWER_READS UNSUPPORTED
	WINDOW_WRITES WINDOW_SETTINGS SHM_MIB BESIDE BESIDE_CMD BESIDE_LEFT AFTER_STOP NODE_FLAGS CLUSTER_FLAGS FLEET_FLAGS SERVER_FLAGS_OWN LOG_FLAGS KNOB_FLAGS
	RIG ROOT BIN FLEET SWEEP CLIENT_BIN SERVER_BIN SERVER SERVER_JAR LIBRARY LIBRARY_READS MEMORY DRIVER_DIR JVM MVN TUNED CONFIG
	CARGO_FLAGS CARGO_HOME CMAKE_DIR CMAKE_FLAGS TOOLCHAIN VARIANT OF AS KINDS SYSCTL PROVISION
	GATEWAY NATIVE COMMIT VERSION PREFIX DESTDIR TESTRUN GOARCH GO_BUILD FROM INTO STATICCHECK BENCHSTAT COUNT
	PATH HOME SHELL MAKE MAKEFLAGS RAFTRIG_ROOT RAFTRIG_FRESH RAFTRIG_AGAIN EMULATION`)}

func variables(names string) []Option {
	var all []Option
	for name := range strings.FieldsSeq(names) {
		all = append(all, Option{Name: name, Type: Text})
	}
	return all
}
