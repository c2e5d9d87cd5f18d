package etcd

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/protobuf/encoding/protowire"

	"raftrig/etcd/internal/apiprobe"
	"raftrig/etcd/internal/guarantees"
	"raftrig/internal/results/proof"
	"raftrig/internal/workload"
	"raftrig/loadgen"
	"raftrig/record"
)

const (
	// checkPrefix begins the keys of the watch and lease probe.
	checkPrefix   = kubePrefix + "check/"
	revokeTimeout = 3 * time.Second
	drainEvery    = 50 * time.Millisecond
)

// audit checks the watch and lease guarantees during a run of the Kubernetes workload.
type audit struct {
	s       *system
	seed    uint64
	origin  time.Time
	checker *guarantees.Checker
	taps    []*tap
	conns   []*grpc.ClientConn // of the probe
	probe   atomic.Pointer[apiprobe.Probe]

	stop            chan struct{}
	draining        sync.WaitGroup
	finished        sync.Once
	watches, leases proof.Audited
}

// Audit implements loadgen.Safety.Audit.
func (s *system) Audit(c loadgen.Config, probe bool) (proof.Audit, error) {
	if c.Workload != workload.Kubernetes {
		return nil, nil
	}
	a := &audit{s: s, seed: c.Seed, stop: make(chan struct{})}
	a.checker = guarantees.New(func() time.Duration { return time.Since(a.origin) })
	for node := 1; probe && node <= len(s.addrs); node++ {
		conn, err := s.probeConn(node)
		if err != nil {
			a.Finish()
			return nil, fmt.Errorf("probe of node %d: %w", node, err)
		}
		a.conns = append(a.conns, conn)
	}
	var dialing sync.Mutex
	s.audit, s.tap = a, func(int) laneTap {
		dialing.Lock()
		defer dialing.Unlock()
		a.taps = append(a.taps, newTap(a.checker))
		return a.taps[len(a.taps)-1]
	}
	return a, nil
}

// Start implements proof.Audit.
func (a *audit) Start(origin time.Time) {
	a.origin = origin
	if a.conns != nil {
		a.probe.Store(apiprobe.Start(apiprobe.Config{Prefix: checkPrefix, Conns: a.conns, Checker: a.checker, Seed: a.seed,
			LeaseID: func() int64 { return int64(newLeaseID()) }}))
	}
	a.draining.Go(func() {
		tick := time.NewTicker(drainEvery)
		defer tick.Stop()
		for running := true; running; {
			select {
			case <-tick.C:
			case <-a.stop:
				running = false
			}
			for _, t := range a.taps {
				t.drain()
			}
		}
	})
}

// running returns the probe, or nil. a may be nil.
func (a *audit) running() *apiprobe.Probe {
	if a == nil {
		return nil
	}
	return a.probe.Load()
}

// Finish implements proof.Audit.
func (a *audit) Finish() (watches, leases proof.Audited) {
	a.finished.Do(func() {
		if p := a.running(); p != nil {
			p.Stop()
			ctx, cancel := context.WithTimeout(context.Background(), revokeTimeout)
			defer cancel()
			if node, _, err := a.s.currentNode(ctx); err == nil {
				p.RevokeLeases(ctx, node)
			}
		}
		for _, conn := range a.conns {
			conn.Close()
		}
		close(a.stop)
		a.draining.Wait()
		a.conclude()
	})
	return a.watches, a.leases
}

func (a *audit) conclude() {
	n, violations := a.checker.Result(a.s.retains)
	for _, v := range violations {
		of := &a.watches
		if v.Guarantee == guarantees.LeaseTTL {
			of = &a.leases
		}
		of.Violations = append(of.Violations, proof.Violation{At: v.At, Text: fmt.Sprintf("guarantee %q: %s", v.Guarantee, v.Text), Evidence: v.Evidence, Guarantee: string(v.Guarantee)})
	}
	a.watches.Property = record.Property{Result: record.Passed,
		Text: fmt.Sprintf("%d events and %d progress notifications agree with %d acknowledged writes (watches: %d)", n.Events, n.Notifications, n.Writes, n.Watches)}
	skipped := int64(n.Late)
	for _, t := range a.taps {
		skipped += t.dropped.Load()
	}
	if n.Events == 0 {
		a.watches.Property = record.Property{Result: record.NotChecked, Text: "no watch delivered an event"}
	} else if skipped > 0 {
		a.watches.Text += fmt.Sprintf("; %d events or writes were not compared, because a watch or the check fell behind", skipped)
	}
	switch {
	case a.conns == nil: // only the probe has leases that could expire during a run
	case n.Renewals == 0 || n.Events == 0:
		a.leases.Property = record.Property{Result: record.NotChecked, Text: "no watched lease was renewed in time"}
	default:
		a.leases.Property = record.Property{Result: record.Passed, Text: fmt.Sprintf("none of %d leases, with %d renewals in time, was revoked early", n.Leases, n.Renewals)}
	}
}

// retains reports whether the cluster can still serve a revision.
func (s *system) retains(revision int64) bool {
	ctx, cancel := context.WithTimeout(context.Background(), quorumTimeout)
	defer cancel()
	node, _, err := s.currentNode(ctx)
	if err == nil {
		const at = 4 << 3
		_, err = s.ask(ctx, node, rangeMethod, protowire.AppendVarint(append(appendBytes(nil, 1, checkPrefix), at), uint64(revision)))
	}
	return err == nil
}

// probeConn returns a connection that reconnects promptly. Its stream window is small and fixed,
// so that a slow consumer blocks the node instead of filling the client's buffers.
func (s *system) probeConn(node int) (*grpc.ClientConn, error) {
	transport := insecure.NewCredentials()
	if s.secure != nil {
		transport = credentials.NewTLS(s.config(node))
	}
	const reconnect = 300 * time.Millisecond
	return grpc.NewClient("passthrough:///"+s.addrs[node-1].String(), grpc.WithNoProxy(), grpc.WithDisableServiceConfig(), grpc.WithDisableRetry(),
		grpc.WithTransportCredentials(transport), grpc.WithPerRPCCredentials(sharedToken{s, node}),
		grpc.WithStaticStreamWindowSize(64<<10), grpc.WithStaticConnWindowSize(1<<20),
		grpc.WithConnectParams(grpc.ConnectParams{Backoff: backoff.Config{BaseDelay: reconnect, Multiplier: 1, MaxDelay: reconnect}, MinConnectTimeout: loginTimeout}))
}

// sharedToken adds the system's login to each call.
type sharedToken struct {
	s    *system
	node int
}

func (sharedToken) RequireTransportSecurity() bool { return false }

func (x sharedToken) GetRequestMetadata(ctx context.Context, _ ...string) (map[string]string, error) {
	t, err := x.s.renew(ctx, x.node)
	if err != nil || t == anonymous {
		return nil, err
	}
	return map[string]string{"token": t.text}, nil
}
