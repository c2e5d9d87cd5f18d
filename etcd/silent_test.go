package etcd_test

import (
	"os"
	"os/exec"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"raftrig/loadgen/clustertest"
)

// hangSyncs blocks a node's syncs of one file until the test ends.
func hangSyncs(t *testing.T, c *clustertest.Cluster, node int, file string) {
	status, err := c.Local.Status(node)
	if err != nil {
		t.Fatal(err)
	}
	strace := exec.CommandContext(t.Context(), "strace", "-f", "-qq", "-P", file, "-e", "trace=fdatasync", "-e", "inject=fdatasync:delay_enter=1000000000", "-p", strconv.Itoa(status.PID))
	if err := strace.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { strace.Wait() })
}

// While a commit of its database hangs, a member lists the members and serves its metrics, but no status.
func TestDiagnoseHungStorage(t *testing.T) {
	if _, err := exec.LookPath("strace"); err != nil {
		t.Skip(err)
	}
	if scope, _ := os.ReadFile("/proc/sys/kernel/yama/ptrace_scope"); os.Geteuid() != 0 && len(scope) > 0 && scope[0] != '0' {
		t.Skip("only root may attach strace")
	}
	dir := t.TempDir()
	c := clustertest.Start(t, anyRelease(t, "--data-dir", dir+"/{id}"))
	c.Transfer(1)
	keepPutting(t, c, 1)
	hang := func(node int) { hangSyncs(t, c, node, dir+"/"+strconv.Itoa(node)+"/member/snap/db") }
	hang(2)
	// A node whose other syncs are slow too, as on a busy host, is not also called down.
	diagnoses(c, "2379  no answer .*disk-stalls: probably the storage of node 2 hangs", "storage of nodes? [13]", "-measure", "4s")
	hang(3)
	hang(1)
	diagnoses(c, "no load is added.*disk-stalls: probably the storage of nodes 1, 2, 3 hangs", "cause: none",
		"-measure", "1h", "-foreign", "-out", t.TempDir())
}

func TestDiagnoseStoppedMembers(t *testing.T) {
	c := clustertest.Start(t, anyRelease(t))
	c.Transfer(2)
	answers := func(wantStatus int, want string, args ...string) {
		t.Helper()
		status, stdout, stderr := c.Client("diagnose", args...)
		if status != wantStatus || !regexp.MustCompile("(?s)"+want).MatchString(stdout+stderr) || strings.Contains(stdout, "disk-stalls") {
			t.Errorf("%q: exit status %d, want %q:\n%s%s", args, status, want, stderr, stdout)
		}
	}
	answers(1, "^[^\n]*connection refused\n$", "-endpoints", c.Hosts[0]+":2399")

	c.Signal(1, unix.SIGSTOP)
	answers(0, "cause: node-down: node 1 accepts connections but answers nothing.*any other members", "-endpoints", c.Hosts[0], "-measure", "1h")
	diagnoses(c, "cause: node-down: node 1 accepts connections but answers nothing", "disk-stalls: probably the storage|no quorum")
	c.Signal(2, unix.SIGSTOP)
	c.Signal(3, unix.SIGSTOP)
	answers(0, `"node-down".*nodes 1, 2, 3 accept connections but answer nothing`, "-endpoints", strings.Join(c.Hosts[:3], ","), "-measure", "1s", "-json-result")
}
