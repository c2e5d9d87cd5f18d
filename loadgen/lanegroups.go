package loadgen

import "raftrig/record"

const (
	// overdueAfter is how long a group may leave all its requests unanswered before it is kept from
	// the slots that the other groups need.
	overdueAfter = int64(100e6)
	// redraws bounds a closed loop's search for a group that can take a request.
	redraws = 64
)

// laneGroups keeps a Raft group that is stalled or has no leader from delaying a lane's other requests.
type laneGroups struct {
	router GroupRouter // nil if the client cannot tell who leads
	all    []laneGroup
	// chains is how many of a closed loop's requests one group may hold. Otherwise all of them
	// would end up waiting for a stalled one. With twice its share, the groups of one node of three
	// leave some to the others, provided that there are a few per group.
	chains int
}

type laneGroup struct {
	held  int   // outstanding requests
	heard int64 // its last answer, or when it began to hold any
	// These count the measured window.
	offered, unserved int64
}

// groupTally is what a lane reports of its groups.
type groupTally struct {
	slowest, slowestLatency            int64
	worst, worstOffered, worstUnserved int64
}

func newLaneGroups(c Config, slots int) *laneGroups {
	if c.Groups <= 1 {
		return nil
	}
	fair := (slots + c.activeGroups() - 1) / c.activeGroups()
	chains := (slots + fair + 1) / 2
	if c.KeyDist == UniformKeys { // Zipf's first groups require more
		chains = min(chains, 2*fair)
	}
	return &laneGroups{all: make([]laneGroup, c.Groups), chains: chains}
}

func (g *laneGroups) of(key uint64) *laneGroup { return &g.all[GroupOf(key, len(g.all))] }

func (g *laneGroups) led(key uint64) bool { return g.router == nil || g.router.LeaderFor(key) != 0 }

// sent is called before the client gets a request, and refused if the client has not taken it.
func (g *laneGroups) sent(key uint64, now int64) {
	x := g.of(key)
	if x.held++; x.held == 1 {
		x.heard = now
	}
}

func (g *laneGroups) refused(key uint64) { g.of(key).held-- }

func (x *laneGroup) count(window uint8, served bool) {
	if window == measure {
		if x.offered++; !served {
			x.unserved++
		}
	}
}

// steer gives a closed loop's next operation a group that can take it, and reports whether there is one.
// A group that is passed over for want of a leader has failed that request, or the verdict would miss it.
func (l *lane) steer(window uint8) bool {
	for range redraws {
		key := l.ops.next.Key
		if x := l.groups.of(key); !l.groups.led(key) {
			x.count(window, false)
		} else if x.held < l.groups.chains {
			return true
		}
		l.ops.redraw()
	}
	return false
}

// shed drops an open loop's request if its group has no leader, or is overdue while half of the
// slots are taken.
func (l *lane) shed(id uint32, now int64) bool {
	s, op := &l.slots[id], l.ops.next
	x, count := l.groups.of(op.Key), &l.rec.windows[s.window]
	switch {
	case !l.groups.led(op.Key):
		count.DroppedNoLeader++
	case x.held > 0 && now-x.heard > overdueAfter && 2*l.free.len() < len(l.slots):
		count.DroppedCap++
	default:
		return false
	}
	l.rec.row.dropped++
	x.count(s.window, false)
	l.ended(op.Kind, 1, s.due, now, false)
	l.release(id)
	l.ops.redraw()
	return true
}

// groupCompleted accounts for the end of a request.
func (l *lane) groupCompleted(s *slot, c Completion) {
	x := l.groups.of(uint64(s.key))
	x.held--
	if c.Outcome != Unknown {
		x.heard = c.At
	}
	window := s.window
	if l.cfg.Mode == Closed && c.Outcome != OK && c.At >= l.from {
		window = measure // a group that has held its chains since the warm-up was offered nothing else
	}
	x.count(window, c.Outcome == OK)
	if t, latency := &l.rec.groups, c.At-l.began(s); c.Outcome == OK && s.window == measure && latency > t.slowestLatency {
		t.slowest, t.slowestLatency = int64(GroupOf(uint64(s.key), len(l.groups.all))), latency
	}
}

// findWorst completes the tally after the drain.
func (g *laneGroups) findWorst(t *groupTally) {
	for group, x := range g.all {
		t.merge(groupTally{worst: int64(group), worstOffered: x.offered, worstUnserved: x.unserved})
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
