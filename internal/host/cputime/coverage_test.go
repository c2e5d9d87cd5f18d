package cputime

import (
	"math"
	"testing"
	"time"

	"raftrig/record"
)

// A node uses one core under a load of 1,000 requests per second, which ends with the window from 1 s to 2 s.
func TestCostsAreOfTheTimeThatTheReadingsCover(t *testing.T) {
	for name, x := range map[string]struct{ from, to, missedS, overrunS, leaderUS float64 }{
		"punctual":         {0.7, 2, 0, 0, 1000},
		"opened late":      {1.8, 2, 0.8, 0, 1000},
		"closed late":      {0.7, 5, 0, 3, 1000},
		"both":             {1.8, 2.5, 0.8, 0.5, 1000},
		"after the window": {2.1, 2.3, 1, 0.3, 0},
	} {
		run := &record.Run{
			Started: time.Now(), Knobs: record.Knobs{WarmupS: 1}, MeasuredS: 1, Measured: record.Counters{OK: 1000},
			Cluster: record.Cluster{LeaderAfter: 1, Nodes: []record.Node{{ID: 1}}},
		}
		var readings [2]Counters
		var taken [2]time.Time
		for end, atS := range []float64{x.from, x.to} {
			readings[end] = Counters{Boot: "a", AtS: 100 + atS, Servers: map[int]Server{1: {CPUS: min(atS, 2)}}}
			taken[end] = run.Started.Add(time.Duration(atS * 1e9))
		}
		Place(&readings, taken, run)
		Costs(run.Cluster.Nodes, map[int]Counters{1: readings[0]}, map[int]Counters{1: readings[1]})
		run.Hosts = Shares([]int{1}, readings[:1], readings[1:])
		Cover(run, 1, readings)
		us, _, _, known := run.Cost()
		if h := run.Hosts[0]; known != (x.leaderUS > 0) || math.Abs(us-x.leaderUS)+math.Abs(h.MissedS-x.missedS)+math.Abs(h.OverrunS-x.overrunS) > 1e-3 {
			t.Errorf("%s: %v us per request, %+v", name, us, h)
		}
	}
}

func TestAnotherHostsDelayDoesNotMoveAReading(t *testing.T) {
	start := time.Now()
	at := func(ms time.Duration) time.Time { return start.Add(ms * time.Millisecond) }
	taken := Taken([2]Counters{{AtS: 50}, {AtS: 60}}, [2]Request{{at(0), at(6000)}, {at(10_000), at(10_200)}})
	if !taken[0].Equal(at(100)) || !taken[1].Equal(at(10_100)) {
		t.Errorf("%v and %v", taken[0].Sub(start), taken[1].Sub(start))
	}
}
