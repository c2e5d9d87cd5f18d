package evidence

import (
	"slices"

	"raftrig/internal/results"
	"raftrig/internal/results/signals"
)

// detector finds the interruptions in the nodes' signals.
type detector struct {
	signals *Signals
	members Members
	cpus    CPUs
	disks   Disks
	// existing and exactMaxima are those of the Setup.
	existing, exactMaxima bool
	// findsHangs is false if the servers' counters cannot show a hang.
	findsHangs bool
	// shortest is the least length of an interruption that can make a request late.
	shortest float64
}

// onNodes returns the interruptions of all nodes.
func (d detector) onNodes() (all Interruptions) {
	for _, n := range d.members.Nodes {
		all = append(all, d.onNode(n)...)
	}
	return all
}

// starvedFactor is how many times longer than its slowest reply an interruption of a starved node
// must be, to be more than a wait for a core. Empirical.
const starvedFactor = 2

func (d detector) onNode(node int) (found Interruptions) {
	// Whatever is in progress during an interruption is timed as long too, so each entry hides
	// the later ones that it explains.
	for _, candidates := range []Interruptions{
		d.defragmentations(node),
		d.pauses(node),
		d.throttles(node),
		d.hangs(node),
		d.maxima(node, signals.StallWait, CoreWait),
		d.maxima(node, signals.CollectionLongest, GarbageCollection),
		d.maxima(node, signals.CompactionPause, CompactionPause),
		d.lateReplies(node),
		d.longSyncs(node),
		// A few usual syncs account for a commit or an apply.
		d.maxima(node, signals.StateSyncLongest, LongCommit).Lasting(OutlierFactor * d.disks.SyncTime(node)),
		d.maxima(node, signals.ApplyLongest, LongApply).Lasting(OutlierFactor * d.disks.SyncTime(node)),
	} {
		found = append(found, slices.DeleteFunc(candidates, found.explain)...)
	}
	if d.cpus.Starved(node) { // it waits for a core in the middle of everything
		slowestReply := d.signals.Node(signals.ReplyTime, node).Max()
		found = results.Where(found, func(i Interruption) bool { return i.Kind.IsRootCause() || i.Lasted > starvedFactor*slowestReply })
	}
	return results.Map(withoutMissedPauses(found), d.withProof)
}

// withoutMissedPauses drops the long syncs that are probably pauses. Pings catch only some of a
// series of pauses, and the others show only in the sync that they delayed.
func withoutMissedPauses(found Interruptions) Interruptions {
	caught := found.OfKind(Unresponsive)
	if len(found.OfKind(LongSync)) > len(caught) {
		return found
	}
	return slices.DeleteFunc(found, func(i Interruption) bool {
		return i.Kind == LongSync && LongEnough(caught.Longest().Lasted, i.Lasted)
	})
}

// withProof adds what an answer may claim about an interruption's length.
func (d detector) withProof(i Interruption) Interruption {
	i.Proven = i.Lasted
	switch i.Kind {
	case LongSync:
		i.Proven = min(i.Lasted, d.signals.Node(signals.SyncLongest, i.Node).At(i.To))
		i.AtLeast = !d.exactMaxima
	case LongCommit, LongApply, CompactionPause:
		i.AtLeast = !d.exactMaxima
	case Unresponsive, HungSync, HungApply: // it began before the request or the reading that shows it
		i.AtLeast = true
	case ProcessPause, Defragmentation: // a long one may extend beyond the window
		inLastReading := i.To > d.signals.duration-d.signals.interval/2
		i.AtLeast = i.Lasted >= Stall && (i.From <= 0 || inLastReading)
	}
	return i
}

// maxima reads a signal that has the longest interruption that ended since the previous reading.
func (d detector) maxima(node int, name string, kind Kind) (all Interruptions) {
	series := d.signals.Node(name, node)
	previous := series.Span().From - d.signals.interval
	for at, lasted := range series.All() {
		if lasted >= d.shortest {
			all = append(all, Interruption{Period: Period{previous - lasted, at}, Kind: kind, Node: node, Lasted: lasted})
		}
		previous = at
	}
	return all
}

