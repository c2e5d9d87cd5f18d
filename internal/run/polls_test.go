package run

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"

	"raftrig/loadgen"
	"raftrig/record"
)

// scripted has three nodes, whose n-th status a test may change.
type scripted struct {
	loadgen.System
	asked  int
	status func(n int, nodes []loadgen.NodeStatus)
}

func (c *scripted) Status(context.Context) []loadgen.NodeStatus {
	c.asked++
	nodes := []loadgen.NodeStatus{{Node: 1}, {Node: 2}, {Node: 3}}
	c.status(c.asked, nodes)
	return nodes
}

// freezing is a cluster whose third node is frozen for a period.
type freezing struct {
	loadgen.System
	from, until time.Time
}

func (f freezing) Status(ctx context.Context) []loadgen.NodeStatus {
	nodes := []loadgen.NodeStatus{{Node: 1}, {Node: 2}, {Node: 3}}
	if time.Now().After(f.from) {
		select {
		case <-ctx.Done():
			nodes[2].Err = ctx.Err()
		case <-time.After(time.Until(f.until)):
		}
	}
	return nodes
}

// A follower that is frozen in the middle of a short run is reported with the duration.
func TestFrozenFollower(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		run := &record.Run{Started: time.Now(), Measured: record.Counters{Offered: 1, OK: 1}}
		run.Cluster.Nodes = []record.Node{{ID: 1}, {ID: 2}, {ID: 3}}
		c := freezing{from: run.Started.Add(1500 * time.Millisecond), until: run.Started.Add(4500 * time.Millisecond)}
		l := newPolls(c, c.Status(t.Context()), 6*time.Second, true, nil)
		time.Sleep(6*time.Second + time.Millisecond)
		l.stop()
		l.record(run)
		notes := loadgen.Judge(run, loadgen.DefaultLimits()).Notes
		if len(notes) != 1 || !strings.HasPrefix(notes[0], "node 3 did not respond for 2.3 to 3.5 s, first seen 2.1 s into the run") {
			t.Errorf("%q", notes)
		}
	})
}

// Node 2 makes a snapshot and cuts its log behind it; node 3 is started anew, and what it
// then says is lower.
func TestLogsOfNodes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &scripted{status: func(n int, nodes []loadgen.NodeStatus) {
			for i := range nodes {
				nodes[i].First, nodes[i].Snapshot = 101, 200
			}
			if n >= 8 {
				nodes[1].Snapshot = 400
			}
			if n >= 10 {
				nodes[1].First = 301
			}
			if n >= 5 {
				nodes[2].First, nodes[2].Snapshot = 1, 0
			}
		}}
		before := c.Status(t.Context())
		started := time.Now()
		l := newPolls(c, before, 2*time.Minute, true, nil)
		l.begin(started)
		perSecond := hdrhistogram.New(1, 1e9, 3)
		_ = perSecond.RecordValues(1e6, 100)
		for range 20 {
			time.Sleep(time.Second)
			l.interval(time.Now().Add(-time.Second), time.Now(), loadgen.Histograms{Latency: perSecond})
		}
		time.Sleep(time.Millisecond)
		l.stop()
		run := &record.Run{Started: started, Events: []record.Event{{AtS: 8, Kind: record.Leads, Node: 1}}}
		l.addEvents(run)
		got := run.Events
		want := []record.Event{
			{AtS: 7, Kind: record.Snapshot, Node: 2, Text: "up to entry 400"},
			{AtS: 8, Kind: record.Leads, Node: 1},
			{AtS: 9, Kind: record.LogCut, Node: 2, Text: "which begins with entry 301"},
		}
		if len(got) != len(want) {
			t.Fatalf("%+v", got)
		}
		for i := range want {
			if got[i] != want[i] {
				t.Errorf("event %d is %+v, want %+v", i, got[i], want[i])
			}
		}
		if u := l.latency.Result(run); u == nil || u.During.Count != 500 || u.Otherwise.Count != 1500 {
			t.Errorf("seconds 5 to 9 are not set apart: %+v", u)
		}
		if asked := c.asked; asked != 21 {
			t.Errorf("asked %d times in 20 s", asked-1)
		}
		short := newPolls(c, before, 40*time.Second, false, nil)
		time.Sleep(10 * time.Second)
		short.stop()
		if c.asked != 21 {
			t.Error("a short fault run was polled")
		}
	})
}
