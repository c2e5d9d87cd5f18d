package etcd

import (
	"cmp"
	"fmt"

	"google.golang.org/protobuf/encoding/protowire"

	"raftrig/internal/workload"
	"raftrig/loadgen"
)

// version is a key at one revision, with the number of its write. It is zero for a missing key.
type version struct {
	key      []byte
	number   uint64
	revision int64
}

// reader decodes nested messages, and keeps the first error.
type reader struct{ err error }

func (r *reader) each(b []byte, f func(field protowire.Number, n uint64, b []byte)) {
	if err := fields(b, f); r.err == nil {
		r.err = err
	}
}

// field returns the value of a field that is not repeated.
func (r *reader) field(b []byte, want protowire.Number) (number uint64, bytes []byte) {
	r.each(b, func(field protowire.Number, n uint64, b []byte) {
		if field == want {
			number, bytes = n, b
		}
	})
	return number, bytes
}

func (r *reader) number(b []byte, field protowire.Number) int64 {
	n, _ := r.field(b, field)
	return int64(n)
}

// nested returns the field at the end of a path, or nil.
func (r *reader) nested(b []byte, path ...protowire.Number) []byte {
	for _, field := range path {
		_, b = r.field(b, field)
	}
	return b
}

// version decodes an mvccpb.KeyValue.
func (r *reader) version(b []byte) version {
	const key, modRevision, value = 1, 3, 5
	return version{r.nested(b, key), loadgen.ReadNumber(r.nested(b, value)), r.number(b, modRevision)}
}

// Fields of RangeResponse, TxnResponse and ResponseOp.
const (
	rangeKVs, rangeMore        = 2, 3
	txnSucceeded, txnResponses = 2, 3
	responseRange              = 1
)

// answer takes the response to a request of an operation.
func (a *apiServer) answer(id uint32, b []byte) (h header, err error) {
	var r reader
	if err := h.decode(r.nested(b, 1)); err != nil || r.err != nil {
		return h, errMessage
	}
	c, done, revision := &a.calls[id], &a.p.slots[id].done, int64(h.revision)
	switch {
	case c.op.Verb == workload.Get:
		done.Value = r.version(r.nested(b, rangeKVs)).number
	case c.op.Verb == workload.List:
		c.revision = cmp.Or(c.revision, revision)
		a.listed(&r, c, b)
		done.Value = c.value
	case c.more: // a grant
	case r.number(b, txnSucceeded) != 0:
		done.Order = max(1, h.revision) - 1
		a.wrote(c, revision)
	case c.op.Verb == workload.Create:
		done.Outcome = loadgen.Unknown
		a.contradicted("%s existed before it was created", a.key(c.op))
	default:
		current := r.version(r.nested(b, txnResponses, responseRange, rangeKVs))
		done.Conflict, done.Value = true, current.number
		if p := &a.pods[c.op.Key]; current.revision > c.revision {
			p.saw(current.revision)
		} else if r.err == nil {
			*p = pod{revision: current.revision} // or it could never be updated again
			a.contradicted("an update of %s at revision %d failed its condition, and found revision %d", a.key(c.op), c.revision, current.revision)
		}
	}
	return h, r.err
}

func (a *apiServer) contradicted(format string, args ...any) {
	a.p.w.Observer.Contradicted(fmt.Sprintf(format, args...))
}

func (a *apiServer) wrote(c *call, revision int64) {
	if a.tap != nil {
		a.tap.acked(a.key(c.op), c.op.Number, revision)
	}
	if c.op.Verb != workload.Update {
		return
	}
	p := &a.pods[c.op.Key]
	if p.changedIn(c.revision, revision-1) {
		a.contradicted("an update of %s on condition of revision %d succeeded at revision %d, although the key had changed in between", a.key(c.op), c.revision, revision)
	}
	p.saw(revision)
}

// listed checks that a page has the next pods as they were at the list's revision. No pod is ever deleted.
func (a *apiServer) listed(r *reader, c *call, page []byte) {
	next := c.next
	r.each(page, func(field protowire.Number, _ uint64, b []byte) {
		if field != rangeKVs {
			return
		}
		v := r.version(b)
		key, ok := podOf(v.key)
		switch {
		case !ok || r.err != nil:
			return
		case key != next || key >= c.end:
			a.contradicted("a list of pods %d to %d at revision %d returned pod %d in position %d", c.next, c.end-1, c.revision, key, next)
		case v.revision > c.revision || a.pods[key].changedIn(v.revision, c.revision):
			a.contradicted("a list at revision %d returned revision %d of %s, which was not current then", c.revision, v.revision, v.key)
		case v.number == loadgen.Damaged:
			a.contradicted("a list at revision %d returned a damaged value of %s", c.revision, v.key)
		}
		if key == c.op.Key {
			c.value = v.number
		}
		next = max(next, key+1)
	})
	c.pageEnd, c.more = next, r.number(page, rangeMore) != 0 && next > c.next && next < c.end
	if !c.more && next < c.end && r.err == nil {
		a.contradicted("a list at revision %d lacks pods %d to %d", c.revision, next, c.end-1)
	}
}
