package nats

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"time"
)

// relay asks for the stream's information through one server, which forwards it to the leader.
type relay struct {
	entry
	info     query[relayed]
	quickest map[int]time.Duration // by the node that led
}

type relayed struct {
	replica
	took time.Duration
}

var errLeaderless = errors.New("it has no leader")

func (r *relay) ask(ctx context.Context, a *access, stream string) (relayed, error) {
	return r.info.poll(ctx, infoTimeout, func(ctx context.Context) (answer relayed, err error) {
		g, err := r.use(ctx, a, r.addr, func(t *talk) error {
			began := time.Now()
			defer func() { answer.took = time.Since(began) }()
			return t.ask("$JS.API.STREAM.INFO."+stream, nil, &answer.replica)
		})
		if g.Cluster == "" {
			answer.Cluster.Leader = g.Name
		}
		if err == nil && answer.Cluster.Leader == "" {
			err = errLeaderless
		}
		return answer, withoutAddress(err)
	})
}

// askStream returns the newest answer, because a leader that is cut off goes on answering for a
// while. Of raftrig's own servers, whose round trips TCP reports, it asks only a known leader.
func (o *observer) askStream(ctx context.Context) (newest *replica, err error) {
	if o.name == "" {
		return nil, errors.New("no stream could be listed")
	}
	answers, errs := make([]relayed, len(o.relays)), make([]error, len(o.relays))
	leader := o.node(o.last.Cluster.Leader)
	var wg sync.WaitGroup
	for i, r := range o.relays {
		if o.access.existing.Load() || !o.led || leader == 0 || leader == i+1 {
			wg.Go(func() { answers[i], errs[i] = r.ask(ctx, o.access, o.name) })
		}
	}
	wg.Wait()
	for i, r := range o.relays {
		a := &answers[i]
		if errs[i] != nil || a.Cluster.Leader == "" {
			continue
		}
		if r.quickest == nil {
			r.quickest = map[int]time.Duration{}
		}
		node := o.node(a.Cluster.Leader)
		r.quickest[node] = least(r.quickest[node], a.took)
		if newest == nil || cmp.Or(a.Cluster.Since.Compare(newest.Cluster.Since), cmp.Compare(a.State.Last, newest.State.Last)) > 0 {
			newest = &a.replica
		}
	}
	if newest == nil {
		err = cmp.Or(errs...)
	}
	return newest, err
}

// roundTrip between two nodes is 0 if unknown. /routez has one ping per 30 s, which a busy moment
// inflates, so the relayed requests bound it. They cannot replace it, because they include the
// time that both servers work and wait for a CPU.
func (o *observer) roundTrip(a, b int) time.Duration {
	rtt := least(o.members[a-1].rtt[b], o.members[b-1].rtt[a])
	return min(rtt, least(rtt, least(o.beyond(a, b), o.beyond(b, a))))
}

// beyond returns how much longer than a ping of a node the quickest request through it took, or 0.
func (o *observer) beyond(node, leader int) time.Duration {
	ping := o.members[node-1].rtt[0]
	if ping == 0 { // also for a member without an address, which has no relay
		return 0
	}
	return max(0, o.relays[node-1].quickest[leader]-ping)
}
