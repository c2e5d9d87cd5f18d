package fleetcmd

const usage = `fleet runs commands on the hosts that .env names, for Makefiles and scripts.
raftrig has the commands for everyday use, such as status, logs and signal.

usage: fleet SUBCOMMAND [flags] [arguments]

  start [flags] -- COMMAND... [-- READY...]
                                 start COMMAND on each node that does not run it,
                                 and run READY on the client's host, which
                                 returns when the cluster is ready; on failure,
                                 stop the started nodes again
  stop [flags]                   stop the nodes and their child processes
  client [flags] -- COMMAND...   run COMMAND on the client's host, forward signals
                                 and its exit status, and fetch its files
  exec [flags] -- COMMAND...     run COMMAND on all hosts, and wait for it
  push [flags] FILE...           copy bin/fleet and files below the root to
                                 the hosts whose copies differ
  alone [flags] -- COMMAND...    run COMMAND with a fleet of network namespaces and
                                 a run directory to itself, which vanish with it;
                                 no root. Where that is impossible, as over ssh,
                                 COMMAND runs only if no cluster is running
  hosts [flags]                  print the nodes' addresses, with commas
  host                           describe this host as a record does

They work on this host and over ssh (TRANSPORT in .env). exec, client and READY
work in the root, COMMAND of start in {dir}. No shell is involved. Over ssh, an
argument that is a path below the root is translated to the remote root.
Commands may contain these placeholders:
  {root}          the folder of raftrig on the host
  {home}          the user's home directory on the host, as is a leading ~/
  {cores}         the host's physical cores, divided among its nodes and clients
  {peers} {hosts} the private and the public addresses of all nodes, with commas
  {addr} {dir}    the host's private address; the node's own directory
  {id} {shared}   start's COMMAND and exec: the node's number, and whether another
                  node runs on its host
  {memory}        the same: a folder of the node's in memory, which stop removes
  {each:TEXT}     TEXT for every node, with commas: % is its number, @ its address
  {members:TEXT}  the same for the initial members; for a spare, for those at its join
  {repeat:TEXT}   the argument once per node, with % and @ as in {each:TEXT}
  {first:TEXT} {rest:TEXT}  TEXT on node 1 only, or on the others only; % and @ are
                  those of node 1. An argument that has nothing else is dropped
  {voters}        the number of initial members; "--voters {voters}" is dropped
                  without spares
  {state}         "new" for an initial member, "existing" for a spare
  {topology} {zones} {rtt}  client and READY: the values in .env
  {clients}       the same: the private addresses of all clients, with commas
  {client}        the same: "client", or "client2" on the host of that one
  {machines}      client: what host prints on each node
  {uptime}        client: seconds since the start of the node that has run longest
{addr:PORT} {peers:PORT} {hosts:PORT} append the port to each.

flags of all subcommands:
  -env FILE       inventory (default .env at the repository's root, or what alone
                  has made; without a file three nodes on 127.0.0.11 and up of
                  this host)
  -nodes 1,3      act on these nodes only; "client" is the client's host, or the
                  hosts of all clients, "all" are the nodes without it
  -product NAME   the product that the nodes run; start and stop require it or -dir
  -dir DIR        run directory (default run/NAME at the root)
flags of single subcommands:
  start   -e KEY=VALUE  add to the environment (repeatable)
          -settle 300ms time to watch for an early exit
          -port N       end that watch once the node listens on this port
          -data DIR     the nodes' data folder, if their membership outlives a stop
          -claim DIR    a data folder to mark for clean, unless it already has files
          -beside NAME  a helper process on the client's host, which is also
                        stopped if a failed start leaves no node
  stop    -timeout 10s  time between SIGTERM and SIGKILL
  client  -pull PATH    afterwards fetch the files below a folder, or whose names
                        begin with PATH (repeatable)
          -leased       interrupt COMMAND when the hosts would stop a temporary
                        cluster for lack of ssh
  exec    -timeout 1m   time limit
  alone   -rtt 390us    delay added to round trips between zones
          -power-disks  give the nodes disks that can lose power (/dev/fuse)
          -single       isolate even a cluster of one node
  hosts   -private      addresses that the nodes use among themselves

CLUSTER=5 in the environment sets the number of nodes (1, 3, 5 or 7) for start
and alone; by default they use all that the inventory names.
Until stop, the other subcommands act on as many nodes of a product as were started.

SPARES=1 adds spare nodes after them, which only a fault script starts. {peers}, {hosts}
and {each:TEXT} include them. start acts on the current members.
NON_VOTERS=1 puts further spares before those, which the client's add-non-voters starts.
{learners} is one more than their number; without them it is dropped, with the flag before it.

CLIENTS=2 sets the number of clients that share a run; by default all that the inventory names.
Locally they are processes, and alone gives each a namespace.

exit status: 0, 1 failure, 2 usage, 130 interrupted; client exits with its command's status
`
