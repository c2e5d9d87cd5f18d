package deploy

import (
	"crypto/sha1"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"raftrig/internal/system/capability"
	"raftrig/internal/system/osfile"
	"raftrig/internal/testkit/short"
	"raftrig/record"
)

// TestFleet is the life of a fleet, by the verbs of make, with the real
// terraform, the real provider, and a product on hosts of this machine. Its steps
// build on one another.
func TestFleet(t *testing.T) {
	h, l := startLab(t)
	e := l.ec2
	login := h.variables(t)
	deploy := func(variables ...string) result { return l.make("deploy", append(variables, login...)...) }

	// Refusals need folders of their own and no host, and share the rest.
	t.Run("refused", func(t *testing.T) { testRefused(t, l, login) })

	step := func(name string, f func(t *testing.T)) { l.step(t, name, f) }
	says := func(r result, want string) {
		l.t.Helper()
		if !strings.Contains(r.stdout, want) {
			l.t.Errorf("it does not say %q", want)
		}
	}
	step("half a fleet", func(t *testing.T) {
		l.write(".env", "NODE1=127.0.0.21\nNODE2=127.0.0.22\nNODE3=127.0.0.23\n")
		// The token expires while the hosts are made.
		e.fail(t, fault{Action: "RunInstances", Match: map[string]string{"Placement.AvailabilityZone": "us-east-1b"},
			Code: "ExpiredToken", Message: "The security token included in the request is expired"})
		l.fails(deploy("CLIENTS=2", "YES=1"), "ExpiredToken: The security token included in the request is expired", "raftrig deploy resumes", ".env was not written by raftrig deploy")
		l.noEnv()
		e.fail(t)
	})
	step("repaired", func(t *testing.T) {
		r := l.succeeds(deploy())
		says(r, "plan: 1 to add, 0 to change, 0 to destroy\n")
		says(r, "it costs about 1.74 $ an hour")
		says(r, "cross-zone traffic costs an extra")
		says(r, "the fleet terminates in ")
		l.inventory(MultiAZ, 3, 2)
		l.hasUserData(5)
		asked, err := os.ReadFile(filepath.Join(h.dir, "asked"))
		if err != nil || strings.Count(string(asked), "status --wait\n") != 5 {
			t.Errorf("cloud-init was asked %q, %v", asked, err)
		}
		says(l.succeeds(l.make("plan", login...)), "\nplan: 0 to add, 0 to change, 0 to destroy\n")
	})
	step("what would change", func(t *testing.T) {
		if changes := l.changes(append(login, "CLIENTS=4", "CLUSTER=5", "SPARES=1")...); len(changes) != 5 || slices.ContainsFunc(slices.Collect(maps.Values(changes)),
			func(actions []string) bool { return !slices.Equal(actions, []string{"create"}) }) {
			t.Errorf("more hosts do %v", changes)
		}
		for variable, plan := range map[string]string{
			"CLIENTS=1":            "plan: 0 to add, 0 to change, 1 to destroy; it removes client2\n",
			"TOPOLOGY=" + SingleAZ: "plan: 2 to add, 0 to change, 2 to destroy; it replaces node2, node3\n",
		} {
			r := deploy(variable)
			l.fails(r, "nothing was changed: the answer was not yes (YES=1 skips the question)")
			says(r, plan)
		}
		l.inventory(MultiAZ, 3, 2)
		l.fails(l.make("env", append([]string{"CLUSTER=5"}, login...)...), "the fleet has 3 nodes, not 5: raftrig deploy CLUSTER=5 changes it")
	})
	load := func(variables ...string) {
		l.t.Helper()
		// On a busy machine its verdict may be INVALID, at which make fails.
		r := l.make("hashiraft.client", append([]string{"THREADS=4", "PACE=park", "WARMUP=0.2s"}, variables...)...)
		if !regexp.MustCompile(`(?m)^record:  results/hashiraft/.*-closed-4.json$`).MatchString(r.stdout) {
			l.t.Fatal("no record")
		}
	}
	const own = "max_retries = 2\nssh_ingress_cidr = \"192.0.2.7/32\"\n"
	step("other zones", func(t *testing.T) {
		before := map[string]host{}
		for _, x := range l.state().hosts().list {
			before[x.name] = x
		}
		l.write("deploy/terraform.tfvars", own+`node_azs = ["us-east-1a", "us-east-1d", "us-east-1b"]`)
		r := deploy()
		l.fails(r, "nothing was changed")
		says(r, "it replaces node2, node3\n")
		l.inventory(MultiAZ, 3, 2)
		// Capacity runs out when both are gone.
		e.fail(t, fault{Action: "RunInstances", Match: map[string]string{"Placement.AvailabilityZone": "us-east-1d"},
			Code: "InsufficientInstanceCapacity", Message: "We currently do not have sufficient c6i.2xlarge capacity in the Availability Zone you requested."})
		l.fails(deploy("YES=1"), `host["node2"]: creating EC2 Instance: InsufficientInstanceCapacity: We currently do not have sufficient c6i.2xlarge capacity`)
		l.noEnv()
		l.fails(l.make("env", login...), "node2 is missing")
		e.fail(t)
		// A host that stays is down now.
		down := "down-" + before["node1"].public
		h.write(t, down, "", 0o644)
		r = l.make("deploy", append([]string{"CLUSTER=5", "WAIT=40s"}, login[:3]...)...)
		l.fails(r, "node1 ("+before["node1"].public+") does not come up: ", "raftrig deploy REPLACE=node1 recreates it")
		preflight := regexp.MustCompile(`(?m)^deploy: (ready for|warning: \w+ is not ready).*`)
		if rest := preflight.ReplaceAllString(r.stderr, ""); strings.Count(rest, "does not come up") != 1 || strings.Contains(rest, "deploy: ") {
			t.Error("it says that of others too")
		}
		says(r, "plan: 3 to add, 0 to change, 0 to destroy\n")
		l.noEnv()
		h.remove(t, down)
		l.succeeds(l.make("env", login...))
		inv := l.inventory(MultiAZ, 5, 2)
		if inv.Nodes[3].Zone != inv.Nodes[0].Zone || inv.Nodes[4].Zone != inv.Nodes[1].Zone {
			t.Errorf("%+v", inv.Nodes)
		}
		for _, x := range l.state().hosts().list {
			was, old := before[x.name]
			if stays := x.name == "node1" || strings.HasPrefix(x.name, "client"); old && stays != (x == was) {
				t.Errorf("%s was %+v, is %+v", x.name, was, x)
			}
		}
	})
	step("a product on it", func(t *testing.T) {
		l.succeeds(l.make("hashiraft.up", "CLUSTER=3"))
		load("MEASURE=1s")
		says(l.succeeds(l.make("hashiraft.verify")), "verify: OK: ")
		says(l.succeeds(l.make("hashiraft.status")), "the fleet terminates in ")
		files, _ := filepath.Glob(l.path("results/hashiraft/2*-closed-4.json"))
		if len(files) != 1 {
			t.Fatalf("records %v", files)
		}
		run, err := record.Read(files[0])
		if err != nil {
			t.Fatal(err)
		}
		if run.Cluster.Topology != MultiAZ || len(run.Cluster.Nodes) != 3 || len(run.Clients) != 2 || run.Proof.State != record.Held {
			t.Errorf("the record has %+v, %d clients, %+v", run.Cluster, len(run.Clients), run.Proof)
		}
		for _, c := range run.Clients {
			if c.Measured.OK == 0 || c.Err != "" || !strings.HasPrefix(c.Addr, "10.77.") {
				t.Errorf("client %d took no part: %+v", c.Number, c)
			}
		}
	})
	step("it ends itself", func(t *testing.T) {
		hosts := l.state().hosts().list
		client := hosts[slices.IndexFunc(hosts, func(x host) bool { return x.name == "client" })]
		says(l.succeeds(l.make("extend", append([]string{"TTL=1s"}, login...)...)), "the fleet terminates in ")
		// Client 2 and two nodes take no part, and stay all the same.
		load("MEASURE="+fmt.Sprint(unused+5, "s"), "CLIENTS=1")
		// As if this host had been gone when a run was over.
		h.write(t, filepath.Join("home-"+client.public, "raftrig/results/hashiraft/left.json"), "{}", 0o644)
		if on := e.on(t); len(on) != len(hosts) {
			t.Fatalf("of %d hosts %v are left while a client runs", len(hosts), on)
		}
		until := func(want ...string) {
			t.Helper()
			on := e.on(t)
			for deadline := time.Now().Add(2 * time.Minute); !slices.Equal(on, want); on = e.on(t) {
				if time.Now().After(deadline) {
					t.Fatalf("left are %v, want %v", on, want)
				}
				time.Sleep(100 * time.Millisecond)
			}
		}
		until(client.public)
		says(l.succeeds(l.make("env", login...)), "it has unfetched records: raftrig PRODUCT pull")
		l.succeeds(l.make("hashiraft.pull"))
		if _, err := os.Stat(l.path("results/hashiraft/left.json")); err != nil {
			t.Error(err)
		}
		until()
		r := l.succeeds(l.make("env", login...))
		if !strings.Contains(r.stderr, "if they have terminated, raftrig deploy recreates them") {
			t.Error("nothing tells that they have")
		}
	})
	topology, clients := MultiAZ, 2 // if -run leaves out the next step
	step("anew, in one zone", func(t *testing.T) {
		topology, clients = SingleAZ, 1
		r := l.succeeds(deploy("TOPOLOGY="+SingleAZ, "CLUSTER=3", "CLIENTS=1"))
		says(r, "plan: 4 to add, ") // the client's host has terminated too
		l.inventory(SingleAZ, 3, 1)
		says(l.succeeds(l.make("plan", login...)), "\nplan: 0 to add, 0 to change, 0 to destroy\n")
	})
	step("another first zone", func(t *testing.T) {
		l.write("deploy/terraform.tfvars", own+`node_azs = ["us-east-1c", "us-east-1a", "us-east-1b"]`)
		says(l.succeeds(deploy("YES=1", "SPARES=1")), "it replaces client, node1, node2, node3\n")
		says(l.succeeds(l.make("env", login...)), "3 nodes, 1 spare")
		if hosts := l.inventory(SingleAZ, 3, 1).Every(); len(hosts) != 5 {
			t.Errorf("the spare is not in .env: %+v", hosts)
		}
	})
	step("destroy", func(t *testing.T) {
		hosts := l.state().hosts().list
		client := hosts[slices.IndexFunc(hosts, func(x host) bool { return x.name == "client" })]
		h.write(t, filepath.Join("home-"+client.public, "raftrig/results/hashiraft/last.json"), "{}", 0o644)
		l.fails(l.make("destroy"), "the answer was not yes (YES=1 skips the question)")
		l.inventory(topology, 3, clients)
		e.fail(t, fault{Action: "*", Code: "ExpiredToken", Message: "The security token included in the request is expired"})
		r := l.make("destroy", "YES=1")
		says(r, "fetched: results/hashiraft/last.json\n")
		if _, err := os.Stat(l.path("results/hashiraft/last.json")); err != nil {
			t.Error(err)
		}
		l.fails(r, "ExpiredToken: The security token included in the request is expired")
		if strings.Count(r.stderr, "ExpiredToken") != 1 {
			t.Error("it is said more than once")
		}
		l.inventory(topology, 3, clients)
		e.fail(t)
		l.succeeds(l.make("destroy", "YES=1"))
		l.isDestroyed()
	})
}

