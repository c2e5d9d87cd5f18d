package record

import (
	"slices"
	"testing"
	"time"
)

func TestApplyIsPartOfTheIdentityAndTheFloor(t *testing.T) {
	run := func(us string) *Run {
		r := &Run{Conditions: &Conditions{SyncUS: []float64{1000}}, Cluster: Cluster{LeaderBefore: 1, LeaderAfter: 1, Durable: Synced}}
		r.Cluster.Nodes = []Node{{ID: 1, Settings: map[string]string{ApplyUS: us}}}
		return r
	}
	free, slow := run(""), run("1500")
	if d := free.Identity().In(SplitsTables).Differences(slow.Identity().In(SplitsTables)); len(d) != 1 || d[0].String() != "server.apply-us is 1500, not 0" {
		t.Errorf("the tables differ by %v", d)
	}
	if !slices.Contains(slow.Options(), "APPLY=1500us") || len(slow.Options()) != len(free.Options())+1 {
		t.Errorf("it is repeated by %v", slow.Options())
	}
	if free.Floor() != time.Millisecond || slow.Floor() != 2500*time.Microsecond {
		t.Errorf("the floors are %v and %v", free.Floor(), slow.Floor())
	}
}

func TestReadsDoNotPayApply(t *testing.T) {
	r := &Run{Conditions: &Conditions{RTTUS: []float64{1000}}, Knobs: Knobs{Consistency: "linearizable"}, Cluster: Cluster{LeaderBefore: 1, LeaderAfter: 1}}
	r.Cluster.Nodes = []Node{{ID: 1, Settings: map[string]string{ApplyUS: "500"}}, {ID: 2}, {ID: 3}}
	if r.ReadFloor() != time.Millisecond || r.Floor() != 1500*time.Microsecond {
		t.Errorf("the floor of a read is %v, and of a write %v", r.ReadFloor(), r.Floor())
	}
}
