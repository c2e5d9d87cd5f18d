package etcd

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/connectivity"
	"google.golang.org/grpc/status"

	"raftrig/internal/cluster"
	"raftrig/internal/cluster/monitor"
	"raftrig/internal/cluster/tlsfiles"
	"raftrig/internal/host/started"
	"raftrig/internal/results/past"
	"raftrig/internal/run/prometheus"
	"raftrig/internal/text/about"
	"raftrig/internal/text/endpoint"
	"raftrig/internal/text/secret"
	"raftrig/internal/workload"
	"raftrig/loadgen"
	"raftrig/loadgen/follow"
	"raftrig/loadgen/nodehttp"
	"raftrig/record"
)

// Product is etcd. It registers -port and the flags for TLS, a login and the metrics.
func Product() loadgen.Product {
	port, https, discovered := 2379, false, false
	var files tlsfiles.Files
	var login string
	var metrics monitor.Addresses
	var known *token // from discovery
	var ids []uint64 // likewise
	open := func(ctx context.Context, hosts []string) (s *system, err error) {
		s = &system{snapshots: make([]snapshots, len(hosts)), observed: make([]observation, len(hosts)), discovered: discovered}
		if err := s.resolve(ctx, hosts, port, discovered); err != nil {
			return nil, err
		}
		if s.secure, err = files.Config(https); err == nil && login != "" {
			err = s.login.read(login)
			s.token.Store(known)
		}
		return s, err
	}
	return loadgen.Product{
		Name:       "etcd",
		MixedSizes: true,
		Workloads:  []string{workload.Kubernetes},
		Reads:      []loadgen.Consistency{loadgen.Linearizable, loadgen.Local},
		Flags: func(f *flag.FlagSet) {
			f.IntVar(&port, "port", port, "client `port` of every node")
			files.Register(f)
			metrics.Register(f)
			f.StringVar(&login, "login", "", "`file` that holds name:password")
		},
		Open: func(ctx context.Context, hosts []string) (loadgen.System, error) {
			s, err := open(ctx, hosts)
			if err != nil {
				return nil, err
			}
			s.scrapeAt(metrics.URLs(s.hosts))
			for i, id := range ids[:min(len(ids), len(hosts))] { // by which the page of a silent member is found
				s.observed[i].member.member = id
			}
			return s.declare(), nil
		},
		Discover: func(ctx context.Context, endpoints []string, note func(string)) ([]string, error) {
			hosts, err := endpoint.Parse(strings.Join(endpoints, ","), "http", "https")
			if err != nil {
				return nil, about.Option("ENDPOINTS", loadgen.Usagef("ENDPOINTS: %v", err))
			}
			discovered = true
			for i, url := range hosts {
				https = https || strings.HasPrefix(url, "https://")
				hosts[i] = withoutScheme(url)
			}
			s, err := open(ctx, hosts)
			if err != nil {
				return nil, err
			}
			hosts, ids, err = s.discover(ctx, hosts, note)
			known = s.token.Load()
			return hosts, err
		},
		Recall: func(ctx context.Context, q past.Query) (*record.Run, *past.Search, error) {
			return prometheus.Diagnose(ctx, inPrometheus(), prometheus.Access{TLS: files, Login: login}, q)
		},
		Cleanup: func(ctx context.Context, s loadgen.System) (string, error) {
			return loadgen.Underlying(s).(*system).cleanup(ctx)
		},
	}
}

// system is a cluster of etcd's own servers.
type system struct {
	access
	audit         *audit // nil unless the run has watches to check
	inspectedPods uint64 // how many of the checked run's keys are pods
	archive       archive
	contents      map[int]*content // by node, as Writes has read them
	snapshots     []snapshots      // by node
	budget        *budget          // nil before Reserve
	discovered    bool             // from ENDPOINTS
	numbers       numbering        // of an existing cluster's members
	described     sync.Map         // a description by member ID
	scrapers      []*scraper       // those of MONITOR_AT, and then each node's client port
	named         int              // how many are of MONITOR_AT
	observed      []observation    // by node
	pings         pings
	kube          kubernetes
	// tap, if set before Dial, returns the observer of a lane of the Kubernetes workload.
	tap func(lane int) laneTap
}

// declare returns the system with its capabilities.
func (s *system) declare() loadgen.System {
	return loadgen.Declare(s, loadgen.Capabilities{
		AnyThread:   s.secure == nil,
		Safety:      loadgen.Safety{Inspector: s, Hasher: s, ArchiveWrites: s.ArchiveWrites, InspectWorkload: s.InspectWorkload, Audit: s.Audit},
		Observation: loadgen.Observation{Poller: s, Observe: s.Observe, ObservesStatus: true, Ping: s.Ping},
		Membership:  loadgen.Membership{Reconfigurer: s},
		Leadership:  loadgen.Leadership{RequestTransfer: s.RequestTransfer},
		Storage:     loadgen.Storage{Reserver: s, LogGrower: s, Compact: s.Compact, Defragment: s.Defragment},
	})
}

