package limit

import (
	"testing"

	"raftrig/internal/results/signals"
	"raftrig/record"
)

// diskBound has the figures of a real run of five threads with syncs of 25 ms, on a host that other
// processes filled. Its threads waited half a second per second for a core, yet an idle host gave only 4% more.
func diskBound() *record.Run {
	r := &record.Run{
		Knobs: record.Knobs{Mode: "closed", Threads: 5}, MeasuredS: 6, Measured: record.Counters{Offered: 530, OK: 530},
		Latency:   record.Distribution{MeanUS: 56_200},
		Hosts:     []record.HostShare{{Members: []int{0, 1}, Cores: 2, Run: 0.16, Kernel: 0.01, Others: 0.83}},
		Cluster:   record.Cluster{Durable: record.Synced, LeaderBefore: 1, LeaderAfter: 1, Nodes: []record.Node{{ID: 1}}},
		Emulation: &record.Emulation{Seconds: 6, Syncs: []record.NodeSyncs{{Count: 216, MeanUS: 24_900}}},
		Observed:  new(record.Observed),
	}
	count(r, signals.RunQueueTime, 0.5)
	return r
}

func count(r *record.Run, name string, perSecond float64) {
	r.Observed.Signals = append(r.Observed.Signals, record.Signal{Name: name, Node: 1, AtS: []float64{0, 6}, Values: []float64{0, 6 * perSecond}})
}

func TestBusyHostIsTheLimitOnlyIfRequestsWaitForIt(t *testing.T) {
	for name, x := range map[string]struct {
		edit func(*record.Run)
		want string
	}{
		"an emulated disk": {func(*record.Run) {}, ByProduct},
		"a real disk": {func(r *record.Run) {
			r.Emulation = nil
			count(r, signals.Syncs, 36)
			count(r, signals.SyncTime, 0.9)
		}, ByProduct},
		"a queue behind the disk": {func(r *record.Run) { r.Latency.MeanUS *= 2 }, ByHost},
		"no syncs":                {func(r *record.Run) { r.Cluster.Durable = record.Memory }, ByHost},
		"servers that hardly wait": {func(r *record.Run) {
			r.Emulation, r.Observed.Signals = nil, nil
			count(r, signals.RunQueueTime, 0.05)
		}, ByProduct},
		"short waits of short requests": {func(r *record.Run) {
			r.Knobs.Mode, r.Latency.MeanUS, r.Emulation, r.Observed.Signals = "open", 1000, nil, nil
			count(r, signals.RunQueueTime, 0.05)
		}, ByHost},
		"a saturated thread with a core of its own": {func(r *record.Run) {
			r.Emulation, r.Observed.Signals, r.Cluster.Nodes[0].Cost = nil, nil, &record.Cost{CPUS: 5.9}
			count(r, signals.RunQueueTime, 0.01)
		}, ByHost},
		"no evidence": {func(r *record.Run) { r.Emulation, r.Observed = nil, nil }, ByHost},
		"a run that fills the host itself": {func(r *record.Run) {
			r.Hosts[0].Run, r.Hosts[0].Others = 0.99, 0
		}, ByHost},
	} {
		r := diskBound()
		if x.edit(r); Of(r) != x.want {
			t.Errorf("%s: limited by %s, want %s", name, Of(r), x.want)
		}
	}
}
