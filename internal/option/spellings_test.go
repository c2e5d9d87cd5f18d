package option

import (
	"strings"
	"testing"
)

func TestSpellings(t *testing.T) {
	for given, want := range map[string]string{
		"B=PIPELINE=16 SERVER_ENV.GOGC=400": "PIPELINE=16 SERVER_ENV.GOGC=400", "A=PROFILE=Stock": "stock", "B=SERVER_VERSION=v1.7.0": "v1.7.0", "B=SERVER_FLAGS=-a=1 -b": "-a=1 -b",
		"A=-a=1": "-a=1", "A=../x=y": "../x=y", "A=v1.7.1-0.20250101000000-abcdef123456": "v1.7.1-0.20250101000000-abcdef123456",
		"WORKLOAD=k8s": "kubernetes", "TIME_LIMIT=1d": "24h0m0s", "ENDPOINTS=http://a:1/\nb:2": "http://a:1/ b:2", "MONITOR_AT=a:1\rb:2": "a:1 b:2",
	} {
		v, _ := ParseVar(given)
		if got, err := Lookup(v.Name).Parse(v.Value); err != nil || got != want {
			t.Errorf("%q: %q, %v; want %q", given, got, err, want)
		}
	}
	for given, want := range map[string]string{
		"A=PROFILE=fast": "stock or tuned", "A=DURABLE=synced": "sets no options", "B=max-inflight=64": "dashes", "B=3.5.21-0": "its release, 3.5.21",
		"ENDPOINTS=a --user=root:pw": "ENDPOINTS: entry 2 is no address", "MONITOR_AT=root:pw@a:1": "MONITOR_AT: expected",
	} {
		v, _ := ParseVar(given)
		if _, err := Lookup(v.Name).Parse(v.Value); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v; want %q", given, err, want)
		}
	}
}

func TestAmbiguities(t *testing.T) {
	got := Ambiguities([]Var{{"SNAPSHOT_EVERY", "10.000"}, {"KEYS", "10.000"}, {"NAME", "1.000"}, {"ROUNDS", "10"}})
	if len(got) != 1 || !strings.HasPrefix(got[0], "SNAPSHOT_EVERY: 10.000 is read as 10 ") {
		t.Error(got)
	}
}
