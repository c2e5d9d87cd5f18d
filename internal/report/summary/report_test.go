package summary

import (
	"bytes"
	"errors"
	"strings"
	"testing"

	"raftrig/internal/render"
	"raftrig/record"
)

// The transcripts of internal/dev/sim are the reference for whole summaries; these
// are the parts that a system without a network does not have.

func TestHosts(t *testing.T) {
	for want, addrs := range map[string][]string{
		"127.0.0.11-13":                    {"127.0.0.11:8400", "127.0.0.12:8400", "127.0.0.13:8400"},
		"10.0.1.11, 10.0.2.11, 10.0.3.11":  {"10.0.1.11:1", "10.0.2.11:1", "10.0.3.11:1"},
		"10.0.1.11, 10.0.1.12, 10.0.1.14":  {"10.0.1.11:1", "10.0.1.12:1", "10.0.1.14:1"},
		"node1, node2":                     {"node1:8400", "node2:8400"},
		"10.0.1.11, node2, 10.0.1.12":      {"10.0.1.11:1", "node2:1", "10.0.1.12:1"},
		"::1, ::2":                         {"[::1]:8400", "[::2]:8400"},
		"10.0.1.11":                        {"10.0.1.11:1"},
		"10.0.1.255, 10.0.2.0":             {"10.0.1.255:1", "10.0.2.0:1"},
		"unix-socket-without-port, node2x": {"unix-socket-without-port", "node2x:1"},
		"":                                 nil,
	} {
		var nodes []record.Node
		for _, a := range addrs {
			nodes = append(nodes, record.Node{Addr: a})
		}
		if got := hosts(nodes); got != want {
			t.Errorf("%v: %q, want %q", addrs, got, want)
		}
	}
}

func TestCluster(t *testing.T) {
	c := record.Cluster{LeaderBefore: 2, TermBefore: 7, Log: "in memory", Emulated: true}
	if got := cluster(&record.Run{Cluster: c}); got != "leader node 2 term 7, in memory, emulated network" {
		t.Error(got)
	}
	c = record.Cluster{Nodes: []record.Node{{Settings: map[string]string{record.Frontend: record.Common, record.Profile: record.Stock}}}}
	if got := servers(&record.Run{Cluster: c}); got != "common front end, stock profile" {
		t.Error(got)
	}
	if got := cluster(&record.Run{}); got != "" {
		t.Error(got)
	}
}

// A share near 0 or 1 never reads as if it were.
func TestPercent(t *testing.T) {
	for share, want := range map[float64]string{
		0: "0.00 %", 1: "100.00 %", 0.5: "50.00 %", 0.999933: "99.9933 %", 0.0000667: "0.0067 %", 0.9999999: "99.99999 %", 0.00999: "1 %",
	} {
		if got := percent(share); got != want {
			t.Errorf("%v: %q, want %q", share, got, want)
		}
	}
}

func TestLiveLine(t *testing.T) {
	k := record.Knobs{Mode: "closed", Threads: 100, WarmupS: 2, MeasureS: 30}
	s := record.Second{Second: 4, Phase: "measure", OK: 1234, MeanUS: 81.26, MaxUS: 900.4, LagMaxUS: 12, Sent: 1235, InFlight: 100, Failed: 1, Lost: 2, Dropped: 3}
	want := "hashiraft closed threads=100 at qps=1234 latency=81 left=27s failed=1 lost=2 dropped=3 max=900 lag_max=12 sent=1235 in_flight=100 t=5s measure"
	if got := LiveLine("hashiraft", k, s); got != want {
		t.Errorf("%q, want %q", got, want)
	}
}

type full struct{}

func (full) Write([]byte) (int, error) { return 0, errors.New("no space left") }

func TestSummaryTellsThatItWasNotPrinted(t *testing.T) {
	if err := Summary(full{}, &record.Run{}); err == nil {
		t.Error("no error")
	}
}

// What the client cost, and what went wrong in it, is told when there is any.
func TestSummaryOfTheRig(t *testing.T) {
	r := &record.Run{Product: "p", MeasuredS: 1}
	r.Knobs.Mode = "closed"
	r.Rig = record.Rig{Library: true, CPUUSPerRequest: 1.25, CPUShare: 0.5, LaneCPUShare: 0.4, GCPauses: 2, GCPauseMaxUS: 90, OutOfRange: 3, Backpressure: 4}
	var b bytes.Buffer
	if err := Summary(&b, r); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{
		"  client library 1.2 us CPU per request, 0.50 cores; lane on CPU 40 %; GC pauses 2, longest 90.0 us\n",
		"  back-pressure: the send buffer was full 4 times; latency includes the wait\n",
		"  3 values exceeded the histogram's range and count as its maximum\n",
	} {
		if !strings.Contains(b.String(), want) {
			t.Errorf("no %q in %s", want, b.String())
		}
	}
}

