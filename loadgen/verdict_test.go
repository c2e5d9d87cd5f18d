package loadgen

import (
	"strings"
	"testing"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"

	"raftrig/internal/analysis/explain"
	"raftrig/record"
)

func distribution(us int64) record.Distribution {
	h := hdrhistogram.New(1, 60e9, 3)
	_ = h.RecordValues(us*1000, 1000)
	return record.NewDistribution(h, us*1000, 0, 0)
}

// good is a run that is VALID.
func good(mode Mode) *record.Run {
	r := &record.Run{MeasuredS: 10}
	r.Knobs.Mode, r.Knobs.MeasureS, r.Knobs.Pace = mode.String(), 10, "park"
	r.Measured = record.Counters{Offered: 100_000, OK: 100_000}
	r.Latency, r.Service, r.Lag = distribution(1000), distribution(990), distribution(10)
	r.Little = 1
	r.Rig.LaneCPUShare = 1
	r.Cluster = record.Cluster{LeaderBefore: 1, LeaderAfter: 1, TermBefore: 2, TermAfter: 2}
	return r
}

// Each reason appears at its limit, not before, and says its figure.
func TestJudge(t *testing.T) {
	drop := func(r *record.Run, cap, leader int64) {
		r.Measured.DroppedCap, r.Measured.DroppedNoLeader = cap, leader
		r.Measured.OK -= cap + leader
	}
	for _, x := range []struct {
		name   string
		mode   Mode
		change func(*record.Run)
		want   []string // code and a part of the text, in order
	}{
		{"open", Open, func(*record.Run) {}, nil},
		{"closed", Closed, func(*record.Run) {}, nil},
		{"below the limits", Open, func(r *record.Run) { drop(r, 49, 50); r.Lag = distribution(99) }, nil},
		{"dropped", Open, func(r *record.Run) { drop(r, 100, 0) }, []string{"dropped", "dropped 100 requests, 0.1 % of those offered"}},
		{"no leader", Open, func(r *record.Run) { drop(r, 20, 80) }, []string{"dropped", "why there was no leader"}},
		{"achieved", Open, func(r *record.Run) { drop(r, 1100, 0) }, []string{"achieved", "1.1 % of the offered requests were not acknowledged", "dropped", ""}},
		{"failed", Open, func(r *record.Run) { r.Measured.OK -= 100; r.Measured.Failed = 100 }, []string{"errors", "100 failed and 0 unanswered"}},
		{"lost", Closed, func(r *record.Run) { r.Measured.OK -= 200; r.Measured.Unanswered = 200; r.Measured.Lost = 200 }, []string{"errors", "200 unanswered"}},
		{"lag", Open, func(r *record.Run) { r.Lag = distribution(400) }, []string{"lag", "lag p50 400.0 us is 40 % of latency p50", "lag", "lag p99"}},
		{"back-pressure", Open, func(r *record.Run) { r.Lag = distribution(400); r.Rig.Waited = 2000 },
			[]string{"lag", "give the client a spare core", "back-pressure", "2000 requests waited for the servers to accept them"}},
		{"a host that is gone", Open, func(r *record.Run) { r.Measured.OK -= 5000; r.Measured.Unanswered, r.Measured.Lost = 5000, 5000 },
			[]string{"achieved", "(limit 1 %): 0 dropped at the in-flight cap, 0 without a leader, 0 failed, 5000 unanswered", "errors", ""}},
		{"an answer too many", Open, func(r *record.Run) { r.Events = []record.Event{{Kind: record.Stray, Node: 2, Text: "proposal 7"}} },
			[]string{"stray", "node 2 sent a duplicate or unsolicited reply: proposal 7: "}},
		{"a node that is gone", Closed, func(r *record.Run) {
			r.Cluster.Nodes = []record.Node{{ID: 1}, {ID: 2, Absent: "node 2 at h:1: no answer"}}
		},
			[]string{"node", "node 2 at h:1: no answer: the cluster was degraded"}},
		{"what a script of faults was to cause", Open, func(r *record.Run) {
			r.Script = "10s kill leader for 10s"
			drop(r, 1000, 5000)
			r.Measured.OK, r.Measured.Failed = r.Measured.OK-200, 200
			r.Cluster.LeaderAfter, r.Cluster.TermAfter, r.Cluster.Nodes = 2, 3, []record.Node{{ID: 1, Absent: "node 1: no answer"}}
			r.Lag, r.Rig.Waited = distribution(400), 60_000
			r.Rig.AwayS = 0.2
			r.Proof = record.Proof{State: record.Violated, Text: "node 2 lacks 1"}
		}, []string{"violated", "node 2 lacks 1", "away", "the client stalled for 200.0 ms"}},
		{"lag in closed mode", Closed, func(r *record.Run) { r.Lag = distribution(400) }, nil},
		{"little", Closed, func(r *record.Run) { r.Little = 0.89 }, []string{"little", "0.890"}},
		{"little above", Closed, func(r *record.Run) { r.Little = 1.11 }, []string{"little", "1.110"}},
		{"term", Open, func(r *record.Run) { r.Cluster.TermAfter = 3 }, []string{"leader", "node 1 term 2 before, node 1 term 3 after"}},
		{"leader", Closed, func(r *record.Run) { r.Cluster.LeaderAfter = 2 }, []string{"leader", "node 2 term 2 after"}},
		{"spare core", Open, func(r *record.Run) { r.Knobs.Pace = "spin"; r.Rig.LaneCPUShare = 0.94 }, []string{"spare-core", "94 %"}},
		{"parked lanes sleep", Open, func(r *record.Run) { r.Rig.LaneCPUShare = 0.05 }, nil},
		{"gc", Open, func(r *record.Run) { r.Rig.GCPauseMaxUS = 1200 }, []string{"gc", "1.2 ms"}},
		{"unbalanced", Open, func(r *record.Run) { r.Measured.OK-- }, []string{"accounting", "do not add up"}},
		{"interrupted", Open, func(r *record.Run) {
			r.Rig.Interrupted, r.Rig.InterruptedAtS, r.MeasuredS = true, 12.34, 2.34
			r.Measured = record.Counters{}
		}, []string{"interrupted", "after 12.3 s, with 2.3 s of 10 s measured"}},
		{"nothing", Open, func(r *record.Run) { r.Measured = record.Counters{} }, []string{"achieved", "nothing was offered"}},
	} {
		r := good(x.mode)
		x.change(r)
		v := Judge(r, DefaultLimits())
		// A summary cuts this advice out of the text if the diagnosis contradicts it, so both must be reworded together.
		for _, why := range explain.WithoutLoadAdvice(v.Reasons) {
			if why.Code == "dropped" && strings.Contains(why.Text, "RATE") {
				t.Errorf("%s: the advice remains in %q", x.name, why.Text)
			}
		}
		if v.Valid != (len(x.want) == 0) || len(v.Reasons) != len(x.want)/2 {
			t.Errorf("%s: %+v", x.name, v)
			continue
		}
		for i, reason := range v.Reasons {
			if reason.Code != x.want[2*i] || !strings.Contains(reason.Text, x.want[2*i+1]) {
				t.Errorf("%s: reason %q: %q, want %q: %q", x.name, reason.Code, reason.Text, x.want[2*i], x.want[2*i+1])
			}
		}
	}
}

