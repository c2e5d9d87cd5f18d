package option

import (
	"slices"
	"strings"

	"raftrig/internal/results/past"
)

// ServerEnv begins the options that set the servers' environment.
const ServerEnv = "SERVER_ENV."

// Server options are read when nodes start.
var (
	Server = &Group{Title: "Servers"}

	APPLY = Server.duration(Option{Name: "APPLY", Type: applyCost, Default: "0", Commands: slices.Concat(starting, loading), Flag: "want-apply",
		Requires: applyRequirement, Refusals: applyRefusals,
		Help: "CPU time that every replica's state machine spends on each write, such as 50us; only for libraries with the common state machine. client refuses a cluster that has another cost"})
	DURABLE = Server.text(Option{Name: "DURABLE", Type: choice("memory", "written", "synced"), Default: "memory", Commands: slices.Concat(starting, loading), Flag: "want-durable",
		Help: "what a node does with an entry before it acknowledges it; memory, written (no fsync, survives a crash of all processes) or synced (fsync, survives a power failure). client refuses a cluster that has another durability"})
	DATA_DIR = Server.text(Option{Name: "DATA_DIR", Type: NodePath, Default: "run/PRODUCT/nodeN/data", Commands: starting,
		Help: "folder for the nodes' logs on disk; each node uses DATA_DIR/nodeN/PRODUCT, which stays until clean"})
	ELECTION_TIMEOUT = Server.duration(Option{Name: "ELECTION_TIMEOUT", Type: Timeout, Default: "2s", Commands: starting,
		Help: "minimum time without a heartbeat before a node starts an election"})
	FRONTEND = Server.text(Option{Name: "FRONTEND", Type: choice("native", "common"), Default: "native", Commands: clustered, Products: some,
		Defaults: []Default{{"common", with(onCommonFrontend, "figures")}},
		Help:     "protocol by which clients reach a library; native is its own, and common is the one that all libraries share, with the same client and state machine. Give it to every command on that cluster. A library without a native one always uses common"})
	PROFILE = Server.text(Option{Name: "PROFILE", Type: choice("stock", "tuned"), Default: "tuned", Commands: starting, Products: some,
		Help: "set of server settings; stock is the product's own defaults, including its election timeout, and tuned has the changes that the product's README lists"})
	RAFT_GROUPS = Server.text(Option{Name: "RAFT_GROUPS", Type: groupCounts, Default: "1", Commands: slices.Concat(starting, loading), Flag: "want-groups",
		Requires: groupsRequirement, Refusals: groupsRefusals,
		Help: "number of Raft groups, each on every node; a key belongs to the group of its remainder. compare takes several, such as 1,16,256,1024. client refuses a cluster that has another number"})
	SNAPSHOT_EVERY = Server.number(Option{Name: "SNAPSHOT_EVERY", Commands: starting, Products: some,
		Help: "number of log entries between snapshots, and of entries kept after compaction"})
	UNTIMED = Server.boolean(Option{Name: "UNTIMED", Commands: on("faults", "client", "start", "up", "restart"),
		Help: "make a fault run look only for violations, as a round of the search does; faults ignores INVALID timings, and the run shares the host with other untimed runs, waits longer for a slow node, and has servers log at info level"})
	SERVER_CONFIG = Server.text(Option{Name: "SERVER_CONFIG", Type: Path, Commands: starting, Products: some,
		Help: "configuration file of the servers, whose placeholders are filled in for each node. A product of your own takes it too, if its Makefile sets it. With several products, write PRODUCT@ before the file of each"})
	SERVER_FLAGS = Server.text(Option{Name: "SERVER_FLAGS", Type: Words, Commands: starting,
		Help: "further server flags; split at spaces. With several products, write PRODUCT@ before the flags of each, as in 'etcd@--log-level info'"})
	_ = Server.text(Option{Name: ServerEnv + "NAME", Commands: starting,
		Help: "a variable of each node's environment, as in SERVER_ENV.GOGC=400"})
)

