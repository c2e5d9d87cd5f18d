package etcd_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"raftrig/etcd"
	"raftrig/etcd/etcdtest"
	"raftrig/internal/cluster/tlsfiles/tlstest"
	"raftrig/internal/results/signals"
	"raftrig/internal/run/observe"
	"raftrig/internal/testkit/noise"
	"raftrig/internal/testkit/short"
	"raftrig/loadgen"
	"raftrig/loadgen/clustertest"
	"raftrig/record"
)

// anyRelease is an existing cluster that syncs, of the release that ETCD_SERVER names, if it is set.
func anyRelease(t *testing.T, args ...string) clustertest.Product {
	short.Skip(t, "starts a cluster")
	p := etcdtest.Product(os.Getenv("ETCD_SERVER"))
	if p.Argv[0] == "" {
		p = product(t)
	}
	t.Parallel() // a watch mostly waits
	p.Argv = slices.Concat(p.Argv, p.QuickElections, []string{"--initial-cluster-token", "production", "--unsafe-no-fsync=false"}, args)
	return p
}

// diagnose returns the result, and the text for a person.
func diagnose(c *clustertest.Cluster, args ...string) (run record.Run, text string) {
	c.TB.Helper()
	status, stdout, text := c.Client("diagnose", append([]string{"-endpoints", c.Hosts[1], "-measure", "1s", "-json-result"}, args...)...)
	if err := json.Unmarshal([]byte(stdout), &run); err != nil || status != 0 || run.Diagnosis == nil || !strings.Contains(text, "\ncause: ") || strings.Count(text, "members:") != 1 {
		c.TB.Fatalf("%q: exit status %d, %v:\n%s", args, status, err, text)
	}
	c.TB.Log(text)
	return run, text
}

// values requires a signal of a node.
func values(t *testing.T, o *record.Observed, name string, node int) []float64 {
	t.Helper()
	for _, s := range o.Signals {
		if s.Name == name && s.Node == node {
			return s.Values
		}
	}
	silent := func(line string) bool { return strings.HasPrefix(line, fmt.Sprintf("node %d (", node)) }
	if why := strings.Join(o.Missing, "; "); strings.Contains(why, "no answer in time") || slices.ContainsFunc(o.Missing, silent) {
		noise.Fatalf(t, "node %d was too slow to report %s: %s", node, name, why)
	}
	t.Fatalf("node %d lacks %s: %q", node, name, o.Missing)
	return nil
}

func TestDiagnose(t *testing.T) {
	c := clustertest.Start(t, anyRelease(t, "--listen-metrics-urls", "http://{addr:2381}", "--quota-backend-bytes", "16000000"))
	run, _ := diagnose(c, "-monitor-at", c.Hosts[2]+":2381,"+c.Hosts[1]+":2382,"+c.Hosts[0]+":2381")
	for _, n := range c.Status() {
		if n.Err != nil || n.Count != 0 {
			t.Errorf("the revision has changed: %+v", n)
		}
	}
	values(t, run.Observed, signals.CPUTime, 1)
	values(t, run.Observed, signals.CPUTime, 2) // from its client port

	client(c, "2", "15.3 MiB quota are used.*lower RATE", "diagnose", "-foreign", "-size", "64k", "-out", t.TempDir())
	c.Transfer(1)
	c.Kill(3)
	run, _ = diagnose(c, "-foreign", "-monitor-at", "2381", "-out", t.TempDir())
	if id := run.Identity(); run.AckedTotal == 0 || !strings.HasPrefix(id["version"], "etcd v3.") || id["client.monitor-at"] != "" || slices.Max(values(t, run.Observed, signals.Up, 3)) != 0 {
		t.Errorf("%d writes, %v", run.AckedTotal, id)
	}
	for _, name := range []string{signals.Syncs, signals.SyncTime, signals.StateSyncs, signals.Committed, signals.SentBytes, signals.MemoryBytes, signals.ElectionTimeout} {
		if slices.Max(values(t, run.Observed, name, 1)) == 0 {
			t.Errorf("%s stayed 0", name)
		}
	}

	// Node 1's counters start again.
	source, readings := loadgen.Underlying(c.Sys).(signals.Source), make(chan struct{}, 1)
	watch := observe.Start(t.Context(), notifying{source, readings})
	defer watch.Stop()
	<-readings
	c.Kill(1)
	c.StartNode(1)
	c.Until("node 1", func() string { return map[bool]string{true: "down"}[c.Status()[0].Err != nil] })
	<-readings
	<-readings
	o := watch.Stop()
	if syncs, starts := values(t, o, signals.Syncs, 1), values(t, o, signals.StartTime, 1); !slices.IsSorted(syncs) || slices.Max(syncs) == 0 || slices.Max(starts) == starts[0] {
		t.Errorf("syncs %v, start times %v", syncs, starts)
	}
}

