// Package fleet says where a cluster's nodes run and controls them there.
//
// An [inventory.Inventory] names the nodes and the client's host; [inventory.Load] reads it from .env,
// and without that file they are loopback addresses of this host. A cluster has
// 1, 3, 5 or 7 of the nodes, and keeps as many until it is stopped
// ([inventory.Inventory.SizedAs]). [Open] gives a [Fleet]: one product's nodes and the verbs over
// them: start, stop, status, signal, logs, wait, exec, push, pull, and the run
// of a client. Each verb runs on all selected nodes in parallel, keeps what the
// others gave when one fails, and names the node that failed ([NodeError]).
//
// Commands do not use these verbs directly. Package control combines them into whole requests.
//
// The work is done by internal packages, whose imports point one way:
//
//	inventory   .env, cluster sizes and placeholders
//	proc        processes, by pidfd
//	wire        requests to a host, and their encoding
//	supervisor  node processes on this host
//	netem       network namespaces and delays
//	inject      faults on this host
//	agent       dispatch of requests on this host
//	ssh         requests and files to other hosts
//
// The placeholders in a [wire.Command] are replaced for each node, without a shell. fleet help lists
// them, and docs/server-config.md describes those of a server.
//
// # On one host
//
// Everything about a run lies in one run directory, by node N (client for what
// runs beside the load generator):
//
//	nodeN.pid    who was started: pid, start time, boot, command (JSON)
//	nodeN.log    what it wrote to stdout and stderr; nodeN.log.1 is the run before,
//	             and nodeN.log.2 has the ends of earlier ones
//	nodeN.lock   held (flock) during start and stop
//	nodeN/       its working directory and {dir}
//	cluster      how many nodes were started (JSON); on the caller's host alone
//
// A pid alone does not name a process, for the kernel uses it again. The pid
// file holds the start time and the boot too; a process is signalled through a
// pidfd that was opened first and compared after, so that a stranger who
// inherited the pid is never touched. The end of a process is an event on that
// pidfd, also for a process that this one did not start.
//
// A node is the leader of a session of its own. Signals go to the whole session,
// and stop ends it, so a server's children go with it. A descendant that calls
// setsid itself escapes.
//
// # Over ssh
//
// With TRANSPORT=ssh the same code does the same work, on the other hosts: each
// call runs REMOTE_DIR/bin/fleet there as an agent ([agent.Agent]), with the system's
// ssh. One line of JSON on its stdin is the call; what comes back are lines of
// JSON, output and at last the result, so that errors keep their types and an
// exit status is never mistaken for one of ssh. The stream to the agent stays
// open while it works: signals go along it, and its end, for whatever reason,
// ends the work. A load generator that loses its caller thus stops its load and
// writes its record, which a later pull brings.
//
// Push is how the agent comes to a host, and needs a POSIX shell, uname,
// sha256sum and gzip there; the agent needs tail and cat. Nothing else is
// installed.
//
//	REMOTE_DIR/bin       what was pushed; other files lie as below the root here
//	REMOTE_DIR/run       run directories, as on one host
//	REMOTE_DIR/results   records
//	REMOTE_DIR/run/home  the sums of those that were pulled; a host of make deploy stays
//	                     until it has no others
//
// Connections are shared between commands for a minute (ControlPersist), over
// sockets in a directory of this user alone. Host keys are taken at the first
// contact and kept in run/ssh_known_hosts; a changed one is refused.
//
// # In network namespaces
//
// With TOPOLOGY=netns the hosts are network namespaces of this host ([netem.Netns]).
// Nodes and client are started in theirs; all else is as on one host. The delay
// between zones is the kernel's (netem) or a process's ([netem.Emulate]): good for
// the shape of a result, not for its last percentiles.
//
// # Faults
//
// [Fleet.Faults] makes faults where the nodes are, and undoes them. A client asks for
// them by package fault: at home it starts "fleet faults" for that, over ssh the fleet
// that started it listens. Who holds a fault on a node's host ends with its caller, by
// the end of a stream, and undoes it then; should that be killed, too, the kernel undoes
// most, and the node's next start or stop the rest.
//
//	kill, restart  the node is started again, with its command and its environment
//	cut, lose      a table of nftables where the packets arrive, which the kernel removes
//	               with the process that owns it
//	delay          such a table hands them to a process, which gives them back later
//	slow           a control group with a quota in each 10 ms, as root
//	stall-disk     strace holds up each write to the files that are open
//	fill-disk      a file without a name takes all room, which is gone with its process;
//	               a disk that Alone has made shrinks. The node's files have to be on a
//	               file system that nobody else uses
//
// Those of the network need hosts or namespaces: on the loopback network of one host
// some products send from an address that says nothing. [netem.Alone] gives a command such
// namespaces, also an ordinary user's. Over ssh the network, slow and the disks want
// root, or sudo without a password. The connection by ssh is spared.
//
// docs/faults.md describes the other faults, their accuracy, and how overlapping ones combine.
package fleet
