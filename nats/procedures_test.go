package nats

import (
	"io"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"raftrig/internal/dev/advicetest"
	"raftrig/internal/system/capability"
	"raftrig/internal/testkit/forward"
	"raftrig/loadgen"
	"raftrig/loadgen/clustertest"
)

// A replica that falls behind on a slow link passes /healthz, although the stream would wait for it
// if another server stopped.
func TestCheckRefusesALaggingReplica(t *testing.T) {
	p := product(t)
	capability.Require(t, capability.Program("curl", "install it"), capability.Program("jq", "install it"))
	c, link := clustertest.New(t, p), new(slowLink)
	route := func(node int) string { return c.Hosts[node-1] + ":6222" }
	argv := c.Local.Argv
	for i, routes := range []string{route(2), route(1), link.to(t, route(1)) + ",nats://" + link.to(t, route(2))} {
		// Nothing listens on the advertised port, so no route bypasses the link.
		c.Local.Argv = slices.Concat(argv, []string{"--cluster_advertise", "{addr:6223}", "--routes", "nats://" + routes})
		if err := c.Local.Start(i + 1); err != nil {
			t.Fatal(err)
		}
	}
	p.Form(c)
	c.Transfer(1)
	user := owner{T: t, cluster: c, addr: loadgen.Underlying(c.Sys).(*system).addrs[0]}
	user.until("CONSUMER.CREATE."+stream+".WORKER", map[string]any{"stream_name": stream, "config": map[string]any{"durable_name": "WORKER"}})
	user.keepPublishing(subject)

	members := func(hosts []string) string { return "MEMBERS=http://" + strings.Join(hosts, ":8222 http://") + ":8222" }
	o := advicetest.NewOperator(c, "nats", "/bin/false", members(c.Hosts)) // the check does not use that tool
	o.Check()
	o.CheckRefuses("MEMBERS", "MEMBERS=")
	o.CheckRefuses("n3 is silent or not in MEMBERS", members(c.Hosts[:2]))
	o.CheckRefuses(stream+": no leader in MEMBERS", members(c.Hosts[1:]))

	// A steady delay keeps the leader from listing the replica as current, and must pass.
	link.set(func() time.Duration { return 500 * time.Millisecond })
	o.Check()

	began := time.Now()
	link.set(func() time.Duration { return time.Since(began) / 2 })
	c.Until("a replica that only /healthz accepts", func() string {
		const healthz = `for m in $MEMBERS; do curl -fsS "$m/healthz"; done` + "\n"
		out, err := o.Shell(healthz + o.Block("check-every-member", 0))
		if err == nil || strings.Count(out, `"ok"`) != clustertest.Nodes || !strings.Contains(out, stream+": n3 is behind") {
			return "the checks printed " + out
		}
		return ""
	})
	link.set(func() time.Duration { return 0 })
	o.Check()
}

// slowLink delays what the servers behind it send.
type slowLink struct {
	delay atomic.Pointer[func() time.Duration]
}

func (l *slowLink) set(delay func() time.Duration) { l.delay.Store(&delay) }

// to returns an address that leads to target.
func (l *slowLink) to(t *testing.T, target string) string {
	return forward.Through(t, target, func(client io.Writer, server io.Reader) {
		type packet struct {
			data []byte
			due  time.Time
		}
		packets := make(chan packet, 1<<16)
		defer close(packets)
		go func() {
			for p := range packets {
				time.Sleep(time.Until(p.due))
				client.Write(p.data)
			}
		}()
		buffer := make([]byte, 1<<16)
		for n, err := server.Read(buffer); err == nil; n, err = server.Read(buffer) {
			due := time.Now()
			if delay := l.delay.Load(); delay != nil {
				due = due.Add((*delay)())
			}
			packets <- packet{slices.Clone(buffer[:n]), due}
		}
	})
}
