package etcd_test

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"raftrig/etcd"
	"raftrig/internal/fault/faultrun"
	"raftrig/loadgen"
	"raftrig/loadgen/clustertest"
	"raftrig/record"
)

// existing starts a cluster that does not look like one of raftrig's.
func existing(t *testing.T, args ...string) *clustertest.Cluster {
	t.Helper()
	return clustertest.Start(t, product(t), append(args, "--initial-cluster-token", "production")...)
}

// client runs the client with one endpoint, and requires one of the exit statuses and the pattern.
func client(c *clustertest.Cluster, statuses, want, verb string, args ...string) {
	c.TB.Helper()
	status, stdout, stderr := c.Client(verb, append([]string{"-hosts", "unused.invalid", "-endpoints", "http://" + c.Hosts[1] + ":2379"}, args...)...)
	if !strings.Contains(statuses, strconv.Itoa(status)) || !regexp.MustCompile(want).MatchString(stderr+stdout) {
		c.TB.Fatalf("%s %q: exit status %d, want %s and %q:\n%s%s", verb, args, status, statuses, want, stderr, stdout)
	}
}

// load is client for a run. It returns the record, if there is one.
func load(c *clustertest.Cluster, statuses, want string, args ...string) *record.Run {
	c.TB.Helper()
	out := c.TB.TempDir()
	client(c, statuses, want, "", append([]string{"-out", out, "-pace", "park", "-warmup", "0", "-foreign"}, args...)...)
	files, _ := filepath.Glob(filepath.Join(out, "*.json"))
	if len(files) == 0 {
		return nil
	}
	run, err := record.Read(files[0])
	if err != nil {
		c.TB.Fatal(err)
	}
	return run
}

func ask(c *clustertest.Cluster, method string, fields ...[]byte) []byte {
	c.TB.Helper()
	answer, err := etcd.Ask(c.TB.Context(), c.Sys, c.Leader(), method, slices.Concat(fields...))
	if err != nil {
		c.TB.Fatal(err)
	}
	return answer
}

func TestQuotaGuardAndCleanup(t *testing.T) {
	const quota = 16 << 20
	c := existing(t, "--quota-backend-bytes", strconv.Itoa(quota))
	if got := etcd.QuotaMetric(t.Context(), c.Sys); got != quota {
		t.Errorf("the quota in the metrics is %v", got)
	}
	others := []string{"raftrig", "raftrig/notes", "raftrig0", "service/1"}
	for _, key := range others {
		ask(c, "KV/Put", etcd.Field(1, key), etcd.Field(2, "first"))
		ask(c, "KV/Put", etcd.Field(1, key), etcd.Field(2, "second"))
	}
	client(c, "2", "FOREIGN=1 .* to 10000 keys", "")
	if run := load(c, "2", "makes 30000 writes.* 16.0 MiB quota.*lower RATE", "-mode", "open", "-rate", "1k", "-size", "16k"); run != nil {
		t.Error("a run that cannot fit was started")
	}
	if run := load(c, "1", "stopped at 80% of etcd's quota", "-size", "16k", "-lanes", "2", "-measure", "60s"); run == nil || run.Measured.OK < 300 {
		t.Errorf("the run is not recorded, or ended far too early: %+v", run)
	}
	// Other sizes fill pages differently, and a second run must not add the same again.
	for _, size := range []string{"2000", "64"} {
		load(c, "12", "80%", "-size", size, "-threads", "20", "-measure", "60s")
	}
	ask(c, "KV/Put", etcd.Field(1, "service/2"), etcd.Field(2, "still writable"))
	for node := 1; node <= clustertest.Nodes; node++ {
		if size, full, err := etcd.Size(t.Context(), c.Sys, node); err != nil || full || size < quota/2 || size > quota*0.875 {
			t.Errorf("node %d: %d bytes, NOSPACE %v, %v", node, size, full, err)
		}
	}

	client(c, "2", "FOREIGN=1", "cleanup")
	client(c, "0", `deleted [1-9]\d* keys`, "cleanup", "-foreign")
	client(c, "0", "deleted 0 keys", "cleanup", "-foreign")
	for _, key := range others {
		if !bytes.Contains(ask(c, "KV/Range", etcd.Field(1, key)), []byte("second")) {
			t.Errorf("%s is gone", key)
		}
	}
	// Revision 2 is readable only if nothing was compacted.
	if !bytes.Contains(ask(c, "KV/Range", etcd.Field(1, others[0]), []byte{4 << 3, 2}), []byte("first")) {
		t.Error("the history is gone")
	}
}

