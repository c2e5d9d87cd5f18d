package etcd

import (
	"strings"
	"testing"

	"raftrig/loadgen"
	"raftrig/record"
)

// The liveness check compares the setting with "false".
func TestPreVoteHasOneSpelling(t *testing.T) {
	for _, more := range []string{" --pre-vote=0", " -pre-vote=F", "~PRE_VOTE=False"} {
		var n loadgen.NodeStatus
		describe(&n, &member{version: "3.6.0"}, parseFlags(strings.Fields("etcd --initial-cluster-token raftrig-go1-abc"+more)))
		if got := n.Settings["pre-vote"]; got != "false" {
			t.Errorf("%q: got %q", more, got)
		}
	}
}

func TestDescribesOnlyWhatIsInEffect(t *testing.T) {
	const ours = "etcd --name n1 --data-dir /dev/shm/raftrig-1 --election-timeout 2000 --initial-cluster-token raftrig-go1-abc"
	for more, want := range map[string]string{
		"":                                   "memory,2s,tuned,10000",
		" -election-timeout=700":             "memory,700ms,tuned,10000",
		" --wal-dir /w --unsafe-no-fsync":    "written,2s,tuned,10000",
		" --data-dir /d --unsafe-no-fsync=0": "synced,2s,tuned,10000",
		" --config-file f":                   ",,custom,",
		"-stock~CONFIG_FILE":                 ",,custom,",
		"~WAL_DIR~SNAPSHOT_COUNT":            ",2s,custom,",
		"~UNSAFE_NO_FSYNC --data-dir /d":     ",2s,custom,10000",
		"~UNSAFE_NO_FSYNC=T --data-dir /d":   "written,2s,custom,10000",
		"~UNSAFE_NO_FSYNC=0 --data-dir /d":   "synced,2s,custom,10000",
		" --election-timeout 01000":          "memory,512ms,tuned,10000",
	} {
		var n loadgen.NodeStatus
		describe(&n, &member{version: "3.6.0"}, parseFlags(strings.Fields(ours+more)))
		got := strings.Join([]string{n.Durable, n.Settings[record.ElectionTimeout], n.Settings[record.Profile], n.Settings["snapshot-count"]}, ",")
		if got != want || n.Build["program"] != "abc" {
			t.Errorf("%q: got %s and %v, want %s", more, got, n.Build, want)
		}
	}
}
