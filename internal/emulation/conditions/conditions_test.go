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

const bitsOrBytes = "the unit must be bits per second: write 100Mbit if you mean bits, or 800Mbit if you mean bytes"

func TestTypedValues(t *testing.T) {
	for option, want := range map[string]string{
		"RTT=2ms 60ms 60ms":        "RTT=2ms,60ms,60ms",
		"RTT=2 ms, 60 ms 60 ms":    "RTT=2ms,60ms,60ms",
		"RTT=1s 60ms 500us":        "RTT=1s,60ms,500us",
		"RTT=20 ms":                "RTT=20ms",
		"SYNC_LATENCY=1ms 1ms 5ms": "RTT=0s SYNC_LATENCY=1ms,1ms,5ms",
		"SYNC_LATENCY=0,5ms,1ms":   "RTT=0s SYNC_LATENCY=0s,5ms,1ms",
		"LOSS=0.1":                 "RTT=0s LOSS=10%",
		"BANDWIDTH=100mbps":        "RTT=0s BANDWIDTH=100Mbit",
		"BANDWIDTH=1 000 MBit/s":   "RTT=0s BANDWIDTH=1000Mbit",
	} {
		if c, err := parse(option); err != nil || c.String() != want {
			t.Errorf("%s: %v, %v; want %s", option, c, err, want)
		}
	}
	for option, want := range map[string]string{
		"RTT=2ms 60ms":           "expected one value, or 3",
		"RTT=2 60 60ms":          "2 has no unit",
		"RTT=0,5ms":              "write 0.5ms instead of a decimal comma",
		"RTT=1,5ms":              "write 1.5ms instead of a decimal comma",
		"SYNC_LATENCY=0,5ms 2ms": "write 0.5ms instead of a decimal comma",
		"JITTER=1ms 2ms 2ms":     "expected one duration, not a list",
		"JITTER=0,5ms":           "decimal mark",
		"LOSS=1":                 "means 100% of the packets: write 1% ",
		"LOSS=5":                 "write 5% ",
		"LOSS=0,1%":              "decimal point",
		"LOSS=1% 2%":             "such as 0.1%",
		"BANDWIDTH=100MB/s":      bitsOrBytes,
		"BANDWIDTH=100Mb/s":      bitsOrBytes,
		"BANDWIDTH=100":          "bits per second",
		"BANDWIDTH=10kbit":       "expected 100kbit to 400Gbit",
		"BANDWIDTH=NaNMbit":      "expected 100kbit to 400Gbit",
		"BANDWIDTH=10 20Mbit":    "one value for all links",
	} {
		if c, err := parse(option); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, %v; want an error with %q", option, c, err, want)
		}
	}
}

func TestWarning(t *testing.T) {
	for option, want := range map[string]string{
		"LOSS=0.1":          "drops 10% of the packets: write 10% for that, or 0.1% for",
		"LOSS=0.07":         "drops 7% ",
		"BANDWIDTH=100mbps": "write 100Mbit for bits, or 800Mbit for bytes",
		"BANDWIDTH=1GBPS":   "8Gbit for bytes",

		"LOSS=0.1%": "", "LOSS=0": "", "LOSS=": "", "BANDWIDTH=100 Mbps": "", "BANDWIDTH=100mbit": "", "RTT=0.1": "",
	} {
		name, value, _ := strings.Cut(option, "=")
		if got := Warning(name, value); !strings.Contains(got, want) || (got == "") != (want == "") {
			t.Errorf("%s: %q, want %q", option, got, want)
		}
	}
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
		"BANDWIDTH=100M":                         "BANDWIDTH=100M: " + bitsOrBytes,
		"BANDWIDTH=100MBps":                      "BANDWIDTH=100MBps: " + bitsOrBytes,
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
