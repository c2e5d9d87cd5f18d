package etcd

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"strconv"

	"github.com/cespare/xxhash/v2"
	"go.etcd.io/bbolt"
	"golang.org/x/sys/unix"
	"google.golang.org/grpc"
	"google.golang.org/protobuf/encoding/protowire"

	"raftrig/internal/run/safety"
	"raftrig/internal/workload"
	"raftrig/loadgen"
	"raftrig/record/requests"
)

// content is what a node holds of the keys of runs, all that was ever written there
// included.
type content struct {
	applied
	values map[uint64]uint64 // by key, the number of its last write; see podBit
	// state is a hash of what the keys under our prefix hold now. No compaction changes it.
	state                      uint64
	index, revision, compacted uint64
	// discarded means that a compaction without an archive has covered some of the run's writes.
	discarded, archived bool
}

// podBit distinguishes a pod from the plain key with the same number, which another run may have left.
const podBit = 1 << 63

// InspectWorkload implements loadgen.Safety.InspectWorkload.
func (s *system) InspectWorkload(name string, keys int64) {
	if s.inspectedPods = 0; name == workload.Kubernetes {
		s.inspectedPods = uint64(keys)
	}
}

// selection is the writes with numbers from first to last, up to a revision.
type selection struct{ first, last, revision uint64 }

// Values implements loadgen.Inspector. They are of the moment at which Writes was
// asked last, if it was: both are in one answer of the node's.
func (s *system) Values(ctx context.Context, node int, keys []uint64) ([]uint64, uint64, error) {
	c := s.contents[node]
	if c == nil {
		var err error
		if c, err = s.content(ctx, node, selection{}); err != nil {
			return nil, 0, err
		}
	}
	values := make([]uint64, len(keys))
	for i, key := range keys {
		if key < s.inspectedPods {
			key |= podBit
		}
		values[i] = c.values[key]
	}
	return values, c.index, nil
}

// Writes implements loadgen.Inspector.
func (s *system) Writes(ctx context.Context, node int, first, last uint64) (*requests.Set, uint64, error) {
	c, err := s.content(ctx, node, selection{first, last, math.MaxUint64})
	if err != nil {
		return nil, 0, err
	}
	if s.contents == nil {
		s.contents = map[int]*content{}
	}
	s.contents[node] = c
	switch {
	case !c.discarded:
		return &c.writes, c.twice, nil
	case s.archive.first == first: // the run has just ended, so its keys are intact
		return nil, 0, safety.ErrCompacted
	}
	return nil, 0, errCompacted
}

// Hash implements loadgen.Hasher. Unlike HashKV it is available at any number of revisions.
func (s *system) Hash(node int) (hash, position uint64) {
	c := s.contents[node]
	if c.discarded {
		return c.state, c.revision
	}
	return c.hash + c.state, c.revision
}

// content reads a node's database, which it gives away as it is (Maintenance.Snapshot):
// etcd keeps every version of every key there, until its history is compacted.
func (s *system) content(ctx context.Context, node int, sel selection) (*content, error) {
	file, err := os.CreateTemp("", "raftrig-etcd-*.db")
	if err != nil {
		return nil, err
	}
	defer os.Remove(file.Name())
	err = s.call(ctx, node, func(ctx context.Context, conn *grpc.ClientConn) error { return snapshot(ctx, conn, file) })
	if err := errors.Join(err, file.Close()); err != nil {
		return nil, fmt.Errorf("its database: %w", needsRoot(err, "only root may download it"))
	}
	return readContent(file.Name(), sel, &s.archive)
}

func snapshot(ctx context.Context, conn *grpc.ClientConn, to io.Writer) error {
	stream, err := conn.NewStream(ctx, &grpc.StreamDesc{ServerStreams: true}, snapshotMethod, grpc.ForceCodec(codec{}))
	if err != nil {
		return err
	}
	if err := errors.Join(stream.SendMsg([]byte{}), stream.CloseSend()); err != nil {
		return err
	}
	for {
		var part []byte
		if err := stream.RecvMsg(&part); err == io.EOF {
			return nil
		} else if err != nil {
			return err
		}
		var blob []byte
		if err := fields(part, func(field protowire.Number, _ uint64, b []byte) {
			if field == 3 {
				blob = b
			}
		}); err != nil {
			return err
		}
		if _, err := to.Write(blob); err != nil { // the last is a digest, behind the end of the database
			return err
		}
	}
}

