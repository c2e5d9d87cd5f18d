package serve

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"raftrig/gateway/kv"
	"raftrig/loadgen"
	"raftrig/loadgen/sock"
	"raftrig/record"
)

// usageError is an error in the command line.
type usageError struct{ error }

func usage(format string, args ...any) error { return usageError{fmt.Errorf(format, args...)} }

// command is what a command line says.
type command struct {
	Options
	host       string
	port       int
	cpuProfile string
	memProfile string
	trace      string
	shared     bool
	frontend   string
	applyUS    int
	cost       *kv.Cost // nil without applyUS
	flags      *flag.FlagSet
}

// parse returns nil and no error when a flag has been answered already.
func parse(p Program, args []string, stdout io.Writer) (*command, error) {
	fs := flag.NewFlagSet(p.Name+"-server", flag.ContinueOnError)
	fs.SetOutput(io.Discard)
	c := &command{flags: fs}
	fs.IntVar(&c.ID, "id", 0, "this node's `number`, from 1")
	fs.StringVar(&c.host, "addr", "", "this node's `host` or address, the only one that it listens on")
	fs.IntVar(&c.port, "port", p.Port, "port of the gateway, for clients")
	raftPort := fs.Int("raft-port", p.RaftPort, "port of Raft, for the other nodes")
	peers := fs.String("peers", "", "all `nodes` in order, as host,... or host:raft-port,...; 1=host,3=host,... numbers them explicitly")
	fs.IntVar(&c.Voters, "voters", 0, "nodes 1 to `N` form the cluster; the other -peers are spares, which wait to be added (default all)")
	Ranged(fs, &c.Groups, GroupsFlag, 1, 1, loadgen.MaxGroups, strconv.Atoi, "`number` of Raft groups, each on every node; they share the default log limits")
	Ranged(fs, &c.applyUS, record.ApplyUS, 0, 0, int(record.MaxApply.Microseconds()), strconv.Atoi, "`microseconds` of CPU time that the state machine spends on each write")
	fs.StringVar(&c.Durable, "durable", record.Memory, "`durability`: memory; written (no fsync, survives a process crash); synced (fsync)")
	fs.StringVar(&c.DataDir, "data", "", "`directory` for the log, with -durable written and synced")
	Ranged(fs, &c.ElectionTimeout, record.ElectionTimeout, 2*time.Second, 100*time.Millisecond, time.Minute, time.ParseDuration, "minimum `time` without a heartbeat before a node starts an election")
	fs.StringVar(&c.Profile, record.Profile, record.Tuned, "`settings`: stock (the library's defaults) or tuned (see the product's README); explicit flags take precedence")
	fs.StringVar(&c.frontend, record.Frontend, record.Native, "`protocol` on -port: native (gRPC) or common (docs/frontend.md)")
	c.LogFlags(fs)
	fs.BoolVar(&c.shared, "shared", false, "other nodes run on this host: use at most half of its cores (unless GOMAXPROCS is set) and a timer slack of 1 ms")
	fs.BoolVar(&c.Verbose, "verbose", false, "log the library's messages from level info, instead of only its warnings and errors")
	fs.StringVar(&c.cpuProfile, "cpuprofile", "", "write a CPU profile for go tool pprof to `file` when the node stops")
	fs.StringVar(&c.memProfile, "memprofile", "", "keep a heap profile of the largest live heap since the start in `file`")
	fs.StringVar(&c.trace, "trace", "", "write an execution trace for go tool trace to `file`; it grows by megabytes per second")
	version := fs.Bool("version", false, "print the version of the library and the hash of this program's code, and exit")
	if p.Flags != nil {
		p.Flags(fs)
	}

	if err := fs.Parse(args); err != nil {
		if errors.Is(err, flag.ErrHelp) {
			fmt.Fprintf(stdout, "usage: %s-server -id N -addr HOST -peers HOST,HOST,HOST [flags]\n", p.Name)
			fs.SetOutput(stdout)
			fs.PrintDefaults()
			return nil, nil
		}
		return nil, usage("%v (-help lists the flags)", err)
	}
	if *version {
		fmt.Fprintf(stdout, "%s, program %s\n", p.Version(), build()["program"])
		return nil, nil
	}
	const mostPort = 1<<16 - 1
	switch ip := net.ParseIP(c.host); {
	case fs.NArg() > 0:
		return nil, usage("unexpected argument %q (-help lists the flags)", fs.Arg(0))
	case c.port < 1 || c.port > mostPort:
		return nil, usage("-port %d: a port is 1 to %d", c.port, mostPort)
	case *raftPort < 1 || *raftPort > mostPort:
		return nil, usage("-raft-port %d: a port is 1 to %d", *raftPort, mostPort)
	case c.frontend != record.Native && c.frontend != record.Common:
		return nil, usage("-frontend %q: expected %s or %s", c.frontend, record.Native, record.Common)
	case !slices.Contains([]string{record.Memory, record.Written, record.Synced}, c.Durable):
		return nil, usage("-durable %q: it is memory, written or synced", c.Durable)
	case c.Durable != record.Memory && p.DiskLog == "":
		return nil, usage("-durable %s: %s has no log on disk", c.Durable, p.Name)
	case (c.Durable == record.Memory) != (c.DataDir == ""):
		return nil, usage("-data %q: a directory with -durable written and synced, and none with memory", c.DataDir)
	case c.host == "":
		return nil, usage("-addr is missing: this node's own host or address")
	case ip != nil && ip.IsUnspecified():
		return nil, usage("-addr %s: a node listens on its own address, not on all", c.host)
	}
	var err error
	if c.Peers, err = parsePeers(*peers, *raftPort); err != nil {
		return nil, err
	}
	if host, _, _ := net.SplitHostPort(c.Peers[c.ID]); host == "" {
		return nil, usage("-id %d: not one of -peers %s", c.ID, *peers)
	} else if host != c.host {
		return nil, usage("-addr %s: -peers has node %d on %s", c.host, c.ID, host)
	}
	if c.Voters != 0 && c.Peers[c.Voters] == "" {
		return nil, usage("-voters %d: not one of -peers %s", c.Voters, *peers)
	}
	if err := c.applyProfile(p); err != nil {
		return nil, err
	}
	if err := c.checkGroups(p); err != nil {
		return nil, err
	}
	if p.Check != nil {
		if err := p.Check(c.Options); err != nil {
			return nil, usageError{err}
		}
	}
	return c, nil
}

