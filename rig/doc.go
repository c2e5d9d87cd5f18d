// Package rig builds, starts, loads and stops the products of raftrig.
//
// [Run] makes one complete run and returns its record. [Product.Do] carries out the
// single commands that raftrig and make offer: up, client, verify, stop and so on.
//
// # Make and Go
//
// A product's Makefile says how it is built and started. This package asks it once per
// configuration for a description (mk/describe.mk) and once for the build. A built-in product's
// rules in Go may complete the description; see internal/option/derive. Make decides only what a build
// requires, because that must work before raftrig is built. Everything else happens here, in the
// [Product.Planner], and in fleet and the clients. The commands of common.mk are single calls of [Product.Step].
//
// A Makefile may add prerequisites to a command, or replace its recipe. Such a command
// is run through make, so that the hook takes effect.
//
// Nothing is built between the runs of a plan. No shell interprets an option's value: recipes
// pass it through quote, split or flag of mk/words.mk.
//
// # Parts
//
// A [Product] is an identity (its name and folder) and a commandLine. For each command, the
// describer turns these into a described product: an immutable value with all options and with the
// Makefile's description, which package describe has parsed into typed fields. An assembly creates
// the parts that the command needs from that value, and the table in steps.go says what they do:
//
//	describer      asks make for descriptions, and keeps them until the next build
//	builder        has make build each target once, and runs the Makefile's own targets
//	hooks          finds the commands that the Makefile has changed
//	serverOptions  knows which options reach the servers, and which a record lists
//	nodeData       places the nodes' data folders in the servers' command
//	setupWriter    collects the configuration and the declarations that each host gets
//	hosts, pusher  make requests of the fleet, and copy programs to it
//	ownCluster     starts, stops and removes the nodes and their sidecar
//	runFolder      keeps facts about the cluster from one command to the next
//	reserver       lets one command at a time run a temporary cluster
//	freshCluster   is such a cluster, from its lease to its removal
//	client         runs the product's client; knobReader selects its knobs
//	planner        hands a series of runs to the [Product.Planner]
//
// Checks are functions without state: precheck.go has those that need no build, support.go those
// of the product's capabilities, and start.go those that precede a start. The context and the
// [Streams] are arguments, so no part is tied to one command's output or deadline.
//
// To read a further variable of a Makefile, print it in mk/describe.mk, and add a field to package describe.
//
// # Commands
//
//   - A failed or interrupted start stops what it has started.
//   - A command holds a lease on each host of its own cluster, so that the nodes stop if it is
//     killed. If the lease is killed too, the next command that takes the reservation cleans up.
//   - Only a client on the user's command line starts a temporary cluster. A plan's runs never do.
//   - A cluster keeps its size until stop, because another CLUSTER would address part of it.
//   - Requests to the nodes are calls of internal/fleet/control, through the type hosts (fleet.go). For a
//     client it returns the program to run, so one code path serves every kind of fleet.
//   - With FORMAT=json, all output goes to the standard error, except that of the one program that
//     is given Streams.Result. A command that has a result is listed in option.Results.
//   - start passes the servers' options to fleet, which keeps them for cluster.options of each record.
//
// Every built-in server translates or refuses NODE_FLAGS, which docs/frontend.md lists. Package
// internal/host/cputime finds the disks to measure from these flags. A node's number is never reused after
// it has left the cluster.
//
// # Unmodified servers
//
// mk/http.mk passes a server's description to http-client. Package internal/httpclient/httpapi parses it, and
// internal/httpclient is the System and the self-test. No other part of a run knows of HTTP, so
// reading keys back and the next paragraph apply to clients in Go too.
//
// This package gives fleet a started.Setup, which each node's host keeps: the configuration's
// template, the data folder and the Makefile's declarations. Before a client runs, fleet asks the
// hosts who holds the ports. Package internal/cluster then clears Foreign on raftrig's own
// nodes, and fills in what they do not report.
//
// # Conditions
//
// With emulated conditions, raftrig builds what a command line needs and runs that line again inside
// "fleet alone", so no comparison or product knows of them. The inventory of that private fleet
// carries them, and internal/emulation/emulator runs as one of its processes. Each node hands the
// emulator a seccomp listener when it starts. The client reads the emulator's counters as the
// measured window opens and closes. For a script with power-off, a further process serves the disks
// of package power.
//
// # Whose nodes
//
// A node counts as raftrig's own only if a process that raftrig started holds its port, or if it
// says that it is one of raftrig's servers.
//
// # Settings that follow the hardware
//
// The defaults of LANES, PACE and the servers' thread counts give each busy thread a physical core.
// Nodes and clients on one host divide its cores evenly.
package rig
