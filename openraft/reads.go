package openraft

import (
	"bytes"
	"context"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"strings"
	"sync"

	"raftrig/loadgen"
	"raftrig/loadgen/nodehttp"
	"raftrig/record/history"
	"raftrig/record/requests"
)

// A value is text: its write's number in hexadecimal digits, followed by letters
// derived from that number. It may be shorter than a number; then nobody can tell whose it
// is.

// stampLen is how many bytes of a value its write's number takes.
const stampLen = 16

const letters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"

// text is what the letters of all values are derived from. Earlier releases wrote it
// unchanged.
var text = sync.OnceValue(func() []byte {
	b := make([]byte, loadgen.MaxSize)
	loadgen.FillValue(b)
	for i, c := range b {
		b[i] = letters[int(c)%len(letters)]
	}
	return b
})

// setNumber of the write that writes value, where it has room.
func setNumber(value []byte, number uint64) {
	if len(value) >= stampLen {
		var b [stampLen / 2]byte
		binary.BigEndian.PutUint64(b[:], number)
		hex.Encode(value, b[:])
		mask := loadgen.ValueMask(number)
		for i, c := range text()[stampLen:len(value)] {
			value[stampLen+i] = letter(c, stampLen+i, mask)
		}
	}
}

// letter is the byte at a position of a value, given the byte of text there and the
// write's mask. The mask keeps values from compressing across requests.
func letter(c byte, at int, mask uint64) byte {
	return (letters + "-_")[(c^byte(mask>>(at%8*8)))%64]
}

// value is what a node says that a key holds, read as it comes.
type value struct {
	number uint64 // as loadgen.ReadNumber has it
	size   int    // in bytes
	left   int    // bytes that have not come
	// The two encodings that the bytes so far contradict.
	notMasked, notPlain bool
}

// newValue is one of size bytes.
func newValue(size int) value {
	switch {
	case size < 0 || size > loadgen.MaxSize:
		return value{number: loadgen.Damaged}
	case size > 0 && size < stampLen:
		return value{number: history.Nameless}
	}
	return value{size: size, left: size}
}

// found is the value in an answer to a read, {"Ok":"v"} or {"Ok":null}, of length bytes
// that begin with b; it begins at byte at.
func found(b []byte, length int) (v value, at int) {
	rest, _ := enter(b, `"Ok"`)
	if bytes.HasPrefix(rest, []byte("null")) {
		return value{}, 0
	}
	at = len(b) - len(rest) + len(`"`)
	if at > len(b) || rest[0] != '"' {
		return value{number: loadgen.Damaged}, 0
	}
	return newValue(length - at - len(`"}`)), at
}

// take the next bytes of the value from b, which may have more.
func (v *value) take(b []byte) {
	b = b[:min(len(b), v.left)]
	at := v.size - v.left
	v.left -= len(b)
	for ; at < stampLen && len(b) > 0 && v.number != loadgen.Damaged; at++ {
		digit := strings.IndexByte("0123456789abcdef", b[0])
		if v.number = v.number<<4 | uint64(digit); digit < 0 {
			v.number = loadgen.Damaged
		}
		b = b[1:]
	}
	if v.number == loadgen.Damaged {
		return
	}
	src, mask := text()[at:at+len(b)], loadgen.ValueMask(v.number)
	v.notPlain = v.notPlain || !bytes.Equal(b, src)
	for i := 0; i < len(b) && !v.notMasked; i++ {
		v.notMasked = b[i] != letter(src[i], at+i, mask)
	}
	if v.notPlain && v.notMasked {
		v.number = loadgen.Damaged
	}
}

// Values implements loadgen.Inspector.
func (s *system) Values(ctx context.Context, node int, keys []uint64) (values []uint64, applied uint64, err error) {
	names := make([]string, len(keys))
	for i, key := range keys {
		names[i] = keyName(key)
	}
	for len(names) > 0 {
		var says struct {
			Ok struct {
				Applied uint64
				Values  []string
			}
		}
		if err := nodehttp.Post(ctx, s.addrs[node-1], "/values", names, &says); err != nil {
			return nil, 0, err
		}
		if n := len(says.Ok.Values); n == 0 || n > len(names) {
			return nil, 0, fmt.Errorf("%d values for %d keys", n, len(names))
		}
		for _, holds := range says.Ok.Values {
			v := newValue(len(holds))
			v.take([]byte(holds))
			values = append(values, v.number)
		}
		names, applied = names[len(says.Ok.Values):], says.Ok.Applied
	}
	return values, applied, nil
}

// Writes implements loadgen.Inspector.
func (s *system) Writes(ctx context.Context, node int, first, last uint64) (*requests.Set, uint64, error) {
	return requests.Gather(first, func(from uint64) (p requests.Page, err error) {
		var says struct {
			Ok *struct {
				Twice, Floor, Next uint64
				Writes             string
			}
		}
		if err := nodehttp.Post(ctx, s.addrs[node-1], "/writes", []uint64{from, last}, &says); err != nil {
			return p, err
		}
		if says.Ok == nil {
			return p, errors.New("it does not report which writes it has applied")
		}
		p = requests.Page{Next: says.Ok.Next, Floor: says.Ok.Floor, Twice: says.Ok.Twice}
		p.Writes, err = hex.DecodeString(says.Ok.Writes)
		return p, err
	})
}
