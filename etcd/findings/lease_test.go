package findings

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"syscall"
	"testing"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/server/v3/etcdmain"
	"go.uber.org/zap"
)

var pauses = flag.Int("pauses", 0, "how often TestResumedLeaderRevokesRenewedLease may pause a leader")

const ttl = 3 * time.Second

// TestMain lets the test binary act as etcd, because only a process can be paused.
func TestMain(m *testing.M) {
	if os.Args[0] == "etcd" {
		etcdmain.Main(os.Args)
		return
	}
	m.Run()
}

// A leader that was paused for longer than a TTL finds the lease expired, although its successor has
// kept renewing it. ensureLeadership skips its check after a recent raft tick, so if the tick comes
// first on resuming, the revocation is proposed and forwarded to the successor.
func TestResumedLeaderRevokesRenewedLease(t *testing.T) {
	if *pauses == 0 {
		t.Skip("it takes minutes to hit this race: run it with -pauses 100")
	}
	members := startMembers(t)
	for n := range *pauses {
		i := awaitLeader(t, members)
		if age, revoked := pauseAndRenew(t, members[i], members[(i+1)%len(members)]); revoked && age < ttl {
			t.Logf("pause %d: a lease of %v was gone at most %v after a confirmed renewal", n+1, ttl, age)
			return
		}
	}
	t.Errorf("no lease was revoked early in %d pauses", *pauses)
}

// pauseAndRenew returns the age of the last confirmed renewal if the lease disappears.
func pauseAndRenew(t *testing.T, leader, follower member) (age time.Duration, revoked bool) {
	renewed := time.Now()
	lease, err := leader.Grant(within(t, ttl), int64(ttl.Seconds()))
	if err != nil {
		return 0, false
	}
	must(t, leader.Signal(syscall.SIGSTOP))
	resume := func() { _ = leader.Signal(syscall.SIGCONT) }
	defer resume()
	defer time.AfterFunc(ttl+ttl/5, resume).Stop()
	for end := time.Now().Add(ttl + ttl/2); time.Now().Before(end); time.Sleep(100 * time.Millisecond) {
		sent := time.Now()
		if _, err := follower.KeepAliveOnce(within(t, 500*time.Millisecond), lease.ID); err == nil {
			renewed = sent
		} else if errors.Is(err, rpctypes.ErrLeaseNotFound) {
			return time.Since(renewed), true
		}
	}
	return 0, false
}

type member struct {
	*os.Process
	*clientv3.Client
}

func startMembers(t *testing.T) (members []member) {
	self, err := os.Executable()
	must(t, err)
	t.Chdir(t.TempDir())
	for i := range 3 {
		peer, client := fmt.Sprint("unix://localhost:1", i), fmt.Sprint("unix://localhost:2", i)
		cmd := &exec.Cmd{Path: self, SysProcAttr: &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}, Args: []string{
			"etcd", "--name", fmt.Sprint(i), "--election-timeout", "500", "--heartbeat-interval", "50",
			"--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer, "--listen-client-urls", client, "--advertise-client-urls", client,
			"--initial-cluster", "0=unix://localhost:10,1=unix://localhost:11,2=unix://localhost:12",
		}}
		must(t, cmd.Start())
		t.Cleanup(func() { _, _ = cmd.Process.Kill(), cmd.Wait() })
		c, err := clientv3.New(clientv3.Config{Endpoints: []string{client}, Logger: zap.NewNop()})
		must(t, err)
		t.Cleanup(func() { _ = c.Close() })
		members = append(members, member{cmd.Process, c})
	}
	return members
}

func awaitLeader(t *testing.T, members []member) int {
	for ctx := within(t, time.Minute); ctx.Err() == nil; time.Sleep(100 * time.Millisecond) {
		for i, m := range members {
			if s, err := m.Status(ctx, m.Endpoints()[0]); err == nil && s.Leader == s.Header.MemberId {
				return i
			}
		}
	}
	t.Fatal("no leader was elected")
	return 0
}

func within(t *testing.T, limit time.Duration) context.Context {
	ctx, cancel := context.WithTimeout(t.Context(), limit)
	t.Cleanup(cancel)
	return ctx
}
