package nats

import (
	"cmp"
	"context"
	"errors"
	"fmt"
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
)

const (
	// groupsFlag is also the name of the setting.
	groupsFlag = "raft-groups"
	// maxGroups is MAX_GROUPS of the Makefile.
	maxGroups = 2000
	// streamsAtOnce lets the meta group commit several requests per round trip and sync.
	streamsAtOnce = 32
	// formPerStream is ample: a server creates its streams one after another, each with several syncs.
	formPerStream = 200 * time.Millisecond
	// groupPrefix begins the name of each of several streams.
	groupPrefix = stream + "-"
)

var errExistingGroups = about.Option("RAFT_GROUPS", loadgen.Usagef("RAFT_GROUPS: raftrig creates only one stream on an existing cluster: omit RAFT_GROUPS or ENDPOINTS"))

// streams is how many a cluster has, one for each Raft group.
type streams int

func (n streams) grouped() bool { return n > 1 }

// name includes the count, so that any one stream tells it, also after an interrupted creation.
func (n streams) name(group int) string {
	if !n.grouped() {
		return stream
	}
	return fmt.Sprintf("%s%d-of-%d", groupPrefix, group, n)
}

// subject is padded like those of nats bench --multisubject, which can then load the same streams.
func (n streams) subject(group int) string {
	if !n.grouped() {
		return subject
	}
	return fmt.Sprintf("%s.%0*d", subject, len(strconv.Itoa(int(n))), group)
}

// parseName is the inverse of name for several streams.
func parseName(name string) (group int, n streams, ok bool) {
	rest, ours := strings.CutPrefix(name, groupPrefix)
	before, after, _ := strings.Cut(rest, "-of-")
	index, isIndex := digits([]byte(before))
	count, _ := digits([]byte(after))
	if !ours || !isIndex || count < 2 || count > maxGroups || index >= count {
		return 0, 0, false
	}
	return int(index), streams(count), true
}

// config is that of one of several streams. The first also takes the single stream's
// subject, so that the servers themselves refuse to create the streams of two different counts.
func (n streams) config(group int, tags []string, replicas int) map[string]any {
	c, subjects := config(tags, replicas), []string{n.subject(group)}
	if group == 0 {
		subjects = append(subjects, subject)
	}
	c["name"], c["subjects"] = n.name(group), subjects
	return c
}

// each calls f for every group, several at once, and begins no call after one has failed.
func (n streams) each(ctx context.Context, f func(group int) error) error {
	return n.eachUpTo(ctx, streamsAtOnce, f)
}

func (n streams) eachUpTo(ctx context.Context, atOnce int, f func(group int) error) error {
	if !n.grouped() {
		return f(0)
	}
	return parallel.Bounded(int(n), atOnce, func(group int) error {
		if err := context.Cause(ctx); err != nil {
			return err
		}
		if err := f(group); err != nil {
			return fmt.Errorf("stream %s: %w", n.name(group), err)
		}
		return nil
	})
}

// streams returns what the nodes have reported so far.
func (s *system) streams() streams { return cmp.Or(streams(s.count.Load()), s.wanted, 1) }

// findStreams asks the nodes if none has reported its streams yet.
func (s *system) findStreams(ctx context.Context) streams {
	if s.pages != nil && s.count.Load() == 0 {
		ctx, cancel := context.WithTimeout(ctx, cluster.AskTimeout)
		defer cancel()
		s.look(ctx)
	}
	return s.streams()
}

// otherCount refuses data that has another number of streams; have is 0 if that is unknown.
func otherCount(have, want streams) error {
	if have == 0 {
		return loadgen.Usagef("the nodes' data was not written with RAFT_GROUPS=%d: use its number, or run clean first", want)
	}
	return loadgen.Usagef("the nodes' data was written with RAFT_GROUPS=%d, not %d: use that number, or run clean first", have, want)
}

