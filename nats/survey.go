package nats

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"net/url"
	"slices"
	"sync"
	"time"

	"raftrig/internal/cluster"
	"raftrig/internal/results/signals"
	"raftrig/internal/system/parallel"
)

// A survey reads every account's streams and consumers from the monitoring ports. It also lists
// the login's own through a client port, because no page shows one whose servers are all down.

const (
	// greetTimeout is for a request that any running server answers at once.
	greetTimeout = 2 * time.Second
	// listers is the number of connections that list consumers.
	listers = 4
)

// Survey implements loadgen.Observation.Survey.
func (o *observer) Survey(ctx context.Context) func(context.Context) (first, last []signals.Sample, missing []string) {
	before := o.takeCensus(ctx)
	return func(ctx context.Context) (first, last []signals.Sample, missing []string) {
		after := o.takeCensus(ctx)
		o.mu.Lock()
		defer o.mu.Unlock()
		nodes := map[string]int{}
		for i, m := range o.members {
			nodes[m.name] = o.number(i + 1)
		}
		first, last = compare(before, after, o.name, nodes)
		for _, addr := range after.silent {
			if slices.Contains(before.silent, addr) {
				last = append(last, signals.Sample{Name: signals.Silent, Of: addr.String(), Value: 1})
			}
		}
		return first, last, append(before.missing, after.missing...)
	}
}

func (o *observer) takeCensus(ctx context.Context) *census {
	c := newCensus()
	addrs := slices.SortedFunc(maps.Keys(o.access.names), netip.AddrPort.Compare)
	open := c.greet(ctx, o.access, addrs)
	c.readPages(ctx, o.portsAt(addrs))
	c.askAccount(ctx, o.access, open)
	for _, s := range c.streams {
		if s.Cluster.from == ofFollower {
			c.unread["stream"]++
		}
	}
	for id, n := range c.consumersLacking() {
		if c.streams[id].Cluster.from == ofLeader {
			c.unread["consumer"] += n
		}
	}
	return c
}

// greet learns which servers are running, and returns those that accept the login.
func (c *census) greet(ctx context.Context, a *access, addrs []netip.AddrPort) (open []netip.AddrPort) {
	ctx, cancel := context.WithTimeout(ctx, greetTimeout)
	defer cancel()
	greetings, errs := parallel.Try(addrs, func(addr netip.AddrPort) (greeting, error) { return a.greet(ctx, addr) })
	for i, g := range greetings {
		if errs[i] == cluster.ErrSilent {
			c.silent = append(c.silent, addrs[i])
		}
		if g.Name == "" || c.servers[g.Name] != nil {
			continue
		}
		s := &serverState{ID: g.ID, full: errs[i] != nil}
		if s.Cluster.Name, c.servers[g.Name] = g.Cluster, s; !s.full {
			open = append(open, addrs[i])
		}
	}
	return open
}

// askAccount tries each server, because one may be cut off from the meta group.
func (c *census) askAccount(ctx context.Context, a *access, addrs []netip.AddrPort) {
	account, err := &accountState{asked: true}, errTimeout
	var kept keptTalk
	defer kept.close()
	var addr netip.AddrPort
	leaderless := false
	for _, addr = range addrs[:min(len(addrs), maxReplicas)] {
		kept.close()
		if err = kept.within(ctx, greetTimeout, a, addr, func(t *talk) error { return t.ask("$JS.API.INFO", nil, account) }); !unavailable(err) {
			break
		}
		leaderless = leaderless || refusedWith(err, noMetaLeader)
	}
	if unavailable(err) {
		if leaderless && c.meta.from != ofLeader {
			c.meta = c.meta.silent()
		}
		c.unread["account"]++
		c.miss("the login's streams and limits: JetStream is unavailable (%v)", err)
		return
	}
	if c.listStreams(ctx, a, addr, &kept); err == nil {
		c.accounts[c.own] = account
	} else if c.miss("the account's limits: %v", err); c.accounts[c.own] == nil {
		c.unread["account"]++
	}
	c.listConsumers(ctx, a, addr, &kept)
}

func (k *keptTalk) within(ctx context.Context, limit time.Duration, a *access, addr netip.AddrPort, ask func(*talk) error) error {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	_, err := k.use(ctx, a, addr, ask)
	return withoutAddress(err)
}

// listing is a page of streams or of consumers. Missing are those for which no server answers.
type listing struct {
	Total, Limit int
	Streams      []*streamState
	Consumers    []*consumerState
	Missing      []string
}