// Each of several clients is judged by itself, by its own figures.
func TestJudgeClients(t *testing.T) {
	for _, x := range []struct {
		name   string
		mode   Mode
		change func(run *record.Run, third *record.Client)
		want   string // all reasons and notes have it; "" for none
	}{
		{"all well", Open, func(*record.Run, *record.Client) {}, ""},
		{"late", Open, func(_ *record.Run, c *record.Client) { c.Lag = distribution(400) }, "client 3 of 4: lag p"},
		{"away", Closed, func(_ *record.Run, c *record.Client) { c.Rig.AwayS = 1 }, "client 3 of 4 stalled for 1.00 s"},
		{"without its core", Open, func(_ *record.Run, c *record.Client) { c.Pace, c.Rig.LaneCPUShare = "spin", 0.5 }, "client 3 of 4: no spare core"},
		{"gone", Open, func(_ *record.Run, c *record.Client) { c.Err = "ended after 3.0 s" }, "client 3 of 4 ended after 3.0 s: its share"},
		{"late, with few requests each", Open, func(r *record.Run, _ *record.Client) {
			r.Lag = distribution(400)
			for i := range r.Clients {
				r.Clients[i].Lag = record.Distribution{Count: 250, Percentiles: r.Lag.Percentiles[:0]}
			}
		}, "all clients: lag p"},
		{"without an answer", Closed, func(r *record.Run, c *record.Client) {
			r.Measured.OK, r.Measured.Unanswered, r.Measured.NoReply = r.Measured.OK-25, 25, 25
			c.Measured = record.Counters{Offered: 25, Unanswered: 25, NoReply: 25}
		}, "client 3 of 4 received no reply in the measured window"},
		{"lanes that have no more to give", Closed, func(r *record.Run, c *record.Client) {
			c.Rig.LaneCPUShare = 0.99
			r.Hosts = []record.HostShare{{Members: []int{-3}, Cores: 8, Idle: 0.8}}
		}, "the load generator was the bottleneck: client 3 of 4 was saturated, its lanes were busy 99 % of the time: use more of its cores with LANES=2"},
		{"a lane that spins and has no more to give", Closed, func(r *record.Run, c *record.Client) {
			c.Pace, c.Rig.LaneCPUShare, c.Rig.LaneBusyShare = "spin", 1, 0.99
			r.Hosts = []record.HostShare{{Members: []int{-3}, Cores: 8, Idle: 0.8}}
		}, "the load generator was the bottleneck: client 3 of 4 was saturated, its lanes were busy 99 % of the time: use more of its cores with LANES=2"},
		{"one saturated lane among idle ones", Closed, func(r *record.Run, c *record.Client) {
			c.Pace, c.Rig.LaneCPUShare, c.Rig.LaneBusyShare, c.Rig.BusiestLaneShare = "spin", 1, 0.1, 0.99
			r.Hosts = []record.HostShare{{Members: []int{-3}, Cores: 8, Idle: 0.8}}
		}, "the load generator was the bottleneck: client 3 of 4 was saturated, its busiest lane was busy 99 % of the time: use more of its cores with LANES=2"},
		{"a lane that spins and waits", Closed, func(r *record.Run, c *record.Client) {
			c.Pace, c.Rig.LaneCPUShare, c.Rig.LaneBusyShare = "spin", 1, 0.4
		}, ""},
		{"a clock that runs away", Open, func(_ *record.Run, c *record.Client) { c.Clock = &record.Clock{BoundUS: 20, DriftUS: -900} },
			"client 3 of 4 may have sent up to 920.0 us earlier or later than client 1"},
		{"a clock that does not", Open, func(_ *record.Run, c *record.Client) { c.Clock = &record.Clock{OffsetUS: 1e6, BoundUS: 20} }, ""},
		{"a full host", Closed, func(r *record.Run, _ *record.Client) {
			r.Hosts = []record.HostShare{{Members: []int{-3}, Cores: 2, Idle: 0.01}, {Members: []int{0, 1}, Cores: 2}}
		}, "client 3 of 4 was saturated, its host was idle 1 % of the time: add a client host with CLIENTS=5"},
	} {
		r := good(x.mode)
		r.Knobs.Lanes, r.Knobs.Clients = 4, 4
		for n := 1; n <= 4; n++ {
			r.Clients = append(r.Clients, record.Client{
				Number: n, Measured: record.Counters{Offered: 25_000, OK: 25_000}, Latency: distribution(1000), Lag: distribution(10),
				Rig: record.Rig{LaneCPUShare: 0.2, CPUShare: 0.2}, Pace: "park",
			})
		}
		x.change(r, &r.Clients[2])
		v := Judge(r, DefaultLimits())
		said := v.Notes
		for _, reason := range v.Reasons {
			said = append(said, reason.Text)
		}
		if (len(said) > 0) != (x.want != "") {
			t.Errorf("%s: %q", x.name, said)
		}
		for _, text := range said {
			if !strings.Contains(text, x.want) {
				t.Errorf("%s: %q, want %q", x.name, text, x.want)
			}
		}
	}
}

