package diagnosis

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"raftrig/internal/results"
	"raftrig/internal/results/signals"
	"raftrig/record"
)

const (
	// maxLimits are stored, and shownLimits printed if they are at least at noticeableUse.
	maxLimits, shownLimits = 20, 3
	noticeableUse          = 0.005
)

// limitKind is what a limit prevents, and when reaching it is a failure. One that merely discards
// old data is no limit.
type limitKind struct {
	signal, cause, topic, effect string
	fails                        func(v *view, l reportedLimit) bool
}

// limitKinds has the gravest first.
var limitKinds = []limitKind{
	{signals.WriteLimit, WritesRefused, adviceFull, "refuses writes", func(_ *view, l reportedLimit) bool { return l.reached.peak() > 0 }},
	// A consumer that works through its messages one at a time is always at its limit.
	{signals.DeliveryLimit, LimitReached, adviceDelivery, "holds back messages", func(v *view, l reportedLimit) bool {
		c := v.consumer(l.Of)
		return always(l.reached) && (c.stopped() || c.fallsBehind())
	}},
	{signals.ConnectionLimit, LimitReached, adviceConnections, "refuses clients", func(_ *view, l reportedLimit) bool { return always(l.reached) }},
	// To have exactly as many streams as are allowed may be intended.
	{signals.CreationLimit, LimitReached, adviceCreation, "refuses more", func(v *view, l reportedLimit) bool {
		return l.reached.last() > 0 && v.increaseOfAll(signals.APIErrors) > 0
	}},
}

// always reports whether a flag was set in both readings of a survey.
func always(flag series) bool { return len(flag.at) > 1 && flag.least() > 0 }

type reportedLimit struct {
	record.LimitUse
	reached series
}

func (v *view) limitsOf(kind limitKind) []reportedLimit {
	return results.Map(v.parts[kind.signal], func(p part) reportedLimit {
		setting, of, _ := strings.Cut(p.of, signals.LimitOf)
		use := record.LimitUse{Setting: setting, Node: p.node, Of: of, Used: v.partLike(p, signals.LimitUsed).peak(), Limit: p.last()}
		return reportedLimit{use, v.partLike(p, signals.LimitReached)}
	})
}

// reachedLimits has a finding for each kind of limit.
func (v *view) reachedLimits(kinds []limitKind) (all []finding) {
	for _, kind := range kinds {
		failing := results.Where(v.limitsOf(kind), func(l reportedLimit) bool { return kind.fails(v, l) })
		if len(failing) == 0 {
			continue
		}
		l := failing[0]
		f := found(kind.cause, 0, nil, "%s is at its %s%s, and %s", l.Of, l.Setting, amounts(l.LimitUse), kind.effect)
		switch {
		case l.reached.last() == 0:
			f.Summary += " (only as the window opened)"
		case kind.signal == signals.DeliveryLimit:
			f = f.because("%s", v.consumer(l.Of).progress())
		case kind.signal == signals.CreationLimit:
			f = f.because("%s", v.apiErrors())
		}
		all = append(all, likewise(f, results.Map(failing, func(l reportedLimit) string { return l.Setting + signals.LimitOf + l.Of })).fix("%s", v.advice(kind.topic)))
	}
	return all
}

// nodeLimits are those that nodes report with every reading.
var nodeLimits = []struct{ setting, used, limit string }{
	{"storage quota", signals.StateBytes, signals.QuotaBytes},
	{"message quota", signals.Messages, signals.QuotaMessages},
	{"open files", signals.OpenFiles, signals.OpenFilesLimit},
}

// limits returns the fullest first. Of a limit that each node has, it takes the fullest node's.
func (v *view) limits() (all []record.LimitUse) {
	for _, kind := range limitKinds {
		for _, l := range v.limitsOf(kind) {
			all = append(all, l.LimitUse)
		}
	}
	for _, q := range nodeLimits {
		uses := results.Map(v.nodes, func(n int) record.LimitUse {
			return record.LimitUse{Setting: q.setting, Node: n, Used: v.whole(q.used, n).peak(), Limit: v.whole(q.limit, n).least()}
		})
		// A survey has the same quotas, with their names.
		if len(uses) > 0 && (!v.surveyed() || q.used == signals.OpenFiles) {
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

// amounts is empty if the server has only said that a limit is reached.
func amounts(l record.LimitUse) string {
	if l.Limit <= 0 {
		return ""
	}
	return fmt.Sprintf(" (%s of %s)", grouped(l.Used), grouped(l.Limit))
}

// fullestText lists the fullest limits.
func fullestText(limits []record.LimitUse) string {
	var uses []string
	for _, l := range limits {
		share := ratio(l.Used, l.Limit)
		if len(uses) == shownLimits || len(uses) > 0 && share < 0.5 {
			break
		}
		use := "at " + percent(share)
		if share < noticeableUse {
			use = "at under 1%"
		} else if share > 1 {
			use = "exceeded"
		}
		uses = append(uses, fmt.Sprintf("%s of %s %s", l.Setting, cmp.Or(l.Of, named([]int{l.Node})), use))
	}
	return strings.Join(uses, ", ")
}

// grouped writes a whole number with commas.
func grouped(x float64) string {
	text := strconv.FormatFloat(math.Abs(x), 'f', 0, 64)
	for i := len(text) - 3; i > 0; i -= 3 {
		text = text[:i] + "," + text[i:]
	}
	return text
}