// list returns all pages as one, and how many entries it has not reached.
func (k *keptTalk) list(ctx context.Context, a *access, addr netip.AddrPort, subject string) (all listing, left int, err error) {
	for offset := 0; offset < maxParts; {
		var page listing
		err = k.within(ctx, listTimeout, a, addr, func(t *talk) error { return t.ask(subject, map[string]int{"offset": offset}, &page) })
		if err != nil {
			return all, max(1, left), err
		}
		all.Streams, all.Consumers = append(all.Streams, present(page.Streams)...), append(all.Consumers, present(page.Consumers)...)
		all.Missing = append(all.Missing, page.Missing...)
		offset += page.Limit
		if left = max(0, page.Total-offset); left == 0 || page.Limit <= 0 || len(all.Streams)+len(all.Consumers)+len(all.Missing) >= maxParts {
			break
		}
	}
	return all, left, nil
}

func present[T any](all []*T) []*T {
	return slices.DeleteFunc(all, func(x *T) bool { return x == nil })
}

func (c *census) listStreams(ctx context.Context, a *access, addr netip.AddrPort, kept *keptTalk) {
	all, left, err := kept.list(ctx, a, addr, "$JS.API.STREAM.LIST")
	if c.unread["stream"] += left; err != nil {
		c.miss("some streams: %v", err)
	}
	c.own = c.accountOf(all.Streams)
	for _, s := range all.Streams {
		id := partID{c.own, s.Config.Name, ""}
		if was := c.streams[id]; was != nil && was.Cluster.from == ofFollower { // whose leader may be gone
			delete(c.streams, id)
		}
		s.Cluster = s.Cluster.seenBy("")
		c.addStream(id, s)
	}
	for _, name := range all.Missing {
		id := partID{c.own, name, ""}
		if c.addStream(id, new(streamState)); c.streams[id] != nil && c.streams[id].Cluster.from != ofLeader {
			c.streams[id].Cluster = c.streams[id].Cluster.silent()
		}
	}
}

// accountOf recognizes the login's streams in the monitoring pages, because a client is not told its account.
func (c *census) accountOf(own []*streamState) string {
	for _, s := range own {
		for account := range c.accounts {
			if seen := c.streams[partID{account, s.Config.Name, ""}]; seen != nil && seen.Created.Equal(s.Created) {
				return account
			}
		}
	}
	return ""
}

// consumersLacking counts, by stream, those that have not been described well.
func (c *census) consumersLacking() map[partID]int {
	lacking := map[partID]int{}
	for id, s := range c.streams {
		lacking[id] = s.State.Consumers
	}
	for id, x := range c.consumer {
		if x.Cluster.from != ofFollower {
			lacking[partID{id.account, id.stream, ""}]--
		}
	}
	maps.DeleteFunc(lacking, func(_ partID, n int) bool { return n <= 0 })
	return lacking
}

// listConsumers asks for those that the pages lack. It skips streams without a leader, whose
// listings would each wait for 4 s.
func (c *census) listConsumers(ctx context.Context, a *access, addr netip.AddrPort, kept *keptTalk) {
	var queue []string
	for id := range c.consumersLacking() {
		if id.account == c.own && c.streams[id].Cluster.from == ofLeader && isStreamName(id.stream) {
			queue = append(queue, id.stream)
		}
	}
	var mu sync.Mutex
	work := func(k *keptTalk) {
		mu.Lock()
		defer mu.Unlock()
		for len(queue) > 0 && ctx.Err() == nil {
			name := queue[0]
			queue = queue[1:]
			mu.Unlock()
			all, _, err := k.list(ctx, a, addr, "$JS.API.CONSUMER.LIST."+name)
			mu.Lock()
			switch c.addListed(name, all); {
			case refusedWith(err, noStream): // it was deleted meanwhile
				delete(c.streams, partID{c.own, name, ""})
			case err != nil && k != kept: // the server may allow no further connection
				queue = append(queue, name)
				return
			case err != nil:
				c.miss("some consumers: %v", err)
				return
			case c.streams[partID{c.own, name, ""}] != nil: // some may have ended meanwhile
				s := c.streams[partID{c.own, name, ""}]
				s.State.Consumers = min(s.State.Consumers, len(all.Consumers)+len(all.Missing))
			}
		}
	}
	var wg sync.WaitGroup
	for range min(listers, len(queue)/16) {
		wg.Go(func() {
			var own keptTalk
			defer own.close()
			work(&own)
		})
	}
	wg.Wait()
	if work(kept); errors.Is(ctx.Err(), context.DeadlineExceeded) && len(queue) > 0 {
		c.miss("some consumers: the time ran out; MONITOR_AT reads them faster")
	}
}

func (c *census) addListed(stream string, all listing) {
	for _, x := range all.Consumers {
		if x.Cluster = x.Cluster.seenBy(""); x.Name != "" { // an offline one has no name here
			c.addConsumer(partID{c.own, stream, x.Name}, x)
		}
	}
	for _, name := range all.Missing {
		id := partID{c.own, stream, name}
		if c.addConsumer(id, new(consumerState)); c.consumer[id] != nil && c.consumer[id].Cluster.from != ofLeader {
			c.consumer[id].Cluster = c.consumer[id].Cluster.silent()
		}
	}
}

