package etcd_test

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/encoding/protowire"

	"raftrig/etcd"
	"raftrig/loadgen/clustertest"
)

// single is an existing cluster of one member, at the address that client uses.
type single struct{ *clustertest.Cluster }

func startSingle(t *testing.T, args ...string) single {
	c := single{clustertest.New(t, product(t), append(args, "--initial-cluster-token", "production", "--heartbeat-interval", "20", "--election-timeout", "200")...)}
	member := c.Local
	member.Dir, member.Hosts = t.TempDir(), c.Hosts[1:2]
	t.Cleanup(func() { member.StopAll() })
	if err := member.StartAll(); err != nil {
		t.Fatal(err)
	}
	c.Until("the member", func() string {
		if _, err := etcd.Ask(t.Context(), c.Sys, 2, "KV/Range", etcd.Field(1, "any")); err != nil {
			return err.Error()
		}
		return ""
	})
	return c
}

func (c single) ask(method string, fields ...[]byte) []byte {
	c.TB.Helper()
	answer, err := etcd.Ask(c.TB.Context(), c.Sys, 2, method, slices.Concat(fields...))
	if err != nil {
		c.TB.Fatal(method, err)
	}
	return answer
}

func (c single) put(key string, size int) {
	c.TB.Helper()
	c.ask("KV/Put", etcd.Field(1, key), protowire.AppendBytes([]byte{2<<3 | 2}, bytes.Repeat([]byte("v"), size)))
}

// size is that of the database with all writes so far, which a hash commits.
func (c single) size() float64 {
	c.TB.Helper()
	c.ask("Maintenance/Hash")
	size, full, err := etcd.Size(c.TB.Context(), c.Sys, 2)
	if err != nil || full {
		c.TB.Fatalf("NOSPACE %v, %v", full, err)
	}
	return float64(size)
}

// Small values under distinct keys are the worst case for tombstones.
func TestCleanupStaysBelowQuota(t *testing.T) {
	const quota = 2 << 20
	c := startSingle(t, "--quota-backend-bytes", strconv.Itoa(quota))
	others := []string{"raftrig/007", "raftrig/1-notes", "raftrig/12/lock", "raftrig/123456x", "raftrig/9z"}
	for _, key := range others {
		c.put(key, 10)
	}
	before := c.size()
	for want, args := range map[string][]string{
		"the preload makes 1000 writes.*lower KEYS or SIZE":  {"-preload", "-keys", "1000", "-size", "16k", "-mode", "open", "-rate", "1", "-measure", "1s"},
		"the preload makes 200 writes, .*lower KEYS or SIZE": {"-preload", "-keys", "200", "-size", "16k"},
		"makes 50 writes.*makes 60 writes.*lower KEYS, RATE": {"-preload", "-keys", "60", "-size", "16k", "-mode", "open", "-rate", "50", "-measure", "1s"},
		"the run makes 50[01] writes":                        {"-size", "16k", "-mode", "open", "-rate", "1..1000", "-measure", "1s"},
	} {
		if load(c.Cluster, "2", want, args...); c.size() != before {
			t.Errorf("%q: the refused run has written", args)
		}
	}

	// The second run must leave room for the tombstones of the first.
	load(c.Cluster, "03", "the preload makes 6000 writes", "-preload", "-keys", "6000", "-size", "8", "-mode", "open", "-rate", "20", "-measure", "200ms")
	load(c.Cluster, "1", "stopped at 80%", "-keys", "1M", "-size", "8", "-lanes", "2", "-measure", "60s")
	client(c.Cluster, "0", `deleted (9\d{3}|\d{5}) keys`, "cleanup", "-foreign")
	if share := c.size() / quota; share > 0.8 || share < 0.6 {
		t.Errorf("the database is at %.2f of its quota", share)
	}
	client(c.Cluster, "0", "deleted 0 keys", "cleanup", "-foreign")
	for _, key := range others {
		if !bytes.Contains(c.ask("KV/Range", etcd.Field(1, key)), []byte("vvvvvvvvvv")) {
			t.Errorf("%s is gone", key)
		}
	}
}

