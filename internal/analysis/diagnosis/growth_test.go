package diagnosis

import (
	"encoding/json"
	"fmt"
	"regexp"
	"testing"

	"raftrig/internal/results/signals"
	"raftrig/record"
)

// atRate is a run whose every cost is proportional to its rate, until edit changes one.
func atRate(rate float64, edit func(fixture)) *record.Run {
	return edited(func(f fixture) {
		f.serve(rate, 6*ms)
		f.Knobs.MaxInflight, f.Hosts[0].Idle = 1000, 1-rate/5000
		f.set(signals.CPUTime, rising(rate*200e-6), everyNode...)
		f.set(signals.RunQueueTime, rising(rate*50e-6), everyNode...)
		f.links(signals.SentBytes, rising(100*rate))
		f.links(signals.ResentBytes, level(0))
		f.set(signals.MemoryBytes, level(1e7), 1)
		f.Stages = &record.Stages{P99: []record.Stage{{Name: "disk", US: 2000}, {Name: "queue", US: 100}}}
		edit(f)
	})
}

func TestChangesBeyondTheRate(t *testing.T) {
	same := func(fixture) {}
	for want, edit := range map[string]func(fixture){
		``:                                   same,
		`sync time from 2 ms to 20 ms`:       func(f fixture) { f.disks(20*ms, everyNode...) },
		`longest sync from 2.5 ms to 40 ms`:  func(f fixture) { f.longSync(2, 4, 40*ms) },
		`writes per sync from 2 to 0.75`:     func(f fixture) { f.set(signals.Syncs, rising(4000), 1) },
		`CPU throttling from 0% to 100%`:     func(f fixture) { f.set(signals.Throttled, rising(1.5), 1) },
		`leader CPU from 0.20 .* 1.50 cores`: func(f fixture) { f.set(signals.CPUTime, rising(1.5), 1) },
		`host CPU from 20% to 82%`:           func(f fixture) { f.Hosts[0].Idle = 0.18 },
		`CPU steal from 0% to 10%`:           func(f fixture) { f.Hosts = append(f.Hosts, record.HostShare{Cores: 4, Idle: 0.7, Stolen: 0.1}) },
		`TCP retransmissions from 0% to 2%`:  func(f fixture) { f.links(signals.ResentBytes, rising(6e3)) },
		`.* per request from 200 B to 400 B`: func(f fixture) { f.links(signals.SentBytes, rising(600e3)) },
		`run-queue .* from 50 ms to 900 ms`:  func(f fixture) { f.set(signals.RunQueueTime, rising(0.9), 3) },
		`p99's queue stage from 100 us to 9 ms`: func(f fixture) {
			f.Stages.P99 = []record.Stage{{Name: "disk", US: 4000}, {Name: "queue", US: 9000}}
		},
		`use of MAX_INFLIGHT from 0% to 100% requests dropped at MAX_INFLIGHT from 0% to 2%`: func(f fixture) { f.Measured.DroppedCap = 600 },
		// No change: a signal that one side lacks, memory that earlier runs filled, and a queue below its cap.
		`()`: func(f fixture) {
			f.without(signals.Syncs, signals.SyncTime, signals.CPUTime)
			f.set(signals.PauseLongest, level(1), 1)
			f.set(signals.MemoryBytes, level(1e9), 1)
			f.Series[3].InFlight = 500
		},
	} {
		got := Changed([]*record.Run{atRate(1000, same)}, []*record.Run{atRate(3000, edit)})
		if _, err := json.Marshal(got); err != nil || !regexp.MustCompile(`^\[`+want+`\]$`).MatchString(fmt.Sprint(got)) {
			t.Errorf("want %s, got %v, %v", want, got, err)
		}
	}
}

func TestScatterOfRepeatsIsNoChange(t *testing.T) {
	runs := func(rate float64, syncs ...float64) (all []*record.Run) {
		for _, s := range syncs {
			all = append(all, atRate(rate, func(f fixture) { f.longSync(1, 4, s*ms) }))
		}
		return all
	}
	for _, c := range []struct {
		before, after []*record.Run
		want          string
	}{
		{runs(1000, 3, 3, 40), runs(2000, 40, 40, 40), "[]"},
		{runs(1000, 3, 3, 3), runs(2000, 3, 90, 3), "[]"},
		{runs(1000, 3, 4, 5), runs(2000, 3, 40, 50), "[longest sync from 4 ms to 40 ms]"},
		{nil, runs(2000, 50), "[]"},
		{[]*record.Run{{}}, []*record.Run{{}}, "[]"},
	} {
		if got := fmt.Sprint(Changed(c.before, c.after)); got != c.want {
			t.Errorf("want %s, got %s", c.want, got)
		}
	}
}
