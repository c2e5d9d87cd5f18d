// Package fleetcmd is the command line of bin/fleet.
package fleetcmd

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"raftrig/internal/fleet"
	"raftrig/internal/host/cputime"
	"raftrig/internal/host/inventory"
	"raftrig/internal/host/netem"
	"raftrig/internal/host/wire"
	"raftrig/internal/option"
	"raftrig/internal/render/terminal"
	"raftrig/internal/system/envargs"
	"raftrig/internal/system/exit"
	"raftrig/internal/system/hosterror"
	"raftrig/internal/system/osfile"
	"raftrig/internal/text/secret"
	"raftrig/record"
)

const usage = `fleet controls the nodes of a cluster, on the hosts that .env names.

usage: fleet SUBCOMMAND [flags] [arguments]

  start [flags] -- COMMAND... [-- READY...]
                                 start COMMAND on each node that does not run it,
                                 and run READY on the client's host, which
                                 returns when the cluster is ready; on failure,
                                 stop the started nodes again
  stop                           stop the nodes and their child processes
  restart                        stop the nodes and start the same commands again
  lease -- [PATH...] -- [COMMAND...]
                                 when the standard input ends or ssh loses its
                                 connection, each host stops its node, runs COMMAND
                                 and removes the PATHs; processes whose IDs the
                                 input has listed get 20 s to end first
  status                         show each node's state; exit 0 if all run
  signal NAME                    send STOP, CONT, TERM, KILL, INT, QUIT or HUP
  logs                           print the end of each node's log
  client [flags] -- COMMAND...   run COMMAND on the client's host, forward signals
                                 and its exit status, and fetch its files
  exec [flags] -- COMMAND...     run COMMAND on all hosts, and wait for it
  push FILE...                   copy bin/fleet and files below the root to
                                 the hosts whose copies differ
  pull PATH...                   fetch files from the client's host: those
                                 below a folder, or whose names begin with PATH
  rtt                            measure the round trips between the nodes
  netns up|down|status           a fleet of network namespaces here (root)
  partition, heal                disconnect and reconnect nodes on that network
  alone [flags] -- COMMAND...    run COMMAND with a fleet of network namespaces and
                                 a run directory to itself, which vanish with it;
                                 no root. Where that is impossible, as over ssh,
                                 COMMAND runs only if no cluster is running
  hosts                          print the nodes' addresses, with commas
  host                           describe this host as a record does
  disconnect                     end the connections that ssh keeps open

All but hosts, netns, partition and heal work on this host and over ssh
(TRANSPORT in .env). exec, client and READY work in the root, COMMAND of start in
{dir}. No shell is involved. Over ssh, an argument that is a path below the root
is translated to the remote root. Commands may contain these placeholders:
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
flags of start, stop, restart, status, signal, logs, client, exec, push and hosts:
  -product NAME   the product that the nodes run
  -dir DIR        run directory (default run/NAME at the root)
flags of single subcommands:
  start   -e KEY=VALUE  add to the environment (repeatable)
          -settle 300ms time to watch for an early exit
          -port N       end that watch once the node listens on this port
          -data DIR     the nodes' data folder, if their membership outlives a stop
          -claim DIR    a data folder to mark for clean, unless it already has files
          -options JSON the servers' options, for the records
          -setup FILE   {config}, {data} and the declarations, as raftrig writes them
          -beside NAME  a helper process on the client's host, which is also
                        stopped if a failed start leaves no node (also for lease)
  lease   -marker FILE  a file on this host to remove when the nodes have stopped
          -pending FILE one to empty when all hosts have cleaned up
  stop    -timeout 10s  time between SIGTERM and SIGKILL
          -again        keep the cluster size for the next start
          -last N       signal this node a moment after the others
  status  -json
          -current      print nothing, and fail if a node runs a program that
                        has since been replaced
  signal  -for 500ms    with STOP: the node's host resumes it after that time
  logs    -n 20         lines per node, -1 for all
          -f            follow the logs
  client  -pull PATH    files to fetch afterwards, as with pull (repeatable)
          -leased       interrupt COMMAND when a lease would end for lack of ssh
  pull    -stranded     fetch the files of runs that lost ssh; PATH is optional
  exec    -timeout 1m   time limit
  rtt     -n 200        replies per pair
          -json
          -save         keep the result in the inventory, for records
  netns, alone
          -rtt 390us    delay added to round trips between zones
  alone   -power-disks  give the nodes disks that can lose power (/dev/fuse)
          -single       isolate even a cluster of one node
  netns   -name NAME    prefix of the namespace names (default raftrig)
  hosts   -private      addresses that the nodes use among themselves

CLUSTER=5 in the environment sets the number of nodes (1, 3, 5 or 7) for start,
netns up and alone; by default they use all that the inventory names.
Until stop, the other subcommands act on as many nodes of a product as were started.

SPARES=1 adds spare nodes after them, which only a fault script starts. {peers}, {hosts}
and {each:TEXT} include them. start, status, signal and logs act on the current members.
NON_VOTERS=1 puts further spares before those, which the client's add-non-voters starts.
{learners} is one more than their number; without them it is dropped, with the flag before it.

CLIENTS=2 sets the number of clients that share a run; by default all that the inventory names.
Locally they are processes, and netns up and alone give each a namespace.

exit status: 0, 1 failure, 2 usage, 130 interrupted; client exits with its command's status
`

