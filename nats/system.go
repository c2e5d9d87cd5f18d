package nats

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"flag"
	"fmt"
	"hash/fnv"
	"maps"
	"net/netip"
	"net/url"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"raftrig/internal/cluster/monitor"
	"raftrig/internal/cluster/tlsfiles"
	"raftrig/internal/fault/liveness"
	"raftrig/internal/host/started"
	"raftrig/internal/results/signals"
	"raftrig/internal/system/wait"
	"raftrig/internal/text/about"
	"raftrig/internal/text/endpoint"
	"raftrig/loadgen"
	"raftrig/loadgen/follow"
	"raftrig/loadgen/nodehttp"
	"raftrig/loadgen/sock"
	"raftrig/record"
)

const (
	// defaultPort is of the clients, defaultMonitor of the pages on a server's state.
	defaultPort    = 4222
	defaultMonitor = 8222
	// maxReplicas of a stream.
	maxReplicas = 5
	// keep is the most that the stream of an existing cluster holds, in bytes. A full stream discards its oldest messages.
	keep = 1 << 30
	// tag marks the servers that raftrig starts, and tagStock those with the stock profile.
	tag      = "raftrig"
	tagStock = record.Stock
)

// Product is NATS JetStream. It registers -port, -stream, -raft-groups and the flags for monitoring, TLS and a login.
func Product() loadgen.Product {
	port, httpPort, groups := defaultPort, defaultMonitor, 0
	var files tlsfiles.Files
	var monitorAt monitor.Addresses
	var loginFile, streamName string
	var watch *target // from a passive discovery
	var known *access // from discovery
	read := func(needsTLS bool) (a *access, err error) {
		a = &access{names: map[netip.AddrPort]string{}}
		if a.secure, err = files.Config(needsTLS); err == nil {
			a.login, err = readLogin(loginFile)
		}
		return a, err
	}
	return loadgen.Product{
		Name:       "nats",
		Keyless:    true,
		MixedSizes: true,
		Writes:     "stream " + stream,
		Flags: func(f *flag.FlagSet) {
			f.IntVar(&port, "port", port, "client `port` of every node")
			f.IntVar(&httpPort, "monitor", httpPort, "monitoring `port` of every node")
			f.IntVar(&groups, groupsFlag, 0, "`number` of streams that init-cluster creates (default 1); other commands ask the nodes")
			monitorAt.Register(f)
			f.StringVar(&streamName, "stream", "", "`name` of the stream that diagnose watches on an existing cluster (default the busiest replicated one)")
			files.Register(f)
			f.StringVar(&loginFile, "login", "", "`file` that holds name:password, a token, an NKey seed or user credentials")
		},
		Open: func(ctx context.Context, hosts []string) (loadgen.System, error) {
			if groups < 0 || groups > maxGroups {
				return nil, about.Option("RAFT_GROUPS", loadgen.Usagef("RAFT_GROUPS=%d: expected 1 to %d", groups, maxGroups))
			}
			addrs, err := sock.Resolve(ctx, hosts, port)
			if err != nil {
				return nil, err
			}
			at := monitorAt
			if at.String() == "" && at.Set(strconv.Itoa(httpPort)) != nil {
				return nil, loadgen.Usagef("-monitor %d: expected a port from 1 to 65535", httpPort)
			}
			if watch != nil {
				w := newWatched(known, watch, addrs)
				w.monitorAt(&at, addrs)
				return w.declare(), nil
			}
			if known != nil {
				s := newSystem(known, addrs)
				s.observer.monitorAt(&at, addrs)
				return s.declare(), nil
			}
			a, err := read(false)
			if err != nil {
				return nil, err
			}
			for i, addr := range addrs {
				a.names[addr], _, _ = sock.SplitPort(hosts[i], port)
			}
			s := newSystem(a, addrs)
			s.observer.monitorAt(&at, addrs)
			// Servers with ports of their own were not started by raftrig.
			if slices.ContainsFunc(addrs, func(a netip.AddrPort) bool { return int(a.Port()) != port }) {
				a.existing.Store(true)
				if groups > 1 {
					return nil, errExistingGroups
				}
				return s.declare(), nil
			}
			s.wanted = streams(groups)
			for _, addr := range addrs {
				s.pages = append(s.pages, netip.AddrPortFrom(addr.Addr(), uint16(httpPort)))
			}
			return s.declare(), nil
		},
		Discover: func(ctx context.Context, endpoints []string, note func(string)) (hosts []string, err error) {
			if groups > 1 {
				return nil, errExistingGroups
			}
			if endpoints, err = endpoint.Parse(strings.Join(endpoints, ","), "nats", "tls"); err != nil {
				return nil, about.Option("ENDPOINTS", loadgen.Usagef("ENDPOINTS: %v", err))
			}
			if known, err = read(slices.ContainsFunc(endpoints, func(e string) bool { return strings.HasPrefix(e, "tls://") })); err != nil {
				return nil, err
			}
			known.existing.Store(true)
			if watch, known.passive = nil, signals.IsPassive(ctx); known.passive {
				watch, hosts, err = known.discoverTarget(ctx, endpoints, port, streamName, note)
				return hosts, err
			}
			if streamName != "" {
				note("STREAM applies only to diagnose without FOREIGN: this command uses stream " + stream)
			}
			return known.discover(ctx, endpoints, port, note)
		},
		Cleanup: func(ctx context.Context, s loadgen.System) (string, error) {
			return loadgen.Underlying(s).(*system).cleanup(ctx)
		},
		Purge: func(ctx context.Context, s loadgen.System) error { return loadgen.Underlying(s).(*system).purge(ctx) },
		Form: func(ctx context.Context, s loadgen.System, did func(string)) (string, error) {
			return loadgen.Underlying(s).(*system).form(ctx, did)
		},
		FormExtra: func() time.Duration { return time.Duration(max(0, groups-1)) * formPerStream },
	}
}

