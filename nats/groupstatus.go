package nats

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"raftrig/loadgen"
	"raftrig/loadgen/nodehttp"
)

// A server has no compact status of its streams: /jsz has their sequence numbers and /raftz their
// terms, each in over 1 KB of indented JSON per stream. Polls therefore repeat what they can.
const (
	// restPerStream spaces the polls that read /jsz. Up to 200 streams, it is shorter than a fault
	// run's interval.
	restPerStream = 500 * time.Microsecond
	// termsLast is how long polls omit /raftz while /jsz shows the same leaders. Only the terms of
	// followers and candidates can change unseen.
	termsLast = time.Second
)

func (n streams) restAfterReading() time.Duration { return time.Duration(n) * restPerStream }

// groupReading is what a node has said of all its streams. It does not change once it is stored.
type groupReading struct {
	at, termsAt time.Time
	replicas    []*replica // by group
	server      server
	status      loadgen.NodeStatus
}

// of returns nil unless the reading is of that server process.
func (r *groupReading) of(id string) *groupReading {
	if r == nil || r.server.ID != id {
		return nil
	}
	return r
}

func (r *groupReading) isFresh(now time.Time) bool {
	return r != nil && now.Sub(r.at) < streams(len(r.replicas)).restAfterReading()
}

func (r *groupReading) repeat(x *server) loadgen.NodeStatus {
	n := r.status
	*x, n.Groups = r.server, slices.Clone(n.Groups)
	return n
}

// groupStreams returns the streams by group, with nil for those that the server lacks. The
// result is nil if it has none of several.
func (js *jsz) groupStreams() (all []*replica) {
	for _, account := range js.Accounts {
		for i := range account.Streams {
			group, count, ok := parseName(account.Streams[i].Name)
			if ok && all == nil {
				all = make([]*replica, count)
			}
			if ok && int(count) == len(all) {
				all[group] = &account.Streams[i]
				all[group].account = account.ID
			}
		}
	}
	return all
}

// readGroups completes a reading that has its replicas. last is the one before, or nil.
func (s *system) readGroups(ctx context.Context, node int, x *server, now, last *groupReading) error {
	all := streams(len(now.replicas))
	s.count.Store(int64(all))
	for _, r := range now.replicas {
		x.listed = append(x.listed, r != nil)
	}
	if group := slices.Index(x.listed, false); group >= 0 {
		return fmt.Errorf("group %d: %w", group, s.whyAbsent(node, x))
	}
	if x.stream = *now.replicas[0]; last != nil {
		x.stream.Config = last.server.stream.Config
	}
	s.stored[node-1].Store(x.stream.Config.Storage != "memory")
	n := &now.status
	if last != nil && loadgen.IsPolling(ctx) && now.at.Sub(last.termsAt) < termsLast && slices.EqualFunc(now.replicas, last.replicas, sameLeader) {
		now.termsAt, x.fetching, n.Voters, n.Groups = last.termsAt, last.server.fetching, last.status.Voters, slices.Clone(last.status.Groups)
	} else if err := s.readTerms(ctx, node, x, now); err != nil {
		return err
	}
	for group, r := range now.replicas {
		g := &n.Groups[group]
		g.Applied, g.Count, g.Digest = r.State.Last, r.State.Last, digest(r)
	}
	n.SnapshotsInstalled = s.catchUps[node-1].observe(x.fetching)
	return nil
}

func sameLeader(a, b *replica) bool {
	return a.Cluster.Leader == b.Cluster.Leader && a.Cluster.Since.Equal(b.Cluster.Since)
}

// readTerms takes the leaders from /raftz too, so that each belongs to its term.
func (s *system) readTerms(ctx context.Context, node int, x *server, now *groupReading) error {
	var page raftz
	if err := nodehttp.GetUpTo(ctx, s.pages[node-1], now.replicas[0].raftzPage(), maxListing, &page); err != nil {
		return err
	}
	nodes := map[string]int{}
	for i := range s.addrs {
		nodes[peerID(i+1)] = i + 1
	}
	states, n := page[cmp.Or(now.replicas[0].account, globalAccount)], &now.status
	now.termsAt, n.Groups = now.at, make([]loadgen.GroupStatus, len(now.replicas))
	for group, r := range now.replicas {
		state := states[r.Group]
		if n.Groups[group].Term = state.Term; state.Leader != state.ID || state.State == "LEADER" {
			n.Groups[group].Leader = nodes[state.Leader]
		}
		x.fetching = x.fetching || state.Paused
	}
	if first, ok := states[now.replicas[0].Group]; ok {
		n.Voters = first.voters(len(s.addrs))
	}
	return nil
}
