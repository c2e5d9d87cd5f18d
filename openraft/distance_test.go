package openraft

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"raftrig/internal/testutil/short"
)

// A profile is n/a where the round trip and a sync take as long as the append timeout.
func TestUnsupportedAtADistance(t *testing.T) {
	short.Skip(t, "runs make")
	const continental = `EMULATION={"preset":"continental","rtt_us":[60000],"sync_us":[2000],"measured_rtt_us":[999000]} DURABLE=synced `
	for options, want := range map[string]string{
		continental + "PROFILE=stock":                                                                          "takes 62 ms and times out after heartbeat_interval, 50 ms",
		continental + "PROFILE=stock ELECTION_TIMEOUT=2s":                                                      "heartbeat_interval, 50 ms",
		continental + "PROFILE=stock HEARTBEAT=70":                                                             "",
		continental + "PROFILE=stock SERVER_FLAGS=--heartbeat=70ms":                                            "",
		continental + "PROFILE=tuned":                                                                          "",
		continental + "ELECTION_TIMEOUT=500ms":                                                                 "heartbeat_interval, 50 ms",
		continental + "ELECTION_TIMEOUT=1s":                                                                    "",
		`EMULATION={"rtt_us":[2000,250000,2000]}`:                                                              "takes 250 ms and times out after heartbeat_interval, 200 ms",
		`EMULATION={"rtt_us":[20000],"sync_us":[40000]} PROFILE=stock DURABLE=synced`:                          "takes 60 ms",
		`EMULATION={"rtt_us":[20000],"sync_us":[40000]} PROFILE=stock DURABLE=memory`:                          "",
		`EMULATION={"sync_us":[2000],"measured_rtt_us":[90000]} PROFILE=stock`:                                 "",
		`NODE_RTT={"pairs":[{"p50_us":900.5,"p99_us":99000},{"p50_us":55000.2,"p99_us":99000}]} PROFILE=stock`: "takes 55 ms",
		"PROFILE=stock": "",
	} {
		cmd := exec.CommandContext(t.Context(), "make", append(strings.Fields(options), "-s", "--eval=why: ; @:$(info $(UNSUPPORTED))", "why")...)
		cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "RAFTRIG_ROOT=" + t.TempDir()}
		out, err := cmd.CombinedOutput()
		if got := strings.TrimSpace(string(out)); err != nil || !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("%s: %q, %v; want %q", options, got, err, want)
		}
	}
}
