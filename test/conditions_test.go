package test

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"raftrig/internal/system/capability"
	"raftrig/internal/system/exit"
	"raftrig/record"
)

func TestConditionsAreRefusedEarly(t *testing.T) {
	t.Parallel()
	r := newDryRoot(t, "")
	for line, want := range map[string]string{
		"hashiraft up RTT=2ms":                                    "conditions last for one command line",
		"hashiraft agree RTT=2ms":                                 "conditions last for one command line",
		"hashiraft sweep RATES=1k CONDITIONS=cross-zone":          "conditions last for one command line",
		"hashiraft up client RTT=20":                              "RTT=20: 20 has no unit",
		"choose RTT=1ms,2ms,3ms CLUSTER=5":                        "RTT=1ms,2ms,3ms: expected one value, or 10",
		"etcd client ENDPOINTS=127.0.0.1:1 RTT=2ms":               "RTT=2ms: an existing cluster has its own network",
		"compare RTT=2ms TRANSPORT=ssh":                           "RTT=2ms: .env describes a real fleet: .* EMULATE=1",
		"env hashiraft up client SYNC_LATENCY=1ms TOPOLOGY=netns": ".*conditions have a fleet of their own",
		"clean compare RTT=2ms":                                   "RTT=2ms: .* run raftrig clean in a separate command",
		"predict DISK=gp3":                                        "DISK does not apply to predict",
		"compare CLUSTER=1,3,5":                                   "CLUSTER=1,3,5: expected 1, 3, 5 or 7",
		"operations CLIENTS=9":                                    "CLIENTS=9: expected 1 to 8",
		"compare DISK=gp3 DURABLE=written":                        "DISK=gp3 limits only what is synced",
		"choose DISK=500":                                         "DISK=500: 500: expected gp3",
		"power SYNC_LATENCY=1ms":                                  "SYNC_LATENCY does not apply to power",
	} {
		if out := r.raftrig(2, "^raftrig: "+want, strings.Fields(line)...); strings.Count(out, "\n") != 1 {
			t.Errorf("%s: something ran: %s", line, out)
		}
	}
	r.dry(false, "build cannot be make's last goal", "-C hashiraft up client stop build", "RTT=2ms")
	// Scripts give each command the options with which they created the namespaces.
	r.write(".env", "TOPOLOGY=netns\nRTT=390us\n", 0o644)
	if out := r.dry(true, "fleet [client]", "hashiraft.client", "RTT=0.39ms"); strings.Contains(out, "alone") {
		t.Error(out)
	}
	// A synced log needs an emulated disk in the private fleet of faults, which keeps the fleet's network.
	if capability.PrivateFleet() == "" {
		r.raftrig(0, `"node_zones":."zone-1","zone-2","zone-3".,"rtt_us":.390.,"sync_us":.2000.,"client_at":1`, "hashiraft", "faults", "DURABLE=synced")
	}
}

// An interrupt ends the command while its fleet is being created, and once that runs the command, whether
// it goes to the process group or to raftrig alone.
func TestConditionsAreInterrupted(t *testing.T) {
	capability.Require(t, capability.Network)
	for _, c := range []struct {
		// after is the number of processes in the chain below raftrig, which has become fleet alone.
		after int
		group bool
	}{{1, true}, {1, false}, {2, true}, {2, false}} {
		r := newCluster(t, "")
		cmd := exec.Command("bin/raftrig", strings.Fields("hashiraft client RTT=20ms SYNC_LATENCY=4ms MODE=open RATE=100 MEASURE=10m")...)
		var out bytes.Buffer
		cmd.Dir, cmd.Env, cmd.Stdout, cmd.Stderr = r.dir, slices.Concat(os.Environ(), r.env), &out, &out
		cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
		if err := cmd.Start(); err != nil {
			t.Fatal(err)
		}
		pid := cmd.Process.Pid
		lost := time.AfterFunc(2*time.Minute, func() { _ = cmd.Process.Kill() })
		for deadline := time.Now().Add(2 * time.Minute); !hasChain(pid, []string{"\x00inside\x00", "\x00client\x00"}[:c.after]) && time.Now().Before(deadline); {
			time.Sleep(time.Millisecond)
		}
		if c.group {
			pid = -pid
		}
		_ = syscall.Kill(pid, syscall.SIGINT)
		_ = cmd.Wait() // its state says all
		lost.Stop()
		if cmd.ProcessState.ExitCode() != exit.Interrupted || !strings.Contains(out.String(), "interrupted") || strings.Contains(out.String(), "cannot be emulated") {
			t.Errorf("%+v: %v:\n%s", c, cmd.ProcessState, &out)
		}
	}
}

