package conditions

import (
	"reflect"
	"strings"
	"testing"
)

func TestZones(t *testing.T) {
	for line, want := range map[string]string{
		"ZONES=a,b,c":                            "ZONES=a,b,c RTT=1ms",
		"ZONES= A , b  C|RTT=2ms":                "ZONES=a,b,c RTT=2ms",
		"ZONES=a,b,c|RTT=0":                      "ZONES=a,b,c RTT=0s",
		"ZONES=a,b,c|RTT=2ms,60ms,60ms":          "ZONES=a,b,c RTT=2ms,60ms,60ms",
		"ZONES=a,b,c|CONDITIONS=continental":     "ZONES=a,b,c RTT=60ms SYNC_LATENCY=2ms", // no longer the published preset
		"ZONES=eu-1,us-1,us-1|CLIENT_AT=US-1":    "ZONES=eu-1,us-1,us-1 RTT=1ms CLIENT_AT=2",
		"ZONES=a,a,b|JITTER=1ms|SYNC_LATENCY=1s": "ZONES=a,a,b RTT=1ms JITTER=1ms SYNC_LATENCY=1s",

		"ZONES=a,,c":                        "ZONES=a,,c: node 2 has no zone",
		"ZONES=a,b,c,":                      "ZONES=a,b,c,: node 4 has no zone",
		"ZONES=3":                           `ZONES=3: "3": expected a name per node`,
		"ZONES=a;b;c":                       `ZONES=a;b;c: "a;b;c": expected a name per node`,
		"ZONES=zone a,zone b,zone c":        `ZONES=zone a,zone b,zone c: "zone" is a word of fault scripts`,
		"ZONES=a,b":                         "ZONES=a,b: expected a name for each of the 3 nodes",
		"ZONES=a,A,a":                       "ZONES=a,A,a: all nodes are in one zone",
		"ZONES=a,a,b|RTT=1ms,2ms,3ms":       "RTT=1ms,2ms,3ms: expected one value",
		"ZONES=b,a,c|RTT=1ms,2ms":           "RTT=1ms,2ms: expected one value, or 3: one per pair of zones in the order b to a, b to c, a to c",
		"ZONES=a,a,b|CLIENT_AT=c":           "CLIENT_AT=c: expected leader, a node from 1 to 3, or one of the zones a, b",
		"CONDITIONS=cross-zone|CLIENT_AT=a": "CLIENT_AT=a: expected leader, or a node from 1 to 3",
	} {
		c, err := parse(strings.Split(line, "|")...)
		if err != nil && !strings.HasPrefix(err.Error(), want) || err == nil && c.String() != want {
			t.Errorf("%s: %v, %v; want %s", line, c, err, want)
		}
	}
}

// What a summary prints asks for the same zones again, and an error is one line.
func FuzzZones(f *testing.F) {
	f.Add("a,A b", "2ms", "b")
	f.Add("us-east-1a, us-east-1b ,eu_1.x", "2ms,60ms,60ms", "3")
	f.Fuzz(func(t *testing.T, zones, rtt, client string) {
		if _, err := ParseZones(zones); err != nil && strings.Contains(err.Error(), "\n") {
			t.Errorf("%q", err)
		}
		if c, _ := parse("ZONES="+zones, "RTT="+rtt, "CLIENT_AT="+client); c != nil {
			if again, err := parse(c.Options()...); err != nil || !reflect.DeepEqual(again, c) {
				t.Errorf("%v became %v: %v", c, again, err)
			}
		}
	})
}