// readPages reads each server of this cluster that has a monitoring port.
func (c *census) readPages(ctx context.Context, ports []*monitorPort) {
	var mu sync.Mutex
	var wg sync.WaitGroup
	for _, p := range ports {
		wg.Go(func() {
			defer p.close()
			s := p.serverState(ctx)
			mu.Lock()
			ours := s != nil && c.addServer(s)
			mu.Unlock()
			if !ours {
				return
			}
			err := eachAccount(ctx, p, "consumers=1&config=1", func(a *accountPage[*streamState]) {
				mu.Lock()
				defer mu.Unlock()
				c.addAccount(s.Name, a)
			})
			if mu.Lock(); err != nil {
				c.miss("the streams of other accounts: /jsz: %v", err)
			}
			mu.Unlock()
		})
	}
	wg.Wait()
}

// serverState returns nil if the page cannot be read, which the readings of each second report.
func (p *monitorPort) serverState(ctx context.Context) (s *serverState) {
	ctx, cancel := context.WithTimeout(ctx, greetTimeout)
	defer cancel()
	if p.get(ctx, "/varz", maxPage, &s) != nil || s == nil {
		return nil
	}
	var connz struct {
		Connections []struct{ Subscriptions float64 }
	}
	if s.MaxSubscriptions > 0 && p.get(ctx, "/connz?sort=subs&limit=1", maxPage, &connz) == nil && len(connz.Connections) > 0 {
		s.subscriptions = connz.Connections[0].Subscriptions
	}
	return s
}

// addServer accepts the page of a server that has greeted us, or of another in the same cluster.
func (c *census) addServer(s *serverState) bool {
	was := c.servers[s.Name]
	sameCluster := func(o *serverState) bool { return s.Cluster.Name != "" && o.Cluster.Name == s.Cluster.Name }
	if was != nil && (was.monitored || was.ID != s.ID) || was == nil && !slices.ContainsFunc(slices.Collect(maps.Values(c.servers)), sameCluster) {
		return false
	}
	s.monitored, s.full, c.servers[s.Name] = true, was != nil && was.full, s
	if m := s.JetStream.Meta; m != nil {
		g := m.seenBy(s.Name)
		if g.Leader == "" {
			g.from = ofLeaderless
		}
		if g.from > c.meta.from {
			c.meta = g
		}
	}
	return true
}

// accountPage is an account in /jsz. Its reservations are its limits, as unsigned numbers.
type accountPage[Stream any] struct {
	ID string
	usage
	Streams []Stream `json:"stream_detail"`
}

func (c *census) addAccount(server string, page *accountPage[*streamState]) {
	if len(c.accounts) >= maxParts {
		c.unread["account"]++
		return
	}
	a := &accountState{usage: usage{Memory: page.Memory, Storage: page.Storage}}
	a.Limits.storageLimits = storageLimits{page.ReservedMemory, page.ReservedStorage}
	c.accounts[page.ID] = cmp.Or(c.accounts[page.ID], a)
	for _, s := range present(page.Streams) {
		for _, x := range present(s.Consumers) {
			x.Cluster = x.Cluster.seenBy(server)
			c.addConsumer(partID{page.ID, s.Name, x.Name}, x)
		}
		s.Cluster, s.Consumers = s.Cluster.seenBy(server), nil
		c.addStream(partID{page.ID, s.Name, ""}, s)
	}
}

// eachAccount pages through /jsz, which cannot divide one account. It splits a page that is too large.
func eachAccount[Stream any](ctx context.Context, p *monitorPort, query string, f func(*accountPage[Stream])) error {
	seen := map[string]bool{}
	visit := func(selection string) (int, error) {
		page, err := readAccounts[Stream](ctx, p, query+selection)
		for _, a := range page {
			if !seen[a.ID] {
				seen[a.ID] = true
				f(a)
			}
		}
		return len(page), err
	}
	for offset, limit := 0, 256; offset < maxParts; {
		n, err := visit(fmt.Sprintf("&offset=%d&limit=%d", offset, limit))
		if errors.As(err, new(tooLarge)) && limit > 1 {
			limit /= 16
			continue
		} else if err != nil || offset == 0 && n < limit {
			return err
		}
		if offset += limit; n < limit {
			break
		}
	}
	// Pages can omit accounts: some releases, such as 2.11.1, sort all pages but the first.
	all, err := readAccounts[Stream](ctx, p, fmt.Sprint("accounts=1&limit=", maxParts))
	for _, a := range all {
		if err == nil && !seen[a.ID] {
			_, err = visit("&limit=1&acc=" + url.QueryEscape(a.ID))
		}
	}
	return err
}

func readAccounts[Stream any](ctx context.Context, p *monitorPort, query string) ([]*accountPage[Stream], error) {
	var jsz struct {
		Accounts []*accountPage[Stream] `json:"account_details"`
	}
	if err := p.get(ctx, "/jsz?"+query, maxListing, &jsz); err != nil {
		return nil, err
	}
	return present(jsz.Accounts), nil
}
