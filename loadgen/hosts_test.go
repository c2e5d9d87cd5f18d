package loadgen

import (
	"bufio"
	"cmp"
	"fmt"
	"os"
	"strings"
	"testing"

	"raftrig/record"
)

// The limits part disturbed runs from quiet ones, as they were recorded on a real host.
func TestRecordedHosts(t *testing.T) {
	f, err := os.Open("testdata/hosts.txt")
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	quiet := 0
	for lines := bufio.NewScanner(f); lines.Scan(); {
		var idle string
		var runs, called int
		var stolen, others, throttled, away float64
		if _, err := fmt.Sscan(lines.Text(), &idle, &runs, &called, &stolen, &others, &throttled, &away); err != nil {
			continue // what stands above the rows
		}
		r := good(Closed)
		r.Knobs.Idle = idle
		r.Rig.AwayS = away / 100 * r.MeasuredS
		r.Hosts = []record.HostShare{{Members: []int{0, 1, 2, 3}, Cores: 2, SpanS: 8, Stolen: stolen / 100, Others: others / 100, Throttled: throttled / 100}}
		v := Judge(r, DefaultLimits())
		if v.Valid != (2*called < runs) {
			t.Errorf("%s: %+v", lines.Text(), v.Reasons)
		}
		if v.Valid && strings.HasSuffix(lines.Text(), "quiet") {
			quiet += runs
		}
	}
	if quiet == 0 {
		t.Error("no quiet run is VALID")
	}
}

// What a reason says, and what spares a run.
func TestJudgeHosts(t *testing.T) {
	for _, x := range []struct {
		name   string
		change func(r *record.Run, h *record.HostShare)
		want   string // a part of the only reason
	}{
		{"calm", func(*record.Run, *record.HostShare) {}, ""},
		{"others", func(_ *record.Run, h *record.HostShare) { h.Others = 0.36 }, "others: other processes used 36 % of the CPU (limit 8 %): stop them"},
		{"servers of unknown processes", func(_ *record.Run, h *record.HostShare) { h.Others, h.Blind = 0.6, true }, ""},
		{"many idle cores", func(_ *record.Run, h *record.HostShare) { h.Others, h.Idle, h.Cores = 0.2, 0.5, 64 }, ""},
		{"stolen", func(_ *record.Run, h *record.HostShare) { h.Stolen = 0.21 }, "stolen: CPU steal was 21 % (limit 5 %): use IDLE=poll (requires root)"},
		{"stolen from cores that do not sleep", func(r *record.Run, h *record.HostShare) { h.Stolen, r.Knobs.Idle = 0.21, "poll" }, "(limit 5 %): use a less busy machine"},
		{"a node's host", func(r *record.Run, h *record.HostShare) {
			r.Hosts = append(r.Hosts, record.HostShare{Members: []int{2}, Cores: 2, Stolen: 0.1})
		}, "10 % on the host of node 2 (limit 5 %): use a less busy machine"},
		{"throttled", func(_ *record.Run, h *record.HostShare) { h.Throttled = 0.23 }, "throttled: a CPU quota withheld 23 % of the CPU (limit 1 %): raise"},
		{"away", func(r *record.Run, _ *record.HostShare) { r.Rig.AwayS, r.Rig.AwayLongestS = 1.5, 1.4 }, "away: the client stalled for 1.50 s, 15 % of the window (limit 1 %), at most 1.40 s at a time"},
		{"a host that did not tell", func(_ *record.Run, h *record.HostShare) { *h = record.HostShare{Members: []int{0}} }, ""},
	} {
		r := good(Open)
		r.Hosts = []record.HostShare{{Members: []int{0}, Cores: 2, Run: 0.6, Others: 0.079, Stolen: 0.049, Throttled: 0.009, Idle: 0.3}}
		x.change(r, &r.Hosts[0])
		got := ""
		for _, reason := range Judge(r, DefaultLimits()).Reasons {
			got += reason.Code + ": " + reason.Text + "\n"
		}
		if (got == "") != (x.want == "") || !strings.Contains(got, x.want) || strings.Count(got, "\n") > 1 {
			t.Errorf("%s: %q, want %q", x.name, got, x.want)
		}
	}
}

// Bursts and restrictions are reported although the window's averages are within their limits.
func TestBurstsAndRestrictions(t *testing.T) {
	often := &record.Bursts{Count: 4, S: 1, CPUS: 0.5, Peak: 0.45}
	lenient := DefaultLimits()
	lenient.Others = 0.5
	for name, x := range map[string]struct {
		host         record.HostShare
		limits       Limits
		faults       []record.Fault
		reason, note string
	}{
		"frequent bursts": {host: record.HostShare{Bursts: often},
			reason: "other processes used up to 45 % of the CPU in 4 bursts totaling 1.0 s, 12.5 % of the window (limit 8 %): stop them and run again"},
		"one burst": {host: record.HostShare{Bursts: &record.Bursts{Count: 1, S: 0.2, Peak: 0.5}},
			note: "other processes used up to 50 % of the CPU in 1 burst totaling 0.2 s: tail latency may be inflated"},
		"a raised limit": {host: record.HostShare{Bursts: &record.Bursts{Count: 1, S: 8, Peak: 0.5}}, limits: lenient,
			note: "other processes used up to 50 % of the CPU in 1 burst totaling 8.0 s: tail latency may be inflated"},
		"fault injection": {host: record.HostShare{Bursts: often}, faults: make([]record.Fault, 1)},
		"unknown servers": {host: record.HostShare{Bursts: often, Blind: true}},
		"restrictions": {host: record.HostShare{Restrictions: []record.CPURestriction{{Node: 1, Cores: 1, OfCores: 2}, {Node: 2, QuotaCores: 0.5, Nice: 5}, {Node: 3, Cores: 1, OfCores: 2}}},
			note: "CPU restriction on node 1, 3: pinned to 1 of 2 cores|CPU restriction on node 2: cgroup quota of 0.5 cores, nice 5"},
	} {
		r, h := good(Open), x.host
		h.Members, h.Cores, h.SpanS, h.Others, h.Idle = []int{0, 1, 2, 3}, 2, 8, 0.03, 0.5
		r.Hosts, r.Faults = []record.HostShare{h}, x.faults
		v, reason := Judge(r, cmp.Or(x.limits, DefaultLimits())), ""
		for _, r := range v.Reasons {
			reason += r.Text
		}
		if reason != x.reason || strings.Join(v.Notes, "|") != x.note {
			t.Errorf("%s: reason %q, notes %q", name, reason, v.Notes)
		}
	}
}
