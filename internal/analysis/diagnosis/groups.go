package diagnosis

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"raftrig/internal/analysis/diagnosis/evidence"
	"raftrig/internal/results"
	"raftrig/internal/results/signals"
	"raftrig/internal/text/listing"
)

// This file judges the parts that a survey reports: Raft groups, consumers and servers. Each has
// a reading from before the window and one from after it, unless it was new.

const (
	// fewRepeats of a delivery, and fewErrors of the API, occur in healthy applications. Empirical.
	fewRepeats, fewErrors = 10, 10
	// failingShare of the API's requests is above the half that fails if each creation follows a lookup.
	failingShare = 0.6
	// longAPIQueue is a twentieth of the length at which a server drops all waiting requests.
	longAPIQueue = 500
	// shownParts are named in a finding.
	shownParts = 3
)

// partRule blames the parts for whose signal describe returns a text.
type partRule struct {
	signal, cause, topic string
	describe             func(evidence.Evidence, evidence.Part) string
}

var partRules = []partRule{
	{signals.Disabled, NodeDown, adviceDisabled, func(_ evidence.Evidence, server evidence.Part) string {
		return textIf(server.Last() > 0, "%s is disabled, although the server answers", server.Name)
	}},
	// reachedClientLimits reports a consumer that is stuck at its limit.
	{signals.Backlog, ConsumerStalled, ConsumerStalled, func(e evidence.Evidence, p evidence.Part) string {
		c := e.Parts.Consumer(p.Name)
		return textIf(c.Stuck() && c.HasReaders && !c.AtLimit, "%s has readers, but %s", p.Name, progressText(c))
	}},
	{signals.Backlog, ConsumerStalled, adviceRepeats, func(e evidence.Evidence, p evidence.Part) string {
		c := e.Parts.Consumer(p.Name)
		repeats := c.Repeated >= max(fewRepeats, c.Delivered) && !(c.AtLimit && c.Stuck())
		return textIf(repeats, "%s mostly repeats deliveries: %s of %s", p.Name, grouped(c.Repeated), grouped(c.Repeated+c.Delivered))
	}},
	// downNodes reports a server that is a member of the watched group.
	{signals.GroupsAffected, NodeDown, adviceOffline, func(e evidence.Evidence, server evidence.Part) string {
		return textIf(server.Last() > 0 && !e.Members.Gone(server.Node), "%s is offline for %s", server.Name, counted(server.Last(), "Raft group"))
	}},
	{signals.SourceLost, LaggingReplica, adviceSource, func(_ evidence.Evidence, mirror evidence.Part) string {
		return textIf(mirror.AlwaysSet(), "%s has no contact with its origin", mirror.Name)
	}},
	// An entry holds one write or more, so the replica is at least a second behind.
	{signals.ReplicaLag, LaggingReplica, LaggingReplica, func(e evidence.Evidence, lag evidence.Part) string {
		behind := lag.Len() > 1 && lag.Min() >= max(evidence.FewEntries, e.Parts.Of(lag, signals.ReplicaWrites).Rate())
		return textIf(behind, "%s is %s entries behind", lag.Name, grouped(lag.Last()))
	}},
	{signals.SlowConsumers, SlowClients, SlowClients, func(_ evidence.Evidence, server evidence.Part) string {
		return textIf(server.Increase() > 0, "%s counted %s, whose messages may be lost", server.Name, counted(server.Increase(), "slow consumer"))
	}},
	{signals.APIQueue, APIFailing, adviceAPIQueue, func(_ evidence.Evidence, queue evidence.Part) string {
		return textIf(queue.Max() >= longAPIQueue, "%s API requests were waiting on %s", grouped(queue.Max()), queue.Name)
	}},
}

// troubledParts has a finding for each of partRules that blames a part.
func troubledParts(e evidence.Evidence) (all []finding) {
	for _, r := range partRules {
		blamed := results.Where(e.Parts.All(r.signal), func(p evidence.Part) bool { return r.describe(e, p) != "" })
		if len(blamed) == 0 {
			continue
		}
		f := found(r.cause, nil, "%s", r.describe(e, blamed[0])).withTopic(r.topic)
		if r.topic == adviceOffline {
			f = withSilentAddresses(f, e.Parts)
		}
		all = append(all, likewise(f, partNames(blamed)))
	}
	return all
}

func partNames(parts []evidence.Part) []string {
	return results.Map(parts, func(p evidence.Part) string { return p.Name })
}

// likewise adds the other parts to a finding about the first. A survey reports only so many.
func likewise(f finding, names []string) finding {
	if len(names) < 2 {
		return f
	}
	shown := min(len(names), shownParts)
	return f.because("likewise %s%s", strings.Join(names[1:shown], ", "), textIf(len(names) > shown, " and at least %d more", len(names)-shown))
}

// raftGroup is what a survey reports of one group.
type raftGroup struct {
	name              string
	hasLeader, online evidence.Series
	// replicas is 0 for a group that does not answer, also while it is elected or deleted.
	replicas float64
}

func (g raftGroup) isMajority(online float64) bool { return 2*online > g.replicas }

// lacksMajority is false if the group's replicas are unknown.
func (g raftGroup) lacksMajority() bool { return g.replicas > 0 && !g.isMajority(g.online.Last()) }