// system is a cluster of servers. Node i is at i-1.
type system struct {
	*access
	addrs    []netip.AddrPort
	pages    []netip.AddrPort // the monitoring ports; nil for an existing cluster
	kept     []keptTalk       // for the status of an existing cluster
	hashes   []replicaHash
	catchUps []catchUps
	members  atomic.Pointer[[]int] // nil if all nodes are
	stored   []atomic.Bool         // the node has had the stream on its disk
	wanted   streams               // by -raft-groups; 0 if it was not given
	count    atomic.Int64          // of the streams, as a node last reported it; 0 before
	readings []atomic.Pointer[groupReading]
	relief   relief
	observer *observer
}

func newSystem(a *access, addrs []netip.AddrPort) *system {
	return &system{access: a, addrs: addrs, kept: make([]keptTalk, len(addrs)), hashes: make([]replicaHash, len(addrs)), catchUps: make([]catchUps, len(addrs)),
		stored: make([]atomic.Bool, len(addrs)), readings: make([]atomic.Pointer[groupReading], len(addrs)), observer: newObserver(a, stream, addrs)}
}

// declare returns the system with its capabilities.
func (s *system) declare() loadgen.System {
	return loadgen.Declare(s, loadgen.Capabilities{
		AnyThread: s.secure == nil,
		PreVote:   new(false), // its Raft has none, which exempts it from the liveness check of returning followers
		Safety:    loadgen.Safety{Inspector: s, Hasher: s, WritesOfNodes: s.WritesOfNodes},
		// ObservesStatus keeps Status out of the signals: it counts messages, and Observe Raft entries.
		Observation: loadgen.Observation{Observe: s.Observe, ObservesStatus: true, Survey: s.observer.Survey, Ping: s.observer.Ping},
		Membership:  loadgen.Membership{Reconfigurer: s, MemberSetter: s, MaxVoters: maxReplicas},
		Leadership:  loadgen.Leadership{GroupTransferrer: s, RequestTransfer: s.RequestTransfer},
		Storage:     loadgen.Storage{Reserver: s},
	})
}

