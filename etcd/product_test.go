package etcd_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"raftrig/etcd"
	"raftrig/etcd/etcdtest"
	"raftrig/internal/cluster/tlsfiles/tlstest"
	"raftrig/loadgen"
	"raftrig/loadgen/clienttest"
	"raftrig/loadgen/clustertest"
)

func product(t *testing.T) clustertest.Product {
	t.Helper()
	clustertest.Build(t, "etcd")
	return etcdtest.Product(clustertest.Bin(t, "etcd-server"))
}

func TestProduct(t *testing.T) { clustertest.Run(t, product(t)) }

// Whatever becomes of the nodes, a write that was acknowledged is there, and one that
// failed is not.
func TestOutcomes(t *testing.T) {
	p := product(t)
	t.Parallel() // it mostly waits for timeouts
	c := clustertest.Start(t, p, slices.Concat(p.QuickElections, []string{"--quota-backend-bytes", "20000000"})...)
	clustertest.Outcomes(t, c, func(r *clienttest.Rig) bool {
		return slices.ContainsFunc(r.Events, func(e string) bool { return strings.Contains(e, "etcdserver: request timed out") })
	})
	count := c.Agreed().Count

	// What fills the database is applied, and answered with an error; then nothing is.
	l := clienttest.NewClosedLoop(t, 4, 1<<20, c.Sys.Dial)
	ended := func() int { return int(l.Ends[0] + l.Ends[1] + l.Ends[2]) }
	sent := 0
	for deadline := time.Now().Add(clustertest.Patience); l.Ends[loadgen.Unknown] < 10 || ended() < sent; {
		more := 4
		if l.Ends[loadgen.Unknown] >= 10 {
			more = 0
		}
		if sent += l.Turn(more, 0, 1e9); time.Now().After(deadline) {
			t.Fatalf("it is not full: %v of %d", l.Ends, sent)
		}
	}
	if err := l.Client.Close(); err != nil {
		t.Error(err)
	}
	c.Holds(count, l.Ends)
}

// A compaction before a run does not affect its check. One that covers the run's writes is
// reported as such, not as lost writes.
func TestCompaction(t *testing.T) {
	c := clustertest.Start(t, product(t))
	load := func() (out string) {
		out = t.TempDir()
		status, stdout, stderr := c.Client("", "-out", out, "-mode", "open", "-rate", "500", "-measure", "200ms", "-drain-timeout", "60s", "-warmup", "0", "-keys", "5", "-leader", "0")
		if status != 0 && status != 3 || !strings.Contains(stdout, "safety check: passed") {
			t.Fatalf("exit status %d: %s%s", status, stdout, stderr)
		}
		return out
	}
	first := load()
	if err := etcd.Compact(t.Context(), c.Sys, c.Agreed().Count+1); err != nil {
		t.Fatal(err)
	}
	load()
	if status, stdout, stderr := c.Client("verify", "-out", first); status != 0 || !strings.Contains(stdout, "not checked: node 1: its history was compacted after the run began") {
		t.Errorf("exit status %d: %s%s", status, stdout, stderr)
	}
}

// A cluster that is somebody else's, with TLS and a login, is measured as it is.
func TestTLSAndLogin(t *testing.T) {
	p := product(t)
	files, other, login := tlstest.New(t), tlstest.New(t), filepath.Join(t.TempDir(), "login")
	for i, arg := range p.Argv {
		if strings.Contains(arg, ":2379") {
			p.Argv[i] = strings.Replace(arg, "http:", "https:", 1)
		}
	}
	p.Argv = append(p.Argv, "--cert-file", files.Cert, "--key-file", files.Key)
	p.Flags = []string{"-cacert", files.CA}
	c := clustertest.New(t, p)
	files.Issue(c.Hosts...)
	if err := c.Local.StartAll(); err != nil {
		t.Fatal(err)
	}
	c.Leader()
	for _, args := range [][]string{{"-cacert="}, {"-cacert=", "-endpoints", c.Hosts[0]}, {"-cacert=", "-endpoints", "https://" + c.Hosts[0]}, {"-cacert", other.CA}} {
		// On a busy host, the handshake that finds the advice may time out.
		c.Until("the advice", func() string {
			status, _, stderr := c.Client("", append(args, "-foreign", "-out", t.TempDir())...)
			if status != 1 || strings.Count(stderr, "\n") != 1 {
				t.Fatalf("%q: exit status %d: %s", args, status, stderr)
			}
			return map[bool]string{false: stderr}[strings.HasSuffix(stderr, "set CACERT to the certificate of its CA\n")]
		})
	}
	if err := etcd.EnableLogin(t.Context(), c.Sys, "root", "secret"); err != nil {
		t.Fatal(err)
	}
	run := func(text string, args ...string) (status int, said string) {
		if err := os.WriteFile(login, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		status, stdout, stderr := c.Client("", append(args, "-login", login, "-out", t.TempDir(), "-measure", "500ms", "-warmup", "0", "-threads", "10", "-reads", "0.5", "-leader", "0")...)
		return status, stdout + stderr
	}
	if status, said := run("\ufeffroot:secret\r\n", "-foreign", "-endpoints", c.Hosts[2]+":2379"); status != 0 && status != 3 || !strings.Contains(said, "history linearizable: passed") || !strings.Contains(said, "only with INSPECT=1") {
		t.Errorf("exit status %d: %s", status, said)
	}
	if status, said := run("root:secret", "-foreign", "-inspect"); status != 0 && status != 3 || !strings.Contains(said, "safety check: passed") {
		t.Errorf("exit status %d: %s", status, said)
	}
	if status, said := run("root:secret"); status != 2 || !strings.Contains(said, "FOREIGN=1") {
		t.Errorf("exit status %d: %s", status, said)
	}
	if status, said := run("# production\nroot:secret", "-foreign"); status != 2 || !strings.Contains(said, "one line") {
		t.Errorf("exit status %d: %s", status, said)
	}
	if status, said := run("root:wrong", "-foreign"); status != 1 || !strings.Contains(said, "invalid user ID or password") {
		t.Errorf("exit status %d: %s", status, said)
	}
}
