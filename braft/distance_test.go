package braft

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"raftrig/internal/testutil/short"
)

// The tuned pipeline follows the longest round trip, unless one is given.
func TestSettingsAtADistance(t *testing.T) {
	short.Skip(t, "runs make")
	const continental = `EMULATION={"rtt_us":[60000],"sync_us":[2000],"measured_rtt_us":[999000]} `
	const far = "-pipeline '64' the round trip exceeds raft_rpc_channel_connect_timeout_ms, 200 ms; raise it in SERVER_FLAGS"
	for _, c := range [][2]string{
		{"", ""},
		{`EMULATION={"sync_us":[20000]}`, ""},
		{`EMULATION={"rtt_us":[1000]}`, ""},
		{`EMULATION={"rtt_us":[2000,20000.5,390]}`, "-pipeline '10'"},
		{`NODE_RTT={"pairs":[{"p50_us":900.5,"p99_us":99000},{"p50_us":25000.2,"p99_us":99000}]}`, "-pipeline '12'"},
		{continental, "-pipeline '30'"},
		{continental + "PIPELINE=2", "-pipeline '2'"},
		{continental + "PROFILE=stock", ""},
		{`EMULATION={"rtt_us":[250000]}`, far},
		{`EMULATION={"rtt_us":[250000]} SERVER_FLAGS=-raft_rpc_channel_connect_timeout_ms=900`, "-pipeline '64'"},
	} {
		cmd := exec.CommandContext(t.Context(), "make", append(strings.Fields(c[0]), "-s", "--eval=show: ; @:$(info $(KNOB_FLAGS) $(UNSUPPORTED))", "show")...)
		cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "RAFTRIG_ROOT=" + t.TempDir()}
		out, err := cmd.CombinedOutput()
		if got := strings.Join(strings.Fields(string(out)), " "); err != nil || got != c[1] {
			t.Errorf("%s: %q, %v; want %q", c[0], got, err, c[1])
		}
	}
}
