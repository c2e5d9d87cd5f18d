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
	"strings"
	"sync/atomic"
	"time"

	"raftrig/loadgen"
	"raftrig/loadgen/sock"
)

// An existing cluster is reached through its client ports alone: its monitoring port may
// be closed, so the status comes from the JetStream API.

// endpointTimeout bounds the wait for one server.
const endpointTimeout = 5 * time.Second

func (a *access) greet(ctx context.Context, addr netip.AddrPort) (greeting, error) {
	ctx, cancel := context.WithTimeout(ctx, endpointTimeout)
	defer cancel()
	t, err := a.dial(ctx, addr)
	if err != nil {
		return greeting{}, err
	}
	t.close()
	return t.greeting, nil
}

// discover returns the address of each JetStream server, by name. An endpoint takes
// precedence over the addresses that its server advertises.
func (a *access) discover(ctx context.Context, endpoints []string, port int, note func(string)) ([]string, error) {
	var queue []string
	for _, endpoint := range endpoints {
		queue = append(queue, strings.TrimSuffix(strings.TrimPrefix(strings.TrimPrefix(endpoint, "nats://"), "tls://"), "/"))
	}
	firstName := "" // of the endpoint that advertised the others
	byName := map[string]string{}
	var first *greeting
	var failures []error
	for i := 0; i < len(queue); i++ {
		addrs, err := sock.Resolve(ctx, queue[i:i+1], port)
		name, _, _ := sock.SplitPort(queue[i], port)
		// Servers advertise IP addresses, which certificates rarely hold. NATS's own
		// clients verify the name of the endpoint instead.
		if i >= len(endpoints) && net.ParseIP(name) != nil && net.ParseIP(firstName) == nil {
			name = firstName
		}
		var g greeting
		if err == nil {
			a.names[addrs[0]] = cmp.Or(a.names[addrs[0]], name)
			g, err = a.greet(ctx, addrs[0])
		}
		if err == nil && first != nil && g.Cluster != first.Cluster {
			return nil, loadgen.Usagef("ENDPOINTS: %s belongs to another cluster than the endpoints before it", queue[i])
		}
		if err != nil {
			failures = append(failures, fmt.Errorf("endpoint %s: %w", queue[i], err))
			continue
		}
		if first == nil {
			first, firstName = &g, name
			queue = append(queue, slices.DeleteFunc(g.URLs, func(url string) bool { return slices.Contains(queue, url) })...)
		}
		if g.JetStream && byName[g.Name] == "" {
			byName[g.Name] = queue[i]
		}
	}
	if first == nil {
		return nil, failures[0]
	}
	if len(byName) == 0 {
		return nil, errors.New("no server of this cluster has JetStream enabled")
	}
	for _, err := range failures {
		note(fmt.Sprintf("%v: it is left out", err))
	}
	var hosts, names []string
	for i, name := range slices.Sorted(maps.Keys(byName)) {
		hosts, names = append(hosts, byName[name]), append(names, fmt.Sprintf("%d %.40q", i+1, name))
	}
	note("servers: " + strings.Join(names, ", "))
	return hosts, nil
}

// Error codes of the JetStream API.
const noStream = 10059

// keptTalk stays open between status queries, because each login can cost the server a
// bcrypt hash.
type keptTalk struct{ idle atomic.Pointer[talk] }

func (k *keptTalk) close() {
	if t := k.idle.Swap(nil); t != nil {
		t.close()
	}
}

// askKept is ask over the connection that is kept to a node.
func (s *system) askKept(ctx context.Context, node int, subject string, v any) (g greeting, err error) {
	idle := &s.kept[node-1].idle
	t := idle.Swap(nil)
	reused := t != nil
	if reused {
		t.endWith(ctx)
	} else if t, err = s.dial(ctx, s.addrs[node-1]); err != nil {
		return g, err
	}
	g, err = t.greeting, t.ask(subject, nil, v)
	answered := err == nil || err == errNobody || errors.As(err, new(*apiError))
	if !answered || !t.stop() || !idle.CompareAndSwap(nil, t) {
		t.close()
	}
	if !answered && reused && ctx.Err() == nil { // the server may have closed it meanwhile
		return s.askKept(ctx, node, subject, v)
	}
	return g, err
}

// streamAt asks a server for the stream. A stream of that name with other subjects is not ours.
func (s *system) streamAt(ctx context.Context, node int) (r replica, g greeting, err error) {
	g, err = s.askKept(ctx, node, "$JS.API.STREAM.INFO."+stream, &r)
	if refused := (*apiError)(nil); errors.As(err, &refused) && refused.ErrCode == noStream {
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
	x.first = x.leader
	return loadgen.NodeStatus{Leads: x.leader == g.Name, Applied: r.State.Last, Foreign: true}, nil
}

// adopt creates the stream on an existing cluster, unless it is there, and waits for its leader.
func (s *system) adopt(ctx context.Context, did func(string)) (string, error) {
	r, _, err := s.streamAt(ctx, 1)
	if errors.Is(err, errNoStream) {
		err = s.create(ctx, did)
	} else if err == nil && r.Config.MaxBytes <= 0 {
		did("stream " + stream + " has no size limit: remove it with cleanup, and the next run creates it with one")
	}
	if err != nil {
		return "", err
	}
	for {
		nodes, _ := s.look(ctx)
		if leader := loadgen.Leading(nodes); leader != nil {
			return fmt.Sprintf("stream %s: node %d leads", stream, leader.Node), nil
		}
		select {
		case <-ctx.Done():
			return "", cmp.Or(nodes[0].Err, errors.New("the stream's leader is not among the servers that were found: list all in ENDPOINTS"))
		case <-time.After(50 * time.Millisecond):
		}
	}
}

// create limits the stream to half of what the servers and the account would reserve for
// it, and to keep. A full stream discards its oldest messages, so no run can fill the cluster.
func (s *system) create(ctx context.Context, did func(string)) error {
	const least = 8 << 20
	replicas := min(len(s.addrs), 3)
	c := config(nil, replicas)
	api := func(verb string, limit int64) error {
		c["max_bytes"] = limit
		return s.ask(ctx, s.addrs[0], "$JS.API.STREAM."+verb+"."+stream, c, new(struct{}))
	}
	limit := int64(2 * keep)
	err := api("CREATE", limit)
	for ; noRoom(err) && limit > least; err = api("CREATE", limit) {
		limit /= 2
	}
	if err == nil {
		err = api("UPDATE", limit/2)
	}
	if err != nil {
		return fmt.Errorf("cannot create stream %s: %w", stream, err)
	}
	did(fmt.Sprintf("created stream %s on disk: %d replicas of at most %d MiB; cleanup removes it", stream, replicas, limit/2>>20))
	return nil
}

func noRoom(err error) bool {
	var refused *apiError
	return errors.As(err, &refused) && slices.ContainsFunc([]string{"storage", "resource", "max bytes"},
		func(word string) bool { return strings.Contains(refused.Description, word) })
}

// cleanup deletes the stream.
func (s *system) cleanup(ctx context.Context) (string, error) {
	r, _, err := s.streamAt(ctx, 1)
	if errors.Is(err, errNoStream) {
		return "there is no stream " + stream, nil
	}
	if err == nil {
		err = s.ask(ctx, s.addrs[0], "$JS.API.STREAM.DELETE."+stream, nil, new(struct{}))
	}
	return fmt.Sprintf("deleted stream %s with %d messages", stream, r.State.Messages), err
}
