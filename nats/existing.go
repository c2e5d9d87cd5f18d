package nats

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"raftrig/internal/cluster"
	"raftrig/internal/system/parallel"
	"raftrig/internal/system/wait"
	"raftrig/internal/text/about"
	"raftrig/loadgen"
	"raftrig/loadgen/sock"
	"raftrig/record"
)

// An existing cluster needs only its client ports: its monitoring port may
// be closed, so the status comes from the JetStream API.

// endpointTimeout bounds the wait for one server.
const endpointTimeout = 5 * time.Second

func (a *access) greet(ctx context.Context, addr netip.AddrPort) (greeting, error) {
	ctx, cancel := context.WithTimeout(ctx, endpointTimeout)
	defer cancel()
	silent := make(chan bool, 1)
	go func() { silent <- wait.Sleep(ctx, greetingWait) && staysSilent(ctx, addr) }()
	t, err := a.dial(ctx, addr)
	switch full := (fullError{}); {
	case errors.As(err, &full):
		return full.greeting, err
	case err != nil && ctx.Err() != nil && <-silent:
		return greeting{}, cluster.ErrSilent
	case err != nil:
		return greeting{}, err
	}
	t.close()
	return t.greeting, nil
}

// greeted is the result of greeting one host.
type greeted struct {
	greeting
	addr netip.AddrPort
	name string // that its certificate must have
	err  error
}

// greetAll greets the hosts at once, so that a server which hangs delays no other. via is the
// name of the endpoint that has advertised them, if one has.
func (a *access) greetAll(ctx context.Context, hosts []string, port int, via string) []greeted {
	all := make([]greeted, len(hosts))
	for i, host := range hosts {
		g := &all[i]
		g.name, _, _ = sock.SplitPort(host, port)
		// Servers advertise IP addresses, which certificates rarely hold. NATS's own
		// clients verify the name of the endpoint instead.
		if via != "" && net.ParseIP(g.name) != nil && net.ParseIP(via) == nil {
			g.name = via
		}
		addrs, err := sock.Resolve(ctx, hosts[i:i+1], port)
		if g.err = err; err == nil {
			g.addr, a.names[addrs[0]] = addrs[0], cmp.Or(a.names[addrs[0]], g.name)
		}
	}
	return parallel.Map(all, func(g greeted) greeted {
		if g.err == nil {
			g.greeting, g.err = a.greet(ctx, g.addr)
		}
		return g
	})
}

// discover returns the address of each JetStream server, by name, or once the stream exists,
// of each that has a replica. An endpoint takes precedence over the addresses that its
// server advertises.
func (a *access) discover(ctx context.Context, endpoints []string, port int, note func(string)) ([]string, error) {
	byName, firstAddr, err := a.servers(ctx, endpoints, port, nil, func(err error) { note(fmt.Sprintf("%v: it is left out", err)) })
	if err != nil {
		return nil, err
	}
	without := ""
	if others := a.withoutReplica(ctx, firstAddr, slices.Sorted(maps.Keys(byName))); len(others) > 0 {
		maps.DeleteFunc(byName, func(name, _ string) bool { return slices.Contains(others, name) })
		without = fmt.Sprintf("; %.40q hold no replica of stream %s and are left out", others, stream)
	}
	var hosts, names []string
	for i, name := range slices.Sorted(maps.Keys(byName)) {
		hosts, names = append(hosts, byName[name]), append(names, fmt.Sprintf("%d %.40q", i+1, name))
	}
	note("servers: " + strings.Join(names, ", ") + without)
	return hosts, nil
}

