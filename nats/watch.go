package nats

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"time"
	"unicode"

	"raftrig/internal/cluster"
	"raftrig/internal/results/signals"
	"raftrig/internal/system/wait"
	"raftrig/internal/text/about"
	"raftrig/loadgen"
	"raftrig/record"
)

// A watch without load follows one of the cluster's own streams, and only reads.

const (
	// maxStreams bounds the search for the busiest stream, at 16 pages of the API.
	maxStreams = 4096
	// trafficWindow is the time between the two listings that show the traffic.
	trafficWindow = time.Second
	// listTimeout covers the 4 s for which a listing waits for offline streams.
	listTimeout = 5 * time.Second
	// electionWait covers an election that is in progress.
	electionWait = 15 * time.Second
)

var errDisabled = errors.New("no server has JetStream enabled")

// target is the stream of a watch. It has no name if the streams cannot be listed.
type target struct {
	stream replica
	// The first reached of the names are those of the hosts that discovery has returned.
	names   []string
	reached int
	// servers are all of the cluster. A server's place among them is its number, whichever stream is watched.
	servers []string
}

// discoverTarget returns the servers that hold a stream: the one named, or else the busiest. If
// it reaches none of them, it returns another through which the stream can be asked.
func (a *access) discoverTarget(ctx context.Context, endpoints []string, port int, name string, note func(string)) (*target, []string, error) {
	if name != "" && !isStreamName(name) {
		return nil, nil, about.Option("STREAM", loadgen.Usagef("STREAM=%.60q: expected the name of one stream, without spaces, dots or wildcards", name))
	}
	disabled := map[string]string{}
	byName, first, err := a.servers(ctx, endpoints, port, disabled, func(err error) { note(err.Error()) })
	if errors.Is(err, cluster.ErrSilent) { // their names are unknown
		hosts := withoutSchemes(endpoints)
		return &target{names: hosts, reached: len(hosts), servers: hosts}, hosts, err
	} else if err != nil {
		return nil, nil, err
	}
	servers, why := slices.Sorted(maps.Keys(byName)), ""
	t := new(target)
	var listed []replica
	if len(byName) == 0 {
		servers, err = slices.Sorted(maps.Keys(disabled)), errDisabled
	} else if name == "" {
		t.stream, listed, why, err = a.busiest(ctx, first)
	} else {
		t.stream, listed, err = a.named(ctx, first, name)
	}
	peers, described := t.stream.peers(), "stream "+quoted(t.stream.Config.Name)+why
	switch {
	case refusedWith(err, noStream):
		return nil, nil, about.Option("STREAM", loadgen.Usagef("STREAM=%.60q: the account has no such stream; leave STREAM out to watch the busiest", name))
	case unavailable(err) || err == errDisabled:
		t.stream, peers, described = replica{}, servers, fmt.Sprintf("no stream is followed (%v)", err)
	case err != nil:
		return nil, nil, err
	case len(peers) == 0: // the server is not clustered
		peers = servers[:1]
	}
	for _, peer := range peers { // other servers may never have had JetStream
		if host := disabled[peer]; host != "" {
			byName[peer] = host
		}
	}
	hosts, numbered := t.place(peers, byName, listed)
	note(described + "; servers: " + numbered)
	if len(hosts) == 0 {
		hosts = []string{byName[servers[0]]}
	}
	return t, hosts, nil
}

// place numbers the servers, and returns the hosts of the peers that were reached.
func (t *target) place(peers []string, byName map[string]string, listed []replica) (hosts []string, numbered string) {
	known := maps.Clone(byName)
	for _, r := range append(listed, t.stream) {
		for _, peer := range r.peers() {
			known[peer] = byName[peer]
		}
	}
	// In place of a name that it has never heard, a server gives a sentence.
	t.servers = slices.SortedFunc(maps.Keys(known), func(a, b string) int {
		return cmp.Or(strings.Count(a, " ")-strings.Count(b, " "), cmp.Compare(a, b))
	})
	var unreached, texts []string
	for i, name := range t.servers {
		switch text := fmt.Sprintf("%d %.40q", i+1, name); {
		case !slices.Contains(peers, name):
		case byName[name] == "":
			unreached, texts = append(unreached, name), append(texts, text+" (not reached)")
		default:
			t.names, hosts, texts = append(t.names, name), append(hosts, byName[name]), append(texts, text)
		}
	}
	t.names, t.reached = append(t.names, unreached...), len(hosts)
	return hosts, strings.Join(texts, ", ")
}

