package faultrun

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"raftrig/internal/dev/sim"
	"raftrig/internal/fault"
	"raftrig/loadgen"
	"raftrig/record"
)

// trailing is a simulated cluster whose followers trail the leader, and whose status takes a while.
type trailing struct {
	*simulated
	behind, reply time.Duration
}

func (c trailing) Status(ctx context.Context) []loadgen.NodeStatus {
	select {
	case <-time.After(c.reply):
	case <-ctx.Done():
		return []loadgen.NodeStatus{{Node: 1, Err: ctx.Err()}, {Node: 2, Err: ctx.Err()}, {Node: 3, Err: ctx.Err()}}
	}
	nodes := c.simulated.Status(ctx)
	for i, n := range nodes {
		if !n.Leads { // it applies one write per millisecond
			nodes[i].Applied -= min(n.Applied, uint64(c.behind.Milliseconds()))
		}
	}
	return nodes
}

func TestSlowClustersReachSteadyState(t *testing.T) {
	const ms = time.Millisecond
	for name, c := range map[string]struct {
		trailing
		declared, latency time.Duration
		ackEvery          int // seconds
		steady            bool
	}{
		"a long round trip":          {trailing{behind: 600 * ms}, 300 * ms, 0, 1, true},
		"one that nobody declared":   {trailing{behind: 600 * ms}, 0, 300 * ms, 1, true},
		"a distant client":           {trailing{behind: 600 * ms, reply: 1200 * ms}, 600 * ms, 0, 1, true},
		"a distant follower":         {trailing{behind: 600 * ms, reply: 300 * ms}, 0, 2 * ms, 1, true},
		"syncs of over a second":     {trailing{behind: 3000 * ms}, 1500 * ms, 0, 2, true},
		"a lag that nothing excuses": {trailing{behind: 600 * ms}, 2 * ms, 2 * ms, 1, false},
		"more than the delays":       {trailing{behind: 2000 * ms}, 300 * ms, 300 * ms, 1, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			script, _ := fault.Parse("calm kill leader for 5s; calm pause follower for 1s", 3)
			c.simulated = &simulated{began: time.Now(), leader: 1, term: 5, gone: map[int]bool{}}
			r := New(Options{Script: script, Maker: c.simulated, System: c.trailing, Nodes: 3, Rate: 1000, Delays: Delays{Step: c.declared}})
			r.Start(t.Context(), c.began, 2*time.Second, func() {})
			go func() {
				for i := 0; ; i++ {
					row := record.Second{Second: i}
					if i%c.ackEvery == 0 {
						row.OK, row.MeanUS = 1000, float64(c.latency.Microseconds())
					}
					select {
					case <-time.After(time.Second):
						r.Second(row)
					case <-r.loop.ended:
						return
					}
				}
			}()
			for _, f := range r.Check(t.Context()) {
				if steady := f.Err == "" && f.CalmAtS != nil && f.CaughtUpS != nil && f.Unrecovered == nil; steady != c.steady {
					t.Errorf("%s: %+v", name, f)
				}
			}
		})
	}
}

func TestLimitsGrowWithTheDelays(t *testing.T) {
	script, _ := fault.Parse("calm kill follower for 30s", 3)
	applying := func(us string) record.Cluster {
		return record.Cluster{Nodes: []record.Node{{ID: 1, Settings: map[string]string{record.ApplyUS: us}}}}
	}
	fleet := record.Cluster{Nodes: []record.Node{{ID: 1, MinRTTUS: []float64{0, 150e3}}, {ID: 2, Disk: &record.Disk{P50US: 55e3}}}}
	for name, c := range map[string]struct {
		Delays
		wantS time.Duration
	}{
		"none":             {DelaysOf(nil, record.Cluster{}), 60 + 5},
		"one distant node": {DelaysOf(&record.Conditions{RTTUS: []float64{2e3, 305e3, 305e3}}, record.Cluster{}), 65 + 30},
		"a slow disk":      {DelaysOf(&record.Conditions{SyncUS: []float64{100e3}, Disk: &record.DiskLimits{BytesPerS: 1 << 20}}, record.Cluster{}), 60 + 20 + 10},
		"a real fleet":     {DelaysOf(nil, fleet), 65 + 20},
		"APPLY":            {DelaysOf(nil, applying("1000")), 65 + 60},
		"too much of it":   {DelaysOf(nil, applying("2000")), 65 + 180},
	} {
		if got := c.Limit(10<<20, 500, script); got != c.wantS*time.Second {
			t.Errorf("%s: %v, want %d s", name, got, c.wantS)
		}
	}
}

// A cluster without pipelining answers once per round trip, which is no outage.
func TestAnswersInBatchesAreNoOutage(t *testing.T) {
	const trip = 300 * ms
	system := sim.New(sim.Script{Latency: func(_ int, sent int64) int64 { return 2*trip - sent%trip }})
	cfg := loadgen.Config{Mode: loadgen.Open, Rate: 1000, Burst: 1, MaxInflight: 9000, Lanes: 1, Size: 64, Measure: 12 * time.Second, DrainTimeout: time.Second, Endings: true}
	rig, err := loadgen.New(cfg, system.Dial, loadgen.Options{Virtual: system.Clock})
	if err != nil {
		t.Fatal(err)
	}
	res, err := rig.Run()
	if err != nil {
		t.Fatal(err)
	}
	for at := 6.0; at < 6.3; at += 0.05 {
		faults := []record.Fault{{BegunAtS: [2]float64{at, at}, CalmAtS: p(10)}}
		if Cost(faults, res, cfg, cfg.Measure); faults[0].Err != "" || faults[0].OutageS < 0.29 {
			t.Errorf("%+v", faults[0])
		}
	}
}