// A run that meets the alarm on raftrig's own cluster names it.
func TestNoSpaceIsNamed(t *testing.T) {
	c := clustertest.Start(t, product(t), "--quota-backend-bytes", "4000000")
	status, stdout, stderr := c.Client("", "-out", t.TempDir(), "-leader", "0", "-warmup", "0", "-measure", "60s", "-size", "16k", "-threads", "10")
	if status != 1 || !strings.Contains(stderr, "NOSPACE") || strings.Contains(stdout, "MAX_INFLIGHT") {
		t.Errorf("exit status %d: %s%s", status, stderr, stdout)
	}
	load(c, "1", "NOSPACE.*#recover-from-a-full-etcd-database")
}

func TestPastedEndpoints(t *testing.T) {
	c := existing(t)
	for _, x := range []struct{ pasted, status, want string }{
		{`["HTTP://HOST:2379"]`, "0", "leads"},
		{"--etcd-servers=http://HOST:2379\n" + c.Hosts[1], "0", "leads"},
		{"n1=http://HOST:2380", "1", "name the client port"},
		{"https://HOST:2379", "1", "it does not use TLS"},
		{"https://HOST:1", "1", "connection refused"},
		{"nats://HOST", "2", "scheme"},
	} {
		client(c, x.status, x.want, "leader", "-endpoints", strings.ReplaceAll(x.pasted, "HOST", c.Hosts[0]))
	}
}

func TestDiscoversLearner(t *testing.T) {
	c := existing(t)
	host := strings.TrimSuffix(c.Hosts[0], "11") + "14"
	var watch *faultrun.MemberWatch
	c.Until("the leader to list the voters", func() string {
		nodes := c.Sys.Status(t.Context())
		if l := loadgen.Leading(nodes); l == nil || !l.Foreign || !slices.Equal(l.Voters, []int{1, 2, 3}) {
			return fmt.Sprintf("%+v", l)
		}
		watch = (*faultrun.Roster)(nil).Watch(nodes, len(nodes))
		return ""
	})
	c.Until("a healthy cluster to take a learner", func() string {
		if _, err := etcd.Ask(t.Context(), c.Sys, 1, "Cluster/MemberAdd", append(etcd.Field(1, "http://"+host+":2380"), 2<<3, 1)); err != nil {
			return err.Error()
		}
		return ""
	})
	c.Until("the change to be detected", func() string {
		watch.Note(time.Now(), c.Sys.Status(t.Context()))
		if got := watch.Unscripted(new(record.Run), false); len(got) != 1 || got[0].Node != 4 || got[0].To != record.Learner {
			return fmt.Sprint("changes: ", got)
		}
		return ""
	})
	c.Until("node 2 to hear of it", func() string {
		_, _, stderr := c.Client("status", "-endpoints", c.Hosts[1])
		return map[bool]string{false: "not in: " + stderr}[strings.Contains(stderr, "has not started yet")]
	})
	learner := c.Local
	learner.Dir, learner.Hosts = t.TempDir(), append(slices.Clone(c.Hosts), host)
	learner.Argv = append(slices.Clone(learner.Argv), "--initial-cluster-state", "existing")
	t.Cleanup(func() { learner.StopAll() })
	if err := learner.Start(4); err != nil {
		t.Fatal(err)
	}
	c.Until("the learner", func() string {
		_, stdout, stderr := c.Client("status", "-endpoints", c.Hosts[1])
		return map[bool]string{false: "not in: " + stdout + stderr}[regexp.MustCompile(`(?m)^4 +`+host+`:2379 +learner`).MatchString(stdout)]
	})
	if run := load(c, "03", `4 "n4" \(learner\)`, "-mode", "open", "-rate", "200", "-measure", "1s"); len(run.Cluster.Nodes) != 4 || run.Cluster.Unscripted != nil || run.Measured.OK == 0 || run.Measured.Failed > 0 {
		t.Errorf("%+v %+v", run.Cluster, run.Measured)
	}
	client(c, "2", "add a voting member", "status", "-endpoints", host)
	if err := loadgen.CapabilitiesOf(c.Sys).Membership.Reconfigurer.ChangeMembers(t.Context(), loadgen.Remove, 3); !errors.Is(err, errors.ErrUnsupported) {
		t.Errorf("removing a member of an existing cluster: %v", err)
	}
}