// named also lists the other streams if it can, because only they may name a server that is down.
func (a *access) named(ctx context.Context, addr netip.AddrPort, name string) (r replica, listed []replica, err error) {
	var kept keptTalk
	defer kept.close()
	_ = kept.within(ctx, listTimeout, a, addr, func(t *talk) error {
		_, err := t.streams(maxStreams, func(r replica) { listed = append(listed, r) })
		return err
	})
	if i := slices.IndexFunc(listed, func(r replica) bool { return r.Config.Name == name }); i >= 0 {
		return listed[i], listed, nil
	}
	err = a.whenAvailable(ctx, addr, func(c *talk) error { return c.ask("$JS.API.STREAM.INFO."+name, nil, &r) })
	return r, listed, err
}

func isStreamName(name string) bool {
	return name != "" && len(name) <= 255 && !strings.ContainsAny(name, " .*>") && !strings.ContainsFunc(name, unicode.IsControl)
}

func unavailable(err error) bool {
	return errors.Is(err, errTimeout) || errors.Is(err, errNobody) || refusedWith(err, noMetaLeader)
}

// whenAvailable repeats ask while an election may be the reason that it fails.
func (a *access) whenAvailable(ctx context.Context, addr netip.AddrPort, ask func(*talk) error) error {
	var kept keptTalk
	defer kept.close()
	for end := time.Now().Add(electionWait); ; {
		attempt, cancel := context.WithTimeout(ctx, listTimeout)
		_, err := kept.use(attempt, a, addr, ask)
		if cancel(); !unavailable(err) || time.Now().After(end) || !wait.Sleep(ctx, time.Second) {
			return err
		}
	}
}

// busiest lists the account's streams, twice if there is a choice, and says why it chose one.
func (a *access) busiest(ctx context.Context, addr netip.AddrPort) (_ replica, listed []replica, why string, err error) {
	complete := false
	list := func() (all []replica, err error) {
		err = a.whenAvailable(ctx, addr, func(t *talk) (err error) {
			all = nil
			complete, err = t.streams(maxStreams, func(r replica) {
				if isStreamName(r.Config.Name) {
					all = append(all, r)
				}
			})
			if len(all) > 0 && unavailable(err) {
				return nil // the first pages will do
			} else if len(all) == 0 && err == nil && !complete {
				return errNobody
			}
			return err
		})
		return all, err
	}
	before, err := list()
	after := before
	if err == nil && len(before) > 1 && wait.Sleep(ctx, trafficWindow) {
		if again, err := list(); err == nil {
			after = again
		}
	}
	if err != nil || len(after) == 0 {
		return replica{}, nil, "", cmp.Or(err, errors.New("the account has no stream to watch: set LOGIN to a user of the application's account, or add a light load with FOREIGN=1"))
	}
	best, why := choose(before, after)
	if !complete {
		why += fmt.Sprintf(" (others are offline or beyond the first %d)", maxStreams)
	}
	return best, after, why, nil
}

