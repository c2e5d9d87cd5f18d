package deploy

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"raftrig/internal/fleet"
	"raftrig/record"
)

// TestSequence types the README's four commands at a terminal, and disturbs each of them.
// It runs braft if BRAFT_PREFIX or BRAFT_SERVER is set, and hashiraft otherwise.
func TestSequence(t *testing.T) {
	h, l := startLab(t)
	product := "hashiraft"
	if os.Getenv("BRAFT_PREFIX")+os.Getenv("BRAFT_SERVER") != "" {
		product = "braft"
	}
	l.newUser(h, product)
	const deploy = "make deploy TOPOLOGY=multi_az"
	client := "cd " + product + " && make client MODE=open RATE=150000 BURST=10"
	inFolder := func(line string, answers ...string) *console {
		return l.start("cd "+product+" && "+line, answers...)
	}
	answers := []string{"SSH_CIDR: ", "192.0.2.7", "despite these warnings? yes or no: ", "yes", "hosts? yes or no: ", "yes"}

	records := func(root string) (names []string) {
		files, _ := filepath.Glob(filepath.Join(root, "results", product, "2*-open-*.json"))
		for _, file := range files {
			names = append(names, filepath.Base(file))
		}
		return names
	}
	stranded := func() []string {
		here := records(l.root)
		return slices.DeleteFunc(records(filepath.Join(h.dir, "home-*/raftrig")), func(name string) bool { return slices.Contains(here, name) })
	}
	runs := 0
	nothingLeft := func() {
		l.t.Helper()
		if left, here := stranded(), records(l.root); len(left) > 0 || len(here) != runs {
			l.t.Errorf("after %d runs, records %v are here and %v only on the host", runs, here, left)
		}
		if left := h.processes(product); len(left) > 0 {
			l.t.Errorf("processes %v of %s still run", left, product)
		}
	}
	longRun := func() *console {
		runs++
		c := l.start(client + " MEASURE=10m")
		c.await(underLoad)
		if n := len(h.processes(product)); n < 4 {
			l.t.Fatalf("only %d processes of %s run", n, product)
		}
		return c
	}
	cutRun := func() (restore func()) {
		c := longRun()
		restore = h.cut(l.t, l.on(l.t))
		c.fails(`pull`, `the deadline is \d+-\d+-\d+ \d+:\d+ UTC`)
		return restore
	}

	l.step(t, "interrupted deploy", func(t *testing.T) {
		// The instances exist, but terraform has not been told their IDs.
		l.fail(t, fault{Action: "RunInstances", Hold: true})
		c := l.start(deploy, answers...)
		c.await(`ready for these hosts \(\w+, glibc 2\.39\): .*\b` + product + `\b`)
		c.reaches("four instances run", func() bool { return len(l.on(t)) == 4 })
		c.interrupt()
		c.await("waiting for the hosts that are being launched")
		l.fail(t)
		c.fails("interrupted")
		if known := l.state().hosts().list; len(known) != 4 {
			t.Errorf("the state has only %v", known)
		}
		l.noEnv()
		// The next command must remember the address and the login.
		answers = answers[2:]
		os.Unsetenv("SSH_USER")
	})
	l.step(t, "deploy", func(t *testing.T) {
		l.start(deploy, answers...).succeeds(`it costs about 1\.39 \$ an hour`, "the fleet terminates in (8h|7h5)")
		l.inventory(MultiAZ, 3, 1)
		if on := l.on(t); len(on) != 4 {
			t.Errorf("instances %v run", on)
		}
		for _, rule := range l.state().instances("aws_vpc_security_group_ingress_rule") {
			if rule.Index != nil && (rule.Index != "ssh" || rule.Attributes.CIDR != "192.0.2.7/32") {
				t.Errorf("%v is open to %s", rule.Index, rule.Attributes.CIDR)
			}
		}
		l.hasUserData(4)
	})
	l.step(t, "interrupted client", func(t *testing.T) {
		c := longRun()
		c.interrupt()
		c.wait()
		nothingLeft()
	})
	l.step(t, "ssh cut", func(t *testing.T) {
		defer cutRun()()
		l.until("the hosts stop the run by themselves", func() bool { return len(h.processes(product)) == 0 })
		if left := stranded(); len(left) != 1 {
			t.Fatalf("the cut stranded %v", left)
		}
	})
	l.step(t, "client", func(t *testing.T) {
		runs++
		l.start(client).wait() // this host cannot sustain the rate, so the run may be INVALID
		nothingLeft()
		if t.Failed() {
			return
		}
		run, err := record.Read(l.path(filepath.Join("results", product, slices.Max(records(l.root)))))
		if err != nil {
			t.Fatal(err)
		}
		if run.Cluster.Topology != MultiAZ || len(run.Cluster.Nodes) != 3 || run.Knobs.Rate != 150000 || run.Knobs.Burst != 10 || run.Measured.OK == 0 {
			t.Errorf("the record has %+v, %+v, %+v", run.Cluster, run.Knobs, run.Measured)
		}
	})
	l.step(t, "stats", func(t *testing.T) { // only ssh reaches the hosts
		if product != "braft" {
			t.Skip("only braft has such pages")
		}
		inFolder("make up stats stop").succeeds("state: LEADER", "state: FOLLOWER")
	})
	l.step(t, "interrupted node-rtt", func(t *testing.T) {
		h.write(t, "bin/ping", "#!/bin/sh\nwhile sleep 0.1; do :; done\n", 0o755)
		defer h.remove(t, "bin/ping")
		c := inFolder("make node-rtt")
		c.reaches("ping runs", func() bool { return len(h.processes("ping")) > 0 })
		c.interrupt()
		c.fails()
		l.until("ping ends", func() bool { return len(h.processes("ping")) == 0 })
		if rtt := l.inventory(MultiAZ, 3, 1).NodeRTT; rtt != "" {
			t.Errorf("NODE_RTT=%s was not measured", rtt)
		}
	})
	l.step(t, "node-rtt", func(t *testing.T) {
		inFolder("make node-rtt").succeeds()
		if l.inventory(MultiAZ, 3, 1).NodeRTT == "" {
			t.Error(".env has no NODE_RTT")
		}
	})
	l.step(t, "ssh cut before destroy", func(t *testing.T) {
		// The record is not written yet, and .env is gone, as after a failed deploy.
		defer cutRun()()
		if err := os.Remove(l.path(".env")); err != nil {
			t.Fatal(err)
		}
	})
	l.step(t, "interrupted destroy", func(t *testing.T) {
		l.fail(t, fault{Action: "TerminateInstances", Hold: true})
		c := inFolder("make destroy", answers...)
		c.reaches("an instance has ended", func() bool { return len(l.on(t)) < 4 })
		c.interrupt()
		c.await("saving its state")
		l.fail(t)
		c.fails("some resources remain and may cost money")
		nothingLeft()
	})
	l.step(t, "destroy", func(t *testing.T) {
		inFolder("make destroy", answers...).succeeds("destroyed")
		l.isDestroyed()
		nothingLeft()
		l.noEnv()
		if fleet.HasStranded(l.root) {
			t.Error("later commands would still look for a record")
		}
	})
}

