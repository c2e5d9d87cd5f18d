package hdr

import (
	"bytes"
	"compress/zlib"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"io"
	"sync"

	"github.com/HdrHistogram/hdrhistogram-go"
)

// maxPlainBytes is far above the counts of any histogram that raftrig writes.
const maxPlainBytes = 4 << 20

var errEncoding = errors.New("not a histogram in the V2 compressed encoding")

// inflaters are kept, because each has a window of 32 KiB, which is more than most histograms.
var inflaters sync.Pool

func inflater(r io.Reader) (io.Reader, error) {
	if z, ok := inflaters.Get().(io.Reader); ok {
		return z, z.(zlib.Resetter).Reset(r, nil)
	}
	return zlib.NewReader(r)
}

// Decode returns the [Buckets] of the histogram that [Encode] has written. The library's Decode
// would allocate the empty ones too, which takes most of the time of a page with many runs.
func Decode(encoded string) (all []Bucket, err error) {
	raw, err := base64.StdEncoding.DecodeString(encoded)
	if err != nil || len(raw) < outerHeader {
		return nil, errEncoding
	}
	z, err := inflater(bytes.NewReader(raw[outerHeader:]))
	if err != nil {
		return nil, errEncoding
	}
	defer inflaters.Put(z)
	b, err := io.ReadAll(io.LimitReader(z, maxPlainBytes))
	if err != nil || len(b) < hdrhistogram.ENCODING_HEADER_SIZE || len(b) == maxPlainBytes {
		return nil, errEncoding
	}
	digits, lowest := binary.BigEndian.Uint32(b[12:]), binary.BigEndian.Uint64(b[16:])
	if digits > 5 || lowest > 1<<32 {
		return nil, errEncoding
	}
	l, index := layout(int(digits), max(1, lowest)), int64(0)
	all = make([]Bucket, 0, len(b))
	for b = b[hdrhistogram.ENCODING_HEADER_SIZE:]; len(b) > 0; {
		count, n := binary.Varint(b)
		to := l.Lowest(uint64(index)+1) - 1
		if n <= 0 || index < 0 || to < 0 {
			return nil, errEncoding
		}
		if count > 0 {
			all = append(all, Bucket{index, to, count})
		}
		b, index = b[n:], index+max(1, -count)
	}
	return all, nil
}