// hasChain reports whether a child of a process has the first text in its command line, a child of that the second, and so on.
func hasChain(pid int, texts []string) bool {
	files, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/children", pid))
	for i := 0; i < len(files) && len(texts) > 0; i++ {
		children, _ := os.ReadFile(files[i])
		for word := range strings.FieldsSeq(string(children)) {
			child, _ := strconv.Atoi(word)
			if line, _ := os.ReadFile("/proc/" + word + "/cmdline"); strings.Contains(string(line), texts[0]) && hasChain(child, texts[1:]) {
				return true
			}
		}
	}
	return len(texts) == 0
}

// The same command line gets its conditions through raftrig and through make, as root and as a
// user of a namespace without /dev/net/tun.
func TestConditions(t *testing.T) {
	capability.Require(t, capability.Network)
	load := strings.Fields("MODE=open RATE=100 WARMUP=0s MEASURE=2s RTT=20ms,80ms,80ms SYNC_LATENCY=4ms")
	for name, c := range map[string]struct {
		argv  []string
		floor float64
	}{
		"raftrig": {strings.Fields("bin/raftrig hashiraft up client stop LEADER=1"), 24e3},
		"make":    {strings.Fields("make -C hashiraft up client stop LEADER=3 CLIENT_AT=1"), 164e3},
		"without tun": {append([]string{"unshare", "--map-root-user", "--mount", "sh", "-c", `[ ! -d /dev/net ] || mount -t tmpfs none /dev/net; exec "$@"`, "sh"},
			strings.Fields("bin/raftrig hashiraft up client stop LEADER=2")...), 24e3},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if c.argv[0] == "unshare" && exec.Command("unshare", "--map-root-user", "--mount", "true").Run() != nil {
				t.Skip("user namespaces are not available")
			}
			r := newCluster(t, "")
			cmd := exec.Command(c.argv[0], slices.Concat(c.argv[1:], load)...)
			cmd.Dir, cmd.Env = r.dir, slices.Concat(os.Environ(), []string{"MAKEFLAGS=", "MAKELEVEL="}, r.env)
			out, _ := cmd.CombinedOutput() // the run is INVALID on a busy host
			r.printed(string(out), "^  conditions: RTT=20ms,80ms,80ms SYNC_LATENCY=4ms\n^  floor \n^  per write: .* syncs on the leader.* packets\n^  emulator: \n^node 3 stopped$", c.argv)
			files, _ := filepath.Glob(r.path("results/hashiraft/2*.json"))
			if len(files) != 1 {
				t.Fatalf("records %q:\n%s", files, out)
			}
			run, err := record.Read(files[0])
			if err != nil {
				t.Fatal(err)
			}
			// Delays can only be longer on a busy host, so only lower bounds are asserted.
			p50, _ := run.Latency.Figure(50)
			if floor := float64(run.Floor().Microseconds()); floor != c.floor || p50.US < floor-1500 || run.Cluster.Durable != record.Synced {
				t.Errorf("floor %v us, p50 %v us, %s:\n%s", floor, p50.US, run.Cluster.Durable, out)
			}
			for i, asked := range run.Conditions.RTTUS {
				if got := run.Conditions.MeasuredRTTUS[i]; got < 0.99*asked {
					t.Errorf("pair %d: measured %v us of %v", i, got, asked)
				}
			}
			for i, s := range run.Emulation.Syncs {
				if s.Count == 0 || s.MeanUS < 2900 {
					t.Errorf("node %d: %+v", i+1, s)
				}
			}
			if run.Conditions.Congestion == "" || run.Conditions.Model != record.EmulatorModel || len(run.Emulation.Syncs) != 3 || run.Emulation.Packets == 0 || strings.Contains(string(out), "bypassed") {
				t.Errorf("%+v, %+v:\n%s", run.Conditions, run.Emulation, out)
			}
		})
	}
}

// The hosts of conditions have Linux's slow start after idle, as those of a netns fleet and of EC2 do, and
// the disks that NODE_DISK asks for.
func TestPrivateFleetKeepsTheFleetsSettings(t *testing.T) {
	t.Parallel()
	capability.Require(t, capability.Network)
	r := newCluster(t, "")
	cmd := exec.Command("bin/fleet", "alone", "-conditions", `{"rtt_us":[100]}`, "--", "sh", "-c",
		"grep NODE_DISK run/.env && ip netns exec raftrig-1 cat /proc/sys/net/ipv4/tcp_slow_start_after_idle")
	cmd.Dir, cmd.Env = r.dir, slices.Concat(os.Environ(), r.env, []string{"NODE_DISK=64m", "PATH=" + os.Getenv("PATH") + ":/usr/sbin:/sbin"})
	if out, err := cmd.CombinedOutput(); err != nil || string(out) != "NODE_DISK=64m\n1\n" {
		t.Errorf("%v:\n%s", err, out)
	}
}