// Limits are what the verdict goes by.
func TestLimits(t *testing.T) {
	r := good(Open)
	r.Rig.GCPauseMaxUS = 1200
	l := DefaultLimits()
	l.GCPause = 2 * time.Millisecond
	if v := Judge(r, l); !v.Valid || v.Limits["max-gc-pause"] != "2ms" {
		t.Errorf("%+v", v)
	}
}

// A client that takes from the servers what they could have used is told of; one that leaves
// room, or has a host of its own, is not.
func TestCrowded(t *testing.T) {
	for name, x := range map[string]struct {
		host  record.HostShare
		cores float64
		want  int
	}{
		"full":    {record.HostShare{Members: []int{0, 1, 2, 3}, Cores: 2, Idle: 0.03}, 0.96, 1},
		"modest":  {record.HostShare{Members: []int{0, 1, 2, 3}, Cores: 2, Idle: 0.03}, 0.3, 0},
		"idle":    {record.HostShare{Members: []int{0, 1, 2, 3}, Cores: 2, Idle: 0.3}, 0.96, 0},
		"own one": {record.HostShare{Members: []int{0}, Cores: 2, Idle: 0.03}, 1.9, 0},
	} {
		r := good(Open)
		r.Hosts, r.Rig.CPUShare = []record.HostShare{x.host}, x.cores
		if v := Judge(r, DefaultLimits()); len(v.Notes) != x.want || !v.Valid {
			t.Errorf("%s: %+v", name, v)
		}
	}
}

// If no node answers as the leader, the record has node 0. Threads that wait for a leader are not
// the client's fault.
func TestLostLeaderIsNamedAsSuch(t *testing.T) {
	r := good(Closed)
	r.Little = 0.7
	r.Cluster.LeaderBefore, r.Cluster.TermBefore, r.Cluster.LeaderAfter, r.Cluster.TermAfter = 1, 3, 0, 0
	var text string
	for _, reason := range Judge(r, DefaultLimits()).Reasons {
		text += reason.Text + "\n"
	}
	if !strings.Contains(text, "no node answered as the leader when the measured window closed; node 1 term 3 led") ||
		!strings.Contains(text, "waited for a leader") || strings.Contains(text, "node 0") || strings.Contains(text, "client") {
		t.Error(text)
	}
}