// Dial implements loadgen.System.
func (s *system) Dial(w loadgen.Wiring) (loadgen.Client, error) {
	p := newProtocol(w, s.access, &s.relief, len(s.addrs))
	if all := s.findStreams(context.Background()); all.grouped() {
		return dialGroups(p, s.addrs, all)
	}
	return follow.Dial(w, s.addrs, p, follow.Options{Request: maxPublish + w.Size, Forgetful: true})
}

// Close implements loadgen.System.
func (s *system) Close() error {
	err := s.finishRelief()
	s.observer.close()
	for i := range s.kept {
		s.kept[i].close()
	}
	return err
}

// server is what a node's pages say.
type server struct {
	ID       string   `json:"server_id"` // a restart changes it
	Name     string   `json:"server_name"`
	Version  string   `json:"version"`
	Commit   string   `json:"git_commit"`
	Go       string   `json:"go"`
	Procs    int      `json:"gomaxprocs"`
	Tags     []string `json:"tags"`
	leader   string   // of the stream
	first    string   // leader of the servers themselves, who answers for consumers
	peers    []string // Raft IDs of the other servers, as that leader reports them
	stream   replica
	listed   []bool // of several streams, those that it has
	fetching bool   // it has received a snapshot, and is fetching the messages

	JetStream struct{ Config capacity } `json:"jetstream"`
}

// jsz is the page of a server's streams.
type jsz struct {
	Disabled bool `json:"disabled"`
	Meta     struct {
		Leader   string `json:"leader"`
		Replicas []struct{ Peer string }
	} `json:"meta_cluster"`
	Config struct {
		Interval time.Duration `json:"sync_interval"`
		Always   bool          `json:"sync_always"`
		Dir      string        `json:"store_dir"`
	} `json:"config"`
	Accounts []struct {
		ID      string    `json:"id"`
		Streams []replica `json:"stream_detail"`
	} `json:"account_details"`
}

// raftz is the page of a server's Raft groups, by account and name.
type raftz map[string]map[string]raftState

type raftState struct {
	ID     string              `json:"id"`
	Leader string              `json:"leader"`
	Peers  map[string]struct{} `json:"peers"`
	Paused bool                `json:"paused"`
	State  string              `json:"state"`
	Term   uint64              `json:"term"`
	WAL    struct {
		First uint64 `json:"first_seq"`
	} `json:"wal"`
}

func (g raftState) voters(hosts int) []int {
	return nodesOf(append(slices.Collect(maps.Keys(g.Peers)), g.ID), hosts)
}

// catchUps counts how often a node was seen to begin fetching the messages of a snapshot.
// NATS has no such counter, so one that ends between two status queries is missed.
type catchUps struct {
	fetching atomic.Bool
	count    atomic.Uint64
}

func (c *catchUps) observe(fetching bool) uint64 {
	if was := c.fetching.Swap(fetching); fetching && !was {
		c.count.Add(1)
	}
	return c.count.Load()
}

// replica of a stream, as a node has it.
type replica struct {
	account string    // that has it; only /jsz tells
	Name    string    `json:"name"`
	Group   string    `json:"stream_raft_group"`
	Created time.Time `json:"created"`
	Cluster struct {
		Name     string    `json:"name"`
		Group    string    `json:"raft_group"`
		Leader   string    `json:"leader"`
		Since    time.Time `json:"leader_since"`
		Replicas []follower
		Desired  *struct { // during a migration
			Status struct{ Description string }
		}
	} `json:"cluster"`
	Config struct {
		Name        string   `json:"name"`
		Description string   `json:"description"`
		Subjects    []string `json:"subjects"`
		PersistMode string   `json:"persist_mode"`
		MaxMessage  int64    `json:"max_msg_size"`
		Storage     string   `json:"storage"`
		MaxBytes    int64    `json:"max_bytes"`
		MaxMessages int64    `json:"max_msgs"`
		Discard     string   `json:"discard"`
		Sealed      bool     `json:"sealed"`
		Replicas    int      `json:"num_replicas"`
	} `json:"config"`
	State struct {
		Messages uint64    `json:"messages"`
		Bytes    uint64    `json:"bytes"`
		First    uint64    `json:"first_seq"`
		Last     uint64    `json:"last_seq"`
		LastTime time.Time `json:"last_ts"`
	} `json:"state"`
}