// choose prefers a replicated stream, then the most new messages, then any to one that a run has
// left behind, and then the latest message. A sealed stream refuses writes on purpose, so it is the last resort.
func choose(before, after []replica) (best replica, why string) {
	if open := slices.DeleteFunc(slices.Clone(after), func(r replica) bool { return r.Config.Sealed }); len(open) > 0 {
		after = open
	}
	was := map[string]uint64{}
	for _, r := range before {
		was[r.Config.Name] = r.State.Last
	}
	gained := func(r replica) uint64 {
		if last, ok := was[r.Config.Name]; ok && last < r.State.Last {
			return r.State.Last - last
		}
		return 0
	}
	leftover := map[string]int{stream: 1}
	best = slices.MaxFunc(after, func(a, b replica) int {
		return cmp.Or(cmp.Compare(min(a.Config.Replicas, 2), min(b.Config.Replicas, 2)), cmp.Compare(gained(a), gained(b)),
			leftover[b.Config.Name]-leftover[a.Config.Name], a.State.LastTime.Compare(b.State.LastTime))
	})
	switch {
	case best.Config.Replicas < 2:
		return best, ", which has one replica, as no writable stream has more"
	case len(after) == 1:
		return best, ""
	case gained(best) == 0:
		return best, ", as all replicated streams are idle (STREAM selects another)"
	}
	return best, ", the busiest replicated one (STREAM selects another)"
}

// watched is the loadgen.System of a watch. It has no means to change the cluster.
type watched struct{ *observer }

func newWatched(a *access, t *target, addrs []netip.AddrPort) watched {
	o := newObserver(a, t.stream.Config.Name, addrs)
	o.last, o.cluster, o.members = t.stream, t.stream.Cluster.Name, o.members[:t.reached]
	for i, name := range t.names {
		if i >= t.reached {
			o.members = append(o.members, new(member))
		}
		o.members[i].name, o.numbers = name, append(o.numbers, 1+slices.Index(t.servers, name))
	}
	return watched{o}
}

var errWatching = fmt.Errorf("a watch only reads: %w", errors.ErrUnsupported)

// declare returns the system with its capabilities.
func (w watched) declare() loadgen.System {
	return loadgen.Declare(w, loadgen.Capabilities{
		Observation: loadgen.Observation{Observe: w.Observe, ObservesStatus: true, Survey: w.Survey, Ping: w.Ping},
	})
}

// Dial implements loadgen.System.
func (watched) Dial(loadgen.Wiring) (loadgen.Client, error) { return nil, errWatching }

// TransferLeader implements loadgen.System.
func (watched) TransferLeader(context.Context, int) error { return errWatching }

// Close implements loadgen.System.
func (w watched) Close() error {
	w.close()
	return nil
}

// Observe implements loadgen.Observation.Observe.
func (w watched) Observe(ctx context.Context) ([]signals.Sample, []string) { return w.observe(ctx) }

// Ping implements loadgen.Observation.Ping.
func (w watched) Ping(ctx context.Context, node int) time.Duration {
	return w.observer.Ping(ctx, 1+slices.Index(w.numbers, node))
}

// Status implements loadgen.System.
func (w watched) Status(ctx context.Context) []loadgen.NodeStatus {
	w.mu.Lock()
	defer w.mu.Unlock()
	r := w.read(ctx)
	nodes := make([]loadgen.NodeStatus, len(w.members))
	for i, m := range w.members {
		n := &nodes[i]
		if n.Node, n.Foreign, n.Settings = w.number(i+1), true, map[string]string{"server_name": m.name}; m.addr.IsValid() {
			n.Addr = m.addr.String()
		}
		if err := m.down(r); err != nil {
			if err == errTimeout {
				err = fmt.Errorf("%v: %w", err, context.DeadlineExceeded)
			}
			n.Err = fmt.Errorf("node %d, server %.40q: %w", n.Node, m.name, err)
			continue
		}
		n.Leads, _ = m.leads(r)
		n.Version, n.Settings[record.ElectionTimeout] = version(m.version), electionTimeout
		if w.name != "" {
			n.Settings["stream"] = w.name
			maps.Copy(n.Settings, w.last.settings())
		}
		if r.info != nil {
			n.Leader, n.Applied, n.Count = w.number(w.node(r.info.Cluster.Leader)), r.info.State.Last, r.info.State.Last
		}
		if g := m.raft(); g != nil {
			n.Term = uint64(g.Term)
		}
	}
	slices.SortFunc(nodes, func(a, b loadgen.NodeStatus) int { return a.Node - b.Node })
	return nodes
}