// Control options select nodes, records and output.
var (
	Control = &Group{Title: "Nodes, records and reports", PerCall: true}

	NODES = Control.text(Option{Name: "NODES", Type: List, Default: "all", Commands: on("start", "up", "stop", "restart", "status", "signal", "logs", "push", "stats", "provision"),
		Help: "nodes to act on, such as 1,3"})
	NODE = Control.text(Option{Name: "NODE", Commands: on("partition", "heal"), Flag: "nodes",
		Help: "number of the node to isolate or reconnect"})
	TO = Control.number(Option{Name: "TO", Commands: on("transfer-leader"), ClientChecks: true,
		Help: "number of the node that becomes the leader"})
	RULES = Control.text(Option{Name: "RULES", Commands: on("conformance"),
		Help: "conformance rules to test, with commas, such as commit-cost; by default all"})
	SIG = Control.text(Option{Name: "SIG", Commands: on("signal"),
		Help: "signal to send: STOP, CONT, TERM, KILL, INT, QUIT or HUP"})
	N = Control.number(Option{Name: "N", Default: "20", Commands: on("logs"),
		Help: "number of log lines to print per node; -1 prints all"})
	DETAILS = Control.boolean(Option{Name: "DETAILS", Commands: on("client", "demo", "calm"),
		Help: "print a run's full summary on a terminal, as a pipe always gets it"})
	LOCK_TIMEOUT = Control.duration(Option{Name: "LOCK_TIMEOUT", Commands: with(loading, "diagnose"),
		Help: "fail if a wait for another run on the host takes longer; 0 never waits, and by default there is no limit"})
	RECORD = Control.text(Option{Name: "RECORD", Type: Path, Commands: on("verify", "timeline", "submit"),
		Help: "record file of the run; verify and timeline use the latest by default"})
	RECORDS = Control.text(Option{Name: "RECORDS", Commands: on("predict"),
		Help: "fit these records, folders or *.tar.gz archives, such as results; by default the published fits are used"})
	SITE = Control.text(Option{Name: "SITE", Type: Path, Commands: on("report"),
		Help: "write a static site with a page per run to this folder"})
	PRIVATE = Control.boolean(Option{Name: "PRIVATE", Commands: on("report"),
		Help: "keep host names, addresses and paths in the report"})
)

// Products has the options that several products share, followed by those that one declares.
var (
	Products = &Group{Title: "Single products"}

	PORT = Products.number(Option{Name: "PORT", Commands: clustered, Products: some,
		Help: "port on which each node serves clients; the product's README gives the default"})
	RAFT_PORT = Products.number(Option{Name: "RAFT_PORT", Commands: clustered, Products: some,
		Help: "port for Raft traffic between the nodes; the product's README gives the default"})
	PEER_PORT = Products.number(Option{Name: "PEER_PORT", Commands: clustered, Products: some,
		Help: "port for traffic between the servers; the product's README gives the default"})
	STOCK = Products.boolean(Option{Name: "STOCK", Commands: slices.Concat(starting, loading), Products: some,
		Help: "use the server's default settings: PROFILE=stock with its default durability"})
	ENDPOINTS = Products.text(Option{Name: "ENDPOINTS", Type: endpoints, Products: some, Commands: slices.Concat(on("client", "diagnose", "status", "leader", "verify", "transfer-leader"), OnRunningCluster, on("agree", "cleanup", "init-cluster")),
		Help: "host:port of one or more members of an existing cluster, with commas"})
	CACERT = Products.text(Option{Name: "CACERT", Type: Path, Commands: clustered, Products: some,
		Help: "file with the CA certificate of an existing cluster; it turns TLS on"})
	CERT = Products.text(Option{Name: "CERT", Type: Path, Commands: clustered, Products: some,
		Help: "file with the client's TLS certificate, for an existing cluster"})
	KEY = Products.text(Option{Name: "KEY", Type: Path, Commands: clustered, Products: some,
		Help: "file with the private key of CERT"})
	LOGIN = Products.text(Option{Name: "LOGIN", Type: Path, Commands: clustered, Products: some,
		Help: "file containing name:password; for NATS also a token, an NKey seed or user credentials"})
	MONITOR_AT = Products.text(Option{Name: "MONITOR_AT", Type: monitorAddresses, Commands: clustered, Products: some,
		Help: "where an existing cluster serves its metrics; one port for all members, such as 2381 or https://:2381, or each member's [https://]host:port, with commas"})
	LOGS = Products.text(Option{Name: "LOGS", Commands: on("diagnose"), Products: some, LineOnly: true,
		Help: "saved logs of the servers, which diagnose reads instead of a cluster; files, folders or patterns such as 'member*.log', with commas, or - for the standard input"})
	PROMETHEUS = Products.text(Option{Name: "PROMETHEUS", Type: prometheusURL, Commands: on("diagnose"), Products: some, LineOnly: true,
		Help: "URL of a Prometheus that has scraped the cluster; diagnose finds the worst period there, and does not contact the cluster"})
	PROMETHEUS_HEADERS = Products.text(Option{Name: "PROMETHEUS_HEADERS", Type: Path, Commands: on("diagnose"), Products: some, LineOnly: true,
		Help: "file with a header for PROMETHEUS on each line, such as X-Scope-OrgID: tenant"})
	SINCE = Products.text(Option{Name: "SINCE", Default: "1h", Commands: on("diagnose"), Products: some, LineOnly: true,
		Help: "when the search of PROMETHEUS or LOGS begins, such as 2h, 1w, 03:00, yesterday or 2026-05-17T03:00:00Z"})
	UNTIL = Products.text(Option{Name: "UNTIL", Commands: on("diagnose"), Products: some, LineOnly: true,
		Help: "when that search ends, written like SINCE; by default now"})
	MATCH = Products.text(Option{Name: "MATCH", Type: checked(Text.Name, past.ParseMatch), Commands: on("diagnose"), Products: some, LineOnly: true,
		Help: `labels that select one cluster in PROMETHEUS, such as 'job="etcd",namespace="prod"'`})
)