// notifying reports that a reading has ended.
type notifying struct {
	signals.Source
	ended chan struct{}
}

func (n notifying) Observe(ctx context.Context) ([]signals.Sample, []string) {
	samples, missing := n.Source.Observe(ctx)
	select {
	case n.ended <- struct{}{}:
	default:
	}
	return samples, missing
}

// The user has no role, and the servers require a client certificate.
func TestDiagnoseWithTLSAndLogin(t *testing.T) {
	files, login := tlstest.New(t), filepath.Join(t.TempDir(), "login")
	p := anyRelease(t, "--cert-file", files.Cert, "--key-file", files.Key, "--trusted-ca-file", files.CA, "--client-cert-auth", "--bcrypt-cost", "4",
		"--listen-client-urls", "https://{addr:2379}", "--advertise-client-urls", "https://{addr:2379}", "--listen-metrics-urls", "https://{addr:2381}")
	p.Flags = []string{"-cacert", files.CA, "-cert", files.Cert, "-key", files.Key}
	files.Issue() // the client reads its certificate before the hosts are known
	c := clustertest.New(t, p)
	files.Issue(append([]string{"127.0.0.1"}, c.Hosts...)...) // the metrics listener checks the address of its client
	if err := c.Local.StartAll(); err != nil {
		t.Fatal(err)
	}
	ask(c, "Auth/UserAdd", etcd.Field(1, "ann"), etcd.Field(2, "pw"))
	if err := errors.Join(etcd.EnableLogin(t.Context(), c.Sys, "root", "secret"), os.WriteFile(login, []byte("ann:pw"), 0o600)); err != nil {
		t.Fatal(err)
	}
	for _, at := range []string{"", "https://:2381"} {
		run, _ := diagnose(c, "-login", login, "-monitor-at", at)
		for _, name := range []string{signals.Syncs, signals.ReplyTime, signals.ElectionTimeout} {
			values(t, run.Observed, name, 3)
		}
	}
}

// As in k3s, the client port serves only gRPC.
func TestDiagnoseWithoutHTTP(t *testing.T) {
	p := anyRelease(t, "--listen-client-http-urls", "http://{addr:2382}", "--listen-metrics-urls", "http://{addr:2381}")
	c := clustertest.New(t, p)
	if err := c.Local.StartAll(); err != nil {
		t.Fatal(err)
	}
	c.Until("a leader", func() string {
		status, _, stderr := c.Client("status", "-endpoints", c.Hosts[1])
		return map[bool]string{true: stderr}[status != 0]
	})
	if run, text := diagnose(c); run.Diagnosis.Causes[0].Name == "none" || !strings.Contains(text, "set MONITOR_AT") {
		t.Error("the missing metrics were not reported")
	}
	run, _ := diagnose(c, "-monitor-at", c.Hosts[2]+":2381,"+c.Hosts[0]+":2381")
	values(t, run.Observed, signals.CPUTime, 1)
	values(t, run.Observed, signals.CPUTime, 3)
	if why := strings.Join(run.Observed.Missing, "\n"); !strings.Contains(why, "of node 2 (") || !strings.Contains(why, "forward a port") {
		t.Error(why)
	}
}
