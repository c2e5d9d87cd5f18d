package nats

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"raftrig/internal/system/wait"
	"raftrig/internal/testkit/forward"
	"raftrig/loadgen"
	"raftrig/loadgen/clustertest"
)

// keepPublishing writes until the test ends, whatever the replies.
func (o owner) keepPublishing(subject string) {
	ended := make(chan struct{})
	o.Cleanup(func() { <-ended })
	go func() {
		defer close(ended)
		for wait.Sleep(o.Context(), 50*time.Millisecond) {
			o.ask(subject, "message", new(struct{}))
		}
	}()
}

// watchShows repeats a watch until it matches want, which a busy host can prevent once. No answer
// may match never.
func (o owner) watchShows(endpoints, name, want, never string) {
	o.Helper()
	o.cluster.Until(want, func() string {
		_, stdout, stderr := o.cluster.Client("diagnose", "-endpoints", endpoints, "-stream", name, "-measure", "1s",
			"-monitor-at", strings.Join(o.cluster.Hosts, ":8222,")+":8222")
		text := stderr + stdout
		if o.Log(text); regexp.MustCompile(never).MatchString(text) {
			o.Fatalf("the answer matches %q", never)
		}
		if regexp.MustCompile("(?s)" + want).MatchString(text) {
			return ""
		}
		return text
	})
}

// startUnadvertised starts servers that do not tell their clients of each other.
func startUnadvertised(t *testing.T) owner {
	p := product(t)
	t.Parallel() // a watch mostly waits
	p.Argv, p.Form = append(p.Argv, "--no_advertise", "-c", tempFile(t, "jetstream { max_file: 40MB }")), nil
	c := clustertest.New(t, p)
	if err := c.Local.StartAll(); err != nil {
		t.Fatal(err)
	}
	awaitRoutes(c, c.Hosts, "8222")
	return owner{T: t, cluster: c, addr: loadgen.Underlying(c.Sys).(*system).addrs[0]}
}

func TestDiagnoseStreams(t *testing.T) {
	o := startUnadvertised(t)
	all := strings.Join(o.cluster.Hosts, ",")
	for _, c := range []struct {
		name        string
		config      map[string]any
		want, never string
	}{
		{"COUNT", map[string]any{"discard": "new", "max_msgs": 2}, "cause: writes-refused.*raise the limit", "cause: none"},
		{"BYTES", map[string]any{"discard": "new", "max_bytes": 100}, "cause: writes-refused.*max_bytes", "cause: none"},
		{"SIZE", map[string]any{"max_msg_size": 1}, "cause: unknown: .*refuses writes", "cause: none"},
		{"RING", map[string]any{"max_msgs": 2}, "cause: none.*not observed: .*write latency", "writes-refused"},
	} {
		c.config["num_replicas"] = 3
		o.create(c.name, c.config)
		for range 2 { // which fill it
			o.ask(strings.ToLower(c.name), "message", new(struct{}))
		}
		o.keepPublishing(strings.ToLower(c.name))
		o.watchShows(all, c.name, c.want, c.never)
		if c.config["discard"] == "new" { // it would be the cause of every later watch
			o.until("STREAM.DELETE."+c.name, nil)
		}
	}
	o.watchShows(forward.To(t, o.addr.String()), "RING", "not reachable from here: nodes 2, 3.*ENDPOINTS", "cause: none|no quorum")

	idle := map[string]any{"num_replicas": 3}
	o.create("IDLE", idle)
	o.watchShows(all, "IDLE", "cause: unknown: the cluster is idle", "cause: none|writes-refused")
	idle["sealed"] = true
	o.until("STREAM.UPDATE.IDLE", idle)
	o.watchShows(all, "IDLE", "cause: writes-refused: the stream is sealed", "cause: none")
}

// A stream's leader stays in office for some seconds after it has lost its followers. Later, no
// stream can be listed.
func TestDiagnoseLostQuorum(t *testing.T) {
	o := startUnadvertised(t)
	o.create(stream, map[string]any{"num_replicas": 3})
	leader := int(o.info().Cluster.Leader[1] - '0')
	o.cluster.Kill(leader%3 + 1)
	o.cluster.Kill((leader+1)%3 + 1)
	o.watchShows(o.cluster.Hosts[leader-1], stream, "cause: (no-quorum|node-down.*no quorum)", "cause: none|has a quorum, because")
}

func TestDiagnoseDisabledJetStream(t *testing.T) {
	p := product(t)
	t.Parallel()
	p.Argv, p.Form = append(p.Argv, "-c", tempFile(t, "max_payload: 1MB")), nil
	c := clustertest.New(t, p)
	if err := c.Local.StartAll(); err != nil {
		t.Fatal(err)
	}
	awaitRoutes(c, c.Hosts, "8222")
	owner{T: t, cluster: c}.watchShows(c.Hosts[0], stream, `cause: node-down: JetStream of server "n1" is disabled.*"n3".*advice: `, "cause: none|did not answer|partition")
}