// Names in the database, as etcd's server/storage/schema has them.
var (
	keyBucket, metaBucket = []byte("key"), []byte("meta")
	consistentIndex       = []byte("consistent_index")
	compactions           = [][]byte{[]byte("scheduledCompactRev"), []byte("finishedCompactRev")}
)

func readContent(path string, sel selection, a *archive) (*content, error) {
	db, err := bbolt.Open(path, 0o600, &bbolt.Options{ReadOnly: true})
	if err != nil {
		return nil, err
	}
	defer db.Close()
	c := &content{values: map[uint64]uint64{}}
	return c, db.View(func(tx *bbolt.Tx) error {
		meta, keys := tx.Bucket(metaBucket), tx.Bucket(keyBucket)
		if meta == nil || keys == nil || len(meta.Get(consistentIndex)) != 8 {
			return errors.New("not an etcd database")
		}
		for _, name := range compactions {
			c.compacted = max(c.compacted, revisionOf(meta.Get(name)))
		}
		c.index, c.revision = binary.BigEndian.Uint64(meta.Get(consistentIndex)), c.compacted
		return c.read(keys, sel, a)
	})
}

// tombstoneLen is the length of a deletion's entry name: a revision and a mark.
const tombstoneLen = 18

// read visits the stored versions in the order of their revisions.
func (c *content) read(versions *bbolt.Bucket, sel selection, a *archive) error {
	c.applied, c.archived = a.restore(c.compacted, sel)
	others := map[string]uint64{} // a hash of the latest version, by key without a number
	release := pageReleaser(versions.Tx())
	err := versions.ForEach(func(at, version []byte) error {
		release(len(at) + len(version))
		var kv keyValue
		if err := kv.decode(version); err != nil {
			return err
		}
		revision, deleted := revisionOf(at), len(at) == tombstoneLen
		c.revision = max(c.revision, revision)
		name, ours := bytes.CutPrefix(kv.key, []byte(loadgen.KeyPrefix))
		key, err := strconv.ParseUint(string(name), 10, 64)
		if pod, ok := podOf(kv.key); ok {
			key, err = pod|podBit, nil
		}
		switch {
		case !ours:
		case bytes.HasPrefix(kv.key, []byte(eventPrefix)): // written once, and too many to keep
			c.add(sel, loadgen.ReadNumber(kv.value), revision, version)
		case err != nil && deleted:
			delete(others, string(name))
		case err != nil:
			others[string(name)] = xxhash.Sum64(version)
		case deleted:
			delete(c.values, key)
		default:
			number := loadgen.ReadNumber(kv.value)
			c.values[key] = number
			c.add(sel, number, revision, version)
		}
		return nil
	})
	if sel.last >= sel.first && sel.last > 0 && c.compacted > 0 && !c.archived && c.writes.Len() == 0 {
		c.discarded = true // the keys may have been deleted since
	}
	for _, hash := range others {
		c.state += hash
	}
	for key, number := range c.values {
		var pair [16]byte
		binary.LittleEndian.PutUint64(pair[:], key)
		binary.LittleEndian.PutUint64(pair[8:], number)
		c.state += xxhash.Sum64(pair[:])
	}
	return err
}

// add counts a stored version if it is one of the selected writes.
func (c *content) add(sel selection, number, revision uint64, version []byte) {
	switch {
	case sel.last == 0 || number < sel.first || number == loadgen.Damaged:
	case revision <= c.compacted:
		// A compaction keeps each key's latest version. So if it covered any of the
		// run's writes, one of them or a later one is left within its range.
		c.discarded = !c.archived
	case revision <= sel.revision && number <= sel.last:
		c.hash += xxhash.Sum64(version)
		if !c.writes.Add(number) {
			c.twice++
		}
	}
}

// pageReleaser returns a function that counts the bytes read from a database, and drops its
// mapped pages after every few megabytes. The client would otherwise grow to the file's size.
func pageReleaser(tx *bbolt.Tx) func(bytes int) {
	read := 0
	return func(bytes int) {
		if read += bytes; read >= 2<<20 {
			read = 0
			_, _, _ = unix.Syscall(unix.SYS_MADVISE, tx.DB().Info().Data, uintptr(tx.Size()), unix.MADV_DONTNEED)
		}
	}
}

// revisionOf decodes the main revision from etcd's encoding; it is 0 for a missing one.
func revisionOf(b []byte) uint64 {
	if len(b) < 8 {
		return 0
	}
	return binary.BigEndian.Uint64(b)
}

var errCompacted = fmt.Errorf("%v (%w)", safety.ErrCompacted, errors.ErrUnsupported)
