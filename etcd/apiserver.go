package etcd

import (
	"strconv"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc/codes"
	"google.golang.org/protobuf/encoding/protowire"

	"raftrig/internal/workload"
	"raftrig/loadgen"
	"raftrig/loadgen/follow"
	"raftrig/loadgen/h2"
)

// As with Kubernetes's events, objects live for an hour, and share a lease for leaseReuse or
// until it has leaseObjects.
const (
	leaseReuse   = time.Minute
	leaseTTL     = time.Hour + leaseReuse
	leaseObjects = 1000
)

// apiServer is a lane's client for the Kubernetes workload. Like an API server, it keeps each
// object's revision up to date from a watch, and makes its updates conditional on that.
type apiServer struct {
	*follow.Client
	p      *protocol
	tap    laneTap // may be nil
	pods   []pod
	calls  []call // by slot
	watch  laneWatch
	leases *leases
	lease  sharedLease
	// pages are idle streams for lists. Their buffers are too large to keep one per slot.
	pages []*h2.Stream
	name  []byte // scratch
}

// pod has the two latest revisions of an object that the lane has seen.
type pod struct{ revision, previous int64 }

func (p *pod) saw(revision int64) {
	if revision > p.revision {
		p.revision, p.previous = revision, p.revision
	} else if revision < p.revision {
		p.previous = max(p.previous, revision)
	}
}

// changedIn reports whether the object is known to have changed after one revision and up to another.
func (p pod) changedIn(after, upTo int64) bool {
	return after < p.revision && p.revision <= upTo || after < p.previous && p.previous <= upTo
}

type sharedLease struct {
	id      clientv3.LeaseID
	until   int64 // of the lane's clock
	room    int
	granted bool
}

// call is the state of an operation, which may take several requests.
type call struct {
	op loadgen.Operation
	// revision is the one that an update expects, or that a list reads after its first page.
	revision int64
	// more means that another request follows the one under way.
	more bool

	lease   clientv3.LeaseID
	granted bool

	next, end uint64 // the pods that a list has yet to read
	pageEnd   uint64 // next, once this page has ended well
	value     uint64 // of op.Key
	page      *h2.Stream
}

func (a *apiServer) newCall(op loadgen.Operation) call {
	first := op.Key - op.Key%workload.ListLength
	return call{op: op, next: first, end: min(first+workload.ListLength, uint64(len(a.pods)))}
}

// Submit implements loadgen.Client.
func (a *apiServer) Submit(id uint32, op loadgen.Operation) bool {
	a.calls[id] = a.newCall(op)
	return a.Client.Submit(id, op)
}

// request appends the next request of an operation to b.
func (a *apiServer) request(b []byte, id uint32) (msg []byte, method string, stream *h2.Stream) {
	c, stream := &a.calls[id], &a.p.slots[id].stream
	c.more = false
	switch c.op.Verb {
	case workload.Get:
		return appendField(b, 1, a.key(c.op)), rangeMethod, stream
	case workload.List:
		if n := len(a.pages); n > 0 {
			c.page, a.pages = a.pages[n-1], a.pages[:n-1]
		} else {
			c.page = new(h2.Stream)
		}
		const from, to, limit, revision = 1, 2, 3, 4
		b = appendField(b, from, a.key(loadgen.Operation{Key: c.next}))
		b = appendField(b, to, a.key(loadgen.Operation{Key: c.end}))
		return appendNumber(appendNumber(b, limit, workload.PageLength), revision, c.revision), rangeMethod, c.page
	case workload.Create:
		if c.lease == 0 {
			c.lease, c.granted = a.takeLease()
		}
		if c.more = !c.granted; c.more {
			return appendNumber(appendNumber(b, 1, int64(leaseTTL.Seconds())), 2, int64(c.lease)), grantMethod, stream
		}
	default:
		c.revision = a.pods[c.op.Key].revision
	}
	return a.appendTxn(b, c), txnMethod, stream
}

// key returns the name of an operation's object, valid until the next call.
func (a *apiServer) key(op loadgen.Operation) []byte {
	if op.Verb == workload.Create {
		a.name = strconv.AppendUint(append(a.name[:0], eventPrefix...), op.Number, 10)
	} else {
		a.name = appendPod(a.name[:0], op.Key)
	}
	return a.name
}

// appendTxn appends a put on condition of the key's revision. An update reads the key otherwise.
func (a *apiServer) appendTxn(b []byte, c *call) []byte {
	const compare, success, failure = 1, 2, 3
	const target, targetMod, comparedKey, modRevision = 2, 2, 3, 6
	const requestRange, requestPut = 1, 2
	key := a.key(c.op)
	b, at := openField(b, compare)
	b = appendNumber(appendField(appendNumber(b, target, targetMod), comparedKey, key), modRevision, c.revision)
	closeFields(b, at)
	b, at = openField(b, success)
	b, inner := openField(b, requestPut)
	b = appendNumber(appendField(appendField(b, 1, key), 2, a.p.w.Value(a.p.value, c.op.Number)), 3, int64(c.lease))
	closeFields(b, at, inner)
	if c.op.Verb == workload.Update {
		b, at = openField(b, failure)
		b, inner = openField(b, requestRange)
		b = appendField(b, 1, key)
		closeFields(b, at, inner)
	}
	return b
}

// takeLease returns the lease for another object. Until one grant has been answered, each create
// sends its own with the same ID, so that none waits for a request that may be lost.
func (a *apiServer) takeLease() (id clientv3.LeaseID, granted bool) {
	if now := a.p.w.Clock.Now(); a.lease.room == 0 || now >= a.lease.until {
		a.lease = sharedLease{id: a.leases.add(), until: now + int64(leaseReuse), room: leaseObjects}
	}
	a.lease.room--
	return a.lease.id, a.lease.granted
}

// ended frees the stream of a request, however that has ended.
func (a *apiServer) ended(id uint32) {
	if c := &a.calls[id]; c.page != nil {
		a.pages, c.page = append(a.pages, c.page), nil
	}
}

// continues reports whether an operation needs another request, after one has ended in this way.
func (a *apiServer) continues(id uint32, how h2.Status) bool {
	c := &a.calls[id]
	switch ok := how.Code == codes.OK; {
	case c.op.Verb == workload.List && ok:
		c.next = c.pageEnd
		return c.more
	case c.op.Verb == workload.List && c.revision > 0 && how.Text == "etcdserver: mvcc: required revision has been compacted":
		*c = a.newCall(c.op) // as a client of Kubernetes does
		return true
	case c.op.Verb != workload.Create:
	case c.more && (ok || how.Text == "etcdserver: lease already exists"):
		c.granted, a.lease.granted = true, a.lease.granted || a.lease.id == c.lease
		return true
	case how.Code == codes.NotFound && a.lease.id == c.lease:
		a.lease.room = 0
	}
	return false
}

func appendField(b []byte, field byte, value []byte) []byte {
	return protowire.AppendBytes(append(b, field<<3|2), value)
}

func appendNumber(b []byte, field byte, n int64) []byte {
	return protowire.AppendVarint(append(b, field<<3), uint64(n))
}

// openField begins a nested message of less than 2 MiB, with three bytes for its length.
func openField(b []byte, field byte) (_ []byte, at int) {
	return append(b, field<<3|2, 0, 0, 0), len(b) + 4
}

// closeFields ends nested messages at the end of b.
func closeFields(b []byte, opened ...int) {
	for _, at := range opened {
		n := len(b) - at
		b[at-3], b[at-2], b[at-1] = byte(n)|0x80, byte(n>>7)|0x80, byte(n>>14)
	}
}