// raftzPage lists the Raft groups of the stream's account, which the user's configuration decides.
func (r *replica) raftzPage() string {
	return "/raftz?acc=" + url.QueryEscape(cmp.Or(r.account, globalAccount))
}

// follower is a replica as the stream's leader sees it.
type follower struct {
	Name, Peer       string
	Current, Offline bool
	Active           time.Duration // since it was last heard
	Lag              uint64
}

var errNoStream = errors.New("it has no stream " + stream + " yet: init-cluster creates it, and so does a run with ENDPOINTS")

// errNoJetStream is also what a server reports while it starts, and after its storage has failed.
var errNoJetStream = errors.New("JetStream is not enabled")

// lacksJetStream returns an error if a node's configuration has no JetStream, so that waiting is of
// no use. failure is that of the node's status.
func (s *system) lacksJetStream(ctx context.Context, node int, failure error) error {
	if !errors.Is(failure, errNoJetStream) {
		return nil
	}
	// A server greets clients only once it has started.
	if g, err := s.greet(ctx, s.addrs[node-1]); err != nil || g.JetStream {
		return nil
	}
	return loadgen.Usagef(`JetStream is not enabled on node %d: add "jetstream {}" to SERVER_CONFIG`, node)
}

// These replace errNoStream once a node has stored the stream, so that form does not hide a loss
// by creating it again.
var (
	errRecovering = errors.New("it has not recovered stream " + stream + ", and knows no meta leader")
	errVanished   = fmt.Errorf("stream %s %w", stream, liveness.ErrVanished)
)

// Status implements loadgen.System.
func (s *system) Status(ctx context.Context) []loadgen.NodeStatus {
	nodes, _ := s.look(ctx)
	return nodes
}

// look at all nodes.
func (s *system) look(ctx context.Context) ([]loadgen.NodeStatus, []server) {
	addrs, look := s.pages, s.lookAt
	if s.pages == nil {
		addrs, look = s.addrs, s.lookByAPI
	}
	servers := make([]server, len(addrs))
	nodes := loadgen.AskNodes(addrs, func(addr netip.AddrPort) (loadgen.NodeStatus, error) {
		i := slices.Index(addrs, addr)
		n, err := look(ctx, addr, &servers[i])
		n.Node = i + 1
		return n, err
	})
	for i := range nodes {
		if leader := servers[i].leader; nodes[i].Err == nil && leader != "" {
			nodes[i].Leader = 1 + slices.IndexFunc(servers, func(x server) bool { return x.Name == leader })
		}
	}
	if s.pages != nil {
		inferRoles(nodes, servers)
	}
	return nodes, servers
}

