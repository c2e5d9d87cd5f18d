package conditions

import (
	"reflect"
	"strings"
	"testing"

	"raftrig/record"
)

func parse(options ...string) (*record.Conditions, error) {
	values := map[string]string{}
	for _, option := range options {
		name, value, _ := strings.Cut(option, "=")
		values[name] = value
	}
	return Parse(func(name string) string { return values[name] }, 3)
}

func TestParse(t *testing.T) {
	for line, want := range map[string]string{
		"CONDITIONS=Cross-Region":                "cross-region (RTT=20ms SYNC_LATENCY=2ms)",
		"CONDITIONS=cross-region RTT=0.02s":      "cross-region (RTT=20ms SYNC_LATENCY=2ms)",
		"CONDITIONS=cross-region SYNC_LATENCY=0": "RTT=20ms",
		"CONDITIONS=continental JITTER=5ms":      "RTT=60ms JITTER=5ms SYNC_LATENCY=2ms",
		"RTT=2ms,60ms,60ms CLIENT_AT=3":          "RTT=2ms,60ms,60ms CLIENT_AT=3",
		"RTT=390us,390us,390us CLIENT_AT=leader": "RTT=390us",
		"SYNC_LATENCY=1ms,0,20ms":                "RTT=0s SYNC_LATENCY=1ms,0s,20ms",
		"LOSS=0.1% BANDWIDTH=1Gbps":              "RTT=0s LOSS=0.1% BANDWIDTH=1000Mbit",
		"BANDWIDTH=500kbit/s":                    "RTT=0s BANDWIDTH=0.5Mbit",
		"RTT=20":                                 "RTT=20: 20 has no unit: write 20ms or 20us",
		"RTT=1ms,2ms":                            "RTT=1ms,2ms: expected one value, or 3: one per pair of nodes in the order 1-2, 1-3, ..., 2-3, ...",
		"RTT=11s":                                "RTT=11s: expected 0 to 10s",
		"RTT=2ms,60ms,60ms JITTER=3ms":           "JITTER=3ms: expected at most the shortest RTT",
		"JITTER=1ms":                             "JITTER=1ms: expected at most the shortest RTT",
		"LOSS=60%":                               "LOSS=60%: expected at most 50%, such as 0.1%",
		"BANDWIDTH=100M":                         "BANDWIDTH=100M: expected 100kbit to 400Gbit, such as 100Mbit",
		"BANDWIDTH=100MBps":                      "BANDWIDTH=100MBps: expected 100kbit to 400Gbit, such as 100Mbit",
		"CLIENT_AT=4":                            "CLIENT_AT=4: expected leader, or a node from 1 to 3",
		"CONDITIONS=moon":                        "CONDITIONS=moon: expected one of cross-zone, cross-region, continental",
	} {
		c, err := parse(strings.Fields(line)...)
		if err != nil && err.Error() != want || err == nil && c.String() != want {
			t.Errorf("%s: %v, %v; want %s", line, c, err, want)
		}
	}
	if c, err := parse("RTT="); c != nil || err != nil {
		t.Errorf("no option: %v, %v", c, err)
	}
}

// What a summary prints as the conditions asks for the same ones again.
func FuzzParse(f *testing.F) {
	f.Add("2ms,60ms,60ms", "1ms", "0.1%", "100Mbit", "4ms", "2")
	f.Add("0", "", "1e-3", "0.1 Gbit/s", "1us,0,1s", "leader")
	f.Fuzz(func(t *testing.T, rtt, jitter, loss, bandwidth, sync, client string) {
		c, _ := parse("RTT="+rtt, "JITTER="+jitter, "LOSS="+loss, "BANDWIDTH="+bandwidth, "SYNC_LATENCY="+sync, "CLIENT_AT="+client)
		if c == nil {
			return
		}
		again, err := parse(c.Options()...)
		if err != nil || !reflect.DeepEqual(again.RTTUS, c.RTTUS) || !reflect.DeepEqual(again.SyncUS, c.SyncUS) {
			t.Errorf("%v became %v: %v", c, again, err)
		}
	})
}
