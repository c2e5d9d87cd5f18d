package nats

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"raftrig/internal/results/signals"
)

const (
	minElectionTimeout = 4 * time.Second
	// silence is three heartbeats, after which NATS no longer calls a peer current.
	silence = 3 * time.Second
)

// Observe implements loadgen.Observation.Observe.
func (s *system) Observe(ctx context.Context) ([]signals.Sample, []string) {
	if s.streams().grouped() {
		s.observer.followNoStream()
	}
	return s.observer.observe(ctx)
}

// sampler collects the samples of one node.
type sampler struct {
	all  *[]signals.Sample
	node int
}

func (s sampler) add(name string, value float64) { s.addTo(0, name, value) }

func (s sampler) addTo(peer int, name string, value float64) {
	*s.all = append(*s.all, signals.Sample{Name: name, Node: s.node, Peer: peer, Value: value})
}

func (s sampler) flag(name string, set bool) { s.add(name, signals.OneIf(set)) }

func (o *observer) observe(ctx context.Context) (samples []signals.Sample, missing []string) {
	o.mu.Lock()
	defer o.mu.Unlock()
	r := o.read(ctx)
	for i, m := range o.members {
		s := sampler{&samples, i + 1}
		o.sampleLiveness(s, m, r)
		o.sampleRaft(s, m, r)
		if m.pages != nil {
			o.sampleProcess(s, m)
			o.sampleRoutes(s, m)
		}
		o.sampleRoundTrips(s, m)
	}
	for i, s := range samples {
		samples[i].Node, samples[i].Peer = o.number(s.Node), o.number(s.Peer)
	}
	return samples, o.missing(r)
}

var (
	errOffline = errors.New("it is offline, as the stream's leader reports")
	errUnseen  = errors.New("it was not reached: add its address to ENDPOINTS")
)

// down returns why a member is not up. One without an address is judged by the stream's leader.
func (m *member) down(r reading) error {
	switch {
	case errors.As(m.pingErr, new(fullError)): // which the survey reports
		return nil
	case m.addr.IsValid():
		return m.pingErr
	case m.pages != nil:
		return nil
	case r.info == nil:
		return errUnseen
	case r.info.Cluster.Leader == m.name:
		return nil
	}
	if f := r.info.follower(m.name); f == nil || !f.connected() {
		return errOffline
	}
	return nil
}

// connected reports whether the leader hears from a follower. Active is 0 if it never has.
func (f *follower) connected() bool {
	return !f.Offline && f.Active <= silence && (f.Active > 0 || f.Current)
}

func (r *replica) follower(name string) *follower {
	for i := range r.Cluster.Replicas {
		if r.Cluster.Replicas[i].Name == name {
			return &r.Cluster.Replicas[i]
		}
	}
	return nil
}

func (o *observer) sampleLiveness(s sampler, m *member, r reading) {
	err := m.down(r)
	// A first login at a distance can outlast a reading.
	if err == errUnseen || err == errTimeout && m.id == "" && time.Since(m.ping.began) < silence {
		return
	}
	s.flag(signals.Up, err == nil)
	if m.wasDisabled = m.wasDisabled || m.answered() && !m.pong.greeting.JetStream; m.wasDisabled && m.answered() {
		*s.all = append(*s.all, signals.Sample{Name: signals.Disabled, Node: s.node, Of: "JetStream of server " + quoted(m.name), Value: signals.OneIf(!m.pong.greeting.JetStream)})
	}
	switch {
	case err == errTimeout:
		s.add(signals.ReplyTime, time.Since(m.ping.began).Seconds())
	case m.answered():
		s.add(signals.ReplyTime, max(m.pong.took, m.ping.late.took).Seconds())
	}
}

// raft returns nil if the latest reading lacks the member's Raft group.
func (m *member) raft() *raftGroup {
	if m.pages == nil || m.pages.groupErr != nil {
		return nil
	}
	return &m.pages.group
}

func (m *member) leads(r reading) (leads, known bool) {
	if g := m.raft(); g != nil {
		return g.State == "LEADER", true
	}
	return r.info != nil && r.info.Cluster.Leader == m.name, r.info != nil || r.infoErr == errLeaderless
}

func (o *observer) sampleRaft(s sampler, m *member, r reading) {
	s.add(signals.ElectionTimeout, minElectionTimeout.Seconds())
	if leads, known := m.leads(r); known {
		s.flag(signals.Leads, leads)
	}
	if g := m.raft(); g != nil {
		s.flag(signals.HasLeader, g.Leader != "")
		s.add(signals.Term, g.Term)
		s.add(signals.Committed, g.Committed)
		s.add(signals.Applied, g.Applied)
		s.add(signals.Snapshots, m.compacted(g.WAL.First))
		if g.State == "LEADER" {
			s.add(signals.Pending, g.Queued+max(0, g.Appended-g.Committed))
		}
	} else if m.answered() && (r.info != nil || r.infoErr == errLeaderless) {
		s.flag(signals.HasLeader, r.info != nil)
	}
	if r.info == nil {
		return
	}
	s.add(signals.LeaderChanges, m.leaderChanges)
	if r.info.Cluster.Leader == m.name {
		s.add(signals.Lag, 0)
		s.add(signals.Writes, m.writes)
		r.info.sample(s)
	} else if f := r.info.follower(m.name); f != nil && (f.Active > 0 || f.Current) { // otherwise its lag is the whole log
		s.add(signals.Lag, float64(f.Lag))
	}
}

