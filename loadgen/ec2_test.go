package loadgen

import (
	"fmt"
	"strings"
	"testing"

	"raftrig/record"
)

func TestNetworkThrottlingInVerdict(t *testing.T) {
	for throttled, want := range map[float64]string{0: "[] 0", 0.002: "[] 1", 0.05: "[network] 0"} {
		run := &record.Run{Hosts: []record.HostShare{{Members: []int{0}}, {Members: []int{1}, NetworkThrottled: throttled}}}
		var codes []string
		var reasons []record.Reason
		judgeHosts(run, DefaultLimits(), func(code string, _, _ float64, _ string, _ ...any) {
			codes, reasons = append(codes, code), append(reasons, record.Reason{Code: code})
		})
		if got := fmt.Sprint(codes, len(hostNotes(run, reasons))); got != want {
			t.Errorf("%v throttled: reasons and notes are %s, want %s", throttled, got, want)
		}
	}
}

func TestBurstCreditsInVerdict(t *testing.T) {
	for bits, want := range map[float64]bool{3e9: false, 4e9: true} {
		run := &record.Run{
			MeasuredS: 1, Measured: record.Counters{Offered: 1, OK: 1},
			Hosts: []record.HostShare{{Members: []int{0}}, {Members: []int{1}, NetworkBitsPerS: bits, BaselineBitsPerS: 3.125e9}},
		}
		notes := fmt.Sprint(Judge(run, DefaultLimits()).Notes)
		if strings.Contains(notes, "node 1 carried 4 Gbit/s, above its instance type's baseline of 3.125") != want || strings.Contains(notes, "burst credits") != want {
			t.Errorf("at %g bit/s: %s", bits, notes)
		}
	}
}

func TestRemoteLeaderIsNoted(t *testing.T) {
	nodes := []record.Node{{ID: 1, Zone: "a"}, {ID: 2, Zone: "b"}, {ID: 3, Zone: "a"}}
	for leader, want := range []bool{false, false, true, false} {
		notes := hostNotes(&record.Run{Cluster: record.Cluster{Nodes: nodes, LeaderBefore: leader}}, nil)
		if got := strings.Contains(fmt.Sprint(notes), "node 2, was in b"); got != want || len(notes) > 1 {
			t.Errorf("leader %d: %q", leader, notes)
		}
	}
}