// logins counts the Authenticate calls that the members have served.
func logins(t *testing.T, c *clustertest.Cluster) (count int) {
	t.Helper()
	for _, host := range c.Hosts {
		response, err := http.Get("http://" + host + ":2379/metrics")
		if err != nil {
			t.Fatal(err)
		}
		page, _ := io.ReadAll(response.Body)
		response.Body.Close()
		n, err := strconv.Atoi(string(regexp.MustCompile(`grpc_server_started_total\{grpc_method="Authenticate".*\} (\d+)`).FindSubmatch(page)[1]))
		if err != nil {
			t.Fatal(err)
		}
		count += n
	}
	return count
}

// A run logs in once. A token that is revoked in mid-run costs no request and no leader.
func TestTokenExpiry(t *testing.T) {
	dir := t.TempDir()
	secret, login := filepath.Join(dir, "secret"), filepath.Join(dir, "login")
	for file, text := range map[string]string{secret: "0123456789abcdef0123456789abcdef", login: "root:secret"} {
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for name, kind := range map[string]string{"simple": "simple", "jwt": "jwt,sign-method=HS256,ttl=3s,priv-key=" + secret} {
		t.Run(name, func(t *testing.T) {
			c := existing(t, "--auth-token", kind, "--bcrypt-cost", "4")
			if err := etcd.EnableLogin(t.Context(), c.Sys, "root", "secret"); err != nil {
				t.Fatal(err)
			}
			c.Until("the login to be required", func() string {
				_, _, stderr := c.Client("status", "-endpoints", c.Hosts[1])
				return map[bool]string{false: "not in: " + stderr}[strings.Contains(stderr, "set LOGIN")]
			})
			run := func() int {
				before := logins(t, c)
				r := load(c, "03", "", "-login", login, "-mode", "open", "-rate", "200", "-lanes", "2", "-measure", "4s")
				if m := r.Measured; m.OK != m.Offered || slices.ContainsFunc(r.Events, func(e record.Event) bool { return e.Kind == record.Lost || e.Kind == record.Down }) {
					t.Errorf("%+v, events %+v", m, r.Events)
				}
				return logins(t, c) - before
			}
			if count := run(); name == "simple" && count != 1 || name == "jwt" && count < 2 {
				t.Errorf("%d logins", count)
			}
			// A change of the password revokes the user's tokens.
			admin := c.Sys
			etcd.UseLogin(admin, "root", "secret")
			applied, revoked := admin.Status(t.Context())[0].Applied, make(chan error, 1)
			go func() {
				for admin.Status(t.Context())[0].Applied < applied+100 && t.Context().Err() == nil {
					time.Sleep(20 * time.Millisecond)
				}
				_, err := etcd.Ask(t.Context(), admin, 1, "Auth/UserChangePassword", slices.Concat(etcd.Field(1, "root"), etcd.Field(2, "secret")))
				revoked <- err
			}()
			if count := run(); count < 2 {
				t.Errorf("%d logins: the token was not revoked", count)
			}
			if err := <-revoked; err != nil {
				t.Error(err)
			}
		})
	}
}
