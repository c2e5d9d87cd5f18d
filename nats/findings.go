package nats

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"raftrig/internal/results/signals"
)

// This file turns two censuses into the signals of the troubled and the fullest parts.

// The classes of entries, and how many of each are reported. Together they have under 1,500 series.
const (
	countClass = iota
	groupClass
	limitClass
	consumerClass
	copyClass
	serverClass
	offlineClass
)

var reported = [...]int{countClass: 9, groupClass: 50, limitClass: 90, consumerClass: 70, copyClass: 40, serverClass: 50, offlineClass: 50}

const (
	// unlimited is below what /jsz makes of a limit of -1.
	unlimited = 1 << 62
	// lostOrigin is three times the interval at which a stream checks its origins.
	lostOrigin = 30 * time.Second
)

type entryKey struct {
	class int
	of    string
}

// finding is what one census says of a part. One with rank 0 is reported only for comparison.
type finding struct {
	rank    float64
	samples []signals.Sample
}

func (f *finding) add(name, of string, value float64) *finding {
	f.samples = append(f.samples, signals.Sample{Name: name, Of: of, Value: value})
	return f
}

// report is a census as findings.
type report struct {
	*census
	findings map[entryKey]*finding
	named    bool            // the names include the account
	down     map[string]bool // servers
	affected map[string]float64
	dead     map[string]float64 // by kind
	watched  string
}

// compare selects the parts by both censuses. watched is the stream that is read every second,
// and nodes has the numbers of its servers.
func compare(before, after *census, watched string, nodes map[string]int) (first, last []signals.Sample) {
	if before.own != after.own { // only one of them could name the account
		own := cmp.Or(before.own, after.own)
		before.rename(own)
		after.rename(own)
	}
	named := max(len(before.accounts), len(after.accounts)) > 1
	was, is := before.report(before, named, watched, nodes), after.report(before, named, watched, nodes)
	rank := map[entryKey]float64{}
	for k, f := range is {
		rank[k] = 2 * f.rank
		if w := was[k]; w != nil {
			rank[k] += w.rank
		}
	}
	var taken [len(reported)]int
	for _, k := range slices.SortedFunc(maps.Keys(rank), func(a, b entryKey) int {
		return cmp.Or(cmp.Compare(rank[b], rank[a]), cmp.Compare(a.of, b.of), a.class-b.class)
	}) {
		if taken[k.class]++; rank[k] <= 0 || taken[k.class] > reported[k.class] {
			continue
		}
		if last = append(last, is[k].samples...); was[k] != nil {
			first = append(first, was[k].samples...)
		}
	}
	return first, last
}

// rename gives the login's account its name.
func (c *census) rename(own string) {
	if c.own != "" {
		return
	}
	for id, s := range c.streams {
		if id.account == "" {
			delete(c.streams, id)
			c.addStream(partID{own, id.stream, ""}, s)
		}
	}
	for id, x := range c.consumer {
		if id.account == "" {
			delete(c.consumer, id)
			c.addConsumer(partID{own, id.stream, id.consumer}, x)
		}
	}
	if a := c.accounts[""]; a != nil {
		delete(c.accounts, "")
		c.accounts[own] = a
	}
	c.own = own
}

func (c *census) report(before *census, named bool, watched string, nodes map[string]int) map[entryKey]*finding {
	r := &report{c, map[entryKey]*finding{}, named, c.downServers(), map[string]float64{}, map[string]float64{}, watched}
	if c.meta.from != unseen {
		r.group("meta group", "the meta group", c.meta)
	}
	for id, s := range c.streams {
		r.stream(id, s)
	}
	for id, x := range c.consumer {
		r.consumerOf(id, x, before.consumer[id])
	}
	r.serversAndAccounts()
	for name, n := range r.affected {
		of := "server " + quoted(name)
		r.entry(offlineClass, of, n).add(signals.GroupsAffected, of, n).samples[0].Node = nodes[name]
	}
	for kind, n := range map[string]int{"stream": len(c.streams), "consumer": len(c.consumer), "account": len(c.accounts), "meta group": 0} {
		r.entry(countClass, kind, 1).add(signals.PartsRead, kind, float64(n)).add(signals.PartsUnread, kind, float64(c.unread[kind])).add(signals.Leaderless, kind, r.dead[kind])
	}
	return r.findings
}

func (r *report) entry(class int, of string, rank float64) *finding {
	f := &finding{rank: rank}
	r.findings[entryKey{class, of}] = f
	return f
}

func (r *report) name(id partID) string {
	var names []string
	if id.consumer != "" {
		names = append(names, "consumer "+quoted(id.consumer))
	}
	if id.stream != "" {
		names = append(names, "stream "+quoted(id.stream))
	}
	switch text := strings.Join(names, " of "); {
	case text == "" && (!r.named || id.account == ""):
		return "the account"
	case text == "":
		return "account " + quoted(id.account)
	case r.named && id.account != "":
		return text + " in account " + quoted(id.account)
	default:
		return text
	}
}

