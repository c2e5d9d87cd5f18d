package commands

import (
	"fmt"
	"strings"
	"testing"

	"raftrig/internal/study"
	"raftrig/internal/study/engine"
	"raftrig/record"
	"raftrig/sweep/ladder"
)

// onExisting makes the runs those of an existing cluster that an older release has recorded, unless it has an ID.
func onExisting(addr, id string) func(study.Job, *record.Run) {
	return func(_ study.Job, run *record.Run) {
		run.Cluster.Topology, run.Cluster.ID = "existing", id
		run.Cluster.Nodes[0].Addr = addr
	}
}

func TestRunsOfTwoExistingClustersStayApart(t *testing.T) {
	l := newLab(t)
	l.running, l.edit = true, onExisting("10.0.1.1:2379", "")
	l.raftrig("sweep slow RATES=100 REPEATS=1 NAME=a")
	l.edit = onExisting("10.0.2.1:2379", "")
	l.raftrig("sweep slow RATES=200 REPEATS=1 NAME=b")
	_, err := ladder.Read(l.records)
	if !strings.Contains(fmt.Sprint(err), record.ExistingCluster+" is ") {
		t.Errorf("they are read as one sweep: %v", err)
	}
}

func TestPlanEndsWhenAnotherClusterAnswers(t *testing.T) {
	l := newLab(t)
	l.running, l.edit = true, func(job study.Job, run *record.Run) {
		onExisting("127.0.0.1:2379", []string{"staging", "production"}[min(1, len(l.made)/2)])(job, run)
	}
	l.raftrig("sweep slow RATES=100,200,300,400 REPEATS=1").expect(2, "another cluster answers .* connect to that cluster")
}

// A port forward gives another cluster the same address, which is noticed before a run is spent on it.
func TestStatusShowsAnotherCluster(t *testing.T) {
	run := &record.Run{Cluster: record.Cluster{Nodes: []record.Node{{ID: 1}}}}
	onExisting("127.0.0.1:2379", "staging")(study.Job{}, run)
	for id, want := range map[string]int{"staging": 0, "production": 1} {
		if d := engine.Differences(run.Identity(), []engine.Node{{Node: 1, Addr: "127.0.0.1:2379", ClusterID: id}}); len(d) != want {
			t.Errorf("%s: %v", id, d)
		}
	}
}
