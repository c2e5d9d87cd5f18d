package diagnosis

import (
	"regexp"
	"strconv"
	"strings"
	"testing"

	"raftrig/internal/results/signals"
	"raftrig/record"
)

// paying has the nodes spend so many seconds on each write.
func (f fixture) paying(cost, rate, latency float64) {
	f.serve(rate, latency)
	for i := range f.Cluster.Nodes {
		n := &f.Cluster.Nodes[i]
		n.Settings = map[string]string{record.ApplyUS: strconv.Itoa(int(1e6 * cost))}
		n.Apply = record.ApplyCost{Writes: uint64(rate * f.MeasuredS), CPUS: cost * rate * f.MeasuredS}
	}
}

func TestApplyIsNoSymptom(t *testing.T) {
	d := Of(edited(func(f fixture) { f.paying(30*ms, 10, 36*ms) }))
	if !d.Healthy || d.FloorUS < 32_000 || !strings.Contains(d.Latency, "is normal") {
		t.Errorf("%+v", d)
	}
}

func TestApplyIsNamedAsTheLimit(t *testing.T) {
	c := Of(edited(func(f fixture) { f.paying(ms, 980, 102*ms); f.closed(100) })).Causes[0]
	if c.Name != SlowApply || !strings.Contains(c.Summary, "APPLY allows a group at most 1000 writes/s") || !strings.Contains(c.Advice, "RAFT_GROUPS") {
		t.Errorf("%+v", c)
	}
	if c := Of(edited(func(f fixture) { f.paying(50e-6, 980, 102*ms) })).Causes[0]; c.Name == SlowApply {
		t.Errorf("at 5%% of the time: %+v", c)
	}
}

// offer makes an open loop of a rate, of which the cluster serves what it did before.
func (f fixture) offer(rate float64) {
	f.Measured.Offered = int64(rate * f.MeasuredS)
	for i := range f.Series {
		f.Series[i].Offered = int64(rate)
	}
}

func (f fixture) grouped(groups, active int, keys int64, dist string) {
	asGrouped(f.Run)
	f.Knobs.Groups, f.Knobs.ActiveGroups, f.Knobs.Keys, f.Knobs.KeyDist = groups, active, keys, dist
}

// twoCores are all that the nodes have, and of which other processes take a share.
func (f fixture) twoCores(others float64) {
	f.Hosts[0] = record.HostShare{Members: []int{0, 1, 2, 3}, Cores: 2, Run: 1 - others, Others: others}
	f.set(signals.CPUTime, rising((1-others)*2/3), everyNode...)
	f.set(signals.RunQueueTime, rising(0.4), everyNode...)
}

// Each case runs with and without the apply times that only the Go libraries report.
func TestApplyHasOneCauseInEveryProduct(t *testing.T) {
	for name, c := range map[string]struct {
		want string
		edit func(fixture)
	}{
		"a closed loop at the limit": {"slow-apply: APPLY allows a group at most 1000 writes/s\n.*fills 100% of the time", func(f fixture) {
			f.paying(ms, 1060, 0.5)
			f.closed(500)
			f.Hosts[0].Run, f.Hosts[0].Idle = 0.9, 0.1
		}},
		"nodes that share too few cores": {"slow-apply: limited by the host's CPU.*at least 64 req/s: APPLY takes most of a host's 2 cores", func(f fixture) {
			f.paying(10*ms, 64, 1.5)
			f.closed(100)
			f.twoCores(0)
		}},
		"other processes take the cores": {"server-cpu: .*other processes used 60%", func(f fixture) { f.paying(10*ms, 25, 0.2); f.twoCores(0.6) }},
		"too many writes for any host": {"slow-apply: APPLY allows a group at most 100 writes/s\n.*offered 120 writes/s", func(f fixture) {
			f.paying(10*ms, 25, 3)
			f.offer(120)
			f.twoCores(0.6)
		}},
		"one active group": {"slow-apply: APPLY allows group 0 at most 500 writes/s\n.*offered 600 writes/s", func(f fixture) {
			f.paying(2*ms, 500, 1)
			f.offer(600)
			f.grouped(16, 1, 10_000, "uniform")
		}},
		"a hot group": {"slow-apply: APPLY allows group 0 .*\n.*offered 548 writes/s", func(f fixture) {
			f.paying(2*ms, 770, 0.3)
			f.offer(820)
			f.grouped(2, 0, 2, "zipf")
		}},
		"a hot group that the median does not show": {"slow-apply: APPLY allows group 0", func(f fixture) {
			f.paying(2*ms, 2000, 8*ms)
			f.grouped(16, 0, 16, "zipf")
		}},
		"a hot group near its limit": {"slow-apply: APPLY allows group 0", func(f fixture) {
			f.paying(2*ms, 1600, 8*ms)
			f.p99(0.2)
			f.grouped(16, 0, 16, "zipf")
		}},
		"groups on one thread": {"slow-apply: probably the groups share one thread", func(f fixture) {
			f.paying(2*ms, 490, 1)
			f.offer(600)
			f.grouped(16, 0, 10_000, "uniform")
		}},
		"groups that share the load": {"unknown", func(f fixture) { f.paying(2*ms, 600, 1); f.grouped(16, 0, 10_000, "uniform") }},
		"mostly reads":               {"none", func(f fixture) { f.paying(2*ms, 600, 8*ms); f.Knobs.Reads = 0.9 }},
	} {
		for _, timed := range []bool{false, true} {
			text := fullText(Of(edited(func(f fixture) {
				f.Cluster.Durable = record.Memory
				f.without(signals.Syncs, signals.SyncTime, signals.SyncLongest, signals.SyncShortest)
				if c.edit(f); timed && !f.Grouped() {
					writes := f.Throughput() * (1 - f.Knobs.Reads)
					f.set(signals.Applies, rising(writes), 1)
					f.set(signals.ApplyTime, rising(min(1, writes*f.Latency.MeanUS/1e6)), 1)
				}
			})))
			if !regexp.MustCompile("^cause: " + c.want).MatchString(text) {
				t.Errorf("%s, with apply times %t: want %q, got\n%s", name, timed, c.want, text)
			}
		}
	}
}
