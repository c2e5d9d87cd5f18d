package nats

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"raftrig/loadgen"
	"raftrig/loadgen/clustertest"
	"raftrig/record"
)

// owner uses an account of an existing cluster beside raftrig.
type owner struct {
	*testing.T
	cluster *clustertest.Cluster
	addr    netip.AddrPort
	user    string // with the password pw; "" for none
}

// startSingle starts one server with a configuration of its own.
func startSingle(t *testing.T, conf string) owner {
	p := product(t)
	p.Argv, p.Form = append(p.Argv[:slices.Index(p.Argv, "--cluster_name")], "-c", tempFile(t, conf)), nil
	c := clustertest.New(t, p)
	c.StartNode(1)
	o := owner{T: t, cluster: c, addr: loadgen.Underlying(c.Sys).(*system).addrs[0]}
	o.until("INFO", nil)
	return o
}

func (o owner) as(t *testing.T, user string) owner {
	o.T, o.user = t, user
	return o
}

func (o owner) ask(subject string, body, v any) error {
	ctx, cancel := context.WithTimeout(o.Context(), 10*time.Second)
	defer cancel()
	a := new(access)
	a.existing.Store(true)
	if o.user != "" {
		a.login = login{User: o.user, Password: "pw"}
	}
	return a.ask(ctx, o.addr, subject, body, v)
}

// until repeats an API request until it succeeds.
func (o owner) until(request string, body any) {
	o.Helper()
	for deadline := time.Now().Add(clustertest.Patience); ; time.Sleep(pollEvery) {
		err := o.ask("$JS.API."+request, body, new(struct{}))
		if err == nil {
			return
		}
		if time.Now().After(deadline) {
			o.Fatalf("%s: %v", request, err)
		}
	}
}

func (o owner) create(name string, config map[string]any) {
	o.Helper()
	config["name"], config["subjects"] = name, []string{strings.ToLower(name)}
	o.until("STREAM.CREATE."+name, config)
}

func (o owner) info() (r replica) {
	o.Helper()
	if err := o.ask("$JS.API.STREAM.INFO."+stream, nil, &r); err != nil {
		o.Fatal(err)
	}
	return r
}

// quarterMiB is that much when it is stored.
var quarterMiB = strings.Repeat("x", 1<<18-100)

// publish stores some MiB in a stream, and requires that all are accepted.
func (o owner) publish(subject string, mebibytes int) {
	o.Helper()
	for range 4 * mebibytes {
		var err error
		// This server may learn of a new leader's subscription late. Without a responder, nothing is stored.
		o.cluster.Until("a leader for "+subject, func() string {
			if err = o.ask(subject, quarterMiB, new(struct{})); errors.Is(err, errNobody) {
				return err.Error()
			}
			return ""
		})
		if err != nil {
			o.Fatalf("the owner's publish to %s: %v", subject, err)
		}
	}
}

// client requires one of the exit statuses and the pattern.
func (o owner) client(statuses, want, verb string, args ...string) {
	o.Helper()
	all := []string{"-endpoints", o.addr.String()}
	if o.user != "" {
		all = append(all, "-login", tempFile(o.T, o.user+":pw"))
	}
	status, stdout, stderr := o.cluster.Client(verb, append(all, args...)...)
	if !strings.Contains(statuses, strconv.Itoa(status)) || !regexp.MustCompile("(?s)"+want).MatchString(stderr+stdout) {
		o.Fatalf("%s %q: exit status %d, want %s and %q:\n%s%s", verb, args, status, statuses, want, stderr, stdout)
	}
}

// run is client for a short run. It returns the record, if there is one.
func (o owner) run(statuses, want string, args ...string) *record.Run {
	o.Helper()
	out := o.TempDir()
	o.client(statuses, want, "", append([]string{"-foreign", "-out", out, "-pace", "park", "-lanes", "1", "-threads", "2", "-warmup", "0", "-measure", "200ms"}, args...)...)
	files, _ := filepath.Glob(filepath.Join(out, "*.json"))
	if len(files) == 0 {
		return nil
	}
	run, err := record.Read(files[0])
	if err != nil {
		o.Fatal(err)
	}
	return run
}

