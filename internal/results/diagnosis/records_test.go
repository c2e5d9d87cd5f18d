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
		"append-timeout":    "bandwidth.*heartbeat interval of 50 ms.*HEARTBEAT=",
		"large-writes":      "bandwidth.*occupies the link",
		"added-delay":       "round-trip.*rose from 1 ms",
		"follower-reads":    "round-trip.*reads on a follower.*READ_FROM",
		"distant-non-voter": "replication-window.*to node 4.*MaxAppendEntries.*lagging-replica.*growing",
		"elections":         ".*1 to 2: node-down.*2 to 1: pauses.*timeout of 4.1 s.*1 to 2: node-down.*2 to 3: none",
		"light-load":        "unknown: the slowest request took 82.4 ms.*is normal.*slowest request 82.4 ms: pauses",
		"healthy-stream":    "none.*not observed: .*write latency",
		"healthy-run":       "server-cpu: the host is to blame: other processes[^\n]*\n  advice.*is normal",
		"crowded-watch":     "server-cpu.*is high",
		"healthy-watch":     "unknown.*not observed: alarms", // its release read none
	} {
		r := readTrimmed(t, "testdata/"+name+".json.gz")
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
