package diagnosis

import (
	"fmt"

	"raftrig/internal/analysis/diagnosis/evidence"
	"raftrig/internal/results/check"
)

// The texts in this file claim only what was measured: "up to" for a measured maximum, "at least"
// where the true one can be longer, and "p50" or "p99" only for a percentile of requests.

// typicalSecond names the latency of a part of the window, which is the median of its seconds'
// p50s. A record has no histogram from which to take the p50 of that part's requests.
const typicalSecond = "a typical second's p50 of "

// latencyText compares the median with the floor. It is "" unless that shows something.
func latencyText(e evidence.Evidence) string {
	p50, floor := e.Latency.P50, e.Baseline.Floor
	if floor == 0 || e.Load.ReadOnly {
		return ""
	}
	nearFloor := p50 >= floor && p50 <= evidence.NormalSyncs*floor
	switch {
	case p50 == 0 || e.Load.Unserved >= 1:
		return "not measured; no write can beat " + floorText(e)
	case e.Slow():
		return medianText(e) + " is high for " + floorText(e)
	case nearFloor && latencyRead(e).Result == check.Passed && writesAreAccepted(e).Result == check.Passed:
		return medianText(e) + " is normal for " + floorText(e)
	}
	return ""
}

func floorText(e evidence.Evidence) string {
	text := "the observed floor of " + duration(e.Baseline.Floor)
	switch {
	case e.Disks.Synced && e.Disks.SyncTime(e.Leader) == 0:
		text += " (syncs not observed)"
	case len(e.Members.Voters) > 1 && e.Path.QuorumRTT() == 0:
		text += " (round trips not observed)"
	}
	return text
}

func medianText(e evidence.Evidence) string {
	p50 := duration(e.Latency.P50)
	when := textIf(!e.Focus.IsWindow(), " from %.0f s to %.0f s", e.Focus.From, e.Focus.To)
	prefix := textIf(e.Load.WriteShare < 1, "for writes, ")
	switch {
	case len(e.Path.SlowMembers) > 0:
		return fmt.Sprintf("the usual %s on %s", p50, named(e.Path.SlowMembers))
	case e.Load.Watch:
		return "the servers' usual " + p50 + when
	case !e.Focus.IsWindow():
		return prefix + typicalSecond + p50 + when
	case e.Load.Unserved > evidence.UnservedSkewsMedian || e.Latency.FewForP50:
		return prefix + "the served requests' mean of " + duration(e.Latency.Mean)
	}
	return prefix + "p50 " + p50
}

// tailText states the p99, which is a percentile only if a client's requests were served.
func tailText(load evidence.Load, latency evidence.Latency) string {
	switch {
	case load.Watch:
		return "the mean latency of a reading reaches " + duration(latency.P99)
	case load.ManyUnserved():
		return "p99 is among the unserved requests"
	case latency.FewForP99:
		return "the slowest request took " + duration(latency.Max)
	}
	return "p99 is " + duration(latency.P99)
}

// delayText states the longest delay of some requests. A watch has it from a histogram's buckets,
// and a run times only the requests that were served.
func delayText(load evidence.Load, verb string, longest float64) string {
	switch {
	case load.Watch:
		return verb + " at least " + duration(longest)
	case load.Unserved > 0:
		return "went unserved for at least " + duration(longest)
	}
	return verb + " up to " + duration(longest)
}

// longestText states the longest of some interruptions.
func longestText(all evidence.Interruptions) string {
	longest, bound := 0.0, "up to "
	for _, i := range all {
		longest = max(longest, i.Proven)
		if i.AtLeast {
			bound = "at least "
		}
	}
	return bound + duration(longest)
}