// The cases share one server, and each has an account of 40 MiB.
func TestAccountIsNotFilled(t *testing.T) {
	conf := `jetstream { max_file: 1GB, max_mem: 100MB }
		max_payload: 512KB
		no_auth_user: mapped
		accounts {
			free { jetstream: enabled, users: [{user: free, password: pw}] }
			small { jetstream: enabled, limits: {max_payload: 1KB}, users: [{user: small, password: pw}] }
			mapped { jetstream: enabled, users: [{user: mapped, password: pw, permissions: { publish: [raftrig, "$JS.API.>"], subscribe: "_INBOX.>" }}] }
		`
	for _, name := range []string{"used", "reserved", "grown", "interrupted", "custom", "overtaken", "crowded", "shared"} {
		conf += fmt.Sprintf("%s { jetstream: {max_file: 40MB, max_mem: 10MB}, users: [{user: %[1]s, password: pw}] }\n", name)
	}
	server := startSingle(t, conf+"}\n")
	in := func(user string, f func(owner)) {
		t.Run(user, func(t *testing.T) {
			o := server.as(t, user)
			defer o.ask("$JS.API.STREAM.DELETE."+stream, nil, new(struct{})) // frees the server's storage
			f(o)
		})
	}
	in("used", func(o owner) {
		o.create("ORDERS", map[string]any{})
		o.publish("orders", 30)
		run := o.run("03", "at most 4 MiB.*leave 10.0 MiB", "-mode", "open", "-rate", "60", "-size", "256k", "-measure", "1s")
		if run.AckedTotal < 20 || run.Measured.Failed > 0 {
			o.Errorf("the run did not overflow its stream: %+v", run.Measured)
		}
		o.publish("orders", 4)
		o.client("0", "deleted", "cleanup", "-foreign")
		o.run("1", "other streams hold or have reserved")
	})
	// What a limited stream has yet to use is not free, and what it holds is counted once.
	in("reserved", func(o owner) {
		o.create("ORDERS", map[string]any{})
		o.create("EVENTS", map[string]any{"max_bytes": 20 << 20})
		o.publish("orders", 6)
		o.publish("events", 8)
		o.run("03", "at most 4 MiB.*leave 14.0 MiB", "-mode", "open", "-rate", "50")
	})
	in("grown", func(o owner) {
		o.run("03", "at most 16 MiB", "-mode", "open", "-rate", "50")
		o.create("ORDERS", map[string]any{})
		o.publish("orders", 30)
		for _, args := range [][]string{
			{"-mode", "closed"},
			{"-mode", "open", "-size", "64k", "-rate", "1..400", "-measure", "1s"},
			{"-mode", "open", "-size", "64k", "-rate", "1", "-preload", "-keys", "200"},
		} {
			before := o.info().State.Last
			if o.run("2", "could take over 80%", args...); o.info().State.Last != before {
				o.Errorf("%q: the refused run has written", args)
			}
		}
		o.run("03", "leave 10.0 MiB", "-mode", "open", "-rate", "50", "-preload", "-keys", "10")
	})
	in("interrupted", func(o owner) {
		o.create(stream, map[string]any{"max_bytes": 32 << 20, "description": probing})
		o.run("03", "whose creation was interrupted.*created", "-mode", "open", "-rate", "50")
		if c := o.info().Config; c.MaxBytes != 16<<20 || c.Description != "" {
			o.Errorf("%+v", c)
		}
		o.run("2", "the preload takes 25.0 MiB.*lower KEYS", "-preload", "-keys", "400", "-size", "64k")
	})
	in("custom", func(o owner) {
		var ids []record.Identity
		for want, config := range map[string]map[string]any{
			"1 replica, memory storage, default persist mode": {"storage": "memory"},
			"1 replica, file storage, async persist mode":     {"persist_mode": "async"},
		} {
			config["max_bytes"], config["max_msg_size"] = 1<<20, 100
			o.create(stream, config)
			ids = append(ids, o.run("03", want+".*no Raft replication", "-mode", "open", "-rate", "50").Identity())
			o.run("2", "max_msg_size.*at most 100", "-size", "101")
			o.client("0", "settings: num_replicas=1; persist_mode=", "status")
			o.client("0", "deleted", "cleanup", "-foreign")
		}
		if d := slices.DeleteFunc(ids[0].Differences(ids[1]), func(d record.Difference) bool { return d.Column() != "server" }); len(d) != 2 || d[0].Name != "server.persist_mode" || d[1].Name != "server.storage" {
			o.Errorf("the identities differ in %v", d)
		}
	})
	// The owner's stream grows after the check, and the run meets the account's limit.
	// Its messages are the larger ones. Smaller ones could fit into what the owner's leave free.
	in("overtaken", func(o owner) {
		o.run("03", "at most 16 MiB", "-mode", "open", "-rate", "50")
		o.create("ORDERS", map[string]any{})
		stop := o.meanwhile("orders", quarterMiB, 4*36)
		defer stop()
		if run := o.run("1", "out of storage.*(10002|left per replica)", "-mode", "open", "-rate", "10", "-size", "256k", "-measure", "60s"); run.AckedTotal == 0 {
			o.Error("nothing was recorded")
		}
		if held := o.info().State.Bytes; held != 0 {
			o.Errorf("the stream still holds %d bytes", held)
		}
		o.publish("orders", 3)
	})
	// The run's messages still fit where the owner's are refused.
	in("crowded", func(o owner) {
		o.run("03", "at most 16 MiB", "-mode", "open", "-rate", "50")
		if state := o.info().State; state.Last == 0 || state.Bytes != 0 {
			o.Errorf("after a run, the stream has %+v", state)
		}
		o.create("ORDERS", map[string]any{})
		stop := o.meanwhile("orders", quarterMiB, 4*39)
		defer stop()
		o.run("1", "out of storage.*left per replica", "-mode", "open", "-rate", "20", "-preload", "-keys", "20000", "-measure", "60s")
		o.cluster.Until("room for the owner's messages", func() string {
			var r replica
			if err := o.ask("$JS.API.STREAM.INFO.ORDERS", nil, &r); err != nil || r.State.Messages < 4*39 {
				return fmt.Sprintf("%d messages, %v", r.State.Messages, err)
			}
			return ""
		})
	})
	in("shared", func(o owner) {
		if run := o.run("03", "", "-mode", "open", "-rate", "100", "-warmup", "100ms"); run.Cluster.OtherWrites != 0 {
			o.Errorf("%d other writes on an idle stream", run.Cluster.OtherWrites)
		}
		defer o.meanwhile(subject, "theirs", 4)()
		o.run("03", "other clients made at least [1-4] writes", "-mode", "open", "-rate", "50", "-measure", "1s")
	})
	in("free", func(o owner) {
		o.create(stream, map[string]any{})
		o.run("2", "has no size limit")
		o.client("0", "deleted", "cleanup", "-foreign")
		o.run("2", "max_payload.*at most 524288", "-size", "600k")
	})
	in("small", func(o owner) { o.run("12", "exceeds the max_payload", "-size", "2k", "-measure", "60s") })
	in("", func(o owner) { o.run("03", " answered +[1-9]", "-mode", "open", "-rate", "50") })
}

