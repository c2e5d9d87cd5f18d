package etcd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"sync/atomic"

	"raftrig/internal/catalog"
	"raftrig/loadgen"
)

// A member whose database reaches its quota raises a NOSPACE alarm, and the whole cluster
// then refuses writes until an operator steps in. A run on an existing cluster ends at
// stopShare of the quota, and sends nothing beyond hardShare.
const (
	stopShare    = 0.80
	hardShare    = 0.85
	defaultQuota = 2 << 30
	// tombstoneCost is what the deletion of a key adds to the database, in bytes.
	tombstoneCost = 64
	// leaseBytes is what an object's lease and its number add to an entry.
	leaseBytes = 30
)

const (
	noSpace = "etcdserver: mvcc: database space exceeded"
	// makeRoom keeps the history, which a compaction would take from the cluster's other clients.
	makeRoom = "to make room, follow " + catalog.Procedures + "#recover-from-a-full-etcd-database"
	reclaim  = "old revisions keep their space until the cluster's next compaction"
)

var (
	errNoSpace = errors.New("etcd's database has reached its quota (NOSPACE alarm): " + makeRoom)
	errQuota   = errors.New("stopped at 80% of etcd's quota, before a NOSPACE alarm: use a smaller SIZE or a shorter run; " + reclaim)
)

// budget is the revision at which a run must end. Every answer carries the cluster's
// revision, so lanes enforce it without polling, and count other clients' writes too.
type budget struct {
	cost       float64 // bytes per write; 0 if only the alarm is watched
	quota      float64 // of members that do not report theirs
	begin      uint64  // the revision before the run
	stop, hard atomic.Uint64
	// Each key needs room for the tombstone that cleanup will write.
	keys  uint64 // left by earlier runs
	fresh uint64 // that this run may add
}

// writeCost estimates what one put adds to the database. bbolt fills pages of 4 KiB to 90%,
// and puts at least two entries in a leaf, which then takes whole pages.
func writeCost(size int) float64 {
	const page, overhead, branches = 4096, 80, 1.05
	entry := float64(size + overhead)
	entries := max(2, math.Floor(0.9*page/entry))
	return branches * math.Ceil(entries*entry/page) * page / entries
}

// LogBytes implements loadgen.LogGrower: the database keeps every revision, and the WAL
// keeps up to snapshot-count entries, which is not counted for small values.
func (s *system) LogBytes(size int) int {
	const walFrom = 1 << 10
	if size < walFrom {
		return int(writeCost(size))
	}
	return int(writeCost(size)) + size
}

func (b *budget) quotaOf(m member) float64 { return cmp.Or(float64(m.quota), b.quota) }

// fits returns how many more writes keep m below a share of its quota, also after cleanup.
func (b *budget) fits(m member, share float64) uint64 {
	added := min(b.fresh, max(m.revision, b.begin)-b.begin)
	room := share*b.quotaOf(m) - float64(m.size) - float64(b.keys+added)*tombstoneCost
	// Either each write adds a key, or the fresh keys run out first.
	return uint64(max(0, room/(b.cost+tombstoneCost), (room-float64(b.fresh-added)*tombstoneCost)/b.cost))
}

// observe lowers the budget if other clients have written large values. It never raises it,
// because the reported size lags behind the revision.
func (b *budget) observe(m member) {
	if b == nil || b.cost == 0 {
		return
	}
	for limit, share := range map[*atomic.Uint64]float64{&b.stop: stopShare, &b.hard: hardShare} {
		revision := max(m.revision, b.begin) + b.fits(m, share)
		for old := limit.Load(); revision < old && !limit.CompareAndSwap(old, revision); {
			old = limit.Load()
		}
	}
}

