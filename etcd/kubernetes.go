package etcd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"raftrig/loadgen"
	"raftrig/loadgen/follow"
)

// compactInterval is that of Kubernetes's API server.
const compactInterval = 5 * time.Minute

// kubernetes is what the lanes of that workload leave to the system.
type kubernetes struct {
	leases       leases
	compactEvery time.Duration // 0 is compactInterval
}

// leases are those that lanes may have granted.
type leases struct {
	mu  sync.Mutex
	ids []clientv3.LeaseID
}

func (l *leases) add() clientv3.LeaseID {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.ids = append(l.ids, newLeaseID())
	return l.ids[len(l.ids)-1]
}

// withLibrary calls f with etcd's own client, at a node that reaches a majority.
func (s *system) withLibrary(ctx context.Context, f func(*clientv3.Client) error) error {
	node, _, err := s.currentNode(ctx)
	if err != nil {
		return err
	}
	client, err := s.library(ctx, node)
	if err != nil {
		return fmt.Errorf("node %d: %w", node, err)
	}
	defer client.Close()
	return f(client)
}

// dialKubernetes lists the objects' revisions, and returns a client that watches from there.
func (s *system) dialKubernetes(p *protocol) (loadgen.Client, error) {
	w := p.w
	a := &apiServer{p: p, pods: make([]pod, w.Keys), calls: make([]call, w.Slots), leases: &s.kube.leases}
	var revision int64
	err := s.withLibrary(context.Background(), func(client *clientv3.Client) (err error) {
		revision, err = listRevisions(client, a.pods)
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("listing %s: %w", podPrefix, err)
	}
	if p.kube, a.watch.next = a, revision+1; s.tap != nil {
		a.tap = s.tap(w.Lane)
	}
	if a.Client, err = s.follow(p); err != nil {
		return nil, err
	}
	if w.Lane > 0 || w.Foreign {
		return follow.Declare(a), nil
	}
	ctx, stop := context.WithCancel(context.Background())
	c := &compacting{apiServer: a, stop: stop}
	c.done.Go(func() { s.keepCompacting(ctx, revision) })
	return follow.Declare(c), nil
}

// listRevisions fills in the pods, and returns the revision of its first page.
func listRevisions(client *clientv3.Client, pods []pod) (revision int64, err error) {
	const page = 500
	for from := uint64(0); from < uint64(len(pods)); from += page {
		ctx, cancel := context.WithTimeout(client.Ctx(), cleanupStep)
		list, err := client.Get(ctx, string(appendPod(nil, from)), clientv3.WithRange(string(appendPod(nil, from+page))), clientv3.WithKeysOnly())
		cancel()
		if err != nil {
			return 0, err
		}
		revision = cmp.Or(revision, list.Header.Revision)
		for _, kv := range list.Kvs {
			if key, ok := podOf(kv.Key); ok && key < uint64(len(pods)) {
				pods[key].saw(kv.ModRevision)
			}
		}
	}
	return revision, nil
}

// compacting is the one lane during whose life raftrig's own cluster is compacted.
type compacting struct {
	*apiServer
	stop context.CancelFunc
	done sync.WaitGroup
}

// Close implements loadgen.Client.
func (c *compacting) Close() error {
	c.stop()
	defer c.done.Wait()
	return c.apiServer.Close()
}

// keepCompacting discards the history that is older than one interval, once per interval. A
// compaction that fails is covered by the next one, as in Kubernetes.
func (s *system) keepCompacting(ctx context.Context, revision int64) {
	tick := time.NewTicker(cmp.Or(s.kube.compactEvery, compactInterval))
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		bounded, cancel := context.WithTimeout(ctx, cleanupStep)
		if _, now, err := s.currentNode(bounded); err == nil {
			_ = s.compactTo(bounded, revision)
			revision = int64(now)
		}
		cancel()
	}
}

// revokeLeases deletes the objects that the lanes have created. Those must have been closed.
func (s *system) revokeLeases() error {
	ids := s.kube.leases.ids
	if s.kube.leases.ids = nil; ids == nil {
		return nil
	}
	err := s.withLibrary(context.Background(), func(client *clientv3.Client) error {
		for _, id := range ids {
			if err := revoke(client, id); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return fmt.Errorf("the run's leases were not all revoked (%w): run cleanup, or let them expire in an hour", err)
	}
	return nil
}

func revoke(client *clientv3.Client, id clientv3.LeaseID) error {
	ctx, cancel := context.WithTimeout(client.Ctx(), cleanupStep)
	defer cancel()
	if _, err := client.Revoke(ctx, id); !errors.Is(err, rpctypes.ErrLeaseNotFound) {
		return err
	}
	return nil
}
