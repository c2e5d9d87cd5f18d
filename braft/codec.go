package braft

import (
	"encoding/binary"
	"errors"
	"fmt"
	"net/netip"
	"strings"

	"google.golang.org/protobuf/encoding/protowire"

	"raftrig/loadgen"
)

// The frames of baidu_std, by hand: a client sends two kinds and reads two.
//
//	"PRPC", length of meta and body (4 bytes, big-endian), length of meta (the
//	same), meta, body
const (
	headerLen = 12
	// maxFrame bounds a frame that comes in. A reply to what the client asks
	// has some 40 bytes, or a line of text when it is an error.
	maxFrame = 32 << 10
	// maxGroup bounds the name of a group.
	maxGroup = 255
	// maxRequest bounds an exchange on the wire: fixed part, correlation id, three
	// numbers with their tags.
	maxRequest = 128
)

// Tags of fields: their number, and 0 for a varint or 2 for bytes.
const (
	tagVarint1 = 1 << 3
	tagVarint2 = 2 << 3
	tagVarint3 = 3 << 3
	tagVarint4 = 4 << 3
	tagVarint5 = 5 << 3
	tagBytes1  = 1<<3 | 2
	tagBytes2  = 2<<3 | 2
	tagBytes5  = 5<<3 | 2
)

// The calls up to the correlation id's value.
var (
	callExchange        = beginCall(atomicService, "exchange")
	callCompareExchange = beginCall(atomicService, "compare_exchange")
	callLeader          = beginCall("braft.CliService", "get_leader")
	// callsGet are by what they promise. braft's own example has the first.
	callsGet = [...][]byte{
		loadgen.Linearizable: beginCall(atomicService, "get"),
		loadgen.Lease:        beginCall(atomicService, "lease_get"),
		loadgen.Local:        beginCall(atomicService, "local_get"),
	}
)

const atomicService = "example.AtomicService"

// beginCall makes what precedes the correlation id in every request for a method.
// The lengths are still to be set.
func beginCall(service, method string) []byte {
	request := protowire.AppendString([]byte{tagBytes1}, service)
	request = protowire.AppendString(append(request, tagBytes2), method)
	b := []byte("PRPC\x00\x00\x00\x00\x00\x00\x00\x00")
	b = protowire.AppendBytes(append(b, tagBytes1), request)
	return append(b, tagVarint4)
}

// appendCall appends a call, whose message has these numbers as its fields, to an
// empty b.
func appendCall(b, call []byte, correlation uint64, fields ...int64) []byte {
	b = append(b, call...)
	b = protowire.AppendVarint(b, correlation)
	meta := len(b) - headerLen
	for i, n := range fields {
		b = protowire.AppendVarint(append(b, byte(i+1)<<3), uint64(n))
	}
	setLengths(b, meta)
	return b
}

// appendLeader appends a get_leader to an empty b.
func appendLeader(b []byte, correlation uint64, group string) []byte {
	b = append(b, callLeader...)
	b = protowire.AppendVarint(b, correlation)
	meta := len(b) - headerLen
	b = protowire.AppendString(append(b, tagBytes1), group)
	setLengths(b, meta)
	return b
}

func setLengths(b []byte, meta int) {
	binary.BigEndian.PutUint32(b[4:], uint32(len(b)-headerLen))
	binary.BigEndian.PutUint32(b[8:], uint32(meta))
}

// reply is one frame that came in. Its slices point into what was read.
type reply struct {
	correlation uint64
	code        int32 // 0 unless the call failed
	text        []byte
	body        []byte
}

// decode reads the first frame of b and returns how long it is; 0 when not all
// of it has come.
func (r *reply) decode(b []byte) (int, error) {
	if n := min(4, len(b)); string(b[:n]) != "PRPC"[:n] {
		return 0, fmt.Errorf("it does not speak baidu_std, but sent %.20q", b)
	}
	if len(b) < headerLen {
		return 0, nil
	}
	size, meta := binary.BigEndian.Uint32(b[4:]), binary.BigEndian.Uint32(b[8:])
	if size > maxFrame-headerLen {
		return 0, fmt.Errorf("a reply of %d bytes: at most %d are possible", size, maxFrame-headerLen)
	}
	if meta > size {
		return 0, fmt.Errorf("a reply of %d bytes with a meta of %d", size, meta)
	}
	end := headerLen + int(size)
	if len(b) < end {
		return 0, nil
	}
	body := b[headerLen+int(meta) : end]
	if err := r.decodeMeta(b[headerLen : headerLen+int(meta)]); err != nil {
		return 0, err
	}
	r.body = body
	return end, nil
}