// Build options say where servers come from. The products declare further ones.
var (
	Build = &Group{Title: "Builds"}

	SERVER_VERSION = Build.text(Option{Name: "SERVER_VERSION", Type: releases, Commands: with(clustered, "soak"), Products: some,
		Help: releaseHelp()})
)

// Options that the built-in products declare in their builtin.mk, and that Go reads.
var (
	APPOINTED_LEADER = Named("APPOINTED_LEADER")
	CACHE            = BoolKey{Named("CACHE")}
	MAX_ENTRIES_SIZE = NumberKey{Named("MAX_ENTRIES_SIZE")}
	PIPELINE         = NumberKey{Named("PIPELINE")}
	HEARTBEAT        = Named("HEARTBEAT")
	WORKLOAD         = Named("WORKLOAD")
)

// Variables of the group Makefile that Go reads.
var (
	AS         = Named("AS")
	OF         = Named("OF")
	EMULATION  = Named("EMULATION")
	KINDS      = Named("KINDS")
	SERVER_BIN = Named("SERVER_BIN")
	SERVER_JAR = Named("SERVER_JAR")
)

// JSON is set by a program that reads the output of status, or the progress of client.
var JSON = BoolKey{Named("RAFTRIG_JSON")}

// Makefile has the variables that Makefiles set, which may be overridden.
var Makefile = &Group{Title: "Makefile variables", Hidden: true, Options: variables(`
	PRODUCT SERVER_CMD CLIENT_FLAGS MISSING PROGRAMS SERVER_FILES CLIENT_FILES FORM LEFT COLD START_FLAGS START_NOTE FIXED_MEMBERS NO_TRANSFER NO_RETURN NO_LEARNERS FOLLOWER_READS UNSUPPORTED
	APPLY_FRONTENDS MAX_GROUPS GROUP_KIB GROUP_FILES GROUP_DESIGN GROUPS_BY_ADAPTER WINDOW_WRITES WINDOW_SETTINGS SHM_MIB BESIDE BESIDE_CMD BESIDE_LEFT AFTER_STOP NODE_FLAGS CLUSTER_FLAGS FLEET_FLAGS SERVER_FLAGS_OWN LOG_FLAGS KNOB_FLAGS
	RIG ROOT BIN FLEET SWEEP CLIENT_BIN SERVER_BIN SERVER SERVER_JAR LIBRARY LIBRARY_READS MEMORY DRIVER_DIR JVM MVN TUNED CONFIG
	CARGO_FLAGS CARGO_HOME CMAKE_DIR CMAKE_FLAGS TOOLCHAIN VARIANT OF AS KINDS SYSCTL PROVISION
	GATEWAY NATIVE COMMIT VERSION PREFIX DESTDIR TESTRUN GOARCH GO_BUILD FROM INTO STATICCHECK BENCHSTAT COUNT
	PATH HOME SHELL MAKE MAKEFLAGS RAFTRIG_ROOT RAFTRIG_FRESH RAFTRIG_JSON RAFTRIG_AGAIN RAFTRIG_REPLAY RAFTRIG_RUN_NAME EMULATION`)}

func variables(names string) []Option {
	var all []Option
	for name := range strings.FieldsSeq(names) {
		all = append(all, Option{Name: name, Type: Text})
	}
	return all
}