// downServers are those that some leader has lost, and that neither we nor any leader hear.
func (c *census) downServers() map[string]bool {
	down, heard := map[string]bool{}, map[string]bool{}
	judge := func(g group) {
		for _, f := range g.Replicas {
			if g.from == ofLeader && f.connected() {
				heard[f.Name] = true
			} else if g.from != ofFollower && c.servers[f.Name] == nil {
				down[f.Name] = down[f.Name] || f.Offline || g.from == ofLeader
			}
		}
		heard[g.Leader] = heard[g.Leader] || g.from == ofLeader
	}
	judge(c.meta)
	for _, s := range c.streams {
		judge(s.Cluster)
	}
	maps.DeleteFunc(down, func(name string, _ bool) bool { return heard[name] })
	return down
}

// group does not count a replica as offline that is merely new to its leader.
func (r *report) group(kind, of string, g group) {
	replicas, online := float64(len(g.Replicas))+signals.OneIf(g.Leader != ""), signals.OneIf(g.Leader != "")
	for _, f := range g.Replicas {
		if f.Offline || r.down[f.Name] || g.from == ofLeader && f.Active > silence {
			r.affected[f.Name]++
		} else {
			online++
		}
	}
	led, rank := g.from != ofLeaderless, 0.0
	if !led || replicas > 0 && 2*online <= replicas {
		rank = map[string]float64{"meta group": 9, "stream": 3, "consumer": 1}[kind]
		r.dead[kind]++
	}
	r.entry(groupClass, of, rank).add(signals.GroupHasLeader, of, signals.OneIf(led)).add(signals.GroupReplicas, of, replicas).add(signals.GroupOnline, of, online)
}

// limit reports one that is set. step is what one more message, stream or client adds to its use.
func (r *report) limit(kind, setting, of string, used, limit, step float64) *finding {
	if limit <= 0 || limit >= unlimited {
		return new(finding)
	}
	of = setting + signals.LimitOf + of
	reached := signals.OneIf(used+step > limit && step > 0)
	rank := min(1, used/limit) + reached
	if kind == signals.WriteLimit || kind == signals.ConnectionLimit {
		rank += 8 * reached
	}
	return r.entry(limitClass, of, rank).add(kind, of, limit).add(signals.LimitUsed, of, used).add(signals.LimitReached, of, reached)
}

func (r *report) stream(id partID, s *streamState) {
	of, c := r.name(id), s.Config
	if r.group("stream", of, s.Cluster); s.Cluster.from != ofLeader {
		return
	}
	// The readings of each second raise the alarm for the watched stream, and have its lag.
	other := id != partID{r.own, r.watched, ""}
	if c.Discard == "new" && !c.Sealed {
		r.limit(signals.WriteLimit, "max_bytes", of, s.State.Bytes, c.MaxBytes, signals.OneIf(other)*s.messageSize())
		r.limit(signals.WriteLimit, "max_msgs", of, s.State.Messages, c.MaxMessages, signals.OneIf(other))
		if c.PerSubject && c.MaxPerSubject > 1 { // a limit of 1 makes each subject a lock
			subjects := max(1, s.State.Subjects)
			r.limit(signals.WriteLimit, "max_msgs_per_subject", of, s.State.Messages/subjects, c.MaxPerSubject, 0.5/subjects)
		}
	}
	r.limit(signals.CreationLimit, "max_consumers", of, float64(s.State.Consumers), r.consumerLimit(id.account, s), 1)
	for _, f := range s.Cluster.Replicas {
		if replica := of + " on server " + quoted(f.Name); other && f.Lag > 0 && f.connected() {
			r.entry(copyClass, replica, float64(f.Lag)).add(signals.ReplicaLag, replica, float64(f.Lag)).add(signals.ReplicaWrites, replica, s.State.Last)
		}
	}
	for _, o := range present(append(slices.Clone(s.Sources), s.Mirror)) {
		if copied := "the copy of " + quoted(o.Name) + " in " + of; o.Error != nil || o.Active < 0 || o.Active > lostOrigin {
			r.entry(copyClass, copied, unlimited).add(signals.SourceLost, copied, 1)
		}
	}
}

// consumerLimit is the lower of the stream's and the account's, or else the servers' default.
func (r *report) consumerLimit(account string, s *streamState) float64 {
	limit := max(0, s.Config.MaxConsumers)
	a := r.accounts[account]
	if a == nil || !a.asked {
		return limit
	}
	for name, t := range a.tiers() {
		if t.Limits.Consumers > 0 && (name == "" || tierReplicas(name) == s.Config.Replicas) {
			limit = min(cmp.Or(limit, unlimited), t.Limits.Consumers)
		}
	}
	byDefault := 0.0
	for _, server := range r.servers {
		byDefault = max(byDefault, server.JetStream.Limits.Consumers)
	}
	return cmp.Or(limit, byDefault)
}

