// Package findings reproduces bugs of NATS with its own packages alone. Each test passes while its
// bug exists.
package findings

import (
	"fmt"
	"net"
	"net/url"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"
)

const (
	stream      = "S" // also its subject
	uncommitted = 5   // entries of the former leader
	committed   = 100 // writes of its successor
	// No other socket uses this address, so a port stays free while its server is down.
	host = "127.0.84.1"
)

// When terms conflict, processAppendEntry removes one entry, cancels the catch-up and waits for the
// leader's next message. A former leader thus needs a catch-up for each of its uncommitted entries.
// With -v, the test also shows the stalls of 2 s that the rest of a cancelled catch-up can cause.
func TestFormerLeaderDropsOneEntryPerCatchup(t *testing.T) {
	nodes := newCluster(t)
	await(t, "the stream", func() bool {
		_, err := nodes[0].js.AddStream(&nats.StreamConfig{Name: stream, Replicas: len(nodes)})
		return err == nil
	})
	nodes[0].write()
	var old *node
	await(t, "a leader and equal logs", func() bool {
		for _, n := range nodes {
			if n.JetStreamIsStreamLeader(server.DEFAULT_GLOBAL_ACCOUNT, stream) {
				old = n
			}
		}
		return old != nil && !slices.ContainsFunc(nodes, func(n *node) bool { return n.raft().Applied != old.raft().PIndex })
	})
	others := slices.DeleteFunc(nodes, func(n *node) bool { return n == old })

	// Stopping each side in turn leaves the same logs as a partition.
	for _, n := range others {
		n.stop()
	}
	for range uncommitted {
		last := old.raft().PIndex
		must(t, old.conn.Publish(stream, nil))
		await(t, "an uncommitted entry", func() bool { return old.raft().PIndex > last })
	}
	old.stop()
	for _, n := range others {
		n.start()
	}
	for range committed {
		others[0].write()
	}

	old.truncations.Store(0)
	old.start()
	await(t, "the catch-up", func() bool { return old.raft().Applied > committed })
	if got := old.truncations.Load(); got < uncommitted {
		t.Errorf("the bug has been fixed: %d truncations removed %d entries", got, uncommitted)
	}
}

type node struct {
	*server.Server
	t           *testing.T
	options     *server.Options
	conn        *nats.Conn
	js          nats.JetStreamContext
	truncations atomic.Int64 // of the stream's Raft log
}

// newCluster starts three servers with the default settings.
func newCluster(t *testing.T) (nodes []*node) {
	var listeners []net.Listener
	var routes []*url.URL
	for range 3 {
		l, err := net.Listen("tcp", host+":0")
		must(t, err)
		listeners, routes = append(listeners, l), append(routes, &url.URL{Scheme: "nats", Host: l.Addr().String()})
	}
	for i, l := range listeners {
		n := &node{t: t, options: &server.Options{
			ServerName: fmt.Sprint("n", i+1), Host: "127.0.0.1", Port: server.RANDOM_PORT, NoSigs: true,
			JetStream: true, StoreDir: t.TempDir(), Routes: routes,
			Cluster: server.ClusterOpts{Name: "findings", Host: host, Port: l.Addr().(*net.TCPAddr).Port},
		}}
		must(t, l.Close())
		n.start()
		t.Cleanup(n.stop)
		nodes = append(nodes, n)
	}
	return nodes
}

func (n *node) start() {
	s, err := server.NewServer(n.options.Clone())
	must(n.t, err)
	n.Server = s
	n.SetLogger(logger{n}, true, false)
	n.Start()
	await(n.t, "a server", func() bool { return n.ReadyForConnections(time.Second) })
	n.conn, err = nats.Connect(n.ClientURL(), nats.Timeout(time.Minute))
	must(n.t, err)
	n.js, err = n.conn.JetStream(nats.MaxWait(2 * time.Second))
	must(n.t, err)
}

func (n *node) stop() {
	n.conn.Close()
	n.Shutdown()
	n.WaitForShutdown()
}

func (n *node) write() {
	await(n.t, "an acknowledged write", func() bool {
		_, err := n.js.Publish(stream, nil)
		return err == nil
	})
}

// raft returns the state of the stream's group, which is zero before the group has started.
func (n *node) raft() server.RaftzGroup {
	const account = server.DEFAULT_GLOBAL_ACCOUNT
	for _, group := range (*n.Raftz(&server.RaftzOptions{AccountFilter: account}))[account] {
		return group
	}
	return server.RaftzGroup{}
}

// logger counts a node's truncations, and shows the steps of its repair.
type logger struct{ n *node }

func (l logger) Debugf(format string, args ...any) {
	line := fmt.Sprintf(format, args...)
	if !strings.Contains(line, "S-R3F") { // the name of the stream's group begins so
		return
	}
	if strings.Contains(line, "Truncating and repairing") {
		l.n.truncations.Add(1)
	} else if !strings.Contains(line, "Expected first catchup") && !strings.Contains(line, "may be stalled") {
		return
	}
	l.n.t.Log(time.Now().Format(time.StampMilli), line)
}

func (l logger) Warnf(format string, args ...any)  { l.Debugf(format, args...) }
func (l logger) Fatalf(format string, args ...any) { l.n.t.Errorf(format, args...) }
func (logger) Errorf(string, ...any)               {}
func (logger) Noticef(string, ...any)              {}
func (logger) Tracef(string, ...any)               {}

func await(t *testing.T, what string, done func() bool) {
	t.Helper()
	for end := time.Now().Add(2 * time.Minute); !done(); time.Sleep(10 * time.Millisecond) {
		if time.Now().After(end) {
			t.Fatalf("timed out waiting for %s", what)
		}
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