func (s *system) lookAt(ctx context.Context, addr netip.AddrPort, x *server) (n loadgen.NodeStatus, err error) {
	if err := nodehttp.Get(ctx, addr, "/varz", x); err != nil {
		return n, err
	}
	// The user's configuration need not have the tag.
	start, own := started.Find(slices.Index(s.pages, addr)+1, addr.String())
	custom := own && !start.OnlyEnv
	if n.Foreign = !custom && !slices.Contains(x.Tags, tag); n.Foreign {
		s.existing.Store(true)
	}
	node, began := slices.Index(s.pages, addr)+1, time.Now()
	last := s.readings[node-1].Load().of(x.ID)
	if last.isFresh(began) && loadgen.IsPolling(ctx) {
		return last.repeat(x), nil
	}
	var js jsz
	page := "/jsz?streams=1&config=1&raft=1"
	if last != nil { // the configurations are half of the page
		page = "/jsz?streams=1&raft=1"
	}
	if err := nodehttp.GetUpTo(ctx, addr, page, maxListing, &js); err != nil {
		return n, err
	}
	if js.Disabled {
		return n, errNoJetStream
	}
	x.first = js.Meta.Leader
	for _, r := range js.Meta.Replicas {
		x.peers = append(x.peers, r.Peer)
	}
	if all := js.groupStreams(); all != nil && !n.Foreign {
		now := &groupReading{at: began, replicas: all}
		if err := s.readGroups(ctx, node, x, now, last); err != nil {
			return n, err
		}
		describe(&now.status, x, &js, custom)
		now.status.Settings[groupsFlag], now.server = strconv.Itoa(len(all)), *x
		s.readings[node-1].Store(now)
		return now.repeat(x), nil
	}
	s.readings[node-1].Store(nil)
	var r *replica
	for _, a := range js.Accounts {
		if i := slices.IndexFunc(a.Streams, func(r replica) bool { return r.Name == stream }); i >= 0 {
			r = &a.Streams[i]
			r.account = a.ID
		}
	}
	if r == nil {
		return n, s.whyAbsent(node, x)
	}
	s.count.Store(1)
	s.stored[node-1].Store(!n.Foreign && r.Config.Storage != "memory")
	var groups raftz
	if err := nodehttp.Get(ctx, addr, r.raftzPage()+"&group="+r.Group, &groups); err != nil && !x.lacksRaftz() {
		return n, err
	}
	for _, account := range groups {
		group := account[r.Group]
		n.Term, n.Leads, n.First = group.Term, group.State == "LEADER", group.WAL.First
		n.Snapshot = max(1, n.First) - 1 // what a snapshot has is cut off at once
		n.Voters = group.voters(len(s.addrs))
		x.fetching = group.Paused
	}
	x.leader, x.stream = r.Cluster.Leader, *r
	n.SnapshotsInstalled = s.catchUps[node-1].observe(x.fetching)
	// The place of the last message counts also those that the stream has let go.
	n.Applied, n.Count = r.State.Last, r.State.Last
	n.Digest = digest(r)
	describe(&n, x, &js, custom)
	return n, nil
}

// whyAbsent returns the error of a node that lacks a stream.
func (s *system) whyAbsent(node int, x *server) error {
	switch {
	case !s.stored[node-1].Load():
		return errNoStream
	case x.first == "" && len(s.addrs) > 1:
		return errRecovering
	}
	return errVanished
}

// describe adds the version, durability and settings of a server and of x.stream.
func describe(n *loadgen.NodeStatus, x *server, js *jsz, custom bool) {
	r := &x.stream
	n.Version = version(x.Version)
	sync := js.Config.Interval.String()
	if js.Config.Always {
		sync = "always"
	}
	switch {
	case r.Config.Storage == "memory":
		n.Durable, n.Log = record.Memory, "in memory"
	case strings.HasPrefix(js.Config.Dir, "/dev/shm/raftrig-"): // fleet's {memory}, with the user's configuration
		n.Durable, n.Log = record.Memory, "in memory (tmpfs)"
	case js.Config.Always:
		n.Durable, n.Log = record.Synced, "on disk, synced"
	default:
		n.Durable, n.Log = record.Written, "on disk, synced every "+sync
	}
	n.Settings = map[string]string{
		"GOMAXPROCS": strconv.Itoa(x.Procs), "storage": r.Config.Storage, "sync_interval": sync,
		"num_replicas": strconv.Itoa(r.Config.Replicas), record.ElectionTimeout: electionTimeout, record.Profile: record.Tuned,
	}
	if n.Foreign || slices.Contains(x.Tags, tagStock) { // otherwise it follows the free space, which must not split a series of runs
		n.Settings["max_bytes"] = strconv.FormatInt(r.Config.MaxBytes, 10)
	}
	if n.Foreign {
		n.ClusterID = greeting{ID: x.ID, Name: x.Name, Cluster: r.Cluster.Name}.clusterID()
		maps.Copy(n.Settings, r.settings())
		delete(n.Settings, record.Profile)
	} else if custom {
		n.Settings[record.Profile] = record.Custom
	} else if slices.Contains(x.Tags, tagStock) {
		n.Settings[record.Profile] = record.Stock
	}
	n.Build = map[string]string{"nats-server": "v" + x.Version, "go": x.Go, "program": program(x)}
}

