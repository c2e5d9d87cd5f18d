package etcd

import (
	"errors"
	"strconv"
	"strings"

	"google.golang.org/protobuf/encoding/protowire"

	"raftrig/loadgen"
	"raftrig/loadgen/h2"
)

// Of etcd's API (etcdserverpb) only these methods are used, and a few fields of their
// messages: they are written and read by hand.
const (
	putMethod      = "/etcdserverpb.KV/Put"
	rangeMethod    = "/etcdserverpb.KV/Range"
	deleteMethod   = "/etcdserverpb.KV/DeleteRange"
	txnMethod      = "/etcdserverpb.KV/Txn"
	watchMethod    = "/etcdserverpb.Watch/Watch"
	grantMethod    = "/etcdserverpb.Lease/LeaseGrant"
	membersMethod  = "/etcdserverpb.Cluster/MemberList"
	addMethod      = "/etcdserverpb.Cluster/MemberAdd"
	promoteMethod  = "/etcdserverpb.Cluster/MemberPromote"
	removeMethod   = "/etcdserverpb.Cluster/MemberRemove"
	loginMethod    = "/etcdserverpb.Auth/Authenticate"
	statusMethod   = "/etcdserverpb.Maintenance/Status"
	moveMethod     = "/etcdserverpb.Maintenance/MoveLeader"
	hashMethod     = "/etcdserverpb.Maintenance/HashKV"
	snapshotMethod = "/etcdserverpb.Maintenance/Snapshot"
)

var errMessage = errors.New("its response is not an etcd message")

// fields tells f of each field of a message: a number, or bytes.
func fields(b []byte, f func(field protowire.Number, n uint64, bytes []byte)) error {
	for len(b) > 0 {
		field, kind, n := protowire.ConsumeTag(b)
		if n < 0 {
			return errMessage
		}
		b = b[n:]
		var number uint64
		var bytes []byte
		switch kind {
		case protowire.VarintType:
			number, n = protowire.ConsumeVarint(b)
		case protowire.BytesType:
			bytes, n = protowire.ConsumeBytes(b)
		default:
			n = protowire.ConsumeFieldValue(field, kind, b)
		}
		if n < 0 {
			return errMessage
		}
		b = b[n:]
		f(field, number, bytes)
	}
	return nil
}

// header is of every answer.
type header struct{ cluster, member, revision, term uint64 }

func (h *header) decode(b []byte) error {
	return fields(b, func(field protowire.Number, n uint64, _ []byte) {
		switch field {
		case 1:
			h.cluster = n
		case 2:
			h.member = n
		case 3:
			h.revision = n
		case 4:
			h.term = n
		}
	})
}

// keyValue is what a key holds, as mvccpb.KeyValue has it.
type keyValue struct{ key, value []byte }

func (kv *keyValue) decode(b []byte) error {
	return fields(b, func(field protowire.Number, _ uint64, bytes []byte) {
		switch field {
		case 1:
			kv.key = bytes
		case 5:
			kv.value = bytes
		}
	})
}

// decodeAnswer reads the answer to a Put or a Range. value is the number of the one
// that was read, 0 for none.
func decodeAnswer(b []byte) (h header, value uint64, err error) {
	var inner error
	err = fields(b, func(field protowire.Number, _ uint64, bytes []byte) {
		switch field {
		case 1:
			inner = errors.Join(inner, h.decode(bytes))
		case 2:
			var kv keyValue
			inner = errors.Join(inner, kv.decode(bytes))
			value = loadgen.ReadNumber(kv.value)
		}
	})
	return h, value, errors.Join(err, inner)
}

// member is what a node says in answer to Status.
type member struct {
	header
	leader, applied uint64
	committed       uint64
	version         string
	size, quota     uint64 // of its database; quota is 0 before etcd 3.6
	inUse           uint64 // of size; the rest is free after a compaction
	learner         bool
	full, corrupt   bool // it reports a NOSPACE or a CORRUPT alarm, of any member
}

func (m *member) decode(b []byte) error {
	var inner error
	err := fields(b, func(field protowire.Number, n uint64, bytes []byte) {
		switch field {
		case 1:
			inner = m.header.decode(bytes)
		case 2:
			if m.version != string(bytes) { // a lane asks a slow leader, and must not allocate
				m.version = string(bytes)
			}
		case 4:
			m.leader = n
		case 5:
			m.committed = n
		case 6:
			m.term = n
		case 7:
			m.applied = n
		case 3:
			m.size = n
		case 8:
			m.full = m.full || strings.Contains(string(bytes), "NOSPACE")
			m.corrupt = m.corrupt || strings.Contains(string(bytes), "CORRUPT")
		case 9:
			m.inUse = n
		case 10:
			m.learner = n != 0
		case 12:
			m.quota = n
		}
	})
	if m.member == 0 {
		inner = errors.Join(inner, errMessage)
	}
	return errors.Join(err, inner)
}

// appendBytes appends a field of less than 128 bytes.
func appendBytes(b []byte, field byte, text string) []byte {
	return append(append(b, field<<3|2, byte(len(text))), text...)
}

// appendKey appends field 1 of a Put and of a Range.
func appendKey(b []byte, key uint64) []byte {
	b = append(b, 1<<3|2, 0)
	at := len(b)
	b = strconv.AppendUint(append(b, loadgen.KeyPrefix...), key, 10)
	b[at-1] = byte(len(b) - at)
	return b
}

// begin a gRPC message in b's memory.
func begin(b []byte) []byte { return append(b[:0], make([]byte, h2.PrefixLen)...) }