// opTimeout bounds a verb that has no time-out of its own.
const opTimeout = time.Minute

func usagef(format string, args ...any) error {
	return exit.Usagef(format+" (see fleet help)", args...)
}

// exitStatus ends fleet with the status of the command that it ran.
type exitStatus int

func (e exitStatus) Error() string { return fmt.Sprintf("exit status %d", int(e)) }

// Main runs the command with the process's arguments, and exits on failure.
func Main() {
	envargs.Restore()
	// What else is open came from make or a test harness; a node would hold it
	// open for as long as it runs.
	unix.CloseRange(3, ^uint(0), unix.CLOSE_RANGE_CLOEXEC)
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if len(os.Args) > 1 && slices.Contains([]string{"start", "stop", "restart", "lease", "netns"}, os.Args[1]) {
		signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE) // a closed pipe must not leave these half done
	}
	err := run(ctx, os.Args[1:], os.Stdout, os.Stderr)
	if err == nil {
		return
	}
	if status := exitStatus(0); errors.As(err, &status) {
		os.Exit(int(status))
	}
	interrupted := ctx.Err() != nil
	if err == context.Canceled { // also if only the command of alone got the signal
		interrupted = true
		err = errors.New("interrupted")
	}
	for _, line := range describe(err) {
		fmt.Fprintln(record.Printable(os.Stderr), terminal.Error("fleet", line))
	}
	if interrupted {
		os.Exit(exit.Interrupted)
	}
	if errors.As(err, new(exit.UsageError)) && !hosterror.Is(err) {
		os.Exit(2)
	}
	os.Exit(1)
}

// describe gives a line for each failure, and one for nodes that failed alike.
func describe(err error) []string {
	list := fleet.NodeErrors(err)
	if len(list) == 0 {
		return []string{err.Error()}
	}
	var order []string
	where := make(map[string]string)
	for _, e := range list {
		text := e.Err.Error()
		name := inventory.Title(e.Node)
		if where[text] == "" {
			order = append(order, text)
		} else if short, ok := strings.CutPrefix(name, "node "); ok && strings.HasPrefix(where[text], "node ") {
			name = short
		}
		where[text] = strings.TrimPrefix(where[text]+", "+name, ", ")
	}
	var lines []string
	for _, text := range order {
		lines = append(lines, where[text]+": "+text)
	}
	return lines
}

