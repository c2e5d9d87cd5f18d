package diagnosis

import "raftrig/internal/analysis/diagnosis/evidence"

// mechanism is how an answer states one way in which requests are held up.
type mechanism struct {
	// topic selects advice other than that of the cause.
	cause, topic, text string
}

// mechanisms has a row for each kind of interruption or activity. A new cause of the tail needs no
// rule: package evidence detects its kind, and it gets a row here.
var mechanisms = [evidence.Kinds]mechanism{
	evidence.Defragmentation:   {Defragmentation, "", "a defragmentation blocked requests"},
	evidence.ProcessPause:      {Pauses, "", "the process paused"},
	evidence.QuotaThrottle:     {ServerCPU, adviceQuota, "a CPU quota stopped the process"},
	evidence.CoreWait:          {ServerCPU, adviceSharedHost, "a thread waited for a core"},
	evidence.GarbageCollection: {Pauses, adviceCollections, "the process paused for garbage collection"},
	evidence.CompactionPause:   {Snapshots, adviceCompaction, "a compaction blocked writes"},
	evidence.Unresponsive:      {Pauses, "", "the process paused or was unreachable"},
	evidence.LongSync:          {DiskStalls, "", "a sync stalled"},
	evidence.LongCommit:        {DiskStalls, "", "a commit of the database stalled"},
	evidence.LongApply:         {SlowApply, "", "one apply blocked the others"},
	evidence.HungSync:          {DiskStalls, adviceHung, "a sync has not returned"},
	evidence.HungApply:         {SlowApply, "", "an apply has not returned"},
	evidence.LateSend:          {LoadGenerator, adviceSpareCore, "requests were sent late"},

	evidence.Snapshotting:    {Snapshots, "", "a snapshot or compaction stalled writes"},
	evidence.SnapshotInstall: {Snapshots, LaggingReplica, "receiving the leader's snapshot stalled requests"},

	evidence.LaggingWatcher: {Watchers, adviceSlowWatcher, "a watcher that is far behind holds up writes"},
	evidence.WatchFanOut:    {Watchers, adviceFanOut, "each write goes to many watchers"},
	evidence.ExpensiveReads: {ExpensiveRequests, adviceReads, "expensive reads"},
	evidence.LeaseExpiry:    {ExpensiveRequests, adviceLeases, "many leases expire"},
	evidence.LargeValues:    {ExpensiveRequests, adviceLargeWrites, "large writes"},
	evidence.SlowType:       {ExpensiveRequests, "", "expensive requests"},
	evidence.CPUHeavyType:   {ExpensiveRequests, "", "probably expensive requests"},
	evidence.ReadFlood:      {ExpensiveRequests, "", "a flood of reads"},
}

// unpingedPause is the longest pause that can fall mostly between two pings of a watch.
const unpingedPause = 0.3

// interruptionText says what happened. On a process that cannot be inspected, a pause that no ping
// has caught looks like a stalled sync, and a monitoring system sends no pings at all.
func interruptionText(i evidence.Interruption, scraped bool) string {
	m := mechanisms[i.Kind]
	switch {
	case i.Inferred && i.Kind == evidence.LongSync && (scraped || i.Lasted < unpingedPause):
		return m.text + " or the process paused"
	case i.Inferred && m.cause == DiskStalls:
		return "probably " + m.text
	}
	return m.text
}

// interruptionFinding describes one interruption, or the activity that has caused it.
func interruptionFinding(e evidence.Evidence, i evidence.Interruption) finding {
	for _, s := range e.Tail.Periods {
		sameStall := s.Cause.Node == i.Node && s.Overlaps(i.Period) && evidence.LongEnough(s.Excess, i.Lasted)
		if sameStall && s.Cause.Kind.IsActivity() && !i.Kind.IsRootCause() {
			i.Kind = s.Cause.Kind
		}
	}
	m, length := mechanisms[i.Kind], textIf(i.AtLeast, "at least ")+duration(i.Proven)
	return found(m.cause, []int{i.Node}, "%s for %s on node %d", interruptionText(i, e.Signals.Scraped()), length, i.Node).withTopic(m.topic)
}

// constantStalls finds a leader that is interrupted so often that the backlog never drains. No
// request then stands out.
func constantStalls(e evidence.Evidence) []finding {
	stalls, window := e.Interruptions.On(e.Leader).Lasting(evidence.Stall), e.Signals.Duration()
	for _, kind := range []evidence.Kind{evidence.ProcessPause, evidence.Unresponsive, evidence.GarbageCollection, evidence.LongSync} {
		if own := stalls.OfKind(kind); own.Total() > evidence.SignificantShare*window {
			return only(interruptionFinding(e, own[0]).because("such stalls took %s of the time", percent(own.Total()/window)))
		}
	}
	return nil
}
