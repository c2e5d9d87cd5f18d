package etcd_test

import (
	"errors"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"raftrig/etcd"
	"raftrig/internal/cluster/tlsfiles/tlstest"
	"raftrig/internal/run/preload"
	"raftrig/internal/workload"
	"raftrig/loadgen"
	"raftrig/loadgen/clustertest"
	"raftrig/record"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func library(c *clustertest.Cluster) *clientv3.Client {
	lib := must(etcd.Library(c.TB.Context(), c.Sys, c.Leader()))
	c.TB.Cleanup(func() { lib.Close() })
	return lib
}

func keysUnder(lib *clientv3.Client, prefix string) int64 {
	return must(lib.Get(lib.Ctx(), prefix, clientv3.WithPrefix(), clientv3.WithCountOnly())).Count
}

func isCompacted(lib *clientv3.Client) bool {
	_, err := lib.Get(lib.Ctx(), "any", clientv3.WithRev(2))
	return errors.Is(err, rpctypes.ErrCompacted)
}

// during runs the workload until f returns, and leaves its leases as a killed client would.
func during(c *clustertest.Cluster, foreign bool, first uint64, f func()) *loadgen.Result {
	config := loadgen.Config{
		Workload: workload.Kubernetes, Reads: workload.Reads, Size: 64, Keys: 130, Foreign: foreign, First: first,
		Threads: 8, Lanes: 2, Measure: 10 * time.Minute, DrainTimeout: clustertest.Patience,
	}
	if err := preload.Run(c.TB.Context(), c.Sys.Dial, config, preload.Gentle, func(int64) {}); err != nil {
		c.TB.Fatal(err)
	}
	config.First += 1 << 24
	begun, done := make(chan struct{}), make(chan error, 1)
	rig := must(loadgen.New(config, c.Sys.Dial, loadgen.Options{ReadyTimeout: clustertest.Patience, BeforeMeasure: func() { close(begun) }}))
	defer rig.Abort()
	var res *loadgen.Result
	go func() {
		var err error
		res, err = rig.Run()
		done <- err
	}()
	select { // a client compacts from when it is dialed, so f could otherwise return before the load has begun
	case <-begun:
	case err := <-done:
		c.TB.Fatal(err)
	}
	f()
	rig.Finish()
	if err := <-done; err != nil {
		c.TB.Fatal(err)
	}
	if _, v := res.History.Check(); v != nil || res.History.Disorder != "" {
		c.TB.Errorf("%v %s", v, res.History.Disorder)
	}
	return res
}

func TestKubernetesFollowsLeadersAndCompacts(t *testing.T) {
	c := clustertest.Start(t, anyRelease(t, "--initial-cluster-token", "raftrig-go1-0"))
	lib, first := library(c), c.Leader()
	progress := func() { c.Reaches(first, uint64(must(lib.Get(t.Context(), "any")).Header.Revision)+200) }
	etcd.CompactEvery(c.Sys, 10*time.Millisecond)
	res := during(c, true, 1<<32, func() {
		for _, to := range []int{first%3 + 1, first} { // the watch returns to a stream that it has left
			progress()
			c.Transfer(to)
		}
		progress()
	})
	if watch := res.Run.Operations[4]; watch.Missing > 0 || watch.OK < res.Run.AckedTotal || isCompacted(lib) {
		t.Errorf("%d events for %d writes, %d missing; compacted despite FOREIGN=1: %v", watch.OK, res.Run.AckedTotal, watch.Missing, isCompacted(lib))
	}
	etcd.CompactEvery(c.Sys, 300*time.Millisecond)
	during(c, false, 2<<32, func() {
		c.Until("a compaction", func() string { return map[bool]string{false: "none yet"}[isCompacted(lib)] })
	})

	leases := pb.NewLeaseClient(lib.ActiveConnection())
	must(leases.LeaseGrant(t.Context(), &pb.LeaseGrantRequest{ID: int64(etcd.NewLeaseID()), TTL: 3600}))
	lookalike := must(leases.LeaseGrant(t.Context(), &pb.LeaseGrantRequest{ID: int64(etcd.NewLeaseID()), TTL: 3600}))
	must(lib.Put(t.Context(), "service", "up", clientv3.WithLease(clientv3.LeaseID(lookalike.ID))))
	must(lib.Grant(t.Context(), 3600))
	client(c, "0", `deleted \d+ keys .* revoked \d+ of`, "cleanup", "-foreign")
	if keys, left := keysUnder(lib, ""), must(lib.Leases(t.Context())).Leases; keys != 1 || len(left) != 2 {
		t.Errorf("%d keys and the leases %v are left, want only another client's", keys, left)
	}
}

// The cluster requires TLS and a login, whose role covers only raftrig's prefix.
func TestKubernetesOnExistingCluster(t *testing.T) {
	const quota = 16 << 20
	p, files, ctx := anyRelease(t), tlstest.New(t), t.Context()
	for i, arg := range p.Argv {
		if strings.Contains(arg, ":2379") {
			p.Argv[i] = strings.Replace(arg, "http:", "https:", 1)
		}
	}
	p.Flags = []string{"-cacert", files.CA}
	c := clustertest.New(t, p, "--cert-file", files.Cert, "--key-file", files.Key, "--bcrypt-cost", "4", "--quota-backend-bytes", strconv.Itoa(quota))
	files.Issue(c.Hosts...)
	if err := c.Local.StartAll(); err != nil {
		t.Fatal(err)
	}
	lib, dir := library(c), t.TempDir()
	must(lib.Put(ctx, "service", "up", clientv3.WithLease(must(lib.Grant(ctx, 3600)).ID)))
	must(lib.RoleAdd(ctx, "rig"))
	must(lib.RoleGrantPermission(ctx, "rig", "raftrig/", "raftrig0", clientv3.PermissionType(clientv3.PermReadWrite)))
	must(lib.UserAdd(ctx, "rig", "secret"))
	must(lib.UserGrantRole(ctx, "rig", "rig"))
	user, root := filepath.Join(dir, "rig"), filepath.Join(dir, "root")
	if err := errors.Join(etcd.EnableLogin(ctx, c.Sys, "root", "secret"), os.WriteFile(user, []byte("rig:secret"), 0o600), os.WriteFile(root, []byte("root:secret"), 0o600)); err != nil {
		t.Fatal(err)
	}
	etcd.UseLogin(c.Sys, "root", "secret")
	lib = library(c)
	run := func(statuses, want, args string) *record.Run {
		t.Helper()
		r := load(c, statuses, want, append([]string{"-login", user, "-workload", "kubernetes", "-keys", "30", "-drain-timeout", "60s"}, strings.Fields(args)...)...)
		if events, leases := keysUnder(lib, "raftrig/k8s/registry/events/"), must(lib.Leases(ctx)).Leases; events > 0 || len(leases) != 1 {
			t.Errorf("%s leaves %d objects with leases, and the leases %v", args, events, leases)
		}
		return r
	}

	if run("2", "16.0 MiB quota.*RATE", "-mode open -rate 1k"); keysUnder(lib, "raftrig/") > 0 {
		t.Error("a run that cannot fit has written")
	}
	r := run("34", `(?s)watch .* write to event.*met a conflict.*SLO watch.p50<1µs: missed`,
		"-mode open -rate 1k -burst 20 -measure 300ms -size 64 -seed 1 -slo watch.p50<1us -inspect -login "+root)
	for _, op := range r.Operations {
		if op.OK == 0 || op.Missing > 0 {
			t.Errorf("%s: %d answered, %d missing", op.Name, op.OK, op.Missing)
		}
	}
	if doubts := r.Contradictions(); r.Proof.State != record.Held || r.Proof.Writes.Result != record.Passed || r.Cluster.OtherWrites > 0 || doubts != nil {
		t.Errorf("%q, %d other writes, %+v", doubts, r.Cluster.OtherWrites, r.Proof)
	}
	if r = run("1", "stopped at 80% of etcd's quota", "-threads 10 -lanes 2 -measure 5m"); r.AckedTotal < 300 || r.Operations[1].OK == 0 ||
		r.Proof.State != record.Unchecked || r.Proof.History.Result != record.Passed || r.Proof.Watches.Result != record.Passed {
		t.Errorf("%d writes, %+v", r.AckedTotal, r.Proof)
	}

	client(c, "0", "deleted 30 keys", "cleanup", "-foreign", "-login", user)
	if size, full, err := etcd.Size(ctx, c.Sys, 1); err != nil || full || size > quota*85/100 || keysUnder(lib, "") != 1 || isCompacted(lib) {
		t.Errorf("%d bytes, NOSPACE %v, %d keys, compacted %v, %v", size, full, keysUnder(lib, ""), isCompacted(lib), err)
	}
}
