package diagnosis

import (
	"encoding/json"
	"path/filepath"
	"regexp"
	"slices"
	"testing"

	"raftrig/internal/results/signals"
	"raftrig/record"
)

// asGrouped leaves of a record what a run with several groups would have.
func asGrouped(r *record.Run) {
	r.Knobs.Groups, r.Groups, r.Stages, r.Events, r.Upkeep = 64, new(record.GroupsSeen), nil, nil, nil
	r.Cluster.LeaderBefore, r.Cluster.LeaderAfter = 0, 0
	if r.Observed != nil {
		ofOneGroup := []string{signals.HasLeader, signals.LeaderChanges, signals.Leads, signals.Term, signals.Applied, signals.Committed}
		r.Observed.Signals = slices.DeleteFunc(r.Observed.Signals, func(s record.Signal) bool { return slices.Contains(ofOneGroup, s.Name) })
	}
}

func TestSeveralGroupsHaveNoLeaderToBlame(t *testing.T) {
	paths, _ := filepath.Glob("testdata/*.json.gz")
	roles, read := regexp.MustCompile(`(?i)[^"]*\b(the|a|its) (leader|follower)[^"]*`), 0
	for _, path := range paths {
		r, err := record.Read(path)
		if err != nil || r.Script != "" || r.Frontend() != record.Common { // some files are no records
			continue
		}
		asGrouped(r)
		read++
		d := Of(r)
		for i := range d.Causes {
			d.Causes[i].Advice = "" // it may explain Raft, which holds for each group
		}
		text, _ := json.Marshal(d)
		if found := roles.Find(text); found != nil {
			t.Errorf("%s: %s", path, found)
		}
	}
	if read < 3 {
		t.Fatalf("only %d records were diagnosed", read)
	}
}

func TestElectionsInGroupsAreCounted(t *testing.T) {
	r := &record.Run{MeasuredS: 10, Knobs: record.Knobs{Groups: 64}, Groups: &record.GroupsSeen{Elections: 3}}
	r.Cluster = record.Cluster{Nodes: []record.Node{{ID: 1}, {ID: 2}, {ID: 3}}, TermBefore: 128, TermAfter: 131}
	d := Of(r)
	if c := d.Causes[0]; c.Name != Unknown || c.Summary != "3 of 64 groups changed their leader or term" || d.Elections != nil {
		t.Errorf("%+v", d)
	}
}
