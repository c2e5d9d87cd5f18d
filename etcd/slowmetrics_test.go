package etcd_test

import (
	"bufio"
	"context"
	"io"
	"net"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"raftrig/internal/results/signals"
	"raftrig/internal/testkit/noise"
	"raftrig/loadgen"
	"raftrig/loadgen/clustertest"
)

// withSlowMetrics connects to one node of a new cluster, and holds each request for the metrics
// page until release is closed. It counts those requests.
func withSlowMetrics(t *testing.T, release <-chan struct{}) (loadgen.System, *atomic.Int32) {
	p := product(t)
	t.Parallel() // it waits for the page
	c := clustertest.Start(t, p)
	c.Agreed()
	proxy, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { proxy.Close() })
	asked := new(atomic.Int32)
	forward := func(client net.Conn) {
		defer client.Close()
		in := bufio.NewReader(client)
		if head, _ := in.Peek(len("GET /metrics")); string(head) == "GET /metrics" {
			asked.Add(1)
			select {
			case <-release:
			case <-t.Context().Done():
				return
			}
		}
		if node, err := net.Dial("tcp", c.Hosts[0]+":2379"); err == nil {
			defer node.Close()
			go io.Copy(client, node)
			io.Copy(node, in)
		}
	}
	go func() {
		for client, err := proxy.Accept(); err == nil; client, err = proxy.Accept() {
			go forward(client)
		}
	}()
	sys, err := p.Client().Open(t.Context(), []string{proxy.Addr().String()})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { sys.Close() })
	return sys, asked
}

// A node whose metrics page does not come has answered all the same, and is not asked for
// the page with every poll.
func TestSlowMetricsPage(t *testing.T) {
	sys, asked := withSlowMetrics(t, nil)
	for range 2 {
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
		n := sys.Status(ctx)[0]
		if cancel(); n.Err != nil || len(n.Voters) != clustertest.Nodes {
			t.Fatalf("%+v", n)
		}
	}
	if n := asked.Load(); n != 1 {
		t.Errorf("the page was requested %d times, want 1", n)
	}
}

// One page makes no series of a counter, so the last reading must report the counters as missing.
func TestFirstMetricsPageComesLast(t *testing.T) {
	release := make(chan struct{})
	sys, _ := withSlowMetrics(t, release)
	stalled := noise.Watch(t)
	read := func(ctx context.Context, wantPage bool) string {
		samples, missing := loadgen.CapabilitiesOf(sys).Observation.Observe(ctx)
		page := slices.ContainsFunc(samples, func(x signals.Sample) bool { return x.Name == signals.CPUTime })
		if wantPage && !page && stalled() {
			noise.Fatalf(t, "the page did not arrive in time; missing: %q", missing)
		} else if page != wantPage {
			t.Fatalf("want a page: %v; missing: %q", wantPage, missing)
		}
		return strings.Join(missing, "; ")
	}
	if missing := read(t.Context(), false); missing != "" {
		t.Errorf("while the page may still come: %s", missing)
	}
	close(release)
	if missing := read(signals.Closing(t.Context()), true); !strings.HasPrefix(missing, "the counters of node 1 (no answer in time)") {
		t.Errorf("after one page: %q", missing)
	}
	if missing := read(signals.Closing(t.Context()), true); missing != "" {
		t.Errorf("after two pages: %s", missing)
	}
}