// options are the values of all verbs' flags.
type options struct {
	env, product, dir, nodes, pending        string
	name, beside, data, claim, given, marker string
	setup                                    string
	environ, pull                            []string
	port, last                               int
	settle, timeout, rtt, pause              time.Duration
	json, follow, private, save, current     bool
	again, rttSet, leased, stranded          bool
	powerDisks, single                       bool
	count                                    int
	conditions                               *record.Conditions
}

// call is one invocation of a verb.
type call struct {
	*options
	root    string
	inv     inventory.Inventory
	whole   *fleet.Fleet // all nodes
	fleet   *fleet.Fleet // those that the verb is for
	size    int          // CLUSTER; 0 when not given
	clients int          // CLIENTS, the same
	spares  int          // SPARES; -1 when not given
	kept    string       // where this host keeps the size of the product's cluster
	ids     []int        // the nodes asked for; 0 is the client
	args    []string
	stdout  io.Writer
	stderr  io.Writer

	nonVoters int // NON_VOTERS; -1 when not given
}

// verb is one of the commands.
type verb struct {
	do    func(context.Context, *call) error
	flags string // beside -env and -nodes
	// command says that what follows the flags is a command line. Otherwise
	// args is how many arguments there are; -1 for one or more.
	command bool
	args    int
	// missing is what to say of an absent argument.
	missing string
	needs   bool // -product or -dir must be given
	cluster bool // -nodes may not name the client's host
	anew    bool // it is for a whole cluster that runs or is to run
	all     bool // without -nodes it is for the client's host, too
	here    bool // it has nothing to do with other hosts
	// limit is how long it may take, beside its -timeout; 0 without either is for
	// as long as it wants.
	limit time.Duration
}

var verbs map[string]verb

func init() {
	verbs = map[string]verb{
		"start":   {do: start, flags: "product dir e settle port beside data claim options setup", needs: true, command: true, anew: true},
		"stop":    {do: stop, flags: "product dir timeout again last", needs: true, limit: opTimeout},
		"lease":   {do: lease, flags: "product dir beside marker pending", needs: true, command: true, anew: true},
		"restart": {do: restart, flags: "product dir", needs: true, limit: 2 * opTimeout},
		"status":  {do: status, flags: "product dir json current", needs: true, limit: opTimeout},
		"signal": {do: sendSignal, flags: "product dir for", needs: true, limit: opTimeout, args: 1,
			missing: "no signal: expected STOP, CONT, TERM, KILL, INT, QUIT or HUP"},
		"logs":   {do: logs, flags: "product dir n f", needs: true},
		"client": {do: client, flags: "product dir pull leased", command: true, anew: true},
		"exec": {do: func(ctx context.Context, c *call) error { return c.fleet.Exec(ctx, c.args, c.stdout, c.stderr) },
			flags: "product dir timeout", command: true, all: true},
		"push":       {do: push, flags: "product dir", args: -1, missing: "no file", anew: true, all: true, limit: pushTimeout},
		"pull":       {do: pull, flags: "stranded", args: -1, missing: "no path", limit: pushTimeout},
		"rtt":        {do: rtt, flags: "n json save", cluster: true},
		"netns":      {do: netns, flags: "name rtt", args: 1, missing: "expected up, down or status", here: true, limit: 2 * opTimeout},
		"partition":  {do: partition, here: true, limit: opTimeout},
		"heal":       {do: heal, here: true, limit: opTimeout},
		"hosts":      {do: hosts, flags: "product dir private", cluster: true, here: true},
		"faults":     {do: faults, flags: "product dir", needs: true, command: true, anew: true},
		"alone":      {do: alone, flags: "rtt conditions power-disks single", command: true, here: true},
		"disconnect": {do: func(ctx context.Context, c *call) error { return c.fleet.Disconnect(ctx) }, limit: opTimeout},
	}
}

