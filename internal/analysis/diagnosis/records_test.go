package diagnosis

import (
	"compress/gzip"
	"encoding/json"
	"os"
	"regexp"
	"testing"

	"raftrig/record"
)

// These are trimmed records of real clusters, on a host that other processes kept busy.
func TestRecords(t *testing.T) {
	for name, want := range map[string]string{
		"existing-etcd":     "disk-latency.*--wal-dir.*is normal",
		"iops":              "disk-throughput.*59 syncs/s",
		"snapshots":         "snapshots.*SnapshotEntries",
		"lossy-link":        "tcp-window: TCP's congestion window.*grew: .*unsent data",
		"full-link":         "bandwidth.*9.63 Mbit/s",
		"nearly-full-link":  "bandwidth: probably bursts fill the link.* 10 Mbit/s",
		"bursts-on-a-link":  "bandwidth: probably bursts fill the link.* 9.. Mbit/s",
		"loss-with-jitter":  "tcp-window",
		"append-timeout":    "bandwidth.*heartbeat interval of 50 ms.*HEARTBEAT=",
		"large-writes":      "bandwidth.*occupies the link",
		"added-delay":       "round-trip.*rose from 1 ms",
		"follower-reads":    "round-trip.*reads on a follower.*READ_FROM",
		"distant-non-voter": "replication-window.*to node 4.*MaxAppendEntries.*lagging-replica.*growing",
		"elections":         ".*1 to 2: node-down.*2 to 1: pauses.*timeout of 4.1 s.*1 to 2: node-down.*2 to 3: none",
		"light-load":        "unknown: the slowest request took 82.4 ms.*is normal.*slowest request 82.4 ms: pauses",
		"healthy-stream":    "none.*not observed: .*write latency",
		"healthy-run":       "none",
		"crowded-watch":     "unknown: no fault is visible",
		"short-pauses":      "(pauses|server-cpu)",
		"aeron-tail":        "(server-cpu|unknown)",
		"cpu-steal":         "server-cpu: .*CPU steal",
		"healthy-watch":     "unknown.*not observed: alarms", // its release read none
	} {
		r := readTrimmed(t, "testdata/"+name+".json.gz")
		r.Faults = nil // with which some causes were induced
		if got := fullText(Of(r)); !regexp.MustCompile("(?s)^cause: " + want).MatchString(got) {
			t.Errorf("%s: want %q, got\n%s", name, want, got)
		}
		checkBlind(t, name, r)
		// Real networks lack the emulator's counters.
		first := Of(r).Causes[0].Name
		r.Emulation = nil
		if got := Of(r); got.Causes[0].Name != first {
			t.Errorf("%s without the emulator's counters: want %s, got\n%s", name, first, fullText(got))
		}
	}
}

// These are watches of clusters in which the causes of public reports were induced. No further cause may be named.
func TestInducedIncidents(t *testing.T) {
	for name, want := range map[string]struct{ causes, text string }{
		"slow-syncs-with-reads": {"disk-latency", "syncs take 301 ms"},
		"hung-storage":          {"disk-stalls", "a sync has not returned for at least 10.1 s"},
		"full-gateway":          {"none", "not observed: .*HTTP gateway"},
		"logins":                {"expensive-requests", `node 1: \d+ of type "Authenticate"(?s).*reuse their tokens`},
		"jetstream-off-on-one":  {"node-down", `"n3" is disabled`},
		"jetstream-off":         {"node-down", `"n1" is disabled(?s).*"n2".*"n3"`},
		"two-servers-down":      {"node-down", "no quorum from about 2 s to 5 s: nodes 2, 3"},
	} {
		if d := Of(readTrimmed(t, "testdata/"+name+".json.gz")); causeNames(d) != want.causes || !regexp.MustCompile(want.text).MatchString(fullText(d)) {
			t.Errorf("%s: want %s and %q, got\n%s", name, want.causes, want.text, fullText(d))
		}
	}
}

func readTrimmed(t *testing.T, path string) (r *record.Run) {
	t.Helper()
	file, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	text, err := gzip.NewReader(file)
	if err == nil {
		err = json.NewDecoder(text).Decode(&r)
	}
	if err != nil {
		t.Fatal(path, err)
	}
	return r
}