func (r *report) consumerOf(id partID, x, was *consumerState) {
	of := r.name(id)
	if r.group("consumer", of, x.Cluster); x.Cluster.from != ofLeader {
		return
	}
	if x.Config.MaxWaiting > 1 { // one reader fills a limit of 1
		r.limit(signals.ConnectionLimit, "max_waiting", of, x.Waiting, x.Config.MaxWaiting, 1)
	}
	limit := r.limit(signals.DeliveryLimit, "max_ack_pending", of, x.Unacknowledged, x.Config.MaxAckPending, 1)
	readers, rank := x.Waiting+signals.OneIf(x.Bound), 0.0
	if was != nil && was != x {
		advance := x.Delivered.Position - was.Delivered.Position
		stopped, behind := advance == 0 && was.Backlog > 0, x.Backlog-was.Backlog > advance
		repeats := x.Delivered.Count-was.Delivered.Count > 2*advance
		if atLimit := limit.rank >= 2; stopped || behind || repeats {
			rank = 1 - 1/(2+x.Backlog) + signals.OneIf(atLimit || repeats || stopped && readers > 0)
			limit.rank += 4 * signals.OneIf(atLimit)
		}
	}
	r.entry(consumerClass, of, rank).add(signals.Backlog, of, x.Backlog).add(signals.Position, of, x.Delivered.Position).
		add(signals.Deliveries, of, x.Delivered.Count).add(signals.Readers, of, readers).add(signals.DeliveryPaused, of, signals.OneIf(x.Paused))
}

// tiers has one without a name if the account's limits do not depend on the number of replicas.
func (a *accountState) tiers() map[string]*accountState {
	if maps.DeleteFunc(a.Tiers, func(_ string, t *accountState) bool { return t == nil }); len(a.Tiers) > 0 {
		return a.Tiers
	}
	return map[string]*accountState{"": a}
}

// tierReplicas is 3 for "R3", and 1 without a tier.
func tierReplicas(name string) float64 {
	if len(name) == 2 && name[1] > '0' && name[1] <= '9' {
		return float64(name[1] - '0')
	}
	return 1
}

// storage reports the limits of memory and of files. Each of names is a setting, and each of
// steps the largest usual message.
func (r *report) storage(names [2]string, of string, u usage, l storageLimits, copies float64, steps [2]float64) {
	for i, x := range [2][3]float64{{u.Memory, u.ReservedMemory, l.Memory}, {u.Storage, u.ReservedStorage, l.Storage}} {
		r.limit(signals.WriteLimit, names[i], of, x[0]/copies, x[2], steps[i])
		r.limit(signals.CreationLimit, "reservable "+names[i], of, x[1], x[2], x[2]/20)
	}
}

func (r *report) serversAndAccounts() {
	var largest [2]float64
	byAccount := map[string][2]float64{} // for all replicas
	for id, s := range r.streams {
		i, sizes := int(signals.OneIf(s.Config.Storage != "memory")), byAccount[id.account]
		largest[i], sizes[i] = max(largest[i], s.messageSize()), max(sizes[i], s.messageSize()*max(1, s.Config.Replicas))
		byAccount[id.account] = sizes
	}
	monitored := false
	for name, s := range r.servers {
		monitored = monitored || s.monitored
		r.server("server "+quoted(name), s, largest)
	}
	for id, a := range r.accounts {
		account := r.name(partID{account: id})
		for name, t := range a.tiers() {
			of := account
			if name != "" {
				of = "tier " + quoted(name) + " of " + account
			}
			r.storage([2]string{"max_memory", "max_file"}, of, t.usage, t.Limits.storageLimits, tierReplicas(name), byAccount[id])
			r.limit(signals.CreationLimit, "max_streams", of, t.Streams, t.Limits.Streams, 1)
		}
		if a.asked && !monitored { // the servers' counts include the account's
			r.entry(serverClass, account, 1).add(signals.APIRequests, account, a.API.Total).add(signals.APIErrors, account, a.API.Errors)
		}
	}
}

func (r *report) server(of string, s *serverState, largest [2]float64) {
	if !s.monitored {
		if of = "max_connections" + signals.LimitOf + of; s.full {
			r.entry(limitClass, of, 10).add(signals.ConnectionLimit, of, 0).add(signals.LimitReached, of, 1)
		}
		return
	}
	js := s.JetStream
	r.limit(signals.ConnectionLimit, "max_connections", of, max(s.Connections, signals.OneIf(s.full)*s.MaxConnections), s.MaxConnections, 1)
	r.limit(signals.ConnectionLimit, "max_subscriptions", of, s.subscriptions, s.MaxSubscriptions, 1)
	r.limit(signals.CreationLimit, "max_ha_assets", of, js.Stats.Groups, js.Limits.Groups, 1)
	r.storage([2]string{"max_memory_store", "max_file_store"}, of, js.Stats.usage, js.Config, 1, largest)
	f := r.entry(serverClass, of, 1).add(signals.SlowConsumers, of, max(0, s.SlowConsumers-s.Slow.Routes)).add(signals.StaleConnections, of, s.StaleConnections).
		add(signals.APIRequests, of, js.Stats.API.Total).add(signals.APIErrors, of, js.Stats.API.Errors)
	if js.Meta != nil {
		f.add(signals.APIQueue, of, js.Meta.Pending)
	}
}