// values gives all flags, with what they are by default for that verb.
func (o *options) values(verb string) *flag.FlagSet {
	fs := flag.NewFlagSet(verb, flag.ContinueOnError)
	fs.StringVar(&o.env, "env", "", "")
	fs.StringVar(&o.nodes, "nodes", "", "")
	fs.StringVar(&o.product, "product", "", "")
	fs.StringVar(&o.dir, "dir", "", "")
	fs.StringVar(&o.beside, "beside", "", "")
	fs.StringVar(&o.marker, "marker", "", "")
	fs.StringVar(&o.pending, "pending", "", "")
	fs.StringVar(&o.given, "options", "", "")
	fs.StringVar(&o.setup, "setup", "", "")
	fs.StringVar(&o.claim, "claim", "", "")
	fs.StringVar(&o.data, "data", "", "")
	fs.StringVar(&o.name, "name", "", "")
	fs.BoolVar(&o.again, "again", false, "")
	fs.BoolVar(&o.leased, "leased", false, "")
	fs.BoolVar(&o.stranded, "stranded", false, "")
	fs.BoolVar(&o.powerDisks, "power-disks", false, "")
	fs.BoolVar(&o.single, "single", false, "")
	fs.BoolVar(&o.json, "json", false, "")
	fs.BoolVar(&o.current, "current", false, "")
	fs.BoolVar(&o.follow, "f", false, "")
	fs.BoolVar(&o.save, "save", false, "")
	fs.BoolVar(&o.private, "private", false, "")
	fs.IntVar(&o.count, "n", map[string]int{"logs": 20, "rtt": 200}[verb], "")
	fs.DurationVar(&o.pause, "for", 0, "")
	fs.IntVar(&o.last, "last", 0, "")
	fs.IntVar(&o.port, "port", 0, "")
	fs.DurationVar(&o.settle, "settle", wire.DefaultSettle, "")
	fs.DurationVar(&o.timeout, "timeout", map[string]time.Duration{"stop": wire.DefaultGrace, "exec": opTimeout}[verb], "")
	fs.Func("rtt", "", func(s string) (err error) {
		o.rttSet = true
		o.rtt, err = time.ParseDuration(s)
		return err
	})
	fs.Func("conditions", "", func(s string) error { return json.Unmarshal([]byte(s), &o.conditions) })
	fs.Func("e", "", func(s string) error {
		if key, _, ok := strings.Cut(s, "="); !ok || key == "" {
			return errors.New("expected KEY=VALUE")
		}
		o.environ = append(o.environ, s)
		return nil
	})
	fs.Func("pull", "", func(s string) error {
		if s == "" {
			return errors.New("expected a path")
		}
		o.pull = append(o.pull, s)
		return nil
	})
	return fs
}

const verbList = "start, stop, status, signal, logs, client, exec, push, pull, rtt, netns, partition, heal, hosts or disconnect"