// meanwhile has the owner publish up to n messages from the moment at which a run adds to
// the stream, until stop is called.
func (o owner) meanwhile(subject, text string, n int) (stop func()) {
	ctx, cancel := context.WithCancel(o.Context())
	var wg sync.WaitGroup
	r := o.info()
	wg.Go(func() {
		for before := r.State.Last; r.State.Last == before && ctx.Err() == nil; time.Sleep(5 * time.Millisecond) {
			_ = o.ask("$JS.API.STREAM.INFO."+stream, nil, &r)
		}
		for n > 0 && ctx.Err() == nil {
			if o.ask(subject, text, new(struct{})) == nil {
				n--
			}
		}
	})
	return func() {
		cancel()
		wg.Wait()
	}
}

// A single server grants reservations without regard to what unlimited streams hold.
func TestServerIsNotFilled(t *testing.T) {
	o := startSingle(t, "jetstream { max_file: 40MB }\n")
	o.create("ORDERS", map[string]any{})
	o.publish("orders", 30)
	o.run("03", "at most 4 MiB", "-mode", "open", "-rate", "50")

	// The server's limit is unknown to later runs.
	o.publish("orders", 8)
	o.run("1", "out of storage.*10023", "-size", "128k", "-measure", "60s")
	o.publish("orders", 1)

	// Named as a node, the server is no less an existing one.
	o.until("STREAM.DELETE."+stream, nil)
	status, _, stderr := o.cluster.Client("init-cluster", "-hosts", o.cluster.Hosts[0])
	if status != 1 || !strings.Contains(stderr, "other streams hold") {
		t.Errorf("init-cluster: exit status %d: %s", status, stderr)
	}
}