// fields hands over the fields of a message one by one: the tag, and the number or
// the bytes behind it. False when the message is malformed, or f says so.
func fields(b []byte, f func(tag, n uint64, data []byte) bool) bool {
	for len(b) > 0 {
		tag, used := protowire.ConsumeVarint(b)
		num, typ := protowire.DecodeTag(tag)
		if used < 0 || !num.IsValid() {
			return false
		}
		b = b[used:]
		var n uint64
		var data []byte
		switch typ {
		case protowire.VarintType:
			n, used = protowire.ConsumeVarint(b)
		case protowire.BytesType:
			data, used = protowire.ConsumeBytes(b)
		default:
			used = protowire.ConsumeFieldValue(num, typ, b)
		}
		if used < 0 || !f(tag, n, data) {
			return false
		}
		b = b[used:]
	}
	return true
}

var errMeta = errors.New("a reply whose meta is malformed")

// decodeMeta reads an RpcMeta. A reply that the client did not ask for in this
// form, compressed or with an attachment, is an error.
func (r *reply) decodeMeta(b []byte) error {
	*r = reply{}
	var answers, correlated bool
	var compressed, attached uint64
	response := func(tag, n uint64, data []byte) bool {
		switch tag {
		case tagVarint1:
			r.code = int32(n)
		case tagBytes2:
			r.text = data
		}
		return true
	}
	ok := fields(b, func(tag, n uint64, data []byte) bool {
		switch tag {
		case tagBytes2:
			answers = true
			return fields(data, response)
		case tagVarint3:
			compressed = n
		case tagVarint4:
			r.correlation, correlated = n, true
		case tagVarint5:
			attached = n
		}
		return true
	})
	switch {
	case !ok:
		return errMeta
	case !answers || !correlated:
		return errors.New("a frame that is not a reply")
	case uint32(compressed) != 0 || uint32(attached) != 0:
		return errors.New("a reply that is compressed or has an attachment")
	}
	return nil
}

// counter is the body of a reply to an exchange or a get. One that has no old value
// was not carried out: it is a redirect.
type counter struct {
	success       bool
	key, new, old int64
	has           uint8  // bit n for field n
	redirect      []byte // points into what was read
}

const hasValues = 1<<2 | 1<<3 | 1<<4 // key, new, old

func (e *counter) decode(b []byte) error {
	*e = counter{}
	ok := fields(b, func(tag, n uint64, data []byte) bool {
		switch tag {
		case tagVarint1:
			e.success = n != 0
		case tagVarint2:
			e.key = int64(n)
		case tagVarint3:
			e.new = int64(n)
		case tagVarint4:
			e.old = int64(n)
		case tagBytes5:
			e.redirect = data
			return true
		default:
			return true
		}
		e.has |= 1 << (tag >> 3)
		return true
	})
	values := e.has & hasValues
	if !ok || e.has&(1<<1) == 0 || values != hasValues && (values != 0 || e.success) {
		return errors.New("a malformed reply")
	}
	return nil
}

// decodeLeader reads the reply to a get_leader.
func decodeLeader(b []byte) (peerID string, err error) {
	ok := fields(b, func(tag, _ uint64, data []byte) bool {
		if tag == tagBytes1 {
			peerID = string(data)
		}
		return true
	})
	if !ok || peerID == "" {
		return "", errors.New("a malformed reply to get_leader")
	}
	return peerID, nil
}

// parsePeerID reads the address in a peer id: ip:port:index, where newer
// versions of braft append a role.
func parsePeerID(s string) (netip.AddrPort, error) {
	port := strings.LastIndexByte(s, ']') + 1 // behind an IPv6 address, with the colons in it
	parts := strings.SplitN(s[port:], ":", 3)
	addr, err := netip.ParseAddrPort(s[:port] + strings.Join(parts[:min(2, len(parts))], ":"))
	if err != nil || addr.Port() == 0 {
		return netip.AddrPort{}, fmt.Errorf("%.60q is not a peer id with an IP address and a port", s)
	}
	return netip.AddrPortFrom(addr.Addr().Unmap(), addr.Port()), nil
}

// peerID is the node at addr as braft names it.
func peerID(addr netip.AddrPort) string { return addr.String() + ":0" }
