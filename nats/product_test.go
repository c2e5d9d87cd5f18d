package nats

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"raftrig/loadgen"
	"raftrig/loadgen/clienttest"
	"raftrig/loadgen/clustertest"
	"raftrig/loadgen/follow"
	"raftrig/record"
)

// product is the server as the Makefile starts it.
func product(tb testing.TB) clustertest.Product {
	tb.Helper()
	clustertest.Build(tb, "nats")
	configs, err := filepath.Abs("server")
	if err != nil {
		tb.Fatal(err)
	}
	var formed sync.Map // by cluster
	return clustertest.Product{
		Client: Product,
		Argv: []string{clustertest.Bin(tb, "nats-server"), "-c", configs + "/memory.conf", "-n", "n{id}", "-a", "{addr}", "-p", "4222", "-m", "8222",
			"--store_dir", "{memory}", "--cluster_name", "raftrig", "--cluster", "nats://{addr:6222}", "--routes", "{members:nats://@:6222}"},
		PeerPort: 6222,
		Overlap:  true,
		Keeps: func(word, dir string) []string {
			if word == record.Memory {
				return nil
			}
			return []string{"-c", configs + "/" + word + ".conf", "--store_dir", dir}
		},
		Cannot: map[string]string{
			"LargeValues":          "with -race it takes a minute to read them all back",
			"LeaderKilledInMidRun": "an election takes 4 to 9 s: TestOutcomes kills the leader",
			"KilledWithData":       "a leader whose followers are dead gives up after 10 to 20 s: TestOutcomes kills all nodes",
		},
		Settings: map[string]string{"storage": "memory", "num_replicas": "3", record.ElectionTimeout: electionTimeout},
		// The stream is there when a node has been started again.
		Form: func(c *clustertest.Cluster) {
			if _, done := formed.LoadOrStore(c, true); done {
				return
			}
			if status, _, stderr := c.Client("init-cluster"); status != 0 {
				c.TB.Fatal(stderr)
			}
		},
	}
}

func TestProduct(t *testing.T) { clustertest.Run(t, product(t)) }

