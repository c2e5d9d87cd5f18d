package nats

import (
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"raftrig/loadgen/follow"
)

// Each connection tells only which streams its own server leads, because what a server says of
// itself crosses no route and so cannot be lost. A new connection subscribes to the advisories and
// asks once about each stream. From then on, nothing is asked while the leaders stay. Of two
// servers that claim a stream, the one that was elected later gets its publishes.

const (
	// questionsAtOnce keeps the servers' API queue short: at 10,000 requests, they drop all.
	questionsAtOnce = 64
	// askAgainAfter is the time between two questions about a stream that got no answer, in ns.
	askAgainAfter = follow.Grace
)

// groupPeer is what a connection has learned of its server's streams.
type groupPeer struct {
	link  *follow.Link // nil until the server has greeted
	leads []bool
	open  []bool // no leader has been named since the connection began, or since a doubt
	// A sweep asks about the open streams in order. Answers and ticks renew its credit.
	next, credit int
	sweptAt      int64
}

func (p *groupProtocol) greeted(l *follow.Link) error {
	count, peer := len(p.streams), &p.peers[l.Node-1]
	*peer = groupPeer{link: l, leads: make([]bool, count), open: slices.Repeat([]bool{true}, count), credit: questionsAtOnce}
	p.sweep(peer)
	return l.Hosts(count)
}

func (p *groupProtocol) ask(l *follow.Link, group int) bool {
	return l.Write(fmt.Appendf(p.head[:0], "PUB $JS.API.STREAM.INFO.%s %s%d 0\r\n\r\n", p.streams[group].name, l.Own.(*session).publish, group))
}

func (p *groupProtocol) sweep(peer *groupPeer) {
	for ; peer.next < len(peer.open) && peer.credit > 0; peer.next++ {
		if !peer.open[peer.next] {
			continue
		}
		if !p.ask(peer.link, peer.next) {
			return
		}
		peer.credit--
		peer.sweptAt = p.now
	}
}

// askAgain continues a sweep whose questions got no answers, or begins the next.
func (p *groupProtocol) askAgain(peer *groupPeer) {
	if peer.link == nil {
		return
	}
	if peer.next == len(peer.open) && p.now-peer.sweptAt >= askAgainAfter {
		peer.next, peer.sweptAt = 0, p.now
	}
	peer.credit = questionsAtOnce
	if p.sweep(peer); peer.credit < questionsAtOnce {
		_ = peer.link.Flush() // the next poll finds the error
	}
}

// answered takes a stream's information, which its leader sends, or else each of its replicas.
func (p *groupProtocol) answered(l *follow.Link, f *frame) error {
	s, peer := l.Own.(*session), &p.peers[l.Node-1]
	group, ok := digits(f.subject[min(s.prefix, len(f.subject)):])
	if !ok || group >= uint64(len(peer.open)) {
		return stray(l, f)
	}
	peer.credit = min(peer.credit+1, questionsAtOnce)
	p.sweep(peer)
	var says streamInfo
	if json.Unmarshal(f.payload, &says) != nil || says.Cluster.Leader == "" {
		return nil
	}
	switch {
	case says.Cluster.Leader != p.servers[l.Node-1]:
		peer.open[group] = false
	case peer.leads[group]: // an advisory has come first
	case !says.Cluster.Since.IsZero():
		return p.claim(l, int(group), uint64(says.Cluster.Since.UnixNano()))
	case s.undated:
		return p.claim(l, int(group), 1)
	}
	return nil
}

// announced takes the advisory of a new leader.
func (p *groupProtocol) announced(l *follow.Link, f *frame) error {
	var says struct {
		Stream    string    `json:"stream"`
		Leader    string    `json:"leader"`
		Timestamp time.Time `json:"timestamp"`
	}
	err, peer := json.Unmarshal(f.payload, &says), &p.peers[l.Node-1]
	group, count, ours := parseName(says.Stream)
	switch {
	case err != nil || !ours || int(count) != len(peer.leads):
	case says.Leader == p.servers[l.Node-1]:
		g := &p.streams[group]
		g.reign, g.electedAt = g.reign+1, p.w.Clock.Now()
		return p.claim(l, group, uint64(says.Timestamp.UnixNano()))
	case peer.leads[group]:
		return p.doubt(l, group)
	}
	return nil
}

func (p *groupProtocol) claim(l *follow.Link, group int, since uint64) error {
	peer := &p.peers[l.Node-1]
	peer.leads[group], peer.open[group] = true, false
	return l.LeadsGroup(group, l.Node, since)
}

// doubt withdraws a server's claim. It also asks, because the evidence may be older than the claim.
func (p *groupProtocol) doubt(l *follow.Link, group int) error {
	peer := &p.peers[l.Node-1]
	if group >= len(peer.leads) || !peer.leads[group] {
		return nil
	}
	peer.leads[group], peer.open[group] = false, true
	p.ask(l, group) // without room, the next sweep asks
	return l.LeadsGroup(group, 0, 0)
}
