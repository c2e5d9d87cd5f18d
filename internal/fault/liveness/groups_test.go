package liveness

import (
	"maps"
	"slices"
	"testing"
	"time"

	"raftrig/internal/fault"
	"raftrig/record"
)

// inGroup gives the scene 20 groups, and edits one of them. The cluster as a whole stays healthy.
func inGroup(number int, edits ...edit) edit {
	return func(s *scene) {
		own := &scene{Evidence: Evidence{Polls: maps.Clone(s.Polls)}, writes: slices.Clone(s.writes)}
		for node, polls := range own.Polls {
			own.Polls[node] = slices.Clone(polls)
		}
		for _, edit := range edits {
			edit(own)
		}
		groups := slices.Repeat([]Group{{Polls: s.Polls, Writes: slices.Values(s.writes)}}, 20)
		groups[number] = Group{Polls: own.Polls, Writes: slices.Values(own.writes), Idle: own.idlePeriods}
		s.Groups = slices.All(groups)
	}
}

// idleFrom leaves a group without writes from a second on.
func idleFrom(second time.Duration) edit {
	return func(s *scene) {
		s.idlePeriods = []Span{{second * time.Second, Forever}}
		s.writes = slices.DeleteFunc(s.writes, func(w Write) bool { return w.From >= second*time.Second })
	}
}

func checked(e *Evidence) (p record.Proof) {
	Check(e, &p)
	return p
}

func TestEveryGroupServes(t *testing.T) {
	kill := step(fault.Kill, 10, 15, 2)
	expect(t, func(e *Evidence) record.Property { return checked(e).Serves }, []testCase{
		{"healthy", "passed: in 20 of 20 groups", with(kill, inGroup(13))},
		{"an election", "passed: in 20 of 20 groups", with(kill, inGroup(13, outage(10, 13)))},
		{"one stalls", "failed: group 13: nodes [1 2 3] were a connected majority", with(kill, inGroup(13, outage(10, 100)))},
		{"one is idle but for the fault", "passed: in 20 of 20 groups", with(kill, inGroup(13, idleFrom(18)))},
		{"one stalls before it is idle", "failed: group 13: ", with(kill, inGroup(13, outage(10, 100), idleFrom(80)))},
		{"the last one stalls", "failed: group 19: ", with(kill, inGroup(19, outage(10, 100)))},
	})
}

func TestEveryGroupRecovers(t *testing.T) {
	kill := step(fault.Kill, 10, 15, 2)
	absent := func(s *scene) { s.Absences = []Absence{{Node: 2, At: 100 * time.Second, Text: "absent"}} }
	crashes := func(s *scene) { s.Exits = []record.Exit{{Node: 2, Log: []string{"panic: index 7 is out of range"}}} }
	expect(t, func(e *Evidence) record.Property { return checked(e).Recovers }, []testCase{
		{"healthy", "passed: in 20 of 20 groups", with(kill, inGroup(13))},
		{"one replica is stuck", "failed: group 13: absent", with(kill, absent, inGroup(13, stuck(10, 100, 2)))},
		{"all make progress", "not checked: the node was still", with(kill, absent, inGroup(13))},
		{"a crash is no group's", "failed: node 2 exited", with(kill, crashes, inGroup(13))},
	})
}