// underLoad matches the progress of a run that gets replies.
const underLoad = `measure .* [1-9]\S* req/s`

// newUser leaves the lab without settings, and with a key in ~/.ssh. Only the environment
// has what this host needs: its login, and a short run.
func (l *lab) newUser(h *hostsByProxy, product string) {
	t := l.t
	ssh, err := exec.LookPath("ssh")
	l.write("path/ssh", fmt.Sprintf("#!/bin/sh\nexec %s -F %s/ssh \"$@\"\n", ssh, h.dir))
	if out, err := exec.Command("make", "-s", "-C", "../../..", "bin/"+product+"-client").CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	err = errors.Join(err, os.Chmod(l.path("path/ssh"), 0o755), os.Remove(l.path("deploy/terraform.tfvars")),
		os.Mkdir(l.path(".ssh"), 0o700), os.Link(h.key, l.path(".ssh/id_ed25519")), os.Link(h.key+".pub", l.path(".ssh/id_ed25519.pub")),
		os.Remove(l.path("bin")), os.Mkdir(l.path("bin"), 0o755)) // braft's server is built here
	for _, name := range []string{"bin/raftrig", "bin/fleet", "bin/hashiraft-server", "bin/" + product + "-client", "braft/server", "braft/findings"} {
		err = errors.Join(err, os.Symlink(filepath.Join(repository(t), name), l.path(name)))
	}
	if err != nil {
		t.Fatal(err)
	}
	for name, value := range map[string]string{"HOME": l.root, "SSH_USER": "root", "WARMUP": "0s", "MEASURE": "2s"} {
		t.Setenv(name, value)
	}
}

// processes lists those on the booted hosts whose names start with a prefix.
func (h *hostsByProxy) processes(prefix string) (pids []int) {
	onHost := map[string]bool{}
	own, _ := os.Readlink("/proc/self/ns/pid")
	leaders, _ := filepath.Glob(filepath.Join(h.dir, "login-*[0-9]"))
	for _, file := range leaders {
		pid, _ := os.ReadFile(file)
		if ns, err := os.Readlink("/proc/" + string(pid) + "/ns/pid_for_children"); err == nil && ns != own {
			onHost[ns] = true
		}
	}
	entries, _ := os.ReadDir("/proc")
	for _, e := range entries {
		pid, err := strconv.Atoi(e.Name())
		if ns, _ := os.Readlink("/proc/" + e.Name() + "/ns/pid"); err != nil || !onHost[ns] {
			continue
		}
		if stat, _ := os.ReadFile("/proc/" + e.Name() + "/stat"); strings.Contains(string(stat), " ("+prefix) && !strings.Contains(string(stat), ") Z ") {
			pids = append(pids, pid)
		}
	}
	return pids
}

// cut ends all ssh connections, and refuses new ones until restore.
func (h *hostsByProxy) cut(t *testing.T, addresses []string) (restore func()) {
	for _, addr := range addresses {
		h.write(t, "down-"+addr, "", 0o644)
	}
	for _, pid := range h.processes("sshd") {
		_ = syscall.Kill(pid, syscall.SIGKILL) // it may have ended
	}
	return func() {
		for _, addr := range addresses {
			h.remove(t, "down-"+addr)
		}
	}
}