// defragmentations includes one that was still in progress when the window closed.
func (d detector) defragmentations(node int) (all Interruptions) {
	for p, lasted := range d.signals.Node(signals.DefragTime, node).Steps() {
		if lasted >= d.shortest {
			all = append(all, Interruption{Period: Period{p.From - lasted, p.To}, Kind: Defragmentation, Node: node, Lasted: lasted})
		}
	}
	if running, ok := d.signals.Node(signals.Defragmenting, node).lastSet(); ok && running.To >= d.signals.End().From {
		end := d.signals.duration
		all = append(all, Interruption{
			Period: Period{running.From - d.signals.interval, end}, Kind: Defragmentation, Node: node, Lasted: max(Stall, end-running.From),
		})
	}
	return all
}

const (
	// A total of pauses below one part in ordinaryPauses of a reading is the sum of ordinary garbage collections. Empirical.
	ordinaryPauses = 100
	// Likewise, throttling for less than one part in ordinaryThrottling of a reading is ignored. Empirical.
	ordinaryThrottling = 200
	// mostlyPaused is the share of a reading from which its total counts although single pauses
	// are timed, because such a pause may outlast the reading. Empirical.
	mostlyPaused = 0.6
)

// pauses combines two signals: the longest pause of each reading, and the total time paused. The
// total is used where single pauses are not timed, or outlast a reading.
func (d detector) pauses(node int) (all Interruptions) {
	kind := ProcessPause
	if d.existing && !d.signals.Node(signals.RunQueueTime, node).Known() { // the total is the server's own
		kind = GarbageCollection
	}
	for p, paused := range d.signals.Node(signals.Paused, node).Steps() {
		least := d.shortest
		if d.signals.Node(signals.PauseLongest, node).Known() {
			least = mostlyPaused * p.Length()
		}
		if paused >= max(least, p.Length()/ordinaryPauses) {
			all = appendOrJoin(all, Interruption{Period: p, Kind: kind, Node: node, Lasted: paused})
		}
	}
	// The totals lack the readings that a pause fills only in part, so its own timing corrects them.
	timed := d.maxima(node, signals.PauseLongest, ProcessPause)
	for _, pause := range timed {
		for i, total := range slices.Backward(all) {
			if !total.explains(pause) {
				continue
			}
			if pause.Lasted > total.Lasted {
				all[i].Lasted, all[i].To = pause.Lasted, max(total.To, pause.To)
			}
			break
		}
	}
	return append(all, slices.DeleteFunc(timed, all.explain)...)
}

// filledShare is how much of a reading an interruption must fill to be taken as continuing across its ends. Empirical.
const filledShare = 0.85

// appendOrJoin appends the interruption of one reading, or joins it with the last one if the two
// are adjacent and either fills its period.
func appendOrJoin(all Interruptions, next Interruption) Interruptions {
	if len(all) == 0 {
		return append(all, next)
	}
	last, reading := &all[len(all)-1], next.Length()
	adjacent := last.To+Stall >= next.From
	nextFills := next.Lasted > filledShare*reading
	lastFills := last.Lasted > max(filledShare*reading, last.Length()-reading)
	if !adjacent || !nextFills && !lastFills {
		return append(all, next)
	}
	last.To = next.To
	lasted := next.Lasted
	if lasted < reading+Stall { // a longer one already includes the earlier part
		lasted = min(last.Lasted+lasted, last.Length())
	}
	last.Lasted = max(last.Lasted, lasted)
	return all
}

// throttles takes a reading's total for one interruption of at most a Stall, because the kernel
// renews a quota every 100 ms by default.
func (d detector) throttles(node int) (all Interruptions) {
	for p, total := range d.signals.Node(signals.Throttled, node).Steps() {
		if total >= max(d.shortest, p.Length()/ordinaryThrottling) {
			all = append(all, Interruption{Period: p, Kind: QuotaThrottle, Node: node, Lasted: min(total, Stall)})
		}
	}
	return all
}