func version(number string) string {
	if number == "" {
		return ""
	}
	return fmt.Sprintf("nats-server v%.40s", number)
}

// electionTimeout is a constant of the servers.
const electionTimeout = "4s to 9s"

// program tells code from other code: a release is built from one commit.
func program(x *server) string {
	sum := sha256.Sum256([]byte(x.Version + " " + x.Commit + " " + x.Go))
	return hex.EncodeToString(sum[:8])
}

// digest of a replica. The servers have none of the content, but all replicas have the
// sizes, and the leader's time of the last message.
func digest(r *replica) string {
	h := fnv.New64a()
	fmt.Fprint(h, r.State.Messages, r.State.Bytes, r.State.First, r.State.LastTime.UnixNano())
	return fmt.Sprintf("%016x", h.Sum64())
}

// TransferLeader implements loadgen.System.
func (s *system) TransferLeader(ctx context.Context, node int) error {
	nodes, servers := s.look(ctx)
	if s.streams().grouped() {
		return fmt.Errorf("several streams have no single leader (%w)", errors.ErrUnsupported)
	}
	leader, err := loadgen.HandsOver(nodes, node)
	if leader == 0 {
		return err
	}
	if nodes[node-1].Err != nil {
		return nodes[node-1].Err
	}
	if strings.HasPrefix(servers[leader-1].Version, "2.10.") && !s.existing.Load() {
		return s.stepDownUntil(ctx, node)
	}
	return s.stepDownFor(ctx, leader, node, servers[node-1].Name)
}

// RequestTransfer implements loadgen.Leadership.RequestTransfer. A leader picks another successor if the
// preferred one is not current.
func (s *system) RequestTransfer(ctx context.Context, leader, node int) error {
	if s.pages == nil || s.existing.Load() {
		if err := s.TransferLeader(ctx, node); err != nil { // a leader that is asked answers at once
			return fmt.Errorf("%w: %w", loadgen.ErrNotSent, err)
		}
		return nil
	}
	var from, to server
	if err := nodehttp.Get(ctx, s.pages[leader-1], "/varz", &from); err != nil {
		return fmt.Errorf("transfer from node %d: %w: %w", leader, loadgen.ErrNotSent, err)
	}
	brief, cancel := context.WithTimeout(ctx, requestTimeout/4)
	defer cancel()
	switch responds := nodehttp.Get(brief, s.pages[node-1], "/varz", &to) == nil; {
	case !strings.HasPrefix(from.Version, "2.10."):
		return s.stepDownFor(ctx, leader, node, cmp.Or(to.Name, serverName(node)))
	case responds:
		return s.stepDownUntil(ctx, node)
	}
	return s.ask(ctx, s.addrs[leader-1], "$JS.API.STREAM.LEADER.STEPDOWN."+stream, nil, new(struct{}))
}

// stepDownFor asks the leader to prefer the node with that name as its successor.
func (s *system) stepDownFor(ctx context.Context, leader, node int, name string) error {
	if err := s.ask(ctx, s.addrs[leader-1], "$JS.API.STREAM.LEADER.STEPDOWN."+stream, preferring(name), new(struct{})); err != nil {
		return fmt.Errorf("transfer from node %d to node %d: %w", leader, node, err)
	}
	return nil
}

// preferring is the body of a step-down that names the successor.
func preferring(server string) any {
	return map[string]map[string]string{"placement": {"preferred": server}}
}