// Dial implements loadgen.System.
func (s *system) Dial(w loadgen.Wiring) (loadgen.Client, error) {
	for i := range s.addrs {
		if err := s.unresolved[i+1]; err != nil {
			return nil, fmt.Errorf("node %d: %w: a load requires its address: add it to ENDPOINTS", i+1, err)
		}
	}
	p := newProtocol(w, &s.access, s.budget)
	if w.Observer != nil {
		return s.dialKubernetes(p)
	}
	c, err := s.follow(p)
	if err != nil {
		return nil, err
	}
	return follow.Declare(c), nil
}

func (s *system) follow(p *protocol) (*follow.Client, error) {
	return follow.New(p.w, s.addrs, p, follow.Options{Request: requestMax + p.w.Size, FollowerReads: true})
}

// Close implements loadgen.System.
func (s *system) Close() error {
	s.pings.close()
	for _, x := range s.scrapers {
		x.close()
	}
	return s.revokeLeases()
}

// codec hands messages on as they are.
type codec struct{}

func (codec) Marshal(v any) ([]byte, error) { return v.([]byte), nil }

func (codec) Unmarshal(b []byte, v any) error {
	*v.(*[]byte) = bytes.Clone(b)
	return nil
}

func (codec) Name() string { return "proto" }

// ask a node one question.
func (s *system) ask(ctx context.Context, node int, method string, request []byte) (answer []byte, err error) {
	err = s.call(ctx, node, func(ctx context.Context, conn *grpc.ClientConn) error {
		return conn.Invoke(ctx, method, request, &answer, grpc.ForceCodec(codec{}))
	})
	return answer, err
}

const (
	// ownToken begins the token of clusters that raftrig's Makefile starts. Behind it
	// stand the version of Go and a hash of the program, which only its host knows,
	// and then stockToken with the stock profile. Last comes ~NAME for each ETCD_NAME in the
	// environment that would make the recorded settings wrong.
	ownToken   = "raftrig-"
	stockToken = "-" + record.Stock
	// stillFor is how long nothing must be written before a node is asked for its hash,
	// which takes it 1 to 2 us for each revision.
	stillFor = 20 * time.Millisecond
	hashMax  = 500_000 // revisions
)

// Status implements loadgen.System.
func (s *system) Status(ctx context.Context) []loadgen.NodeStatus {
	members, nodes := s.members(ctx)
	for i := range nodes {
		leads := func(m member) bool { return m.member != 0 && m.member == members[i].leader }
		nodes[i].Leader = slices.IndexFunc(members, leads) + 1
	}
	rejectStrangers(members, nodes)
	if cluster.WantsDigests(ctx) { // a hash costs the nodes more with every revision
		s.digests(ctx, members, nodes)
	}
	return nodes
}

// rejectStrangers fails the nodes of another cluster, to which an advertised address such as
// localhost may lead from here.
func rejectStrangers(members []member, nodes []loadgen.NodeStatus) {
	for i := range nodes {
		if first := slices.IndexFunc(members, func(m member) bool { return m.member != 0 }); nodes[i].Err == nil && members[i].cluster != members[first].cluster {
			nodes[i] = loadgen.NodeStatus{Node: i + 1, Addr: nodes[i].Addr,
				Err: fmt.Errorf("node %d at %s: it belongs to another cluster than node %d", i+1, nodes[i].Addr, first+1)}
		}
	}
}

// Poll implements loadgen.Poller. It skips the hash and the metrics page.
func (s *system) Poll(ctx context.Context) []loadgen.NodeStatus {
	return s.askNodes(func(node int) (loadgen.NodeStatus, error) {
		m, err := s.member(ctx, node)
		return loadgen.NodeStatus{Node: node, Leads: m.leader == m.member, Term: m.term, Applied: m.applied}, err
	})
}

// member asks a node for its status.
func (s *system) member(ctx context.Context, node int) (m member, err error) {
	m, _, err = s.timedMember(ctx, node)
	return m, err
}

// timedMember also returns how long the node took, without a login. It is 0 if a handshake was part of it.
func (s *system) timedMember(ctx context.Context, node int) (m member, took time.Duration, err error) {
	var answer []byte
	err = s.call(ctx, node, func(ctx context.Context, conn *grpc.ClientConn) error {
		began, connected := time.Now(), conn.GetState() == connectivity.Ready
		err := conn.Invoke(ctx, statusMethod, []byte(nil), &answer, grpc.ForceCodec(codec{}))
		if connected || status.Code(err) == codes.DeadlineExceeded {
			took = time.Since(began)
		}
		return err
	})
	if err == nil {
		err = m.decode(answer)
	}
	if err == nil {
		s.budget.observe(m)
	}
	return m, took, needsRoot(err, "etcd 3.4.42 to 3.4.45, 3.5.28 to 3.5.31 and 3.6.0 to 3.6.11 report their status only to root")
}

