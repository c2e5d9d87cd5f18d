package hdr

import (
	"bytes"
	"compress/zlib"
	"encoding/base64"
	"encoding/binary"
	"math"
	"sync/atomic"

	"github.com/HdrHistogram/hdrhistogram-go"
)

type encoder struct {
	plain      []byte
	compressed bytes.Buffer
	zlib       *zlib.Writer // 800 kB
}

// outerHeader has a cookie and a length, before the compressed part.
const outerHeader = 8

// spare is the one encoder that is kept. A sync.Pool would keep one per processor.
var spare atomic.Pointer[encoder]

// Encode returns the V2 compressed encoding of h in base64, as the library's Encode does.
func Encode(h *hdrhistogram.Histogram) string {
	const (
		varints     = 0x10 // in a cookie: the counts have variable length
		innerHeader = hdrhistogram.ENCODING_HEADER_SIZE
	)
	e := spare.Swap(nil)
	if e == nil {
		e = new(encoder)
		e.zlib, _ = zlib.NewWriterLevel(nil, zlib.BestCompression)
	}
	defer spare.Store(e)
	order := binary.BigEndian

	b := appendCounts(append(e.plain[:0], make([]byte, innerHeader)...), h)
	order.PutUint32(b, uint32(hdrhistogram.V2EncodingCookieBase|varints))
	order.PutUint32(b[4:], uint32(len(b)-innerHeader))
	order.PutUint32(b[12:], uint32(h.SignificantFigures()))
	order.PutUint64(b[16:], uint64(h.LowestTrackableValue()))
	order.PutUint64(b[24:], uint64(h.HighestTrackableValue()))
	order.PutUint64(b[32:], math.Float64bits(1)) // the values are not scaled
	e.plain = b

	e.compressed.Reset()
	e.compressed.Write(make([]byte, outerHeader))
	e.zlib.Reset(&e.compressed)
	_, _ = e.zlib.Write(e.plain) // a buffer does not fail
	_ = e.zlib.Close()
	b = e.compressed.Bytes()
	order.PutUint32(b, uint32(hdrhistogram.V2CompressedEncodingCookieBase|varints))
	order.PutUint32(b[4:], uint32(len(b)-outerHeader))
	return base64.StdEncoding.EncodeToString(b)
}

// appendCounts writes each bucket's count, and -n for a run of n > 1 empty ones. The format's
// varints equal Go's below 2^62.
func appendCounts(b []byte, h *hdrhistogram.Histogram) []byte {
	if h.TotalCount() == 0 {
		return append(b, 0)
	}
	var next int64
	for x := range Buckets(h) {
		if gap := x.Index - next; gap == 1 {
			b = append(b, 0)
		} else if gap > 1 {
			b = binary.AppendVarint(b, -gap)
		}
		b, next = binary.AppendVarint(b, x.Count), x.Index+1
	}
	return b
}