func run(ctx context.Context, args []string, stdout, stderr io.Writer) error {
	if len(args) == 0 {
		return usagef("missing command: expected %s", verbList)
	}
	name := args[0]
	switch name {
	case "help", "-h", "-help", "--help":
		_, err := io.WriteString(stdout, usage)
		return err
	case "agent":
		return serveAgent()
	case "host":
		return json.NewEncoder(stdout).Encode(record.HostEnvironment())
	case "counters": // of this host, for the client of a run
		size := -1
		if len(args) == 3 && productRE.MatchString(args[1]) {
			size, _ = strconv.Atoi(args[2])
		}
		switch {
		case size < 0 || size > 1<<20:
			return usagef("counters: this is an internal command of fleet client")
		case size > 0:
			return json.NewEncoder(stdout).Encode(cputime.Disks(args[1], size))
		}
		return json.NewEncoder(stdout).Encode(cputime.Read(args[1]))
	case "sample": // the same
		return sample(ctx, args[1:])
	case "room": // the same
		if len(args) != 2 || !productRE.MatchString(args[1]) {
			return usagef("room: only fleet client runs this command")
		}
		return json.NewEncoder(stdout).Encode(cputime.ReadRoom(args[1]))
	case "delay": // the router that netns up starts
		if len(args) != 3 {
			return usagef("delay: this is an internal command of fleet netns up")
		}
		return netem.Emulate(args[1], args[2], stdout)
	case "with-disks":
		return withDisks(ctx, args[1:])
	case "isolate":
		return isolate(ctx, args[1:])
	case "serve-disks":
		return serveDisks(args[1:])
	case "inside": // the first process of alone
		netem.AloneInside(strings.Join(args[1:], " "))
	}
	v, ok := verbs[name]
	if !ok {
		return usagef("unknown command %q: expected %s", name, verbList)
	}
	o, rest, err := parse(name, v, args[1:])
	if errors.Is(err, flag.ErrHelp) {
		_, err := io.WriteString(stdout, usage)
		return err
	}
	if err != nil {
		return err
	}

	c := &call{options: o, root: findRoot(), args: rest, stdout: stdout, stderr: stderr}
	if o.env == "" {
		if o.env = filepath.Join(c.root, netem.AloneEnv); !osfile.Exists(o.env) {
			o.env = filepath.Join(c.root, ".env")
		}
	}
	file, getenv := o.env, os.Getenv
	if name == "netns" { // it writes the file, and has to see what that holds
		getenv = nil
	} else if option.ForeignEnv(o.env) {
		file = os.DevNull
	} else if strings.HasSuffix("/"+filepath.Clean(file), "/"+netem.AloneEnv) { // a private fleet has only its own hosts
		getenv = nil
	}
	if c.inv, err = inventory.LoadWith(file, getenv); err != nil {
		return err
	}
	if os.Getenv(terminal.OriginsEnv) == "" { // otherwise raftrig has warned
		warnOfOptions(stderr, o.env)
	}
	switch {
	case o.dir == "":
		o.dir = filepath.Join("run", o.product)
	case c.inv.Transport == inventory.TransportLocal: // from here, not from the root
		if o.dir, err = filepath.Abs(o.dir); err != nil {
			return err
		}
	}
	c.spares, c.nonVoters = -1, -1
	err = cmp.Or(
		readCount("CLUSTER", &c.size, inventory.ParseSize),
		readCount("NON_VOTERS", &c.nonVoters, inventory.ParseNonVoters),
		readCount("SPARES", &c.spares, inventory.ParseSpares),
		readCount("CLIENTS", &c.clients, inventory.ParseClients),
	)
	if err == nil && c.clients > 0 && !v.here {
		c.inv, err = c.inv.WithClients(c.clients)
	}
	if err != nil {
		return exit.UsageError{Err: err}
	}
	if strings.Contains(v.flags, "product") {
		if c.kept = o.dir; !filepath.IsAbs(c.kept) || c.inv.Transport == inventory.TransportSSH {
			c.kept = filepath.Join(c.root, c.kept)
		}
		if c.inv, err = c.inv.SizedWithNonVoters(c.kept, c.size, c.spares, c.nonVoters, v.anew); err != nil {
			return exit.UsageError{Err: err}
		}
	}
	if c.ids, err = parseNodes(o.nodes, len(c.inv.Nodes), !v.cluster); err != nil {
		return err
	}
	if !v.here {
		if c.whole, err = fleet.Open(c.inv, c.root, o.dir); err != nil {
			return err
		}
		c.fleet = c.whole
		if v.all {
			c.fleet = c.whole.Everywhere()
		}
		if len(c.ids) > 0 {
			if i := slices.Index(c.ids, 0); i >= 0 {
				c.ids = slices.Delete(c.ids, i, i+1)
				for _, n := range c.whole.Clients().Nodes {
					c.ids = append(c.ids, n.ID)
				}
			}
			c.fleet = c.whole.Only(c.ids...)
		}
	}
	if limit := v.limit + o.timeout + o.pause; limit > 0 {
		limited, cancel := context.WithTimeout(ctx, limit)
		defer cancel()
		ctx = limited
	}
	return v.do(ctx, c)
}