// versionRE is as much of a server's version as goes into records and tables.
var versionRE = regexp.MustCompile(`^[\w.+-]{0,40}`)

func (s *system) members(ctx context.Context) ([]member, []loadgen.NodeStatus) {
	members := make([]member, len(s.addrs))
	lists := make([][]listed, len(s.addrs)) // as an existing cluster's leader has them
	nodes := s.askNodes(func(node int) (n loadgen.NodeStatus, err error) {
		m := &members[node-1]
		if *m, err = s.member(ctx, node); err != nil {
			return n, err
		}
		d, err := s.description(ctx, node, m)
		if err != nil {
			return n, err
		}
		n = d.status
		n.Version = "etcd v" + versionRE.FindString(m.version)
		n.Leads, n.Term, n.Applied, n.Learner = m.leader == m.member, m.term, m.applied, m.learner
		n.ClusterID = strconv.FormatUint(m.cluster, 16)
		n.Count = max(m.revision, 1) - 1 // an empty store has revision 1
		if n.Foreign && n.Leads {
			if list, err := s.list(ctx, node); err == nil { // it may be refused
				lists[node-1] = list
			}
		}
		if !n.Foreign && !n.Learner { // a learner does not list the members
			list, err := s.list(ctx, node)
			if err != nil {
				return n, err
			}
			s.roles(&n, list)
		}
		if d.servesPages { // last, because the status must not fail for the time that this takes
			n.Snapshot, n.SnapshotsInstalled = s.readSnapshots(ctx, node, m)
		}
		return n, nil
	})
	for i, list := range lists {
		s.numbers.roles(&nodes[i], list, members, s.nodeOf)
	}
	return members, nodes
}

// description is the part of a member's status that does not change during a run.
type description struct {
	status      loadgen.NodeStatus
	servesPages bool // its debug and metrics pages
	// electionTimeout is 0 unless the command line sets it: a file or the environment may do so too.
	electionTimeout time.Duration
}

// knownAs returns a member's last description, if there is one.
func (s *system) knownAs(member uint64) description {
	stored, _ := s.described.Load(member)
	d, _ := stored.(description)
	return d
}

// description reads a member's command line. A poll reuses the last one that was read.
func (s *system) description(ctx context.Context, node int, m *member) (description, error) {
	if d, ok := s.described.Load(m.member); ok && loadgen.IsPolling(ctx) {
		return d.(description), nil
	}
	d := description{status: loadgen.NodeStatus{Node: node, Foreign: true}}
	// An existing cluster need not serve HTTP on its client port.
	optional := s.discovered || s.secure != nil
	if optional {
		var cancel context.CancelFunc
		ctx, cancel = halfOf(ctx)
		defer cancel()
	}
	var vars struct{ Cmdline []string }
	site := s.clientSite(node)
	site.transport.DisableKeepAlives = true
	switch err := site.get(ctx, "/debug/vars", func(r io.Reader) error { return json.NewDecoder(r).Decode(&vars) }); {
	case err == nil:
		flags := parseFlags(secret.Filter{}.Args(vars.Cmdline))
		if d.servesPages = true; !ignoresFlags(flags) {
			d.electionTimeout = milliseconds(flags[record.ElectionTimeout])
		}
		if s.secure == nil {
			describe(&d.status, m, flags)
		}
		if start, own := started.Find(node, s.addrs[node-1].String()); own && start.Settings[started.ConfigHash] != "" {
			d.status.Foreign = false
			describeConfig(&d.status, m.version, start.Config)
			d.electionTimeout, _ = time.ParseDuration(d.status.Settings[record.ElectionTimeout])
		}
		s.described.Store(m.member, d)
	case optional || errors.As(err, new(*nodehttp.StatusError)):
		last, _ := s.described.LoadOrStore(m.member, d)
		d = last.(description)
	default:
		return d, err
	}
	return d, nil
}

// defaults of the settings that raftrig's Makefile changes, in etcd 3.6 and 3.7.
var defaults = map[string]string{
	"heartbeat-interval": "100", record.ElectionTimeout: "1000", "snapshot-count": "10000", "quota-backend-bytes": "0",
	"unsafe-no-fsync": "false", "log-level": "info",
}

// parseFlags returns the flags of a command line by name.
func parseFlags(cmdline []string) map[string]string {
	flags := map[string]string{}
	for i := 1; i < len(cmdline); i++ {
		name, value, has := strings.Cut(strings.TrimLeft(cmdline[i], "-"), "=")
		if !has {
			if value = "true"; i+1 < len(cmdline) && !strings.HasPrefix(cmdline[i+1], "-") {
				i++
				value = cmdline[i]
			}
		}
		flags[name] = value
	}
	return flags
}

