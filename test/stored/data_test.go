package stored

import (
	"os"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"raftrig/record"
)

// A node starts on the snapshots and the log that the release left, and has every write
// that the release acknowledged.
func TestNodeData(t *testing.T) {
	t.Parallel()
	// The data belongs to these addresses and ports.
	portsOf := map[string][2]string{
		"hashiraft": {"8400", "8401"}, "etcdraft": {"8410", "8411"}, "dragonboat": {"8420", "8421"}, "openraft": {"8300", "8301"},
		"raftrs": {"8430", "8431"}, "ratis": {"8900", "8901"}, "jraft": {"8800", "8801"},
	}
	for release, r := range map[string]struct{ host, frontend, products string }{
		"5c05397":  {"127.0.30.1", "native", "hashiraft etcdraft dragonboat"},
		"3391215":  {"127.0.30.2", "common", "hashiraft etcdraft dragonboat openraft"},
		"d9af7b7":  {"127.0.30.3", "common", "hashiraft etcdraft dragonboat openraft raftrs ratis jraft"},
		"aefe450":  {"127.0.30.4", "common", "hashiraft etcdraft dragonboat"},
		"1ecc5123": {"127.0.30.5", "common", "hashiraft etcdraft dragonboat"},
		"ff81f9e2": {"127.0.30.6", "common", "hashiraft etcdraft dragonboat openraft"},
		"94dcb75d": {"127.0.30.7", "common", "hashiraft etcdraft dragonboat"},
	} {
		for product := range strings.FieldsSeq(r.products) {
			server, ports := product+"-server", portsOf[product]
			if product == "ratis" || product == "jraft" {
				server += ".jar"
			}
			t.Run(release+"/"+product, func(t *testing.T) {
				t.Parallel()
				c := newCheckout(t)
				if _, err := os.Stat(bin(server)); err != nil && !inGo(server) {
					t.Skipf("the %s server is not built", product)
				}
				c.unpack(release + "/data/" + product + ".tar.gz")
				argv := append(c.launch(server), "--id", "1", "--addr", r.host, "--port", ports[0], "--raft-port", ports[1], "--peers", r.host+":"+ports[1],
					"--durable", "written", "--data", c.path("data"), "--election-timeout", "500ms")
				client, flags := bin(product+"-client"), []string{"-hosts", r.host}
				if r.frontend == "common" {
					argv = append(argv, "--frontend", "common")
					client, flags = bin("common-client"), append(flags, "-product", product, "-port", ports[0])
				}
				if groups := must(record.Read(c.path("run.json"))).Knobs.Groups; groups > 1 {
					argv = append(argv, "--raft-groups", strconv.Itoa(groups))
				}
				if product == "dragonboat" { // the library ties its data to the host name
					named := []string{"unshare", "--map-root-user", "--uts", "sh", "-c", `hostname node && exec "$@"`, "sh"}
					if out, err := c.command(append(named, "true")...).CombinedOutput(); err != nil {
						t.Skipf("cannot set the host name in a namespace: %v: %s", err, out)
					}
					argv = append(named, argv...)
				}
				c.serve(argv)
				ask := func(args ...string) string { return c.run(slices.Concat([]string{client}, args, flags)...) }
				ask("leader", "-wait", "60s")
				contains(t, ask("verify", "-record", "run.json", "-wait", "60s"), "verify: OK", " 260 ")
				for command, args := range map[string][]string{
					"leader": {"-wait", "60s"}, "verify": {"-record", "run.json", "-wait", "60s"}, "status": nil, "diagnose": {"-measure", "2s"},
				} {
					fixture := release + "/json/" + command + ".json"
					if _, err := os.Stat("testdata/" + fixture); err == nil && product == "etcdraft" && r.frontend == "common" {
						hasKeys(t, fixture, ask(append([]string{command, "-json-result"}, args...)...))
					}
				}
				if r.frontend == "common" {
					speaksReleasedFrames(t, r.host+":"+ports[0], !strings.HasSuffix(server, ".jar"))
				} else if product == "hashiraft" {
					hasKeys(t, "5c05397/json/status.json", ask("status", "-json"))
				}
			})
		}
	}
}

// serve runs a server until the test ends.
func (c *checkout) serve(argv []string) {
	server, log := c.command(argv...), new(strings.Builder)
	server.Stdout, server.Stderr = log, log
	server.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	if err := server.Start(); err != nil {
		c.t.Fatal(err)
	}
	c.t.Cleanup(func() {
		_ = server.Process.Kill()
		_ = server.Wait()
		if c.t.Failed() {
			c.t.Log(log)
		}
	})
}