// maxNodes bounds a cluster; Raft groups have a handful of members.
const maxNodes = 99

func parsePeers(text string, defaultPort int) (map[int]string, error) {
	if text == "" {
		return nil, usage("-peers is missing: all nodes in their order, as host,host,host")
	}
	peers := make(map[int]string)
	for i, entry := range strings.Split(text, ",") {
		id, addr := i+1, entry
		if strings.Contains(text, "=") {
			var number string
			number, addr, _ = strings.Cut(entry, "=")
			id, _ = strconv.Atoi(number)
		}
		host, port, err := sock.SplitPort(addr, defaultPort)
		if err != nil || id < 1 || id > maxNodes || host == "" || strings.Contains(host, ":") && net.ParseIP(host) == nil {
			return nil, usage("-peers %q: an entry is host, host:port, number=host or number=host:port, numbers are 1 to %d and ports 1 to 65535", entry, maxNodes)
		}
		if peers[id] != "" {
			return nil, usage("-peers: node %d is there twice", id)
		}
		addr = net.JoinHostPort(host, strconv.Itoa(port))
		for other, taken := range peers {
			if taken == addr {
				return nil, usage("-peers: nodes %d and %d have the same address %s", other, id, addr)
			}
		}
		peers[id] = addr
	}
	return peers, nil
}