// dead leaves out a group that may merely have been in an election. One whose replicas are unknown
// counts only if it had no leader in both readings, or if some server is offline.
func (g raftGroup) dead(serverOffline bool) bool {
	lostMajority := !g.isMajority(g.online.Min()) && (g.replicas > 0 || serverOffline)
	endsLeaderless := g.hasLeader.Len() > 1 && g.hasLeader.Last() == 0
	return g.lacksMajority() || endsLeaderless && (g.hasLeader.AlwaysZero() || lostMajority)
}

// deadGroups finds the groups that have no leader or no quorum.
func deadGroups(e evidence.Evidence) []finding {
	parts := e.Parts
	offline := partNames(results.Where(parts.All(signals.GroupsAffected), func(server evidence.Part) bool { return server.Last() > 0 }))
	groups := results.Map(parts.All(signals.GroupHasLeader), func(p evidence.Part) raftGroup {
		return raftGroup{p.Name, p.Series, parts.Of(p, signals.GroupOnline), parts.Of(p, signals.GroupReplicas).Last()}
	})
	dead := results.Where(groups, func(g raftGroup) bool { return g.dead(len(offline) > 0) })
	if len(dead) == 0 {
		return nil
	}
	// A stream comes before its consumers, whose names include its own.
	slices.SortStableFunc(dead, func(a, b raftGroup) int {
		return strings.Count(a.name, signals.LimitOf) - strings.Count(b.name, signals.LimitOf)
	})
	first := dead[0]
	f := found(NoQuorum, nil, "%s has no leader", first.name).withTopic(adviceLeaderless)
	if first.lacksMajority() {
		f = found(NoQuorum, nil, "%s has no quorum, with %.0f of %s online", first.name, first.online.Last(), counted(first.replicas, "replica"))
	}
	if len(offline) > 0 {
		f.Summary += "; offline: " + strings.Join(offline[:min(len(offline), shownParts)], ", ")
	}
	if len(dead) > 1 {
		others := results.Map(dead[1:min(len(dead), shownParts)], func(g raftGroup) string { return g.name })
		f = f.because("%s are unavailable, also %s", cmp.Or(countsText(parts, signals.Leaderless), "others"), strings.Join(others, ", "))
	}
	return only(withSilentAddresses(f, parts))
}

func progressText(c evidence.Consumer) string {
	if !c.Backlog.Known() {
		return ""
	}
	delivered := "no new message"
	if c.Delivered > 0 {
		delivered = "at most " + counted(c.Delivered, "new message")
	}
	return fmt.Sprintf("it delivered %s, while those that wait went from %s to %s", delivered, grouped(c.Backlog.First()), grouped(c.Backlog.Last()))
}

func apiErrorsText(parts evidence.Parts) string {
	return fmt.Sprintf("%s of %s API requests failed", grouped(parts.Increase(signals.APIErrors)), grouped(parts.Increase(signals.APIRequests)))
}

// failingAPI finds a management API that fails most requests.
func failingAPI(e evidence.Evidence) []finding {
	if e.Parts.Increase(signals.APIErrors) < max(fewErrors, failingShare*e.Parts.Increase(signals.APIRequests)) {
		return nil
	}
	return only(found(APIFailing, nil, "%s", apiErrorsText(e.Parts)))
}

// remarkableConsumers are in a state that is worth a note, but may be intended.
var remarkableConsumers = []struct {
	text  string
	holds func(evidence.Consumer) bool
}{
	{"messages wait for paused", func(c evidence.Consumer) bool { return c.Waiting() && c.Paused }},
	{"nobody reads", func(c evidence.Consumer) bool { return c.Stuck() && !c.HasReaders && !c.AtLimit }},
	{"the backlog grows for", func(c evidence.Consumer) bool { return c.FallsBehind() && !c.AtLimit }},
}

// surveyText says how many parts were read, and what is remarkable but may be intended.
func surveyText(parts evidence.Parts) string {
	if !parts.Surveyed() {
		return ""
	}
	unread := countsText(parts, signals.PartsUnread)
	notes := []string{cmp.Or(countsText(parts, signals.PartsRead), "nothing") + textIf(unread != "", ", but not %s", unread)}
	for _, state := range remarkableConsumers {
		backlogs := results.Where(parts.All(signals.Backlog), func(p evidence.Part) bool { return state.holds(parts.Consumer(p.Name)) })
		if len(backlogs) == 0 {
			continue
		}
		longest := slices.MaxFunc(backlogs, func(a, b evidence.Part) int { return cmp.Compare(a.Last(), b.Last()) })
		more := textIf(len(backlogs) > 1, " and at least %d more", len(backlogs)-1)
		notes = append(notes, fmt.Sprintf("%s %s (%s waiting)%s", state.text, longest.Name, grouped(longest.Last()), more))
	}
	stale, failed := parts.Increase(signals.StaleConnections), parts.Increase(signals.APIErrors)
	return joinPresent(append(notes, textIf(stale > 0, "%s", counted(stale, "stale connection")), textIf(failed > 0, "%s", counted(failed, "API error")))...)
}

// countsText lists a signal that counts each kind of part, the most numerous first.
func countsText(parts evidence.Parts, signal string) string {
	kinds := results.Where(parts.All(signal), func(p evidence.Part) bool { return p.Last() > 0 })
	slices.SortStableFunc(kinds, func(a, b evidence.Part) int { return cmp.Compare(b.Last(), a.Last()) })
	return listing.And(results.Map(kinds, func(p evidence.Part) string { return counted(p.Last(), p.Name) }))
}