// Reserve implements loadgen.Reserver.
func (s *system) Reserve(ctx context.Context, c loadgen.Config) (estimate string, err error) {
	b := new(budget)
	if !c.Foreign {
		s.budget = b
		return "", nil
	}
	members, leader, err := s.survey(ctx)
	if err != nil {
		return "", fmt.Errorf("cannot check the quota: %w", err)
	}
	if b.keys, err = s.countKeys(ctx, leader); err != nil {
		return "", fmt.Errorf("cannot read keys that begin with %s: %w", loadgen.KeyPrefix, err)
	}
	var assumed string
	b.quota, assumed = s.unreportedQuota(ctx, members, leader)
	b.cost = writeCost(c.Size)
	b.stop.Store(math.MaxUint64)
	b.hard.Store(math.MaxUint64)
	if !c.Preloaded {
		b.fresh = uint64(c.Keys)
	} else if old := s.budget; old != nil { // the reported size lacks the preload's last writes
		b.stop.Store(old.stop.Load())
		b.hard.Store(old.hard.Load())
	}
	if c.Workload != "" { // its keys are longer, and any write may create one
		b.cost, b.fresh = writeCost(c.Size+len(eventPrefix)+leaseBytes)+(objectTombstones-1)*tombstoneCost, math.MaxUint32
	}
	for _, m := range members {
		if m.full {
			return "", errNoSpace
		}
		b.begin = max(b.begin, m.revision)
	}
	for _, m := range members {
		b.observe(m)
	}
	s.budget = b
	fullest := slices.MinFunc(members, func(x, y member) int { return cmp.Compare(b.fits(x, stopShare), b.fits(y, stopShare)) })
	room := float64(max(b.stop.Load(), b.begin) - b.begin)
	return b.plan(c, room, fmt.Sprintf("%s of the %s quota%s are used, so %.0f writes of %d bytes fit below 80%%",
		mebibytes(float64(fullest.size)), mebibytes(b.quotaOf(fullest)), assumed, room, c.Size))
}

// plan refuses a run that is known to make more writes than there is room for.
func (b *budget) plan(c loadgen.Config, room float64, state string) (string, error) {
	writes, lower := 0.0, "RATE, SIZE, WARMUP or MEASURE"
	if c.Preload && !c.Preloaded {
		writes, lower = float64(c.Keys), "KEYS, "+lower
		if writes > room {
			return "", loadgen.Usagef("the preload makes %d writes, about %s; %s: lower KEYS or SIZE", c.Keys, mebibytes(writes*b.cost), state)
		}
		state = fmt.Sprintf("the preload makes %d writes; %s", c.Keys, state)
	}
	if c.Mode == loadgen.Closed {
		if room <= writes+float64(c.Threads) && c.Reads < 1 {
			return "", loadgen.Usagef("%s: use a smaller SIZE or fewer THREADS; %s", state, reclaim)
		}
		return state + "; the run ends there", nil
	}
	load := c.Scheduled(0, c.Warmup+c.Measure) * (1 - c.Reads)
	plan := fmt.Sprintf("the run makes %.0f writes, about %s; %s", load, mebibytes(load*b.cost), state)
	if writes+load > room {
		return "", loadgen.Usagef("%s: lower %s", plan, lower)
	}
	return plan, nil
}

// survey returns the members that answer, and the leader's node.
func (s *system) survey(ctx context.Context) (members []member, leader int, err error) {
	members, nodes := s.members(ctx)
	l := loadgen.Leading(nodes)
	if l == nil {
		return nil, 0, cmp.Or(nodes[0].Err, errors.New("no member leads"))
	}
	return slices.DeleteFunc(members, func(m member) bool { return m.member == 0 }), l.Node, nil
}

// unreportedQuota returns the quota of members whose Status lacks it, and a remark if it
// is a guess.
func (s *system) unreportedQuota(ctx context.Context, members []member, leader int) (quota float64, remark string) {
	if !slices.ContainsFunc(members, func(m member) bool { return m.quota == 0 }) {
		return 0, ""
	}
	if quota = s.quotaMetric(ctx, leader); quota <= 0 {
		return defaultQuota, " (etcd's default, assumed)"
	}
	return quota, ""
}

func mebibytes(n float64) string { return fmt.Sprintf("%.1f MiB", n/(1<<20)) }

// quotaMetric reads the quota of etcd 3.5 and older, whose Status lacks it. It returns 0
// if the metrics cannot be read.
func (s *system) quotaMetric(ctx context.Context, node int) float64 {
	m, err := s.member(ctx, node)
	if err != nil {
		return 0
	}
	p, err := s.metrics(ctx, node, m.member, reuse{})
	if err != nil {
		return 0
	}
	return p.quota
}
