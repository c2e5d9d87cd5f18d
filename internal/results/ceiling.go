package results

import (
	"cmp"
	"slices"
	"time"

	"raftrig/internal/results/limit"
	"raftrig/record"
)

// Loads are the outstanding requests with which a search for the ceiling steps up. At a
// distance, throughput grows with them until the product's window or the CPU is full.
var Loads = []int{256, 1024, 4096, 16384}

// Step is what a ceiling requires of a closed-loop run.
type Step struct {
	Threads    int
	throughput float64
	started    time.Time
	limit      string
	// spoiled means INVALID for more than its load, and overwhelmed that the cluster broke down.
	valid, spoiled, overwhelmed, queued, cold, disksLimited, unfinished bool
	// atCap means that the run reached the most that DISK or APPLY allows.
	atCap bool
}

// StepOf reduces a closed-loop run. Its requests count as queued from a median of three floors.
func StepOf(r *record.Run) Step {
	p50 := Latency(50, r)
	s := Step{
		Threads: r.Knobs.Threads, throughput: r.Throughput(), started: r.Started, limit: limit.Of(r), atCap: limit.DisksFull(r) || limit.ApplyFull(r),
		valid: r.Verdict.Valid, overwhelmed: r.Throughput() <= 0, queued: p50.Median() >= 3*p50.FloorUS, cold: r.Cold() != "",
		disksLimited: r.Conditions != nil && r.Conditions.Disk != nil, unfinished: Unfinished(r),
	}
	for _, why := range r.Verdict.Reasons {
		s.spoiled = s.spoiled || !record.ByLoad(why.Code)
		s.overwhelmed = s.overwhelmed || record.ByLoad(why.Code) || slices.Contains([]string{"leader", "node", "little"}, why.Code)
	}
	return s
}

func (s Step) beats(o Step) bool { return s.throughput > RateTie*o.throughput }
func (s Step) saturated() bool   { return s.limit != limit.ByProduct && s.limit != limit.ByUnknown }

// Search has the steps of one search for the ceiling, in order.
type Search []Step

// Next returns the outstanding requests of the next step, or 0 if the search has ended.
func (s Search) Next() int { return s.next(false) }

// NextInGroups is Next for a load that is divided among Raft groups. It goes on although the CPU is
// full, because more load gives each group larger batches, which cost less per request.
func (s Search) NextInGroups() int { return s.next(true) }

func (s Search) next(beyondSaturation bool) int {
	n := len(s)
	if n == 0 {
		return Loads[0]
	}
	last := s[n-1]
	gains := n == 1 || last.beats(s[n-2])
	// On a limited disk, larger batches can raise throughput again after one level step.
	mayGain := gains || last.disksLimited && (n == 2 || last.beats(s[n-3]))
	switch down := s[0].overwhelmed || s[0].limit == limit.ByLink && s[0].queued; {
	case down && (gains || last.overwhelmed || s[n-2].overwhelmed):
		return last.Threads / 4
	// Threads that poll fill the CPU at any load, so saturation ends the search only once requests queue.
	case down || !mayGain || last.saturated() && last.queued && !beyondSaturation || n >= len(Loads):
		return 0
	}
	return Loads[n]
}

// Best returns the index of the fastest VALID step, or of the fastest if none is, and what has
// limited it. That is the product only if twice the load gained nothing with resources to spare,
// or at the limit of DISK or APPLY.
func (s Search) Best() (index int, limitedBy string) {
	for i, x := range s {
		if best := s[index]; x.valid && !best.valid || x.valid == best.valid && x.throughput > best.throughput {
			index = i
		}
	}
	best, level := s[index], false
	top := Where(s, func(x Step) bool { return !best.beats(x) || x.Threads > best.Threads })
	// More load at such a limit only queues, which often makes that step INVALID.
	if best.valid && best.atCap && len(top) > 1 && !slices.ContainsFunc(top, func(x Step) bool { return x.beats(best) }) {
		return index, limit.ByProduct
	}
	// A step that has collapsed is no evidence, because the ceiling may lie before it.
	evidence := Where(top, func(x Step) bool { return x.limit == limit.ByProduct && !x.spoiled && (x.valid || !best.beats(x)) })
	for _, low := range evidence {
		level = level || !best.beats(low) && slices.ContainsFunc(evidence, func(high Step) bool { return high.Threads >= 2*low.Threads })
	}
	if level && !slices.ContainsFunc(top, func(x Step) bool { return x.saturated() || x.beats(best) }) {
		return index, limit.ByProduct
	}
	if full := Where(slices.Concat([]Step{best}, top, s), Step.saturated); len(full) > 0 {
		return index, full[0].limit
	}
	return index, limit.ByUnknown
}

// Ceiling is the highest throughput per second, with a sample for each search that has a VALID step.
// It is exact only if the product has limited every one of them.
type Ceiling struct {
	Value
	LimitedBy string
	Searches  int
}

// CeilingOf divides steps under equal settings into searches. Each step joins the latest search
// that lacks its load, so that repeats count alike whether they are interleaved or not.
func CeilingOf[T any](runs []T, step func(T) Step) (c Ceiling) {
	var searches []Search // latest first
	for _, r := range slices.SortedStableFunc(slices.Values(runs), func(a, b T) int { return step(a).started.Compare(step(b).started) }) {
		x := step(r)
		if x.unfinished { // its repeat would begin another search
			continue
		}
		i := slices.IndexFunc(searches, func(s Search) bool {
			return !slices.ContainsFunc(s, func(o Step) bool { return o.Threads == x.Threads })
		})
		if i < 0 {
			i, searches = 0, slices.Insert(searches, 0, nil)
		}
		searches[i] = append(searches[i], x)
	}
	for _, s := range searches {
		if i, by := s.Best(); s[i].valid && s[i].throughput > 0 {
			c.Add(Sample{Value: s[i].throughput, Cold: s[i].cold, Run: s[i].started})
			if c.Bound == Exact {
				c.Bound, c.LimitedBy = AtLeast.If(by != limit.ByProduct), by
			}
		}
	}
	c.LimitedBy, c.Searches = cmp.Or(c.LimitedBy, limit.ByUnknown), len(searches)
	return c
}
