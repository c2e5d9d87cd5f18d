package faultrun

import (
	"slices"
	"time"

	"raftrig/internal/cluster"
	"raftrig/internal/fault/groupprobe"
	"raftrig/internal/fault/liveness"
	"raftrig/loadgen"
	"raftrig/record"
)

// groupView is the part of clusterView for several Raft groups. Its slices are by group, and empty
// with one group. They are replaced and never modified, so a step can keep them.
type groupView struct {
	leaders []cluster.Reign // the last leader and term that each has had
	// These correspond to clusterView's leaderApplied and finalApplied.
	applied, finalApplied []uint64
}

func (g *groupView) note(nodes []loadgen.NodeStatus) {
	if !cluster.Grouped(nodes) {
		return
	}
	leaders := cluster.Reigns(nodes)
	for group, current := range leaders {
		if current.Leader == 0 && group < len(g.leaders) {
			leaders[group] = g.leaders[group]
		}
	}
	g.leaders = leaders
	if cluster.HasLeader(nodes) {
		g.applied = cluster.Furthest(nodes)
	}
}

// pollPeriod is the time between two polls while no election is timed.
func (g *groupView) pollPeriod() time.Duration {
	return max(pollPeriod, time.Duration(len(g.leaders))*pollPeriodPerGroup)
}

// groupImpact is what a step did to the Raft groups. It is empty with one group.
type groupImpact struct {
	// Each group's leader as the step began, and when steady state returned or the next step began.
	before, after []cluster.Reign
	led           []int // the groups that the step's nodes led, in ascending order
	// As in execution, for each group.
	appliedBefore, appliedAtUndo []uint64
}

// allReelected reports whether each group that lost its leader has one of a later term.
func (g *groupImpact) allReelected(nodes []loadgen.NodeStatus) bool {
	leaders := cluster.Reigns(nodes)
	return !slices.ContainsFunc(g.led, func(group int) bool { return group >= len(leaders) || leaders[group].Term <= g.before[group].Term })
}

// isBehind reports whether a node lacks, in some group, what was applied before the step or when it was undone.
func (g *groupImpact) isBehind(n loadgen.NodeStatus) bool {
	return cluster.Reached(n, g.appliedBefore) != nil || cluster.Reached(n, g.appliedAtUndo) != nil
}

// addGroupOutages completes faults, which are the records of the executions. A fault's period lasts
// until steady state, or else until the first fault after its undoing, or the end of the load.
func addGroupOutages(faults []record.Fault, executions []*execution, probe *groupprobe.Probe, end, margin time.Duration) {
	for i, e := range executions {
		f := &faults[i]
		if f.Err != "" || e.groups.before == nil {
			continue
		}
		period := liveness.Span{From: seconds(f.BegunAtS[0]), To: end}
		follows := func(next record.Fault) bool { return f.UndoneAtS == nil || next.BegunAtS[0] >= f.UndoneAtS[0] }
		if f.CalmAtS != nil {
			period.To = seconds(*f.CalmAtS)
		} else if j := slices.IndexFunc(faults[i+1:], follows); j >= 0 {
			period.To = seconds(faults[i+1+j].BegunAtS[0])
		}
		f.Groups = e.groups.outages(probe, period, margin)
		f.OutageS = max(f.Groups.LongestS, f.Groups.OthersS)
		f.OutageOpen = f.OutageOpen || f.Groups.Unserved > 0
	}
}

// outages summarizes the groups' outages in a period, apart for those that lost their leader and the others.
func (g *groupImpact) outages(probe *groupprobe.Probe, period liveness.Span, margin time.Duration) *record.GroupOutages {
	o := &record.GroupOutages{Led: len(g.led)}
	var ofLed []time.Duration
	var worst time.Duration
	othersServed := true
	for group, before := range g.before {
		_, lostLeader := slices.BinarySearch(g.led, group)
		outage, open := groupprobe.Outage(probe.Writes(group), period, lostLeader, margin)
		if open {
			o.Unserved++
		}
		if outage > worst {
			o.Worst, worst = group, outage
		}
		if lostLeader {
			ofLed = append(ofLed, outage)
			continue
		}
		othersServed = othersServed && !open
		o.OthersS = max(o.OthersS, outage.Seconds())
		o.OthersAtMostS = max(o.OthersAtMostS, outage.Seconds(), groupprobe.AtMost(probe.Writes(group), period).Seconds())
		if g.after[group] != before {
			o.OtherElections++
		}
	}
	if !othersServed { // an outage that has not ended has no upper bound
		o.OthersAtMostS = 0
	}
	if ofLed != nil {
		o.MedianS, o.LongestS = rank(ofLed, 50).Seconds(), rank(ofLed, 100).Seconds()
	}
	return o
}
