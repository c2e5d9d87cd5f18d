package nats

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"raftrig/internal/cluster"
	"raftrig/internal/fault/liveness"
	"raftrig/loadgen"
	"raftrig/loadgen/cli"
	"raftrig/loadgen/clustertest"
	"raftrig/record"
)

func TestStreamNames(t *testing.T) {
	if one := streams(1); one.name(0) != "RAFTRIG" || one.subject(0) != "raftrig" {
		t.Errorf("one stream is %s on %s", one.name(0), one.subject(0))
	}
	all := streams(16)
	if group, count, ok := parseName(all.name(7)); !ok || group != 7 || count != all || all.subject(7) != "raftrig.07" {
		t.Errorf("%s on %s is group %d of %d: %t", all.name(7), all.subject(7), group, count, ok)
	}
	for _, name := range []string{"RAFTRIG", "RAFTRIG-0-of-1", "RAFTRIG-4-of-4", "RAFTRIG--of-4", "RAFTRIG-1-of-99999999", "RAFTRIG-1", "1-of-4"} {
		if _, _, ok := parseName(name); ok {
			t.Errorf("%s counts as a group's stream", name)
		}
	}
}

func TestExistingClusterRefusesGroups(t *testing.T) {
	_, addrs := newDouble(t, 1)
	var stderr strings.Builder
	status := cli.Main(Product(), []string{"init-cluster", "-endpoints", addrs[0].String(), "-raft-groups", "4"}, io.Discard, &stderr)
	if text := stderr.String(); status != 2 || !strings.Contains(text, "omit RAFT_GROUPS or ENDPOINTS") || strings.Count(text, "\n") != 1 {
		t.Errorf("exit status %d: %s", status, text)
	}
}

func TestGroupStatus(t *testing.T) {
	var mu sync.Mutex
	var asked []string
	process, leader, term, listed := "A", 1, 5, 2
	monitor := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		mu.Lock()
		defer mu.Unlock()
		asked = append(asked, r.URL.Path+r.URL.Query().Get("config"))
		var parts []string
		switch r.URL.Path {
		case "/varz":
			fmt.Fprintf(w, `{"server_id": %q, "tags": ["raftrig"]}`, process)
		case "/jsz":
			for group := range listed {
				parts = append(parts, fmt.Sprintf(`{"name": %q, "stream_raft_group": "S%d", "cluster": {"leader": "n%d"}, "state": {"last_seq": %d}}`,
					streams(2).name(group), group, leader, 10+group))
			}
			fmt.Fprintf(w, `{"account_details": [{"stream_detail": [%s]}]}`, strings.Join(parts, ","))
		case "/raftz": // in the second group, the node has stepped down and still names itself
			fmt.Fprintf(w, `{"$G": {"S0": {"id": %q, "leader": %q, "state": "LEADER", "term": %d}, "S1": {"id": %[1]q, "leader": %[1]q, "state": "FOLLOWER", "term": 2}}}`,
				peerID(1), peerID(leader), term)
		}
	}))
	defer monitor.Close()
	addrs := []netip.AddrPort{netip.MustParseAddrPort(monitor.Listener.Addr().String())}
	s := newSystem(new(access), addrs)
	defer s.Close()
	s.pages = addrs
	// poll dates the last reading instead of waiting.
	poll := func(at, termsAt time.Duration, change func(), pages ...string) loadgen.NodeStatus {
		t.Helper()
		if r := s.readings[0].Load(); r != nil {
			r.at, r.termsAt = time.Now().Add(at), time.Now().Add(termsAt)
		}
		mu.Lock()
		change()
		asked = nil
		mu.Unlock()
		n := s.Status(loadgen.Polling(t.Context()))[0]
		mu.Lock()
		defer mu.Unlock()
		if !slices.Equal(asked[1:], pages) {
			t.Errorf("after /varz it read %v, want %v", asked[1:], pages)
		}
		return n
	}
	const fresh, old = time.Hour, -time.Hour
	n := poll(0, 0, func() {}, "/jsz1", "/raftz")
	if len(n.Groups) != 2 || n.Settings[groupsFlag] != "2" {
		t.Fatalf("%+v", n)
	}
	if a, b := n.Groups[0], n.Groups[1]; a.Leader != 1 || a.Term != 5 || a.Count != 10 || b.Leader != 0 || b.Term != 2 || b.Applied != 11 {
		t.Errorf("%+v", n.Groups)
	}
	for _, again := range []loadgen.NodeStatus{poll(fresh, fresh, func() {}), poll(old, fresh, func() {}, "/jsz"), poll(old, old, func() {}, "/jsz", "/raftz")} {
		if !slices.Equal(again.Groups, n.Groups) {
			t.Errorf("%+v, want %+v", again.Groups, n.Groups)
		}
	}
	if g := poll(old, fresh, func() { leader, term = 2, 6 }, "/jsz", "/raftz").Groups[0]; g.Term != 6 || g.Leader == 1 {
		t.Errorf("after an election: %+v", g)
	}
	if err := poll(fresh, fresh, func() { process, listed = "B", 1 }, "/jsz1").Err; !errors.Is(err, liveness.ErrVanished) || !strings.Contains(err.Error(), "group 1") {
		t.Errorf("after a restart without a stream: %v", err)
	}
}

