package nats

import (
	"context"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"raftrig/loadgen"
	"raftrig/loadgen/clustertest"
)

// One endpoint is enough on a cluster with little storage, a stream of its own and no
// monitoring port.
func TestExistingCluster(t *testing.T) {
	p := product(t)
	conf := filepath.Join(t.TempDir(), "nats.conf")
	if err := os.WriteFile(conf, []byte("jetstream { max_file: 40MB }\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	monitor := slices.Index(p.Argv, "-m")
	p.Argv, p.Form = append(slices.Delete(p.Argv, monitor, monitor+2), "-c", conf), nil
	c := clustertest.New(t, p)
	if err := c.Local.StartAll(); err != nil {
		t.Fatal(err)
	}
	addr := loadgen.Underlying(c.Sys).(*system).addrs[1]
	api := func(request string, body any) error {
		ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
		defer cancel()
		return new(access).ask(ctx, addr, "$JS.API.STREAM."+request, body, new(struct{}))
	}
	// A late route makes the metadata leader forget that peer's storage until the peer reports again.
	// So all routes come first, and the stream then shows that the leader can place three replicas.
	c.Until("every node's routes", func() string {
		for _, node := range loadgen.Underlying(c.Sys).(*system).addrs {
			g, err := new(access).greet(t.Context(), node)
			if err != nil {
				return err.Error()
			} else if len(g.URLs) < 3 {
				return node.String() + " advertises " + strings.Join(g.URLs, ", ")
			}
		}
		return ""
	})
	c.Until("the cluster's own stream", func() string {
		if err := api("CREATE.ORDERS", map[string]any{"name": "ORDERS", "num_replicas": 3}); err != nil {
			return err.Error()
		}
		return ""
	})
	client := func(statuses, want, verb string, args ...string) {
		t.Helper()
		status, stdout, stderr := c.Client(verb, append([]string{"-hosts", "unused.invalid", "-endpoints", "nats://" + addr.String()}, args...)...)
		if !strings.Contains(statuses, strconv.Itoa(status)) || !regexp.MustCompile("(?s)"+want).MatchString(stderr+stdout) {
			t.Fatalf("%s %q: exit status %d, want %s and %q:\n%s%s", verb, args, status, statuses, want, stderr, stdout)
		}
	}
	run := []string{"-foreign", "-out", t.TempDir(), "-pace", "park", "-warmup", "0", "-mode", "open", "-rate", "200", "-size", "128k", "-measure", "2s"}

	client("1", "name the client port", "leader", "-endpoints", c.Hosts[0]+":6222")
	client("2", "FOREIGN=1 .* stream RAFTRIG", "")
	if api("INFO."+stream, nil) == nil {
		t.Error("the stream was created without FOREIGN")
	}
	// 50 MiB are written to servers that have 40.
	client("03", `1 "n1", 2 "n2", 3 "n3".*3 replicas of at most 16 MiB.* answered +[1-9].* failed +0\b`, "", run...)
	client("0", "leader", "status")
	client("2", "FOREIGN=1", "cleanup")
	client("0", "deleted stream RAFTRIG", "cleanup", "-foreign")
	c.Until("the stream to be gone", func() string {
		if _, stdout, stderr := c.Client("cleanup", "-endpoints", addr.String(), "-foreign"); !strings.Contains(stdout, "there is no stream") {
			return "cleanup printed: " + stdout + stderr
		}
		return ""
	})

	// A stream that only has our name is neither written to nor deleted.
	if err := api("CREATE."+stream, map[string]any{"name": stream, "subjects": []string{"theirs"}}); err != nil {
		t.Fatal(err)
	}
	client("1", "leaves it alone", "", run...)
	client("1", "leaves it alone", "cleanup", "-foreign")
	for _, name := range []string{"ORDERS", stream} {
		if err := api("INFO."+name, nil); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}
