package etcd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/protobuf/encoding/protowire"

	"raftrig/loadgen"
)

const (
	// cleanupBatch bounds the keys of one request. etcd applies nothing else during a
	// deletion, and older versions load the values of the keys that they list.
	cleanupBatch = 128
	// cleanupStep bounds the wait for one answer.
	cleanupStep = 30 * time.Second
	// lastShare is the part of the remaining quota that cleanup may take in any case, so
	// that a nearly full database can be emptied in turns with compactions.
	lastShare = 0.1
	// commitPages is the free space, in bytes, that commits need for copying pages. If
	// tombstones take it, the file grows by as much.
	commitPages = 64 << 10
)

var errTombstones = errors.New("each deletion stores a tombstone, and more would bring the database too close to its quota: run cleanup again after the cluster's next compaction, or " + makeRoom)

// cleanup deletes the keys of runs: the prefix and a number, and a workload's objects and leases.
// It never compacts or defragments, which would affect the cluster's other clients.
func (s *system) cleanup(ctx context.Context) (string, error) {
	bounded, cancel := context.WithTimeout(ctx, cleanupStep)
	defer cancel()
	members, leader, err := s.survey(bounded)
	if err != nil {
		return "", err
	}
	var b budget
	b.quota, _ = s.unreportedQuota(bounded, members, leader)
	d := deleter{allowed: b.tombstones(members)}
	for digit := 0; digit < 10 && err == nil; digit++ {
		err = s.call(ctx, leader, func(ctx context.Context, conn *grpc.ClientConn) error {
			d.conn = conn
			return d.deleteBelow(ctx, loadgen.KeyPrefix+strconv.Itoa(digit))
		})
	}
	if err == nil {
		err = s.withLibrary(ctx, d.deleteObjects)
	}
	did := fmt.Sprintf("deleted %d keys under %s", d.deleted, loadgen.KeyPrefix)
	if d.revoked > 0 {
		did += fmt.Sprintf(" and revoked %d of raftrig's leases", d.revoked)
	}
	switch {
	case d.refused:
		return "", fmt.Errorf("%s, but not all: %w", did, errTombstones)
	case err != nil:
		return "", fmt.Errorf("%s, and cleanup can be run again: %w", did, cmp.Or(ctx.Err(), err))
	}
	return did + "; " + reclaim, nil
}

// tombstones returns how many keys can be deleted without endangering a member's quota.
func (b *budget) tombstones(members []member) uint64 {
	allowed := uint64(math.MaxUint64)
	if slices.ContainsFunc(members, func(m member) bool { return m.full }) {
		return allowed // the alarm is raised already, and deletions are the way out
	}
	for _, m := range members {
		quota, size := b.quotaOf(m), float64(m.size)
		reusable := size - float64(cmp.Or(m.inUse, m.size))
		room := max(reusable+stopShare*quota-size, max(0, reusable-commitPages)+lastShare*(quota-size))
		allowed = min(allowed, uint64(max(0, room)/tombstoneCost))
	}
	return allowed
}

// deleter deletes up to allowed keys of runs.
type deleter struct {
	conn             *grpc.ClientConn
	allowed, deleted uint64
	revoked          int
	refused          bool // keys are left, because allowed was reached
}

func (d *deleter) ask(ctx context.Context, method string, request []byte) (answer []byte, err error) {
	ctx, cancel := context.WithTimeout(ctx, cleanupStep)
	defer cancel()
	err = d.conn.Invoke(ctx, method, request, &answer, grpc.ForceCodec(codec{}))
	return answer, err
}

// deleteBelow deletes the keys of runs that begin with prefix, which is one of them. It
// descends by digits instead of paging, because etcd counts the whole range for each page.
func (d *deleter) deleteBelow(ctx context.Context, prefix string) error {
	const limit, keysOnly = 3 << 3, 8 << 3
	request := protowire.AppendVarint(append(keyRange(prefix, prefix+":"), keysOnly, 1, limit), cleanupBatch)
	answer, err := d.ask(ctx, rangeMethod, request)
	if err != nil {
		return err
	}
	keys, count, err := decodeRange(answer)
	if err != nil {
		return err
	}
	if count <= uint64(len(keys)) {
		return d.deleteOurs(ctx, keys)
	}
	if len(keys) > 0 && keys[0] == prefix {
		err = d.deleteOurs(ctx, keys[:1])
	}
	for digit := 0; digit < 10 && err == nil; digit++ {
		if key := prefix + strconv.Itoa(digit); ours(key) {
			err = d.deleteBelow(ctx, key)
		}
	}
	return err
}

// deleteOurs deletes the keys of runs from a sorted listing, in ranges that hold no others.
func (d *deleter) deleteOurs(ctx context.Context, keys []string) error {
	for len(keys) > 0 {
		n := 0
		for n < len(keys) && ours(keys[n]) && d.deleted+uint64(n) < d.allowed {
			n++
		}
		if n == 0 {
			if d.refused = ours(keys[0]); d.refused {
				return errTombstones
			}
			keys = keys[1:]
			continue
		}
		answer, err := d.ask(ctx, deleteMethod, keyRange(keys[0], keys[n-1]+"\x00"))
		if err == nil {
			err = fields(answer, func(field protowire.Number, deleted uint64, _ []byte) {
				if field == 2 {
					d.deleted += deleted
				}
			})
		}
		if err != nil {
			return err
		}
		keys = keys[n:]
	}
	return nil
}

// ours reports whether a run could have written the key.
func ours(key string) bool {
	n, err := strconv.ParseUint(strings.TrimPrefix(key, loadgen.KeyPrefix), 10, 64)
	return err == nil && key == loadgen.Operation{Key: n}.Name()
}

// countKeys returns an upper bound of the keys that cleanup would delete, in units of tombstoneCost.
func (s *system) countKeys(ctx context.Context, node int) (uint64, error) {
	plain, err := s.countRange(ctx, node, loadgen.KeyPrefix+"0", loadgen.KeyPrefix+":")
	if err != nil {
		return 0, err
	}
	objects, err := s.countRange(ctx, node, kubePrefix, kubeEnd)
	return plain + objectTombstones*objects, err
}

func (s *system) countRange(ctx context.Context, node int, from, to string) (uint64, error) {
	const countOnly = 9 << 3
	answer, err := s.ask(ctx, node, rangeMethod, append(keyRange(from, to), countOnly, 1))
	if err != nil {
		return 0, err
	}
	_, count, err := decodeRange(answer)
	return count, err
}

// keyRange begins a Range or a DeleteRange request.
func keyRange(from, to string) []byte { return appendBytes(appendBytes(nil, 1, from), 2, to) }

// decodeRange returns the listed keys, and how many the range holds.
func decodeRange(answer []byte) (keys []string, count uint64, err error) {
	var inner error
	err = fields(answer, func(field protowire.Number, n uint64, b []byte) {
		switch field {
		case 2:
			var kv keyValue
			inner = errors.Join(inner, kv.decode(b))
			keys = append(keys, string(kv.key))
		case 4:
			count = n
		}
	})
	return keys, count, errors.Join(err, inner)
}