// Most snapshots are a follower's and cost nothing, which must not hide the leader's.
func TestSummaryOfTheLogs(t *testing.T) {
	r := &record.Run{Product: "p", MeasuredS: 12, Events: []record.Event{
		{AtS: 1.1, Kind: record.Snapshot, Node: 2}, {AtS: 4.1, Kind: record.Snapshot, Node: 1}, {AtS: 4.1, Kind: record.LogCut, Node: 1}, {AtS: 7.1, Kind: record.Snapshot, Node: 3},
	}}
	for i := range 12 {
		r.Series = append(r.Series, record.Second{Second: i, Phase: "measure", P99US: 2000 + float64(i)})
	}
	r.Series[2].P99US = 870_000 // before the last poll that did not show the snapshot
	p99 := func(count int64, us float64) record.Distribution {
		return record.Distribution{Count: count, Percentiles: []record.Percentile{{Rank: 99, US: us}}}
	}
	for _, c := range []struct {
		stored        *record.Upkeep
		summary, cell string
	}{
		{nil, " (p99 of the worst second 870 ms during, 2.01 ms otherwise)", "870 ms, 2.01 ms of the worst second"},
		{&record.Upkeep{During: p99(3000, 750_000), Otherwise: p99(3000, 1900)}, " (p99 750 ms during, 1.90 ms otherwise)", "750 ms, 1.90 ms"},
		{&record.Upkeep{During: p99(300, 750_000), Otherwise: p99(3000, 1900)}, "", "-"},
	} {
		r.Upkeep = c.stored
		var b bytes.Buffer
		err := errors.Join(Summary(&b, r), render.Write(&b, "md", Costs([]*record.Run{r})))
		for _, want := range []string{"  3 snapshots and 1 log compaction" + c.summary + ":", "| 3 | " + c.cell + " |"} {
			if err != nil || !strings.Contains(b.String(), want) {
				t.Errorf("no %q in %s, %v", want, b.String(), err)
			}
		}
	}
}

func TestHostLine(t *testing.T) {
	h := record.HostShare{Members: []int{0, 2}, Cores: 2, SpanS: 8, Run: 0.67, Others: 0.01, Stolen: 0.02, Idle: 0.3}
	blind, held := h, h
	blind.Blind, held.Throttled = true, 0.23
	for _, x := range []struct {
		h    record.HostShare
		want string
	}{
		{h, "host of client, node 2: 2 cores: this run 67 %, other processes 1 %, kernel 0 %, steal 2 %, idle 30 %"},
		{blind, "host of client, node 2: 2 cores: client 67 %, servers and other processes 1 %, kernel 0 %, steal 2 %, idle 30 %"},
		{held, "host of client, node 2: 2 cores: this run 67 %, other processes 1 %, kernel 0 %, steal 2 %, idle 30 %; a CPU quota withheld 23 %"},
		{record.HostShare{Members: []int{3}}, "host of node 3: no CPU accounting available"},
		{record.HostShare{Members: []int{3}, SpanS: 0.5}, "host of node 3: the window was too short for CPU accounting"},
	} {
		if got := hostLine(x.h, true); got != x.want {
			t.Errorf("%q, want %q", got, x.want)
		}
	}
}

func TestTable(t *testing.T) {
	closed := &record.Run{Product: "p", MeasuredS: 2, Measured: record.Counters{Offered: 100, OK: 100}}
	closed.Knobs.Mode, closed.Knobs.Threads = "closed", 100
	closed.Cluster.Durable, closed.Cluster.Versions = record.Synced, map[string]string{"p": "lib v1"}
	closed.Cluster.Nodes = []record.Node{{ID: 1, Disk: &record.Disk{P50US: 120}, Settings: map[string]string{"election-timeout": "2s"}},
		{ID: 2, Disk: &record.Disk{P50US: 146, P99US: 570}, Settings: map[string]string{"election-timeout": "1s"}}}
	closed.Latency.Percentiles = []record.Percentile{{Rank: 50, US: 10.4}, {Rank: 99, US: 20}, {Rank: 99.9, US: 30}, {Rank: 100, US: 40}}
	closed.Verdict.Valid = true
	open := &record.Run{Product: "q", MeasuredS: 2, Rig: record.Rig{Library: true}}
	open.Knobs.Mode, open.Knobs.Rate, open.Knobs.Arrival, open.Knobs.Burst = "open", 1000, "uniform", 10
	open.Latency.Percentiles = []record.Percentile{{Rank: 50, US: 1}, {Rank: 99, US: 5e6, AtLeast: true}}
	open.Verdict.Reasons = []record.Reason{{Code: "lag"}, {Code: "lag"}, {Code: "errors"}}
	open.Script = "calm kill leader"
	var b bytes.Buffer
	if err := render.Write(&b, "md", Table([]*record.Run{closed, open})); err != nil {
		t.Fatal(err)
	}
	want := `| product | durable | load | answered/s | p50 | p99 | p99.9 | max | verdict |
|---|---|---|--:|--:|--:|--:|--:|---|
| lib v1 | synced, fsync p50 146 us, p99 570, election timeout node 1 2s, node 2 1s | closed, 100 outstanding | 50 | 10.4 us | 20.0 us | 30.0 us | 40.0 us | VALID |
| q |  | open, 1000/s uniform, burst 10, with faults, through a client library | 0 | 1.0 us | >= 5.00 s | - | - | INVALID: lag errors |
`
	if b.String() != want {
		t.Errorf("%s", b.String())
	}
}