// formGroups creates the streams that no node has, and waits until all have them and each has a leader.
func (s *system) formGroups(ctx context.Context, want streams, did func(string)) (string, error) {
	var created atomic.Int64
	for {
		nodes, servers := s.look(ctx)
		err := cluster.FirstError(nodes)
		switch {
		case s.existing.Load():
			return "", errExistingGroups
		case servers[0].lacksRaftz():
			return "", about.Option("RAFT_GROUPS", loadgen.Usagef("RAFT_GROUPS requires nats-server 2.10.17 or later, which reports its terms"))
		case s.streams() != want:
			return "", otherCount(s.streams(), want)
		case err == nil && cluster.Leaderless(nodes) == "":
			if n := created.Load(); n > 0 {
				did(fmt.Sprintf("made %d streams", n))
			}
			return fmt.Sprintf("%d streams: %s, %d replicas each", want, nodes[0].Log, len(nodes)), nil
		case err == nil:
			err = errors.New(cluster.Leaderless(nodes))
		case errors.Is(err, errNoStream):
			at := slices.IndexFunc(nodes, func(n loadgen.NodeStatus) bool { return n.Err != nil })
			e := s.createMissing(ctx, want, at, servers, nodes, &created)
			if refusedWith(e, overlapping) {
				return "", otherCount(0, want)
			} else if refused := (*apiError)(nil); errors.As(e, &refused) && (refused.Code < 500 && refused.final() || noRoom(e)) {
				return "", e
			}
			err = cmp.Or(e, err)
		}
		if lack := s.lacksJetStream(ctx, 1+slices.IndexFunc(nodes, func(n loadgen.NodeStatus) bool { return n.Err != nil }), err); lack != nil {
			return "", lack
		}
		if !wait.Sleep(ctx, pollEvery+want.restAfterReading()) {
			return "", err
		}
	}
}

// createMissing sends its requests to the server with that index.
func (s *system) createMissing(ctx context.Context, all streams, at int, servers []server, nodes []loadgen.NodeStatus, created *atomic.Int64) error {
	missing := make([]bool, all)
	for group := range missing {
		missing[group] = !slices.ContainsFunc(servers, func(x server) bool { return group < len(x.listed) && x.listed[group] })
	}
	first := slices.Index(missing, true)
	if first < 0 {
		return nil
	}
	brief, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	limit, err := s.limitOfEach(brief, all, at, servers, nodes)
	if err != nil {
		return err
	}
	create := func(group int, timeout time.Duration) error {
		attempt, cancel := context.WithTimeout(ctx, timeout)
		defer cancel()
		var says struct {
			Created bool `json:"did_create"`
		}
		err := s.ask(attempt, s.addrs[at], "$JS.API.STREAM.CREATE."+all.name(group), withLimit(all.config(group, servers[at].Tags, len(servers)), limit), &says)
		if refusedWith(err, nameInUse) {
			return nil
		}
		if says.Created {
			created.Add(1)
		}
		return err
	}
	// One goes first: servers without a meta leader drop it, and those with other streams refuse it.
	if err := create(first, time.Second); err != nil {
		return fmt.Errorf("stream %s: %w", all.name(first), err)
	}
	return all.each(ctx, func(group int) error {
		if !missing[group] || group == first {
			return nil
		}
		return create(group, cluster.ChangeTimeout)
	})
}

// askEach sends a request of the stream API, such as PURGE, for every stream.
func (s *system) askEach(ctx context.Context, all streams, verb string) error {
	nodes := s.Status(ctx)
	at := max(0, slices.IndexFunc(nodes, func(n loadgen.NodeStatus) bool { return n.Err == nil }))
	return all.each(ctx, func(group int) error {
		return s.ask(ctx, s.addrs[at], "$JS.API.STREAM."+verb+"."+all.name(group), nil, new(struct{}))
	})
}

// TransferGroup implements loadgen.GroupTransferrer. A leader answers before the election, so
// this waits for the successor's advisory, which bounds the elections that run at once.
func (s *system) TransferGroup(ctx context.Context, group, leader, to int) error {
	name := s.findStreams(ctx).name(group)
	t, err := s.dial(ctx, s.addrs[leader-1])
	if err != nil {
		return err
	}
	defer t.close()
	if strings.HasPrefix(t.greeting.Version, "2.10.") {
		return fmt.Errorf("NATS 2.10 cannot name a successor (%w)", errors.ErrUnsupported)
	}
	if err = t.say("SUB %s %c\r\n", advisories+name, subNews); err == nil {
		err = t.request("$JS.API.STREAM.LEADER.STEPDOWN."+name, preferring(serverName(to)))
	}
	for err == nil {
		var f *frame
		if f, err = t.next(); err == nil && f.sub == subNews {
			return nil
		} else if err == nil {
			err = f.answer(new(struct{}))
		}
	}
	return fmt.Errorf("transfer of stream %s from node %d to node %d: %w", name, leader, to, err)
}