// Whatever becomes of the nodes, a message that was acknowledged is there, and one that
// failed is not. A leader that has lost the others says nothing.
func TestOutcomes(t *testing.T) {
	p := product(t)
	t.Parallel() // it mostly waits for elections
	c := clustertest.Start(t, p, p.Durable(t, record.Written, "{dir}/data")...)
	lost := 0
	clustertest.Outcomes(t, c, func(r *clienttest.Rig) bool {
		if lost == 0 {
			lost = r.Ends[loadgen.Unknown] + 1
		}
		r.Clock.Leap(follow.LookEvery / 2)
		return r.Ends[loadgen.Unknown] >= lost
	})

	// What no count and no digest tells: a message is gone everywhere, another is there
	// twice.
	load := func() (out string) {
		out = t.TempDir()
		if status, _, stderr := c.Client("", "-out", out, "-pace", "park", "-mode", "open", "-rate", "1k", "-warmup", "0", "-measure", "300ms", "-drain-timeout", "60s", "-leader", "0"); status != 0 && status != 3 {
			t.Fatal(stderr)
		}
		return out
	}
	out := load()
	last := c.Agreed().Count
	talk, err := new(access).dial(t.Context(), loadgen.Underlying(c.Sys).(*system).addrs[0])
	if err != nil {
		t.Fatal(err)
	}
	defer talk.close()
	var says struct {
		Message struct{ Data []byte }
	}
	if err := talk.ask("$JS.API.STREAM.MSG.GET."+stream, map[string]uint64{"seq": last - 1}, &says); err != nil {
		t.Fatal(err)
	}
	if err := talk.say("PUB %s %s %d\r\n%s\r\n", subject, talk.replyTo(), len(says.Message.Data), says.Message.Data); err != nil {
		t.Fatal(err)
	}
	if _, err := talk.next(); err != nil {
		t.Fatal(err)
	}
	if err := talk.ask("$JS.API.STREAM.MSG.DELETE."+stream, map[string]uint64{"seq": last}, &says); err != nil {
		t.Fatal(err)
	}
	status, stdout, stderr := c.Client("verify", "-out", out)
	if want := regexp.MustCompile(`^nats-client: verify FAILED .*: node 1 lacks 1 of \d+ acknowledged writes, .*; node 1 has applied 1 writes twice; node 2 lacks 1 `); status != 1 || !want.MatchString(stderr) {
		t.Errorf("exit status %d: %s%s", status, stdout, stderr)
	}

	// All nodes die, and what they had acknowledged is there.
	out = load()
	for id := 1; id <= clustertest.Nodes; id++ {
		c.Kill(id)
	}
	for id := 1; id <= clustertest.Nodes; id++ {
		c.StartNode(id)
	}
	c.Agreed()
	if status, stdout, stderr = c.Client("verify", "-out", out); status != 0 || !strings.Contains(stdout, "3 of 3 nodes have each of ") {
		t.Errorf("exit status %d: %s%s", status, stdout, stderr)
	}

	// A preload leaves exactly its own messages, whatever was there.
	last = c.Agreed().Count
	status, stdout, stderr = c.Client("", "-out", t.TempDir(), "-pace", "park", "-mode", "open", "-rate", "100", "-warmup", "0", "-measure", "100ms", "-leader", "0", "-preload", "-keys", "300", "-size", "1k")
	c.Agreed()
	if _, servers := loadgen.Underlying(c.Sys).(*system).look(t.Context()); status != 0 && status != 3 || !strings.Contains(stdout, "3 of 3 nodes have each of ") ||
		servers[0].stream.State.Messages < 300 || servers[0].stream.State.First != last+1 {
		t.Errorf("exit status %d, %+v: %s%s", status, servers[0].stream.State, stdout, stderr)
	}

	// A full stream lets its oldest messages go, and they still count.
	full, limit, err := loadgen.Underlying(c.Sys).(*system).limitOf(t.Context(), 0, stream)
	if err != nil || limit <= 0 {
		t.Fatalf("the stream was created with a limit of %d: %v", limit, err)
	}
	if err := new(access).ask(t.Context(), loadgen.Underlying(c.Sys).(*system).addrs[0], "$JS.API.STREAM.UPDATE."+stream, withLimit(full, 1000), &says); err != nil {
		t.Fatal(err)
	}
	status, stdout, stderr = c.Client("verify", "-out", load())
	if status != 0 || !strings.Contains(stdout, "discarded the run's first messages, at its limit of") {
		t.Errorf("exit status %d: %s%s", status, stdout, stderr)
	}
}

// Servers refuse a stream while they have not heard of a peer that they know: one that comes
// late is waited for.
func TestLateNode(t *testing.T) {
	p := product(t)
	t.Parallel() // it mostly waits for elections
	p.Form = nil
	c := clustertest.New(t, p, p.Durable(t, record.Written, "{dir}/data")...)
	s := loadgen.Underlying(c.Sys).(*system)
	api := func(request string, body any) error {
		ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
		defer cancel()
		return s.ask(ctx, s.addrs[0], "$JS.API.STREAM."+request+"."+stream, body, new(struct{}))
	}
	for id := range clustertest.Nodes {
		c.StartNode(id + 1)
	}
	if _, err := s.form(t.Context(), func(string) {}); err != nil {
		t.Fatal(err)
	}
	if err := api("DELETE", nil); err != nil {
		t.Fatal(err)
	}
	s = newSystem(s.access, s.addrs) // as init-cluster, it has never seen the stream
	s.pages = loadgen.Underlying(c.Sys).(*system).pages
	defer s.Close()
	for id := range clustertest.Nodes {
		c.Kill(id + 1)
	}
	c.StartNode(1)
	c.StartNode(2)
	c.Until("a refusal", func() string {
		err := api("CREATE", config(nil, clustertest.Nodes))
		if refused := (*apiError)(nil); errors.As(err, &refused) && !refused.final() {
			return ""
		}
		return fmt.Sprint(err)
	})
	formed := make(chan error, 1)
	go func() {
		_, err := s.form(t.Context(), func(string) {})
		formed <- err
	}()
	c.StartNode(3)
	if err := <-formed; err != nil {
		t.Error(err)
	}
}
