package nats

import (
	"context"
	"flag"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"raftrig/internal/results/signals"
	"raftrig/loadgen"
	"raftrig/loadgen/clustertest"
)

// The user of the watch may only read, so the servers would refuse a write.
func TestWatch(t *testing.T) {
	p := product(t)
	p.Argv, p.Form = append(p.Argv, "-m", "8333", "-c", tempFile(t, `jetstream { max_file: 40MB }
		accounts { APP { jetstream: enabled, users: [{user: app, password: pw},
			{user: reader, password: pw, permissions: {publish: ["$JS.API.INFO", "$JS.API.CONSUMER.LIST.*", "$JS.API.STREAM.LIST", "$JS.API.STREAM.INFO.*"], subscribe: "_INBOX.>"}},
			{user: mute, password: pw, permissions: {publish: "nothing"}}] }, SYS { users: [{user: sys, password: pw}] } }
		system_account: SYS
	`)), nil
	c := clustertest.New(t, p)
	if err := c.Local.StartAll(); err != nil {
		t.Fatal(err)
	}
	awaitRoutes(c, c.Hosts, "8333")
	app := owner{T: t, cluster: c, addr: loadgen.Underlying(c.Sys).(*system).addrs[0], user: "app"}
	app.create("ORDERS", map[string]any{"num_replicas": 3})
	app.publish("orders", 1)

	watch := func(args ...string) loadgen.System {
		t.Helper()
		product, flags := Product(), flag.NewFlagSet("", flag.PanicOnError)
		product.Flags(flags)
		flags.Parse(append(args, "-login", tempFile(t, "reader:pw")))
		hosts, err := product.Discover(signals.Passive(t.Context()), c.Hosts, func(text string) { t.Log(text) })
		if err != nil {
			t.Fatal(err)
		}
		sys, err := product.Open(t.Context(), hosts)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { sys.Close() })
		return sys
	}
	// Each of want is a pattern for the samples, as {name node peer value}, and the missing lines.
	shows := func(sys loadgen.System, want ...string) {
		t.Helper()
		c.Until("the signals", func() string {
			ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
			defer cancel()
			got := strings.ReplaceAll(fmt.Sprint(loadgen.CapabilitiesOf(sys).Observation.Observe(ctx)), "  ", " ")
			if i := slices.IndexFunc(want, func(w string) bool { return !regexp.MustCompile(w).MatchString(got) }); i >= 0 {
				return fmt.Sprintf("no %s in %s", want[i], got)
			}
			return ""
		})
	}
	monitored := watch("-monitor-at", "8333")
	shows(monitored, `(applied_index . 0 [1-9].*){3}`, `(cpu_s_total.*){3}`, `min_rtt_s 1 2`, `min_rtt_s 0 3`, `sent_bytes_total 2 3 [1-9]`, `leads . 0 1`, `\[\]$`)
	shows(watch(), `(up . 0 1.*){3}`, `(lag_entries.*){3}`, `leads . 0 1`, `node 1, 2, 3: .*refused.*MONITOR_AT`)
	leader := loadgen.Leading(monitored.Status(t.Context()))
	if leader == nil || !strings.HasPrefix(leader.Version, "nats-server v2.") || leader.Settings["stream"] != "ORDERS" {
		t.Fatalf("the leader is %+v", leader)
	}
	reader := app.as(t, "reader")
	reader.client("0", `ORDERS.*cause: `, "diagnose", "-measure", "2s", "-monitor-at", "8333")
	reader.client("2", `no such stream`, "diagnose", "-stream", stream)
	reader.client("2", `without spaces`, "diagnose", "-stream", "A B")

	app.as(t, "sys").client("1", `user of the application's account`, "diagnose")
	app.as(t, "mute").client("1", `publish to \$JS.API.INFO, [^>]*CONSUMER.LIST.\*, and to subscribe`, "diagnose")

	down := leader.Node%3 + 1
	c.Kill(down)
	app.addr = loadgen.Underlying(c.Sys).(*system).addrs[leader.Node-1]
	app.publish("orders", 1)
	shows(monitored, fmt.Sprintf(`up %d 0 0`, down), fmt.Sprintf(`lag_entries %d 0 [1-9]`, down), `(up . 0 1.*){2}`, `writes_total . 0 4\b`)
	// A replica that is down from the start is still a node, and keeps its number.
	shows(watch("-stream", "ORDERS"), fmt.Sprintf(`up %d 0 0`, down), fmt.Sprintf(`lag_entries %d 0 [1-9]`, down))
	c.StartNode(down)
	shows(monitored, `(up . 0 1.*){3}`, `(applied_index.*){3}`)
}