// fromEnvironment names the flags that the token marks as set by environment variables, each
// with =value if that is known.
func fromEnvironment(flags map[string]string) []string {
	return strings.Split(strings.ToLower(strings.ReplaceAll(flags["initial-cluster-token"], "_", "-")), "~")[1:]
}

// ignoresFlags reports whether etcd has a configuration file, which replaces all of its flags.
func ignoresFlags(flags map[string]string) bool {
	return flags["config-file"] != "" || slices.Contains(fromEnvironment(flags), "config-file")
}

// describe a node that raftrig's Makefile has started, by the flags that it was given.
func describe(n *loadgen.NodeStatus, m *member, given map[string]string) {
	flags := maps.Clone(defaults)
	if strings.HasPrefix(m.version, "3.4.") || strings.HasPrefix(m.version, "3.5.") {
		flags["snapshot-count"] = "100000"
	}
	if strings.HasPrefix(m.version, "3.4.") {
		flags["pre-vote"] = "false"
	}
	maps.Copy(flags, given)
	token, own := strings.CutPrefix(flags["initial-cluster-token"], ownToken)
	if !own {
		return
	}
	n.Foreign = false
	n.Node, _ = strconv.Atoi(strings.TrimPrefix(flags["name"], "n"))
	flags[record.Profile] = record.Tuned
	token, _, _ = strings.Cut(token, "~")
	token, stock := strings.CutSuffix(token, stockToken)
	if stock {
		flags[record.Profile] = record.Stock
	}
	compiler, hash, _ := strings.Cut(token, "-")
	n.Build = map[string]string{"etcd": m.version, "go": compiler, "program": hash}
	if ignoresFlags(flags) {
		n.Settings = map[string]string{record.Profile: record.Custom, "config-file": cmp.Or(flags["config-file"], "$ETCD_CONFIG_FILE")}
		return
	}
	marked := fromEnvironment(flags)
	for _, entry := range marked {
		if name, value, known := strings.Cut(entry, "="); known {
			flags[name] = value
		} else {
			delete(flags, name)
		}
		flags[record.Profile] = record.Custom
	}
	if on, err := strconv.ParseBool(flags["pre-vote"]); err == nil {
		flags["pre-vote"] = strconv.FormatBool(on)
	}
	if unsynced, err := strconv.ParseBool(flags["unsafe-no-fsync"]); err == nil && !slices.Contains(marked, "wal-dir") {
		describeLog(n, strings.HasPrefix(cmp.Or(flags["wal-dir"], flags["data-dir"]), "/dev/shm/raftrig-"), unsynced) // where fleet's {memory} is
	}
	flags[record.ElectionTimeout] = milliseconds(flags[record.ElectionTimeout]).String()
	n.Settings = flags
	for name := range flags {
		if name == "name" || name == "data-dir" || name == "wal-dir" || strings.Contains(name, "-urls") || strings.HasPrefix(name, "initial-") {
			delete(flags, name)
		}
	}
}

// TransferLeader implements loadgen.System: it asks the leader, which answers when the
// other leads. It does nothing when node leads already.
func (s *system) TransferLeader(ctx context.Context, node int) error {
	members, nodes := s.members(ctx)
	leader, err := loadgen.HandsOver(nodes, node)
	if leader == 0 {
		return err
	}
	if err := nodes[node-1].Err; err != nil {
		return fmt.Errorf("transfer to %w", err)
	}
	return s.moveLeader(ctx, leader, node, members[node-1].member)
}

// RequestTransfer implements loadgen.Leadership.RequestTransfer.
func (s *system) RequestTransfer(ctx context.Context, leader, node int) error {
	if !s.discovered { // otherwise a peer address need not identify its node
		list, _ := s.list(ctx, leader) // after an error, the node itself is asked for its ID
		if i := slices.IndexFunc(list, func(m listed) bool { return s.nodeOf(m) == node }); i >= 0 {
			return s.moveLeader(ctx, leader, node, list[i].id)
		}
	}
	m, err := s.member(ctx, node)
	if err != nil {
		return fmt.Errorf("transfer to node %d: %w: %w", node, loadgen.ErrNotSent, err)
	}
	return s.moveLeader(ctx, leader, node, m.member)
}

func (s *system) moveLeader(ctx context.Context, leader, node int, id uint64) error {
	if _, err := s.ask(ctx, leader, moveMethod, memberID(id)); err != nil {
		return fmt.Errorf("transfer from node %d to node %d: %w", leader, node, needsRoot(err, "only root may move the leader"))
	}
	return nil
}
