package evidence

import (
	"slices"

	"raftrig/internal/results"
)

// Kind is a way in which requests are held up.
type Kind int

// Unexplained is the kind of a delay with which nothing coincides.
const Unexplained Kind = 0

// These kinds are interruptions that are timed on a node.
const (
	Defragmentation   Kind = iota + 1
	ProcessPause           // the process did not run at all
	QuotaThrottle          // a CPU quota stopped the process
	CoreWait               // a thread was runnable, but had no core
	GarbageCollection      // the server's own figure for its collector's pauses
	CompactionPause        // a compaction blocked writes
	Unresponsive           // a process that cannot be inspected answered a ping late
	LongSync               // a sync of the log took far longer than usual
	LongCommit             // so did a commit of the state machine's database
	LongApply              // so did an apply
	HungSync               // a sync had not returned when the window closed
	HungApply              // nor had an apply
	LateSend               // the client sent a request late

	// The following kinds are activities: work that is not timed as an interruption, but can cause
	// any, such as late replies, long applies or a shortage of CPU. Two are a node's maintenance.

	Snapshotting    // it takes a snapshot or compacts
	SnapshotInstall // it receives the leader's snapshot

	// The other activities are workloads, by which some clients can slow all others.

	LaggingWatcher // a watcher is far behind
	WatchFanOut    // each write goes to many watchers
	ExpensiveReads // reads are large or long
	LeaseExpiry    // many leases expire
	LargeValues    // writes are large
	SlowType       // one type of request is timed as slow
	CPUHeavyType   // one type of request comes with much CPU time
	ReadFlood      // there are many reads

	// Kinds is the number of kinds, including Unexplained.
	Kinds
)

// IsActivity reports whether only the delayed requests show how long a kind held them up.
func (k Kind) IsActivity() bool { return k >= Snapshotting }

// IsWorkload reports whether a kind is an activity of the cluster's clients.
func (k Kind) IsWorkload() bool { return k >= LaggingWatcher }

// IsRootCause reports whether no activity of the node can have caused a kind of interruption.
func (k Kind) IsRootCause() bool {
	return k == Defragmentation || k == ProcessPause || k == QuotaThrottle || k == LateSend || k == HungSync
}

// family returns one kind for all interruptions that come from the same resource.
func (k Kind) family() Kind {
	switch k {
	case GarbageCollection, Unresponsive:
		return ProcessPause
	case QuotaThrottle:
		return CoreWait
	case LongCommit, HungSync:
		return LongSync
	case HungApply:
		return LongApply
	}
	return k
}

// Interruption is a time in which a node made no progress. Most signals do not say when within
// a reading it occurred, so it lies somewhere within its period.
type Interruption struct {
	Period
	Kind Kind
	Node int
	// Lasted is the best estimate of its length.
	Lasted float64
	// Proven is the length that an answer may claim. AtLeast means that the true one can be longer.
	Proven  float64
	AtLeast bool
	// Inferred means that the process itself could not be inspected.
	Inferred bool
}

// Interruptions are ordered by node, with the client's last.
type Interruptions []Interruption

// On keeps a node's.
func (all Interruptions) On(node int) Interruptions {
	return results.Where(all, func(i Interruption) bool { return i.Node == node })
}

// OfKind keeps those of one kind.
func (all Interruptions) OfKind(kind Kind) Interruptions {
	return results.Where(all, func(i Interruption) bool { return i.Kind == kind })
}

// Lasting keeps those that lasted at least so long.
func (all Interruptions) Lasting(length float64) Interruptions {
	return results.Where(all, func(i Interruption) bool { return i.Lasted >= length })
}

// During keeps those that overlap a period.
func (all Interruptions) During(p Period) Interruptions {
	return results.Where(all, func(i Interruption) bool { return i.Overlaps(p) })
}

// Total adds up how long they lasted.
func (all Interruptions) Total() (sum float64) {
	for _, i := range all {
		sum += i.Lasted
	}
	return sum
}

// Longest returns the first of the longest, or the zero value if there is none.
func (all Interruptions) Longest() (longest Interruption) {
	for _, i := range all {
		if i.Lasted > longest.Lasted {
			longest = i
		}
	}
	return longest
}

// explain reports whether one of them accounts for another interruption, which is then only its
// effect: whatever is in progress while a process stands still is timed as long too.
func (all Interruptions) explain(effect Interruption) bool {
	return slices.ContainsFunc(all, func(i Interruption) bool { return i.explains(effect) })
}

func (i Interruption) explains(effect Interruption) bool {
	if !i.Overlaps(effect.Period) {
		return false
	}
	if i.Kind.family() == CoreWait {
		// A wait for the CPU is measured exactly, and any busy host has some, so it must cover
		// most of its effect. Empirical.
		const covered, outOf = 2, 3
		return i.Lasted >= effect.Lasted*covered/outOf
	}
	return LongEnough(i.Lasted, effect.Lasted)
}