// The owner's data has grown since the run, and the tombstones no longer fit.
func TestCleanupOfFullDatabase(t *testing.T) {
	const quota = 2 << 20
	c := startSingle(t, "--quota-backend-bytes", strconv.Itoa(quota))
	load(c.Cluster, "03", "", "-preload", "-keys", "5000", "-size", "8", "-mode", "open", "-rate", "20", "-measure", "200ms")
	for c.size() < 0.88*quota {
		for range 10 { // larger values would leave free pages for the tombstones
			c.put("service/state", 3<<10)
		}
	}
	before := c.size()
	client(c.Cluster, "1", `deleted [1-9]\d* keys.*but not all.*next compaction`, "cleanup", "-foreign")
	if after := c.size(); after > before+0.03*quota {
		t.Errorf("the database has grown from %.0f to %.0f bytes", before, after)
	}
	c.put("service/state", 10)
	const physical = 2 << 3
	c.ask("KV/Compact", protowire.AppendVarint([]byte{1 << 3}, c.Sys.Status(t.Context())[1].Count+1), []byte{physical, 1})
	before = c.size()
	c.Until("the rest to be deleted", func() string {
		_, stdout, stderr := c.Client("cleanup", "-foreign", "-endpoints", c.Hosts[1])
		return map[bool]string{false: stderr}[strings.Contains(stdout, "deleted")]
	})
	if after := c.size(); after > before+0.03*quota {
		t.Errorf("after a compaction, the database has grown from %.0f to %.0f bytes", before, after)
	}
}

// A user with access to the prefix alone can run and clean up, beside another client.
func TestRestrictedUser(t *testing.T) {
	c := startSingle(t, "--bcrypt-cost", "4")
	const readWrite = 2
	permission := slices.Concat([]byte{1 << 3, readWrite}, etcd.Field(2, "raftrig/"), etcd.Field(3, "raftrig0"))
	c.ask("Auth/UserAdd", etcd.Field(1, "ann"), etcd.Field(2, "pw"))
	c.ask("Auth/RoleAdd", etcd.Field(1, "load"))
	c.ask("Auth/RoleGrantPermission", etcd.Field(1, "load"), etcd.Field(2, string(permission)))
	c.ask("Auth/UserGrantRole", etcd.Field(1, "ann"), etcd.Field(2, "load"))
	if err := etcd.EnableLogin(t.Context(), c.Sys, "root", "secret"); err != nil {
		t.Fatal(err)
	}
	etcd.UseLogin(c.Sys, "root", "secret")
	login := filepath.Join(t.TempDir(), "login")
	if err := os.WriteFile(login, []byte("ann:pw"), 0o600); err != nil {
		t.Fatal(err)
	}
	args := []string{"-login", login, "-mode", "open", "-rate", "100", "-reads", "0.5", "-measure", "500ms"}
	// Logins and reads are not mistaken for the writes of others.
	if run := load(c.Cluster, "03", "only root may download it", append(args, "-inspect", "-warmup", "200ms")...); run.Cluster.OtherWrites != 0 || run.Measured.Failed > 0 {
		t.Errorf("%d other writes, %+v", run.Cluster.OtherWrites, run.Measured)
	}
	stop, written := make(chan struct{}), make(chan uint64)
	go func() {
		for n := uint64(0); ; {
			select {
			case <-stop:
				written <- n
				return
			case <-t.Context().Done():
				return
			case <-time.After(10 * time.Millisecond):
			}
			if _, err := etcd.Ask(t.Context(), c.Sys, 2, "KV/Put", etcd.Field(1, fmt.Sprint("service/", n))); err == nil {
				n++
			}
		}
	}()
	run := load(c.Cluster, "03", "other clients made at least [1-9]", args...)
	close(stop)
	if n := <-written; run.Cluster.OtherWrites > n {
		t.Errorf("%d other writes are recorded, but %d were made", run.Cluster.OtherWrites, n)
	}
	client(c.Cluster, "0", `deleted [1-9]`, "cleanup", "-foreign", "-login", login)
}
