package test

import (
	"os"
	"strings"
	"testing"
)

// The fleet of a dry root only prints its arguments, so any contact with a cluster would show.
func TestDiagnoseSavedLogs(t *testing.T) {
	t.Parallel()
	r := newLoggingRoot(t)
	for _, node := range []string{"1", "2"} {
		log, err := os.ReadFile("internal/results/savedlogs/testdata/etcd-disk/node" + node + ".log.gz")
		if err != nil {
			t.Fatal(err)
		}
		r.write("saved/member"+node+".log.gz", string(log), 0o644)
	}
	r.write(".env", "# raftrig\nENDPOINTS=127.0.0.1:1\nLOGS=my own variable\n", 0o644)
	r.env = append(r.env, "TZ=UTC")
	if out := r.raftrig(0, "^cause: disk-stalls: .* member1.log.gz$", "etcd", "diagnose", "LOGS=saved/member*"); strings.Contains(out, "fleet") {
		t.Error(out)
	}
	r.raftrig(0, `"name": "disk-stalls"`, "etcd", "diagnose", "--logs", "saved", "FORMAT=json")
	r.raftrig(2, "^raftrig: LOGS: no line is from", "etcd", "diagnose", "LOGS=saved", "SINCE=1s")
	r.raftrig(2, "^raftrig: LOGS: .*script is not a log", "nats", "diagnose", "LOGS=script")
	r.raftrig(2, "^raftrig: LOGS: gone.log: no such file", "nats", "diagnose", "LOGS=gone.log")
	r.raftrig(2, "FOREIGN does not apply to LOGS", "etcd", "diagnose", "LOGS=saved", "FOREIGN=1")
	r.raftrig(2, "add LOGS=FILES", "nats", "diagnose", "SINCE=1h")
	r.raftrig(2, "LOGS applies to etcd and nats only", "hashiraft", "diagnose", "LOGS=saved")
}