// servers returns the host of each JetStream server that answers, and the first endpoint that does.
// The servers without JetStream go to others, unless that is nil.
func (a *access) servers(ctx context.Context, endpoints []string, port int, others map[string]string, failed func(error)) (byName map[string]string, firstAddr netip.AddrPort, _ error) {
	queue := withoutSchemes(endpoints)
	firstName := "" // of the endpoint that advertised the others
	byName = map[string]string{}
	var first *greeting
	var failures []error
	var answers []greeted
	for i := 0; i < len(queue); i++ {
		if i == len(answers) {
			answers = append(answers, a.greetAll(ctx, queue[i:], port, firstName)...)
		}
		g, err := answers[i].greeting, answers[i].err
		if err == nil && first != nil && g.Cluster != first.Cluster {
			return nil, firstAddr, about.Option("ENDPOINTS", loadgen.Usagef("ENDPOINTS: %s belongs to another cluster than the endpoints before it", queue[i]))
		}
		if err != nil {
			failures = append(failures, fmt.Errorf("endpoint %s: %w", queue[i], err))
			if a.passive && g.JetStream && byName[g.Name] == "" { // it is full, which a watch reports
				byName[g.Name] = queue[i]
				queue = append(queue, slices.DeleteFunc(g.URLs, func(url string) bool { return slices.Contains(queue, url) })...)
			}
			continue
		}
		if first == nil {
			first, firstName, firstAddr = &g, answers[i].name, answers[i].addr
			queue = append(queue, slices.DeleteFunc(g.URLs, func(url string) bool { return slices.Contains(queue, url) })...)
		}
		if g.JetStream && byName[g.Name] == "" {
			byName[g.Name] = queue[i]
		} else if !g.JetStream && others != nil {
			others[g.Name] = queue[i]
		}
	}
	if first == nil {
		return nil, firstAddr, cluster.Decisive(failures)
	}
	if len(byName)+len(others) == 0 {
		return nil, firstAddr, errors.New("no server of this cluster has JetStream enabled")
	}
	for _, err := range failures {
		failed(err)
	}
	return byName, firstAddr, nil
}

func withoutSchemes(endpoints []string) (hosts []string) {
	for _, endpoint := range endpoints {
		hosts = append(hosts, strings.TrimSuffix(strings.TrimPrefix(strings.TrimPrefix(endpoint, "nats://"), "tls://"), "/"))
	}
	return hosts
}

// withoutReplica returns the servers that are no peers of the stream. It returns none if
// the peers are unknown, or if no server would be left to take a cleanup.
func (a *access) withoutReplica(ctx context.Context, addr netip.AddrPort, servers []string) []string {
	ctx, cancel := context.WithTimeout(ctx, endpointTimeout)
	defer cancel()
	var r replica
	if a.ask(ctx, addr, "$JS.API.STREAM.INFO."+stream, nil, &r) != nil {
		return nil
	}
	peers := r.peers()
	others := slices.DeleteFunc(slices.Clone(servers), func(name string) bool { return slices.Contains(peers, name) })
	if len(peers) < r.Config.Replicas || len(others) == len(servers) {
		return nil
	}
	return others
}

// peers returns the names of the servers with a replica, as far as they are known.
func (r *replica) peers() (names []string) {
	if r.Cluster.Leader != "" {
		names = append(names, r.Cluster.Leader)
	}
	for _, peer := range r.Cluster.Replicas {
		if !slices.Contains(names, peer.Name) {
			names = append(names, peer.Name)
		}
	}
	return names
}

// settings returns those of an existing cluster's stream that decide a run's figures.
func (r *replica) settings() map[string]string {
	return map[string]string{
		record.Replicas: strconv.Itoa(r.Config.Replicas), record.Storage: r.Config.Storage,
		record.PersistMode: cmp.Or(r.Config.PersistMode, "default"),
	}
}

// keptTalk stays open between status queries, because each login can cost the server a
// bcrypt hash.
type keptTalk struct{ idle atomic.Pointer[talk] }

func (k *keptTalk) close() {
	if t := k.idle.Swap(nil); t != nil {
		t.close()
	}
}

// use calls ask with the kept connection, or with a new one to addr.
func (k *keptTalk) use(ctx context.Context, a *access, addr netip.AddrPort, ask func(*talk) error) (g greeting, err error) {
	idle := &k.idle
	t := idle.Swap(nil)
	reused := t != nil
	if reused {
		t.endWith(ctx)
	} else if t, err = a.dial(ctx, addr); err != nil {
		return g, err
	}
	g, err = t.greeting, ask(t)
	answered := err == nil || err == errNobody || errors.As(err, new(*apiError))
	if !answered || !t.stop() || !idle.CompareAndSwap(nil, t) {
		t.close()
	}
	if !answered && reused && ctx.Err() == nil { // the server may have closed it meanwhile
		return k.use(ctx, a, addr, ask)
	}
	return g, err
}