// purge deletes the messages of earlier runs.
func (s *system) purge(ctx context.Context) error {
	if all := s.findStreams(ctx); all.grouped() {
		return s.askEach(ctx, all, "PURGE")
	}
	leader := loadgen.Leading(s.Status(ctx))
	if leader == nil {
		return errors.New("no node leads")
	}
	return s.ask(ctx, s.addrs[leader.Node-1], "$JS.API.STREAM.PURGE."+stream, map[string]string{"filter": subject}, new(struct{}))
}

// form makes the stream, with a replica on each node, and waits until all have it.
func (s *system) form(ctx context.Context, did func(string)) (string, error) {
	if s.pages == nil {
		return s.adopt(ctx, did)
	}
	// A fault run has seen the streams before, and creates as many again.
	made, want := false, cmp.Or(s.wanted, s.streams())
	for {
		nodes, servers := s.look(ctx)
		if nodes = s.current(nodes); len(nodes) > maxReplicas {
			return "", loadgen.Usagef("a stream has at most %d replicas, and there are %d nodes: use CLUSTER=%d", maxReplicas, len(nodes), maxReplicas)
		}
		if have := streams(s.count.Load()); have != 0 && have != want {
			return "", otherCount(have, want)
		}
		if want.grouped() {
			return s.formGroups(ctx, want, did)
		}
		bad := slices.IndexFunc(nodes, func(n loadgen.NodeStatus) bool { return n.Err != nil })
		leader := loadgen.Leading(nodes)
		if bad < 0 && leader != nil {
			return fmt.Sprintf("stream %s: %s, %d replicas; node %d leads", stream, leader.Log, len(nodes), leader.Node), nil
		}
		err := errors.New("no node leads")
		if bad >= 0 {
			err = nodes[bad].Err
			if lack := s.lacksJetStream(ctx, nodes[bad].Node, err); lack != nil {
				return "", lack
			}
		}
		switch {
		case made || !errors.Is(err, errNoStream):
		case s.existing.Load() && len(nodes) > 1 && servers[nodes[bad].Node-1].first == "":
			err = errNobody
		case s.existing.Load() && s.ignoresRequests(ctx):
			err = errNobody
		case s.existing.Load():
			e := s.create(ctx, len(nodes), len(nodes), did)
			if made, err = e == nil, cmp.Or(e, err); noRoom(e) {
				return "", e
			}
		default: // without an answer the servers have no leader among themselves yet
			attempt, cancel := context.WithTimeout(ctx, time.Second)
			at := nodes[bad].Node - 1
			limit, e := s.limitOfEach(attempt, want, at, servers, nodes)
			if e == nil {
				e = s.ask(attempt, s.addrs[at], "$JS.API.STREAM.CREATE."+stream, withLimit(config(servers[at].Tags, len(nodes)), limit), new(struct{}))
			}
			cancel()
			if refusedWith(e, overlapping) {
				return "", otherCount(0, want)
			} else if refused := (*apiError)(nil); errors.As(e, &refused) && refused.Code < 500 && refused.ErrCode != nameInUse {
				err = fmt.Errorf("stream %s: %w", stream, refused)
				if refused.final() {
					return "", err
				}
			}
			if made = e == nil; made {
				did("made stream " + stream)
			}
		}
		if !wait.Sleep(ctx, 50*time.Millisecond) {
			return "", err
		}
	}
}

// ignoresRequests detects a meta leader that is elected but does not serve yet. It drops
// requests, for which create would wait until ctx ends.
func (s *system) ignoresRequests(ctx context.Context) bool {
	t, err := s.dial(ctx, s.addrs[0])
	if err != nil {
		return false // create reports it
	}
	defer t.close()
	_ = t.conn.SetReadDeadline(time.Now().Add(time.Second))
	return errors.Is(t.ask("$JS.API.INFO", nil, new(struct{})), os.ErrDeadlineExceeded)
}

// config of a stream on servers with such tags.
func config(tags []string, replicas int) map[string]any {
	return map[string]any{"name": stream, "subjects": []string{subject}, "num_replicas": replicas, "storage": storageOf(tags)}
}

func storageOf(tags []string) string {
	if slices.Contains(tags, "memory") {
		return "memory"
	}
	return "file"
}