// startLab starts an EC2 whose instances boot, and a raftrig with the provider.
func startLab(t *testing.T) (*hostsByProxy, *lab) {
	short.Skip(t, "a fleet's life takes minutes")
	for _, tool := range []string{"terraform", "python3", "make"} {
		if _, err := exec.LookPath(tool); err != nil {
			lack(t, "%s is not on the PATH", tool)
		}
	}
	capability.Require(t, capability.Root, capability.Network, capability.Debian("nsenter", "util-linux"))
	h := startHosts(t, true)
	e := startEC2(t, h)
	l := newLab(t, e)
	l.initialize()
	return h, l
}

// step runs a subtest unless an earlier one has failed.
func (l *lab) step(t *testing.T, name string, f func(t *testing.T)) {
	if !t.Failed() {
		t.Run(name, func(t *testing.T) {
			l.t = t
			f(t)
		})
	}
}

func (l *lab) hasUserData(hosts int) {
	t := l.t
	// The state keeps the digest of user data.
	text, err := os.ReadFile(l.path("deploy/terraform.tfstate"))
	if err != nil {
		t.Fatal(err)
	}
	if n := strings.Count(string(text), fmt.Sprintf(`"user_data": "%x"`, sha1.Sum([]byte(userData(t))))); n != hosts {
		t.Errorf("%d hosts have the user data that is tested", n)
	}
}

// isDestroyed asks both the state and EC2.
func (l *lab) isDestroyed() {
	t := l.t
	if n := l.state().made(); n > 0 {
		t.Errorf("%d resources are in the state", n)
	}
	if on := l.on(t); len(on) > 0 {
		t.Errorf("instances are left: %v", on)
	}
	for action, name := range map[string]string{"DescribePlacementGroups": "raftrig", "DescribeKeyPairs": "raftrig", "DescribeVpcs": "10.77.", "DescribeSecurityGroups": "raftrig"} {
		if text := l.describe(t, action); strings.Contains(text, name) {
			t.Errorf("%s: %s", action, text)
		}
	}
	if !strings.Contains(l.succeeds(l.make("destroy", "YES=1")).stdout, "there is no fleet") || osfile.Exists(l.path(fleetsFile)) {
		t.Error("the fleet is still known")
	}
}