// sample reports the stream's state, as its leader has described it.
func (r *replica) sample(s sampler) {
	peers := 0.0
	for _, f := range r.Cluster.Replicas {
		peers += signals.OneIf(f.connected())
	}
	s.add(signals.Peers, peers)
	s.add(signals.Revision, float64(r.State.Last))
	s.add(signals.StateBytes, float64(r.State.Bytes))
	s.flag(signals.Sealed, r.Config.Sealed)
	s.flag(signals.NoSpace, r.full())
	if r.Config.Discard != "new" { // its limits are retention
		return
	}
	if r.Config.MaxBytes > 0 {
		s.add(signals.QuotaBytes, float64(r.Config.MaxBytes))
	}
	if r.Config.MaxMessages > 0 {
		s.add(signals.Messages, float64(r.State.Messages))
		s.add(signals.QuotaMessages, float64(r.Config.MaxMessages))
	}
}

// full reports whether the stream's limits make it refuse a further message of its average size.
func (r *replica) full() bool {
	c, messages, bytes := r.Config, int64(r.State.Messages), int64(r.State.Bytes)
	return c.Discard == "new" && messages > 0 &&
		(c.MaxMessages > 0 && messages >= c.MaxMessages || c.MaxBytes > 0 && bytes+bytes/messages > c.MaxBytes)
}

func (o *observer) sampleProcess(s sampler, m *member) {
	v := &m.pages.varz
	s.add(signals.CPUTime, m.spent(v))
	s.add(signals.Cores, v.GOMAXPROCS)
	s.add(signals.MemoryBytes, v.Mem)
	s.add(signals.StartTime, float64(v.Start.Unix()))
	if o.last.Config.Storage != "" {
		s.flag(signals.SyncsWrites, o.syncs(m))
	}
}

func (o *observer) syncs(m *member) bool {
	return m.pages != nil && m.pages.JetStream.Config.Always && o.last.Config.Storage == "file" && o.last.Config.PersistMode != "async"
}

// sampleRoutes pools the routes to each member. The quickest has the least queueing in its ping.
func (o *observer) sampleRoutes(s sampler, m *member) {
	if m.pages.routesErr != nil {
		return
	}
	sent := m.routed(m.pages.routes)
	for i, peer := range o.members {
		var found bool
		var unsent float64
		for _, r := range m.pages.routes {
			if peer.name == "" || r.Remote != peer.name {
				continue
			}
			found, unsent = true, unsent+r.Pending
			if took, err := time.ParseDuration(r.RTT); err == nil && took > 0 {
				m.shortest(i+1, took)
			}
		}
		if found {
			s.addTo(i+1, signals.SentBytes, sent[peer.name])
			s.addTo(i+1, signals.UnsentBytes, unsent)
		}
	}
}

func (o *observer) sampleRoundTrips(s sampler, m *member) {
	if m.answered() {
		sampler{s.all, 0}.addTo(s.node, signals.MinRTT, m.rtt[0].Seconds())
	}
	for i := range o.members {
		if rtt := o.roundTrip(s.node, i+1); rtt > 0 && s.node != i+1 {
			s.addTo(i+1, signals.MinRTT, rtt.Seconds())
		}
	}
}

// missing names the pages that were never readable, and not those of a server that is down.
func (o *observer) missing(r reading) (lines []string) {
	var unmonitored []string
	var groupErr, routesErr error
	syncs := false
	for i, m := range o.members {
		if m.pages == nil {
			switch {
			case m.process != "" || m.down(r) != nil:
			case !m.addr.IsValid():
				lines = append(lines, fmt.Sprintf("node %d (server %.40q): %v", o.number(i+1), m.name, errUnseen))
			default:
				unmonitored = append(unmonitored, strconv.Itoa(o.number(i+1)))
			}
			continue
		}
		if m.first == 0 && m.pages.groupErr != errUnreplicated {
			groupErr = cmp.Or(groupErr, m.pages.groupErr)
		}
		routesErr, syncs = cmp.Or(routesErr, m.pages.routesErr), syncs || o.syncs(m)
	}
	// The first readings have to connect, and to learn the servers' IDs.
	settling := time.Since(o.began) < silence && (errors.Is(r.monitorErr, errTimeout) || errors.Is(r.monitorErr, errOtherServer))
	if len(unmonitored) > 0 && !settling {
		lines = append(lines, fmt.Sprintf("CPU, round trips and Raft state of node %s: %v: enable http_port, and set MONITOR_AT to it",
			strings.Join(unmonitored, ", "), cmp.Or(r.monitorErr, errors.New("no monitoring address is theirs"))))
	}
	if groupErr != nil {
		lines = append(lines, fmt.Sprintf("terms and Raft indexes: %v", groupErr))
	}
	if routesErr != nil {
		lines = append(lines, fmt.Sprintf("round trips between the servers: /routez: %v", routesErr))
	}
	if o.grouped {
		lines = append(lines, "leaders, terms and lag: with RAFT_GROUPS, no single stream is followed")
	} else if r.infoErr != nil {
		lines = append(lines, fmt.Sprintf("the stream's leader and lag, at least for a time: %v", r.infoErr))
	} else if o.node(r.info.Cluster.Leader) == 0 {
		lines = append(lines, fmt.Sprintf("the stream's leader: server %.40q was not discovered: add it to ENDPOINTS", r.info.Cluster.Leader))
	}
	if syncs && o.access.existing.Load() {
		lines = append(lines, "sync latency: sync_interval is always, but NATS "+signals.DoesNotReport+" it; watch the disk of store_dir with iostat -x")
	}
	return lines
}