// The stream gets its final size, whatever happens between its creation and its update.
func TestDisturbedCreation(t *testing.T) {
	for _, c := range []struct {
		name, request, storage string
		want                   int64
	}{
		{"interrupt", "STREAM.CREATE", "40MB", 16 << 20},
		{"lost answer", "STREAM.CREATE", "4GB", keep}, // the first reservation succeeds
		{"lost answer", "STREAM.UPDATE", "4GB", keep},
	} {
		t.Run(c.name+" at "+c.request, func(t *testing.T) {
			o := startSingle(t, "jetstream { max_file: "+c.storage+" }\n")
			ctx, interrupt := context.WithCancel(t.Context())
			defer interrupt()
			talk, err := new(access).dial(ctx, o.addr)
			if err != nil {
				t.Fatal(err)
			}
			defer talk.close()
			disturbed := false
			talk.conn = tapped{talk.conn, func(sent string) string {
				if disturbed || !strings.Contains(sent, c.request) {
					return sent
				}
				if disturbed = true; c.name == "interrupt" {
					interrupt()
					return sent
				}
				return strings.Replace(sent, talk.replyTo(), "nobody", 1)
			}}
			if limit, err := talk.create(ctx, 1); err != nil || !disturbed || limit != c.want || o.info().Config.MaxBytes != limit {
				t.Errorf("%d, %v: %+v", limit, err, o.info().Config)
			}
		})
	}
}

// tapped sends what tap makes of each write.
type tapped struct {
	net.Conn
	tap func(sent string) string
}

func (c tapped) Write(b []byte) (int, error) {
	_, err := c.Conn.Write([]byte(c.tap(string(b))))
	return len(b), err
}

// awaitRoutes waits until all servers are connected. A majority can create a stream before that.
func awaitRoutes(c *clustertest.Cluster, hosts []string, port string) {
	const perPeer = 4 // a pool of three, and the system account's route
	for _, host := range hosts {
		p := newMonitorPort("http://"+net.JoinHostPort(host, port), nil)
		c.Until("the routes of "+host, func() string {
			ctx, cancel := context.WithTimeout(context.Background(), clustertest.Patience)
			defer cancel()
			var routez struct{ Routes []route }
			if err := p.get(ctx, "/routez", maxPage, &routez); err != nil || len(routez.Routes) < perPeer*(len(hosts)-1) {
				return fmt.Sprintf("%d routes, %v", len(routez.Routes), err)
			}
			return ""
		})
		p.close()
	}
}

// The nodes of a run are the stream's replicas, on five servers that do not advertise each other.
func TestNodesAreReplicas(t *testing.T) {
	p := product(t)
	p.Argv, p.Form = append(p.Argv, "--no_advertise", "-c", tempFile(t, "jetstream { max_file: 40MB }\n")), nil
	c := clustertest.New(t, p)
	five, prefix := c.Local, strings.TrimSuffix(c.Hosts[0], "11")
	five.Dir, five.Hosts = t.TempDir(), append(slices.Clone(c.Hosts), prefix+"14", prefix+"15")
	t.Cleanup(func() { five.StopAll() })
	if err := five.StartAll(); err != nil {
		t.Fatal(err)
	}
	awaitRoutes(c, five.Hosts, "8222")
	o := owner{T: t, cluster: c, addr: loadgen.Underlying(c.Sys).(*system).addrs[0]}
	o.create("ORDERS", map[string]any{"num_replicas": 5})
	all := []string{"-endpoints", strings.Join(five.Hosts, ","), "-inspect", "-mode", "open", "-rate", "50"}
	measure := func(replicas int, want string) {
		t.Helper()
		run := o.run("03", want, all...)
		if id := run.Identity(); id["nodes"] != strconv.Itoa(replicas) || id["server.num_replicas"] != id["nodes"] || run.Proof.Writes.Result != record.Passed {
			t.Errorf("%d replicas: %v, %+v", replicas, id, run.Proof)
		}
		o.until("STREAM.DELETE."+stream, nil)
	}
	measure(3, "created stream.*hold no replica.*3 nodes on.*3 replicas, file storage")
	o.create(stream, map[string]any{"num_replicas": 1, "max_bytes": 1 << 20})
	measure(1, "hold no replica.*1 node on.*1 replica, .*no Raft replication was measured")

	// The stream's leader need not be the one server that is known.
	o.run("013", `3 replicas of at most.*(only 1 of the stream's 3 replicas were reached|not discovered: list its servers)`, all[3:]...)
}
