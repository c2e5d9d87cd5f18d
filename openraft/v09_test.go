package openraft

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"raftrig/gateway/gatewaytest"
	"raftrig/loadgen"
	"raftrig/loadgen/clustertest"
	"raftrig/record"
)

const release09 = "0.9.26"

// make09 makes targets for openraft 0.9.
func make09(t *testing.T, targets ...string) {
	t.Helper()
	clustertest.Build(t, "openraft") // which skips the test without Rust
	if out, err := exec.Command("make", append(targets, "-s", "SERVER_VERSION="+release09)...).CombinedOutput(); err != nil {
		t.Fatalf("make %v: %v\n%s", targets, err, out)
	}
}

func product09(t *testing.T) clustertest.Product {
	make09(t, "server")
	p := with(clustertest.Bin(t, "openraft-server-"+release09))
	p.Client = func() loadgen.Product {
		client := Product()
		client.Reads = []loadgen.Consistency{loadgen.Linearizable, loadgen.Local}
		return client
	}
	return p
}

func Test09Server(t *testing.T) { make09(t, "check") }

func Test09Product(t *testing.T) { clustertest.Run(t, product09(t)) }

func Test09CommonFrontend(t *testing.T) { gatewaytest.RunCommon(t, common(product09(t))) }

func Test09Apply(t *testing.T) { gatewaytest.RunApply(t, common(product09(t))) }

// A cluster of 0.9 refuses what only 0.10 has. After a crash of all nodes, 0.10 continues from
// its snapshots and logs.
func Test09Upgrade(t *testing.T) {
	dir := t.TempDir()
	server := filepath.Join(dir, "server")
	install := func(p clustertest.Product) {
		if err := errors.Join(os.RemoveAll(server), os.Symlink(p.Argv[0], server)); err != nil {
			t.Fatal(err)
		}
	}
	install(product09(t))
	p := with(server)
	p.Argv = append(p.Argv, p.Durable(t, record.Written, filepath.Join(dir, "{id}"))...)
	p.Argv, p.Form = append(p.Argv, "--snapshot-every", "1000", "--keep", "10"), nil
	c := clustertest.New(t, p)
	startAll := func() {
		for id := 1; id <= clustertest.Nodes; id++ {
			c.StartNode(id)
		}
	}
	startAll()
	form(c)
	if err := c.Sys.TransferLeader(t.Context(), c.Leader()%clustertest.Nodes+1); !errors.Is(err, errors.ErrUnsupported) {
		t.Errorf("a transfer with 0.9: %v", err)
	}
	if status, _, errs := c.Client("", "-leader", "0", "-reads", "1", "-keys", "1", "-consistency", "lease", "-out", dir); status == 0 || !strings.Contains(errs, "no lease reads") {
		t.Errorf("lease reads with 0.9: exit status %d: %s", status, errs)
	}
	end := c.Load(16, 64)
	c.Reaches(1, 3500)
	end()
	before := c.Agreed()
	for id := 1; id <= clustertest.Nodes; id++ {
		c.Kill(id)
	}

	install(product(t))
	startAll()
	c.Transfer(c.Leader()%clustertest.Nodes + 1)
	if after := c.Agreed(); after.Count != before.Count || after.Digest != before.Digest || after.Version == before.Version {
		t.Errorf("before: %+v\nafter: %+v", before, after)
	}
}
