package loadgen

import "raftrig/record"

const (
	// overdueAfter is how long a group may leave all its requests unanswered before it is kept from
	// the slots that the other groups need.
	overdueAfter = int64(100e6)
	// redraws bounds a closed loop's search for a group that can take a request.
	redraws = 64
)

// laneGroups tracks a lane's requests by Raft group, so that a group that is stalled or has no
// leader does not delay the requests of the others.
type laneGroups struct {
	router GroupRouter // nil if the client cannot tell who leads
	all    []laneGroup
	// maxThreads is how many of a closed loop's requests one group may hold. Otherwise all of them
	// would end up waiting for a stalled one. With twice its share, the groups of one node of three
	// leave some to the others, provided that there are a few per group.
	maxThreads int
	tally      *groupTally
}

type laneGroup struct {
	inFlight     int
	waitingSince int64 // its last reply, or the first request after it had none in flight
	// These count the measured window.
	offered, unserved int64
}

// groupTally is what a lane reports of its groups.
type groupTally struct {
	slowest, slowestLatency            int64
	worst, worstOffered, worstUnserved int64
}

func newLaneGroups(c Config, slots int, tally *groupTally) *laneGroups {
	if c.Groups <= 1 {
		return nil
	}
	fair := (slots + c.activeGroups() - 1) / c.activeGroups()
	maxThreads := (slots + fair + 1) / 2
	if c.KeyDist == UniformKeys { // Zipf's first groups require more
		maxThreads = min(maxThreads, 2*fair)
	}
	return &laneGroups{all: make([]laneGroup, c.Groups), maxThreads: maxThreads, tally: tally}
}

func (g *laneGroups) of(key uint64) *laneGroup { return &g.all[GroupOf(key, len(g.all))] }

func (g *laneGroups) hasLeader(key uint64) bool {
	return g.router == nil || g.router.LeaderFor(key) != 0
}

func (g *laneGroups) stalled(key uint64, now int64) bool {
	group := g.of(key)
	return group.inFlight > 0 && now-group.waitingSince > overdueAfter
}

// submitting is called before the client gets a request, and refused if it has not accepted it.
func (g *laneGroups) submitting(key uint64, now int64) {
	group := g.of(key)
	if group.inFlight == 0 {
		group.waitingSince = now
	}
	group.inFlight++
}

func (g *laneGroups) refused(key uint64) { g.of(key).inFlight-- }

func (g *laneGroup) count(p phase, served bool) {
	if p != measure {
		return
	}
	g.offered++
	if !served {
		g.unserved++
	}
}

// steer gives a closed loop's next operation a group that can take it, and reports whether there is one.
// A group that is passed over for want of a leader has failed that request, or the verdict would miss it.
func (g *laneGroups) steer(ops *operations, p phase) bool {
	for range redraws {
		key := ops.next.Key
		if group := g.of(key); !g.hasLeader(key) {
			group.count(p, false)
		} else if group.inFlight < g.maxThreads {
			return true
		}
		ops.redraw()
	}
	return false
}

// completed accounts for the end of a request, which counts for its group in phase p.
func (g *laneGroups) completed(s *slot, p phase, outcome Outcome, at int64) {
	index := GroupOf(uint64(s.key), len(g.all))
	group := &g.all[index]
	group.inFlight--
	if outcome != Unknown {
		group.waitingSince = at
	}
	group.count(p, outcome == OK)
	if latency := at - s.start; outcome == OK && p == measure && latency > g.tally.slowestLatency {
		g.tally.slowest, g.tally.slowestLatency = int64(index), latency
	}
}

// findWorst completes the tally after the drain.
func (g *laneGroups) findWorst() {
	for index, group := range g.all {
		g.tally.merge(groupTally{worst: int64(index), worstOffered: group.offered, worstUnserved: group.unserved})
	}
}

func (t *groupTally) errors() record.GroupErrors {
	return record.GroupErrors{Group: int(t.worst), Offered: t.worstOffered, Unserved: t.worstUnserved}
}

func (t *groupTally) merge(x groupTally) {
	if x.slowestLatency > t.slowestLatency {
		t.slowest, t.slowestLatency = x.slowest, x.slowestLatency
	}
	if x.errors().Share() > t.errors().Share() {
		t.worst, t.worstOffered, t.worstUnserved = x.worst, x.worstOffered, x.worstUnserved
	}
}

func (t *groupTally) numbers() []*int64 {
	return []*int64{&t.slowest, &t.slowestLatency, &t.worst, &t.worstOffered, &t.worstUnserved}
}

// describe adds the groups to the record of a run that has several.
func (t *groupTally) describe(run *record.Run, c Config) {
	if c.Groups <= 1 {
		return
	}
	run.Knobs.Groups, run.Groups = c.Groups, &record.GroupsSeen{Slowest: int(t.slowest)}
	if c.activeGroups() < c.Groups {
		run.Knobs.ActiveGroups = c.ActiveGroups
	}
	if t.worstUnserved > 0 {
		run.Groups.Worst = new(t.errors())
	}
}
