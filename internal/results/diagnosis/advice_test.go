package diagnosis

import (
	"slices"
	"strings"
	"testing"

	"raftrig/internal/catalog"
)

func TestAdviceForEveryProduct(t *testing.T) {
	for _, p := range append([]catalog.Product{{Name: "mine"}}, catalog.Products...) {
		for cause := range remedies {
			for _, existing := range []bool{false, true} {
				got := advise(p.Name, cause, existing, func(string) string { return "" })
				if got == "" || strings.ContainsAny(got, "{|\n") || existing && strings.Contains(got, "SERVER_FLAGS") {
					t.Errorf("%s, %s, existing %v: %q", p.Name, cause, existing, got)
				}
			}
		}
		for topic := range p.Advice {
			if _, ok := remedies[topic]; !ok && !slices.Contains([]string{adviceLog, adviceBuffers, adviceElection, adviceAppendTimeout}, topic) {
				t.Errorf("%s/builtin.mk: advice.%s is never given", p.Name, topic)
			}
		}
	}
}

func TestAdviceText(t *testing.T) {
	tuned := func(string) string { return "tuned" }
	for _, c := range [][2]string{
		{advise("etcd", DiskLatency, true, tuned), "put --wal-dir or --data-dir on a disk with faster syncs, such as local NVMe"},
		{advise("mine", DiskLatency, false, tuned), "put the log on a disk with faster syncs, such as local NVMe (DATA_DIR)"},
		{advise("braft", Snapshots, false, tuned), "raise snapshot_interval_s (SNAPSHOT_INTERVAL)"},
		{advise("aeron", ReplicationWindow, false, tuned), "raise aeron.rcv.initial.window.length and aeron.socket.so_rcvbuf (system properties in JAVA_OPTS)"},
		{adviseTimeout("jraft", false, 2500.2), "raise electionTimeoutMs to 2501 (ELECTION_TIMEOUT=2501ms)"},
		{adviseTimeout("mine", true, 3000), "raise the election timeout to 3000 ms"},
		{adviseTimeout("nats", false, 12000), "NATS fixes its election timeout at 4 to 9 s, so only removing the cause helps"},
		{adviseAppendTimeout("etcd", 300), ""},
	} {
		if c[0] != c[1] {
			t.Errorf("got %q, want %q", c[0], c[1])
		}
	}
}