// readCount sets n from the environment, if that has the variable.
func readCount(name string, n *int, parse func(string) (int, error)) (err error) {
	if text := os.Getenv(name); text != "" {
		if *n, err = parse(text); err != nil {
			return fmt.Errorf("%s=%s: %w", name, text, err)
		}
	}
	return nil
}

var productRE = regexp.MustCompile(`^[a-z0-9][a-z0-9_-]*$`)

// parse reads the flags of a verb, and what is left behind them.
func parse(name string, v verb, args []string) (*options, []string, error) {
	o := new(options)
	fs := flag.NewFlagSet(name, flag.ContinueOnError)
	fs.SetOutput(io.Discard)
	all := o.values(name)
	for _, f := range strings.Fields("env nodes " + v.flags) {
		fs.Var(all.Lookup(f).Value, f, "")
	}
	var rest []string
	for {
		if err := fs.Parse(args); errors.Is(err, flag.ErrHelp) {
			return nil, nil, err
		} else if err != nil {
			return nil, nil, usagef("%s: %v", name, err)
		}
		args = fs.Args()
		if v.command || len(args) == 0 {
			rest = append(rest, args...)
			break
		}
		rest, args = append(rest, args[0]), args[1:]
	}
	timed := fs.Lookup("timeout") != nil
	switch {
	case v.command && len(rest) == 0:
		return nil, nil, usagef("%s: no command: fleet %s [flags] -- COMMAND", name, name)
	case !v.command && v.args >= 0 && len(rest) > v.args:
		return nil, nil, usagef("%s: unexpected argument %q", name, rest[v.args])
	case !v.command && v.args != 0 && len(rest) < max(1, v.args) && !o.stranded:
		return nil, nil, usagef("%s: %s", name, v.missing)
	case o.settle < 0 || o.pause < 0 || o.timeout < 0 || timed && o.timeout == 0:
		return nil, nil, usagef("%s: a time must be more than 0", name)
	case v.needs && o.product == "" && o.dir == "":
		return nil, nil, usagef("%s: -product NAME is missing", name)
	case o.product != "" && !productRE.MatchString(o.product):
		return nil, nil, usagef("%s: -product %q: expected a-z, 0-9, '_' and '-'", name, o.product)
	}
	return o, rest, nil
}

// parseNodes reads "1,3", or "all" nodes; nothing is nil, for all hosts that the
// verb has. client is number 0.
func parseNodes(s string, nodes int, client bool) (ids []int, err error) {
	if s == "" {
		return nil, nil
	}
	want := fmt.Sprintf("numbers from 1 to %d", nodes)
	known := make(map[string]int)
	for id := 1; id <= nodes; id++ {
		known[strconv.Itoa(id)] = id
		if s == "all" {
			ids = append(ids, id)
		}
	}
	if s == "all" {
		return ids, nil
	}
	if client {
		want += " and client,"
		known["client"] = 0
	}
	for part := range strings.SplitSeq(s, ",") {
		id, ok := known[part]
		if !ok || slices.Contains(ids, id) {
			return nil, usagef("NODES=%s: expected %s with commas, each once", s, want)
		}
		ids = append(ids, id)
	}
	return ids, nil
}

// findRoot gives the folder above this one that holds bin/fleet, or this one, so
// that a product's own folder shares the root's .env and run/.
func findRoot() string {
	wd, err := os.Getwd()
	if err != nil {
		return "."
	}
	for dir := wd; dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if osfile.Exists(filepath.Join(dir, "bin/fleet")) {
			return dir
		}
	}
	return wd
}

// warnOfOptions reports the mistakes of a .env outside its inventory, which must not keep fleet from stopping nodes.
func warnOfOptions(stderr io.Writer, file string) {
	stored, readErr := option.Read(file)
	_, warnings, err := stored.For(option.Product{})
	if err = cmp.Or(readErr, err); err != nil {
		warnings = []string{secret.Message(err.Error())}
	}
	for _, w := range warnings {
		fmt.Fprintln(stderr, "fleet: warning:", w)
	}
}
