package faultrun

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"raftrig/internal/cluster"
	"raftrig/internal/fault"
	"raftrig/internal/fault/groupprobe"
	"raftrig/internal/fault/liveness"
	"raftrig/loadgen"
	"raftrig/record"
)

// stalledGroup is how long a group's writes may wait in steady state.
const stalledGroup = time.Second

// groupsSeen is what a run knows of a cluster with several Raft groups; it is empty with one.
type groupsSeen struct {
	reigns []cluster.Reign // the last that each group had
	// highest and final are Run.highest and Run.final for each group.
	highest, final []uint64
}

// groupsHit is what a step did to the groups.
type groupsHit struct {
	before, after []cluster.Reign // as it began, and until steady state or the next step
	led           []int           // the groups that its nodes led
	floor, target []uint64        // as in made, for each group
}

func (g *groupsSeen) note(nodes []loadgen.NodeStatus) {
	if !cluster.Grouped(nodes) {
		return
	}
	now := cluster.Reigns(nodes)
	for group, reign := range now {
		if reign.Leader == 0 && group < len(g.reigns) {
			now[group] = g.reigns[group]
		}
	}
	if g.reigns = now; cluster.HasLeader(nodes) {
		g.highest = cluster.Furthest(nodes)
	}
}

// aimAtGroups completes made.aim. Every node leads some groups, so any fault may cause elections.
func (r *Run) aimAtGroups(m *made, f fault.Fault) {
	if r.Probe == nil {
		return
	}
	g := &m.groups
	g.before, g.after = r.groups.reigns, r.groups.reigns
	for group, reign := range g.before {
		if slices.Contains(f.Nodes, reign.Leader) {
			g.led = append(g.led, group)
		}
	}
	m.leader = g.led != nil
	m.LeaderNotHit = m.LeaderNotHit && !slices.ContainsFunc(g.before, func(reign cluster.Reign) bool { return f.Hits(reign.Leader, r.Roster.Voters()) })
	m.elects = m.leader && deposes(f)
	if m.floor > 0 {
		g.floor = r.groups.highest
	}
}

// succeeded reports whether each of the groups has a leader of a later term.
func (g *groupsHit) succeeded(nodes []loadgen.NodeStatus) bool {
	now := cluster.Reigns(nodes)
	return !slices.ContainsFunc(g.led, func(group int) bool { return group >= len(now) || now[group].Term <= g.before[group].Term })
}

// behind reports whether a node lacks, in some group, what was applied before the step or when it was undone.
func (g *groupsHit) behind(n loadgen.NodeStatus) error {
	return cmp.Or(cluster.Reached(n, g.floor), cluster.Reached(n, g.target))
}

// watchGroups follows a poll. A group that is not served keeps the cluster from steady state,
// however little of the load it gets.
func (r *Run) watchGroups(nodes []loadgen.NodeStatus) {
	if r.Probe == nil {
		return
	}
	r.groups.note(nodes)
	if m := r.last(); m != nil && m.CalmAtS == nil && m.groups.before != nil {
		m.groups.after = r.groups.reigns
	}
	if group, stalled := r.Probe.Stalled(r.within(stalledGroup)); stalled {
		r.why = cmp.Or(r.why, fmt.Sprintf("group %d acknowledges no writes", group))
	}
}

// GroupCosts adds each group's outage to the result of Faults, after Cost. The load ended at end.
func (r *Run) GroupCosts(faults []record.Fault, end time.Duration) {
	if r.Probe == nil {
		return
	}
	steps := slices.DeleteFunc(slices.Clone(r.made), func(m *made) bool { return !m.isFault() })
	for i, m := range steps {
		f := &faults[i]
		if f.Err != "" || m.groups.before == nil {
			continue
		}
		period := liveness.Span{From: seconds(f.BegunAtS[0]), To: end}
		follows := func(next record.Fault) bool { return f.UndoneAtS == nil || next.BegunAtS[0] >= f.UndoneAtS[0] }
		if f.CalmAtS != nil {
			period.To = seconds(*f.CalmAtS)
		} else if j := slices.IndexFunc(faults[i+1:], follows); j >= 0 {
			period.To = seconds(faults[i+1+j].BegunAtS[0])
		}
		f.Groups = m.groups.outages(r.Probe, period, r.margin())
		f.OutageS = max(f.Groups.LongestS, f.Groups.OthersS)
		f.OutageOpen = f.OutageOpen || f.Groups.Unserved > 0
	}
}

func (g *groupsHit) outages(probe *groupprobe.Probe, period liveness.Span, margin time.Duration) *record.GroupOutages {
	o := &record.GroupOutages{Led: len(g.led)}
	var ofLed []time.Duration
	var worst time.Duration
	bounded := true
	for group, before := range g.before {
		_, hit := slices.BinarySearch(g.led, group)
		outage, open := groupprobe.Outage(probe.Writes(group), period, hit, margin)
		if open {
			o.Unserved++
		}
		if outage > worst {
			o.Worst, worst = group, outage
		}
		if hit {
			ofLed = append(ofLed, outage)
			continue
		}
		bounded = bounded && !open
		o.OthersAtMostS = max(o.OthersAtMostS, outage.Seconds(), groupprobe.AtMost(probe.Writes(group), period).Seconds())
		if o.OthersS = max(o.OthersS, outage.Seconds()); g.after[group] != before {
			o.OtherElections++
		}
	}
	if !bounded {
		o.OthersAtMostS = 0
	}
	if ofLed != nil {
		o.MedianS, o.LongestS = rank(ofLed, 50).Seconds(), rank(ofLed, 100).Seconds()
	}
	return o
}
