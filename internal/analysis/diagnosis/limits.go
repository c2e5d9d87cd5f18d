package diagnosis

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"raftrig/internal/analysis/diagnosis/evidence"
	"raftrig/internal/results"
	"raftrig/internal/results/signals"
	"raftrig/record"
)

// limitKind is what a limit prevents, and when reaching it is a failure. One that merely discards
// old data is no limit.
type limitKind struct {
	signal, cause, topic, effect string
	fails                        func(evidence.Parts, evidence.Limit) bool
}

var writeLimits = limitKind{signals.WriteLimit, WritesRefused, adviceFull, "refuses writes", func(_ evidence.Parts, l evidence.Limit) bool {
	return l.Reached.Max() > 0
}}

// clientLimits has the gravest first.
var clientLimits = []limitKind{
	// A consumer that works through its messages one at a time is always at its limit.
	{signals.DeliveryLimit, LimitReached, adviceDelivery, "holds back messages", func(parts evidence.Parts, l evidence.Limit) bool {
		c := parts.Consumer(l.Of)
		return l.Reached.AlwaysSet() && (c.Stuck() || c.FallsBehind())
	}},
	{signals.ConnectionLimit, LimitReached, adviceConnections, "refuses clients", func(_ evidence.Parts, l evidence.Limit) bool {
		return l.Reached.AlwaysSet()
	}},
	// To have exactly as many streams as are allowed may be intended.
	{signals.CreationLimit, LimitReached, adviceCreation, "refuses more", func(parts evidence.Parts, l evidence.Limit) bool {
		return l.Reached.Last() > 0 && parts.Increase(signals.APIErrors) > 0
	}},
}

func reachedWriteLimits(e evidence.Evidence) []finding { return reachedLimits(e.Parts, writeLimits) }
func reachedClientLimits(e evidence.Evidence) []finding {
	return reachedLimits(e.Parts, clientLimits...)
}

// reachedLimits has a finding for each kind of which a limit makes something fail.
func reachedLimits(parts evidence.Parts, kinds ...limitKind) (all []finding) {
	for _, kind := range kinds {
		failing := results.Where(parts.Limits(kind.signal), func(l evidence.Limit) bool { return kind.fails(parts, l) })
		if len(failing) == 0 {
			continue
		}
		l := failing[0]
		// A server may say only that a limit is reached.
		amounts := textIf(l.Limit > 0, " (%s of %s)", grouped(l.Used), grouped(l.Limit))
		f := found(kind.cause, nil, "%s is at its %s%s, and %s", l.Of, l.Setting, amounts, kind.effect).withTopic(kind.topic)
		switch {
		case l.Reached.Last() == 0:
			f.Summary += " (only as the window opened)"
		case kind.signal == signals.DeliveryLimit:
			f = f.because("%s", progressText(parts.Consumer(l.Of)))
		case kind.signal == signals.CreationLimit:
			f = f.because("%s", apiErrorsText(parts))
		}
		all = append(all, likewise(f, results.Map(failing, func(l evidence.Limit) string { return l.Setting + signals.LimitOf + l.Of })))
	}
	return all
}

// nodeLimits are those that nodes report with every reading.
var nodeLimits = []struct{ setting, used, limit string }{
	{"storage quota", signals.StateBytes, signals.QuotaBytes},
	{"message quota", signals.Messages, signals.QuotaMessages},
	{"open files", signals.OpenFiles, signals.OpenFilesLimit},
}

const (
	// maxLimits are stored, and at most shownLimits printed: the fullest, and others from shownUse.
	maxLimits, shownLimits, shownUse = 20, 3, 0.5
	// A use below leastPercent would be rounded to 0%.
	leastPercent = 0.005
)

// limitUses returns the fullest first. Of a limit that each node has, it takes the fullest node's.
func limitUses(e evidence.Evidence) (all []record.LimitUse) {
	for _, kind := range append([]limitKind{writeLimits}, clientLimits...) {
		for _, l := range e.Parts.Limits(kind.signal) {
			all = append(all, l.LimitUse)
		}
	}
	for _, q := range nodeLimits {
		uses := results.Map(e.Members.Nodes, func(n int) record.LimitUse {
			return record.LimitUse{Setting: q.setting, Node: n, Used: e.Signals.Node(q.used, n).Max(), Limit: e.Signals.Node(q.limit, n).Min()}
		})
		// A survey has the same quotas, with their names.
		if len(uses) > 0 && (!e.Parts.Surveyed() || q.used == signals.OpenFiles) {
			all = append(all, slices.MinFunc(uses, fullestFirst))
		}
	}
	all = results.Where(all, func(l record.LimitUse) bool { return l.Limit > 0 && l.Used > 0 })
	slices.SortStableFunc(all, fullestFirst)
	return all[:min(len(all), maxLimits)]
}

func fullestFirst(a, b record.LimitUse) int {
	return cmp.Compare(ratio(b.Used, b.Limit), ratio(a.Used, a.Limit))
}

// fullestText lists the fullest limits.
func fullestText(limits []record.LimitUse) string {
	var uses []string
	for _, l := range limits {
		share := ratio(l.Used, l.Limit)
		if len(uses) == shownLimits || len(uses) > 0 && share < shownUse {
			break
		}
		use := "at " + percent(share)
		if share < leastPercent {
			use = "at under 1%"
		} else if share > 1 {
			use = "exceeded"
		}
		uses = append(uses, fmt.Sprintf("%s of %s %s", l.Setting, cmp.Or(l.Of, named([]int{l.Node})), use))
	}
	return strings.Join(uses, ", ")
}