// streamAt asks a server for the stream. A stream of that name with other subjects is not ours.
func (s *system) streamAt(ctx context.Context, node int) (r replica, g greeting, err error) {
	g, err = s.kept[node-1].use(ctx, s.access, s.addrs[node-1], func(t *talk) error { return t.ask("$JS.API.STREAM.INFO."+stream, nil, &r) })
	if refusedWith(err, noStream) {
		return r, g, errNoStream
	}
	if err == nil && !slices.Equal(r.Config.Subjects, []string{subject}) {
		err = fmt.Errorf("a stream %s exists, but has the subjects %.100q: raftrig did not create it and leaves it alone", stream, r.Config.Subjects)
	}
	return r, g, err
}

// lookByAPI is lookAt for a server of an existing cluster.
func (s *system) lookByAPI(ctx context.Context, addr netip.AddrPort, x *server) (n loadgen.NodeStatus, err error) {
	r, g, err := s.streamAt(ctx, slices.Index(s.addrs, addr)+1)
	if err != nil {
		return n, err
	}
	x.Name, x.leader = g.Name, r.Cluster.Leader
	if g.Cluster == "" {
		x.leader = g.Name
	}
	x.first, x.stream = x.leader, r
	return loadgen.NodeStatus{Leads: x.leader == g.Name, Applied: r.State.Last, Count: r.State.Last, Version: version(g.Version), Settings: r.settings(), Foreign: true, ClusterID: g.clusterID()}, nil
}

// clusterID is the cluster's name, or that of a single server. One without a name reports its ID
// instead, which a restart changes.
func (g greeting) clusterID() string {
	if g.Cluster == "" && g.Name != g.ID {
		return g.Name
	}
	return g.Cluster
}

// adopt creates the stream on an existing cluster, unless it is there, and waits for its leader.
func (s *system) adopt(ctx context.Context, did func(string)) (string, error) {
	r, _, err := s.streamAt(ctx, 1)
	if err == nil && r.Config.Description == probing && r.State.Last == 0 {
		if _, err = s.cleanup(ctx); err == nil {
			did("deleted stream " + stream + ", whose creation was interrupted")
			err = errNoStream
		}
	}
	if errors.Is(err, errNoStream) {
		// Servers need not advertise each other, so there may be more than were discovered.
		err = s.create(ctx, min(len(s.addrs), 3), 3, did)
	}
	if err != nil {
		return "", err
	}
	for {
		nodes, servers := s.look(ctx)
		if leader := loadgen.Leading(nodes); leader != nil {
			return fmt.Sprintf("stream %s: node %d leads", stream, leader.Node), nil
		}
		if leader := servers[0].leader; leader != "" && !slices.ContainsFunc(servers, func(x server) bool { return x.Name == leader || x.Name == "" }) {
			return "", fmt.Errorf("server %.40q leads stream %s, but was not discovered: list its servers, %.40q, in ENDPOINTS", leader, stream, servers[0].stream.peers())
		}
		if !wait.Sleep(ctx, 50*time.Millisecond) {
			return "", cmp.Or(nodes[0].Err, errors.New("the stream has no leader among the servers that were found: list all in ENDPOINTS"))
		}
	}
}

// cleanup deletes the stream.
func (s *system) cleanup(ctx context.Context) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, 2*settleTimeout)
	defer cancel()
	if all := s.findStreams(ctx); all.grouped() {
		return fmt.Sprintf("deleted %d streams", all), s.askEach(ctx, all, "DELETE")
	}
	r, _, err := s.streamAt(ctx, 1)
	if errors.Is(err, errNoStream) {
		return "there is no stream " + stream, nil
	}
	if err == nil {
		err = s.ask(ctx, s.addrs[0], "$JS.API.STREAM.DELETE."+stream, nil, new(struct{}))
	}
	return fmt.Sprintf("deleted stream %s with %d messages", stream, r.State.Messages), err
}
