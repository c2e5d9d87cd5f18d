package history

import (
	"bufio"
	"bytes"
	"cmp"
	"compress/gzip"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"io"
	"os"

	"raftrig/internal/text/textfile"
	"raftrig/record"
	"raftrig/record/requests"
)

// Open the history of a run: path is its record's, or the history's own.
func Open(path string) (*History, error) {
	if record.IsName(path) {
		path = textfile.Stem(path) + Extension
	}
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	var h *History
	if info, statErr := f.Stat(); statErr == nil && info.Mode().IsRegular() {
		h, err = decode(f, info.Size())
	} else {
		h, err = Decode(f)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return h, nil
}

// Decode reads a history from a stream. Unlike Open, it holds the compressed data in memory.
func Decode(r io.Reader) (*History, error) {
	data, err := io.ReadAll(io.LimitReader(r, maxOps*opSize+1))
	if err != nil {
		return nil, fmt.Errorf("history is truncated: %w", err)
	}
	if len(data) > maxOps*opSize {
		return nil, errTooMany
	}
	return decode(bytes.NewReader(data), int64(len(data)))
}

// decode makes two passes. The first applies the limits in constant memory, so that the
// second allocates exactly what a legal history needs.
func decode(file io.ReaderAt, size int64) (*History, error) {
	first, err := begin(file, size)
	if err != nil {
		return nil, err
	}
	n, err := first.count(declaredSize(file, size))
	if err != nil {
		return nil, err
	}
	second, err := begin(file, size)
	if err != nil {
		return nil, err
	}
	return second.load(n)
}

// pass reads the decompressed data that follows the header.
type pass struct {
	Header
	in    *bufio.Reader
	limit *expander
	// opsAt is the offset of the operations in the decompressed data.
	opsAt int64
}

// begin reads the header.
func begin(file io.ReaderAt, size int64) (*pass, error) {
	compressed := &counter{Reader: io.NewSectionReader(file, 0, size)}
	z, err := gzip.NewReader(compressed)
	if err != nil {
		return nil, fmt.Errorf("not a history: %w", err)
	}
	p := &pass{limit: &expander{compressed: compressed, plain: &counter{Reader: z}}}
	p.in = bufio.NewReaderSize(p.limit, 1<<16)
	head, err := p.in.ReadSlice('\n')
	if err != nil || json.Unmarshal(head, &p.Header) != nil || p.Format != format || p.AckedBytes < 0 || p.UnknownBytes < 0 {
		return nil, fmt.Errorf("not a supported history: it does not begin with %q", format)
	}
	if n := max(p.AckedBytes, p.UnknownBytes); n > maxSetBytes {
		return nil, fmt.Errorf("history: a set of %d bytes exceeds the limit of %d MiB", n, maxSetBytes>>20)
	}
	p.opsAt = int64(len(head) + p.AckedBytes + p.UnknownBytes)
	return p, nil
}

// count returns the number of operations, and keeps none of them.
func (p *pass) count(declared int64) (int, error) {
	if declared-p.opsAt > maxOps*opSize {
		return 0, fmt.Errorf("%w according to its gzip trailer, unless the file is truncated", errTooMany)
	}
	for _, size := range []int{p.AckedBytes, p.UnknownBytes} {
		p.limit.section(freeSetBytes)
		if _, err := p.in.Discard(size); err == errExpansion {
			return 0, err
		} else if err != nil {
			return 0, fmt.Errorf("history is truncated in its header: %w", unexpected(err))
		}
	}
	p.limit.section(freeOpBytes)
	most := max(declared-p.opsAt, undeclaredOpBytes)
	n, err := p.in.Discard(int(most) + 1)
	switch {
	case err == nil:
		return 0, errUndeclared
	case err == errExpansion:
		return 0, err
	case err != io.EOF || n%opSize != 0:
		return 0, fmt.Errorf("history is truncated in operation %d: %w", n/opSize+1, unexpected(err))
	}
	return n / opSize, nil
}

func unexpected(err error) error {
	if err == io.EOF {
		return io.ErrUnexpectedEOF
	}
	return err
}

// load reads the sets and n operations.
func (p *pass) load(n int) (*History, error) {
	h := &History{Header: p.Header}
	for _, set := range []struct {
		*requests.Set
		size int
	}{{&h.Acked, h.AckedBytes}, {&h.Unknown, h.UnknownBytes}} {
		p.limit.section(freeSetBytes)
		b := make([]byte, set.size)
		_, err := io.ReadFull(p.in, b)
		if err = cmp.Or(err, set.UnmarshalBinary(b)); err != nil {
			return nil, fmt.Errorf("history: %w", err)
		}
	}
	p.limit.section(freeOpBytes)
	if n > 0 {
		h.Ops = make([]Op, n)
	}
	var b [opSize]byte
	for i := range h.Ops {
		if _, err := io.ReadFull(p.in, b[:]); err != nil {
			return nil, fmt.Errorf("history is truncated in operation %d: %w", i+1, err)
		}
		op := Op{
			Call:   int64(binary.LittleEndian.Uint64(b[0:])),
			Return: int64(binary.LittleEndian.Uint64(b[8:])),
			Value:  binary.LittleEndian.Uint64(b[16:]),
			Key:    binary.LittleEndian.Uint32(b[24:]),
			Kind:   Kind(b[28]),
			Node:   b[29],
		}
		if op.Kind >= kinds || op.Call > op.Return {
			return nil, fmt.Errorf("operation %d of the history is malformed: %+v", i+1, op)
		}
		h.Ops[i] = op
	}
	return h, nil
}
