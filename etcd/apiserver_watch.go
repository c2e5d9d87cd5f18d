package etcd

import (
	"fmt"

	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/protobuf/encoding/protowire"

	"raftrig/loadgen/follow"
	"raftrig/loadgen/h2"
	"raftrig/record"
)

// watchResponseMax bounds a response in bytes. A watch that has fallen behind gets a thousand
// revisions at once, each with the previous value.
const watchResponseMax = 256 << 20

var registryEnd = clientv3.GetPrefixRangeEnd(registryPrefix)

// laneWatch is a lane's watch of registryPrefix. It moves to each new leader.
type laneWatch struct {
	conn    *conn // nil if it has to be created again
	id      int64 // responses with another one are left from an earlier leader
	next    int64 // the first revision that has not been delivered
	retryAt int64
	begun   bool        // a node has confirmed it once
	events  []laneEvent // scratch
}

// watchStream carries the watches of one connection.
type watchStream struct {
	h2.Stream
	token    *token // with which it was opened; nil while it is closed
	canceled int64  // the last ID
}

// Ready implements loadgen.Client. The first request waits for the watch.
func (a *apiServer) Ready() bool { return a.watch.begun && a.Client.Ready() }

// Poll implements loadgen.Client.
func (a *apiServer) Poll() int {
	defer a.keepWatching()
	return a.Client.Poll()
}

// Wait implements loadgen.Client.
func (a *apiServer) Wait(until int64) int {
	defer a.keepWatching()
	return a.Client.Wait(until)
}

// keepWatching creates the watch at the leader, unless it is there.
func (a *apiServer) keepWatching() {
	leader, _ := a.Leader()
	if leader == 0 {
		return
	}
	c, w := a.p.conns[leader-1], &a.watch
	if c == w.conn || !c.link.Connected() || c.Draining || a.p.w.Clock.Now() < w.retryAt {
		return
	}
	const create, from, to, start, progressNotify, prevKV, id = 1, 1, 2, 3, 4, 6, 7
	msg, at := openField(begin(a.name), create)
	msg = appendNumber(appendBytes(appendBytes(msg, from, registryPrefix), to, registryEnd), start, w.next)
	msg = appendNumber(appendNumber(appendNumber(msg, progressNotify, 1), prevKV, 1), id, w.id+1)
	closeFields(msg, at)
	if a.name = msg; c.sendWatch(msg) {
		w.conn, w.id, w.retryAt = c, w.id+1, a.p.w.Clock.Now()+follow.AskEvery
		if a.tap != nil {
			a.tap.watching(leader, w.next)
		}
	}
	_ = c.link.Flush() // follow sees what is wrong with it
}

// sendWatch sends a WatchRequest, and opens the stream if necessary. False means not now.
func (c *conn) sendWatch(msg []byte) bool {
	s := &c.watches
	if c.link.Room() < requestMax {
		return false
	}
	if s.token == nil {
		t := c.protocol.access.current()
		if t == nil {
			c.protocol.Ask(c.link)
			return false
		}
		c.Metadata, c.MaxMessage = t.headers, watchResponseMax
		if c.Open(&s.Stream, watchMethod) != nil {
			return false
		}
		s.token = t
	}
	if c.Room(&s.Stream) < len(msg) {
		return false
	}
	h2.Seal(msg)
	c.Send(&s.Stream, msg, false)
	return true
}

// watched takes a WatchResponse.
func (a *apiServer) watched(c *conn, b []byte) error {
	const watchID, created, canceled, compactRevision, cancelReason = 2, 3, 4, 5, 6
	var r reader
	w, id, isCreated, isCanceled := &a.watch, r.number(b, watchID), r.number(b, created) != 0, r.number(b, canceled) != 0
	switch {
	case r.err != nil:
	case isCreated && isCanceled:
		// A stream keeps its first token, which may have expired. The error ends the connection.
		err := fmt.Errorf("node %d refuses to watch %s: %.200q", c.link.Node, registryPrefix, r.nested(b, cancelReason))
		if a.p.access.reject(c.watches.token); !w.begun {
			a.p.w.Fail(err)
		}
		return err
	case c != w.conn || id != w.id:
		const cancel = 2
		msg, at := openField(begin(a.name), cancel)
		msg = appendNumber(msg, 1, id)
		if closeFields(msg, at); !isCanceled && id != c.watches.canceled && c.sendWatch(msg) {
			c.watches.canceled = id
		}
	case isCreated:
		w.begun = true
	case isCanceled:
		w.conn = nil
		if compacted := r.number(b, compactRevision); compacted > w.next {
			a.p.w.Event(record.Event{Kind: record.Refused, Node: c.link.Node,
				Text: fmt.Sprintf("revisions %d to %d were compacted before the watch had delivered them", w.next, compacted-1)})
			w.next = compacted
		}
	default:
		a.deliver(&r, b)
	}
	return r.err
}

// deliver passes on the events of a response.
func (a *apiServer) deliver(r *reader, response []byte) {
	const header, revision, events = 1, 3, 11
	const kind, kv, prevKV = 1, 2, 3
	w, now := &a.watch, a.p.w.Clock.Now()
	w.events = w.events[:0]
	r.each(response, func(field protowire.Number, _ uint64, b []byte) {
		if field == events {
			v, prev := r.version(r.nested(b, kv)), r.version(r.nested(b, prevKV))
			w.events = append(w.events, laneEvent{
				key: v.key, deleted: r.number(b, kind) != 0, number: v.number, revision: v.revision, prevNumber: prev.number, prevRevision: prev.revision,
			})
		}
	})
	if r.err != nil {
		return
	}
	for _, e := range w.events {
		w.next = max(w.next, e.revision+1)
		if key, ok := podOf(e.key); ok && key < uint64(len(a.pods)) {
			a.pods[key].saw(e.revision)
		}
		a.p.w.Observer.Delivered(e.number, now)
	}
	if a.tap != nil {
		a.tap.delivered(r.number(r.nested(response, header), revision), w.events)
	}
}

// watchEnded takes the end of a connection's stream, as when its node has no leader.
func (a *apiServer) watchEnded(c *conn, how h2.Status) {
	if expired(how.Code, how.Text) {
		a.p.access.reject(c.watches.token)
	}
	if c.watches.token = nil; a.watch.conn == c {
		a.watch.conn = nil
	}
	if !a.watch.begun {
		a.p.w.Event(record.Event{Kind: record.Refused, Node: c.link.Node, Text: "watch: " + how.Error()})
	}
}
