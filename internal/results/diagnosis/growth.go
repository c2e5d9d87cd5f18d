package diagnosis

import (
	"fmt"

	"raftrig/internal/results"
	"raftrig/internal/results/signals"
)

// shortestTrend is the window in which each third has two seconds.
const shortestTrend = 6

// grew compares the window's first third with its last, or its slow part, if latency rose by half between them.
func (v *view) grew() (all []string) {
	first, last := *v, *v
	first.focus, last.focus = period{0, v.window / 3}, period{2 * v.window / 3, v.window}
	if v.focus.from >= v.window/3 {
		last.focus = v.focus
	}
	if was, now := first.usualLatency(), last.usualLatency(); was == 0 || v.window < shortestTrend || now < 1.5*was+slowStep/5 {
		return nil
	}
	n := v.leader
	gauge := func(name string) func(*view) float64 {
		return func(v *view) float64 { return v.of(name, n).median() }
	}
	rate := func(name string) func(*view) float64 {
		return func(v *view) float64 { return v.of(name, n).rate() }
	}
	per := func(time, count string) func(*view) float64 {
		return func(v *view) float64 { return v.timePer(time, count, n) }
	}
	peers := func(name string) func(*view) float64 {
		return func(v *view) float64 {
			return v.quorum(func(peer int) float64 { return v.link(name, n, peer).median() })
		}
	}
	count := func(x float64) string { return fmt.Sprintf("%.0f", x) }
	for _, q := range []struct {
		name   string
		of     func(*view) float64
		least  float64 // increase that is worth a mention
		format func(float64) string
	}{
		{"latency", (*view).usualLatency, 0, duration},
		{"writes/s", rate(signals.Applied), fewEntries, count},
		{"sync time", per(signals.SyncTime, signals.Syncs), 0.0005, duration},
		{"state sync time", per(signals.StateTime, signals.StateSyncs), 0.001, duration},
		{"apply time", per(signals.ApplyTime, signals.Applies), 0.0001, duration},
		{"snapshot time", per(signals.SnapshotTime, signals.Snapshots), 0.01, duration},
		{"round trip", peers(signals.RTT), slowStep, duration},
		{"unsent data", peers(signals.UnsentBytes), 16e3, size},
		{"leader CPU", rate(signals.CPUTime), 0.1, percent},
		{"CPU throttling", rate(signals.Throttled), 0.05, percent},
		{"paused time", rate(signals.Paused), 0.02, percent},
		{"state size", gauge(signals.StateBytes), 1e6, size},
		{"leader memory", gauge(signals.MemoryBytes), 16e6, size},
		{"pending proposals", gauge(signals.Pending), fewEntries, count},
	} {
		if was, now := q.of(&first), q.of(&last); now > 1.3*was+q.least {
			all = append(all, fmt.Sprintf("%s from %s to %s", q.name, q.format(was), q.format(now)))
		}
	}
	if len(all) == 1 {
		all = append(all, "nothing else that was observed")
	}
	return all
}

// usualLatency is the median within the focus.
func (v *view) usualLatency() float64 {
	if !v.loaded {
		return v.timePer(signals.WriteTime, signals.Writes, v.leader)
	}
	seconds := results.Where(v.seconds, func(s second) bool { return s.ok > 0 && v.focus.overlaps(period{s.at, s.at + 1}) })
	return quantile(results.Map(seconds, func(s second) float64 { return s.p50 }), 0.5)
}
