package limit

import (
	"testing"

	"raftrig/record"
)

// applying is a closed loop on one node with APPLY=1ms, whose thread fills one of two cores.
func applying() *record.Run {
	return &record.Run{
		MeasuredS: 3, Measured: record.Counters{Offered: 3000, OK: 3000}, Latency: record.Distribution{MeanUS: 500e3},
		Knobs: record.Knobs{Mode: "closed", Threads: 500, Keys: 10_000},
		Hosts: []record.HostShare{{Members: []int{0, 1}, Cores: 2, Run: 0.64, Idle: 0.36}},
		Cluster: record.Cluster{LeaderBefore: 1, LeaderAfter: 1, Nodes: []record.Node{
			{ID: 1, Settings: map[string]string{record.ApplyUS: "1000"}, Cost: &record.Cost{CPUS: 3.05}},
		}},
	}
}

func TestTheLimitOfApplyIsNotTheHosts(t *testing.T) {
	fill := func(r *record.Run) { r.Hosts[0].Run, r.Hosts[0].Idle = 1, 0 }
	for name, x := range map[string]struct {
		edit func(*record.Run)
		want string
	}{
		"a host with room":        {func(*record.Run) {}, ByProduct},
		"a full host":             {fill, ByProduct},
		"too few cores for APPLY": {func(r *record.Run) { fill(r); r.Measured.OK = 2000 }, ByHost},
		"reads pay nothing":       {func(r *record.Run) { r.Knobs.Reads = 0.5 }, ByHost},
		"one active group":        {func(r *record.Run) { fill(r); r.Knobs.Groups, r.Knobs.ActiveGroups = 16, 1 }, ByProduct},
		"groups on one thread":    {func(r *record.Run) { r.Knobs.Groups = 16 }, ByProduct},
		"groups on a full host":   {func(r *record.Run) { fill(r); r.Knobs.Groups = 16 }, ByHost},
	} {
		r := applying()
		if x.edit(r); Of(r) != x.want {
			t.Errorf("%s: limited by %s, want %s", name, Of(r), x.want)
		}
	}
}