func TestManyStreams(t *testing.T) {
	const all = streams(5)
	p := product(t)
	t.Parallel() // it mostly waits for elections
	p.Form = nil
	c := clustertest.New(t, p, p.Durable(t, record.Written, "{dir}/data")...)
	for id := range clustertest.Nodes {
		c.StartNode(id + 1)
	}
	expect := func(status int, pattern, verb string, args ...string) {
		t.Helper()
		if got, stdout, stderr := c.Client(verb, args...); got != status || !regexp.MustCompile(pattern).MatchString(stdout+stderr) {
			t.Fatalf("%s %v: exit status %d: %s%s", verb, args, got, stdout, stderr)
		}
	}
	expect(0, "made 5 streams", "init-cluster", "-raft-groups", "5")
	expect(2, "RAFT_GROUPS=5, not 4", "init-cluster", "-raft-groups", "4")
	expect(2, "RAFT_GROUPS=5, not 1", "init-cluster")

	// With no leader on node 3, its death needs no election of 4 to 9 s.
	s := loadgen.Underlying(c.Sys).(*system)
	c.Eventually("no leader on node 3", func() error {
		reigns := cluster.Reigns(c.Status())
		group := slices.IndexFunc(reigns, func(r cluster.Reign) bool { return r.Leader%3 == 0 })
		if group < 0 {
			return nil
		} else if reigns[group].Leader == 3 {
			c.Must(s.TransferGroup(t.Context(), group, 3, 1+group%2))
		}
		return fmt.Errorf("%v", reigns)
	})
	run := c.Begin("-mode", "open", "-rate", "500", "-measure", "2s", "-drain-timeout", "60s")
	c.Await("a write", func(nodes []loadgen.NodeStatus) bool { return nodes[2].InGroup(0).Count > 0 })
	c.Kill(3)
	c.StartNode(3)
	r, path, stdout := run.End()
	if r.Knobs.Groups != int(all) || r.Measured.OK == 0 {
		t.Fatalf("%d groups: %s", r.Knobs.Groups, stdout)
	}
	expect(0, "3 of 3 nodes have each of ", "verify", "-record", path, "-wait", "60s")

	for group, g := range c.Status()[0].Groups {
		if g.Count == 0 {
			t.Errorf("group %d has no write", group)
		}
		c.Eventually("no consumer is left", func() error {
			var says struct{ Consumers []string }
			if err := s.ask(t.Context(), s.addrs[0], "$JS.API.CONSUMER.NAMES."+all.name(group), nil, &says); err != nil || len(says.Consumers) > 0 {
				return fmt.Errorf("%v, %v", says.Consumers, err)
			}
			return nil
		})
	}
	c.Must(s.ask(t.Context(), s.addrs[0], "$JS.API.STREAM.MSG.DELETE."+all.name(3), map[string]int{"seq": 2}, new(struct{})))
	expect(1, "lacks 1 of ", "verify", "-record", path, "-wait", "60s")
}
