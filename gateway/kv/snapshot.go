package kv

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"

	"github.com/cespare/xxhash/v2"

	"raftrig/record/requests"
)

// A snapshot on the wire, little-endian:
//
//	magic     8 bytes, ends in the version of the format
//	applied, count, malformed, keys, sum, chain   8 bytes each
//	keys times: length of the command, 4 bytes; the command
//	length of the numbers of all writes, 8 bytes; the numbers, as requests.Set has them;
//	the same of those that came twice
//	checksum  xxHash64 of all before it, 8 bytes
//
// The map of one of several Raft groups has the numbers as requests.Spans has them. Its magic ends
// in groupedVersion plus its shardBits.
const (
	groupedVersion = 0x80
	magic          = "rrigkv\x00\x02"
	headerSize     = len(magic) + 6*8
	// maxWrites bounds the numbers in bytes.
	maxWrites = requests.MaxParts*(requests.ChunkBits/8+16) + 64<<20
)

func (l layout) magic() []byte {
	b := []byte(magic)
	if l.grouped {
		b[len(b)-1] = groupedVersion + l.shardBits
	}
	return b
}

// Snapshot is a state that later commands do not change. It is safe for
// concurrent use.
type Snapshot struct {
	layout layout
	status Status
	bytes  int64     // of the commands
	writes [2][]byte // all, and those that came twice
	shards []table
}

// Applied is the index of the last command.
func (s *Snapshot) Applied() uint64 { return s.status.Applied }

// Size is how many bytes WriteTo writes.
func (s *Snapshot) Size() int {
	return headerSize + 4*int(s.status.Keys) + int(s.bytes) + 8 + len(s.writes[0]) + 8 + len(s.writes[1]) + 8
}

// WriteTo writes the snapshot to w.
func (s *Snapshot) WriteTo(w io.Writer) (int64, error) {
	hash, written := xxhash.New(), int64(0)
	buffer := bufio.NewWriterSize(io.MultiWriter(w, hash), 64<<10)
	write := func(b []byte) error {
		n, err := buffer.Write(b) // bufio keeps the first error
		written += int64(n)
		return err
	}
	head, _ := binary.Append(s.layout.magic(), binary.LittleEndian, s.status)
	write(head)
	var length [4]byte
	for _, cmds := range s.shards {
		for cmd := range cmds.commands() {
			binary.LittleEndian.PutUint32(length[:], uint32(len(cmd)))
			write(length[:])
			if err := write(cmd); err != nil {
				return written, err
			}
		}
	}
	for _, numbers := range s.writes {
		write(binary.LittleEndian.AppendUint64(nil, uint64(len(numbers))))
		write(numbers)
	}
	if err := buffer.Flush(); err != nil {
		return written, err
	}
	n, err := w.Write(binary.LittleEndian.AppendUint64(nil, hash.Sum64()))
	return written + int64(n), err
}

// Restore replaces the state by the snapshot that r holds up to its end. When
// it returns an error the state is what it was. Memory grows with what was
// read, not with what the header promises.
func (m *Map) Restore(r io.Reader) error {
	var fresh *Map
	var err error
	if unread, ok := r.(*snapshotReader); ok && unread.pipe == nil {
		fresh, err = unread.snapshot.share()
	} else {
		fresh, err = read(r)
	}
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		err = errors.New("truncated")
	}
	if err != nil {
		return fmt.Errorf("snapshot of the key-value map: %w", err)
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.status, m.bytes, m.writes, m.twice = fresh.status, fresh.bytes, fresh.writes, fresh.twice
	m.layout, m.shards, m.lastShare = fresh.layout, fresh.shards, fresh.lastShare
	m.publish()
	return nil
}

// share returns the snapshot's state as a map that copies each shard before it writes to it.
func (s *Snapshot) share() (*Map, error) {
	m := s.layout.empty()
	m.status, m.bytes = s.status, s.bytes
	for i, cmds := range s.shards {
		m.shards[i].cmds = cmds
	}
	return m, errors.Join(m.writes.UnmarshalBinary(s.writes[0]), m.twice.UnmarshalBinary(s.writes[1]))
}

func read(r io.Reader) (*Map, error) {
	in := bufio.NewReaderSize(r, 64<<10)
	hash := xxhash.New()
	hashed := io.TeeReader(in, hash)
	head := make([]byte, headerSize)
	if _, err := io.ReadFull(hashed, head); err != nil {
		return nil, err
	}
	l := soleLayout
	if version := head[len(magic)-1]; version >= groupedVersion {
		l = layout{true, min(version-groupedVersion, maxShardBits)}
	}
	if !bytes.HasPrefix(head, l.magic()) {
		return nil, fmt.Errorf("begins with %x, not with %x: another format or version", head[:len(magic)], magic)
	}
	m := l.empty()
	if _, err := binary.Decode(head[len(magic):], binary.LittleEndian, &m.status); err != nil {
		return nil, err
	}

	var b [8]byte
	var sum uint64
	for k := range m.status.Keys {
		if _, err := io.ReadFull(hashed, b[:4]); err != nil {
			return nil, err
		}
		n := binary.LittleEndian.Uint32(b[:])
		if n < KeySize || n > MaxCommand {
			return nil, fmt.Errorf("entry %d is %d bytes long: %d to %d are possible", k, n, KeySize, MaxCommand)
		}
		cmd := make([]byte, n)
		if _, err := io.ReadFull(hashed, cmd); err != nil {
			return nil, err
		}
		s := m.shardOf(Key(cmd))
		s.owned = 1
		if s.cmds.put(cmd) != nil {
			return nil, fmt.Errorf("key %d is there twice", Key(cmd))
		}
		m.bytes += int64(n)
		sum += xxhash.Sum64(cmd)
	}
	for _, set := range []numbers{m.writes, m.twice} {
		if _, err := io.ReadFull(hashed, b[:]); err != nil {
			return nil, err
		}
		if n := binary.LittleEndian.Uint64(b[:]); n > maxWrites {
			return nil, fmt.Errorf("%d bytes of writes: %d are possible", n, maxWrites)
		} else if numbers, err := io.ReadAll(io.LimitReader(hashed, int64(n))); err != nil {
			return nil, err
		} else if uint64(len(numbers)) < n {
			return nil, io.ErrUnexpectedEOF
		} else if err := set.UnmarshalBinary(numbers); err != nil {
			return nil, err
		}
	}
	want := hash.Sum64()
	if _, err := io.ReadFull(in, b[:]); err != nil {
		return nil, err
	}
	if got := binary.LittleEndian.Uint64(b[:]); got != want {
		return nil, fmt.Errorf("checksum is %016x, its content has %016x", got, want)
	}
	if sum != m.status.Sum {
		return nil, fmt.Errorf("pairs sum to %016x, the header says %016x", sum, m.status.Sum)
	}
	if m.status.Count < m.status.Keys {
		return nil, fmt.Errorf("%d keys from %d commands", m.status.Keys, m.status.Count)
	}
	if _, err := in.ReadByte(); err == nil {
		return nil, errors.New("goes on after its checksum")
	} else if err != io.EOF {
		return nil, err
	}
	return m, nil
}