// bucketRatio is the ratio of the upper bound of a histogram's bucket to its lower one, in etcd's metrics.
const bucketRatio = 2

// longSyncs finds none on a saturated disk, where every sync waits in a queue.
func (d detector) longSyncs(node int) (all Interruptions) {
	if d.disks.Saturated(node) {
		return nil
	}
	usual := d.disks.SyncTime(node)
	for p, total := range d.signals.Node(signals.SyncTime, node).Steps() {
		lasted := d.signals.Node(signals.SyncLongest, node).At(p.To)
		if d.existing {
			// That is only a bucket's lower bound. The time beyond the usual syncs places it within the bucket.
			surplus := total - usual*d.signals.Increase(signals.Syncs, node, p)
			lasted = max(lasted, min(bucketRatio*lasted, surplus))
		}
		if lasted >= max(d.shortest, OutlierFactor*usual) {
			all = append(all, Interruption{Period: Period{p.From - lasted, p.To}, Kind: LongSync, Node: node, Lasted: lasted, Inferred: d.existing})
		}
	}
	return all
}

const (
	// latePing is the least delay of a reply to a ping that counts. Empirical.
	latePing = Stall / 4
	// lateScrape is the same for a scrape, because a healthy server can take long over its metrics. Empirical.
	lateScrape = 10 * Stall
)

// lateReplies finds the pauses of a process that cannot be inspected, unless something else explains its replies.
func (d detector) lateReplies(node int) (all Interruptions) {
	inspected := d.signals.Node(signals.RunQueueTime, node).Known()
	if inspected || d.cpus.Denied(node) || d.members.Down(node) || d.members.RestartedIn(node, d.signals.Window()) {
		return nil
	}
	replies := d.signals.Node(signals.ReplyTime, node)
	fastest, least := replies.Min(), max(d.shortest, latePing)
	if d.signals.scraped {
		least = lateScrape
	}
	for at := range replies.All() {
		lasted := replies.At(at) - fastest
		if lasted >= max(least, OutlierFactor*fastest) && d.observerWasPrompt(at, fastest+lasted/MatchFactor) {
			all = appendOrJoin(all, Interruption{Period: Period{at - d.signals.interval, at}, Kind: Unresponsive, Node: node, Lasted: lasted, Inferred: true})
		}
	}
	for i := range all { // a reading may be dated by its request, or long after its reply
		all[i].Period = all[i].Widened(min(pollInterval, all[i].Lasted))
	}
	return all
}

// observerWasPrompt rules out that a reply only seemed late because the client itself was paused.
// The client's own timer must have been less late than limit, or without one, some node's reply.
func (d detector) observerWasPrompt(at, limit float64) bool {
	prompt := func(node int) bool {
		replies := d.signals.Node(signals.ReplyTime, node)
		return replies.Known() && replies.At(at) < limit
	}
	if d.signals.Node(signals.ReplyTime, 0).Known() {
		return prompt(0)
	}
	return slices.ContainsFunc(d.members.Nodes, prompt)
}

// onClient returns the client's own delays as interruptions of a kind.
func (d detector) onClient(seconds Seconds, kind Kind) Interruptions {
	all := d.maxima(0, signals.StallWait, kind)
	for _, s := range seconds {
		if s.Lag >= d.shortest {
			all = append(all, Interruption{Period: Period{s.At - s.Lag, s.At + d.signals.interval}, Kind: kind, Lasted: s.Lag})
		}
	}
	return results.Map(all, d.withProof)
}

// busyHostIdle is the idle share below which a host's processes often wait for each other. Empirical.
const busyHostIdle = 0.5

// clientDelayKind blames the client's short delays on its host, if that is busy and also runs the leader.
func clientDelayKind(client Client, hosts Hosts, leader int) Kind {
	h := hosts.Of(0)
	busy := h.Cores > 0 && h.Idle < busyHostIdle || h.Stolen >= HighSteal
	if busy && hosts.withLeader(0, leader) && !client.Stalled() {
		return CoreWait
	}
	return LateSend
}
