package test

import (
	"bytes"
	"cmp"
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"raftrig/internal/fleet"
	"raftrig/internal/fleet/control"
	"raftrig/internal/fleet/fleettest"
	"raftrig/internal/system/capability"
	"raftrig/internal/testkit/short"
)

// ending is how a command ends.
type ending int

const (
	succeeds ending = iota
	fails
	// The others strike while the command's cluster is under load.
	ctrlC
	killed     // the process group, by SIGKILL
	makeKilled // make alone
	disconnected
)

// firstCommand is a command on a fleet on which nothing has run.
type firstCommand struct {
	args   string // of make, separated by commas
	ending ending
	want   string
	// nodes is the size of the fleet; by default 1, which is the cheapest.
	nodes int
	// idle lets the ending strike before there is load.
	idle bool
	// after is output that the ending waits for.
	after string
}

const (
	brief   = ",ELECTION_TIMEOUT=500ms,WARMUP=0,MEASURE=1s,FLAGS=" + lenient
	endless = ",ELECTION_TIMEOUT=500ms,WARMUP=0,MEASURE=1h,DURABLE=written"
	server  = "hashiraft-server\x00-id"
	// down is the complaint of a command that needs a running cluster.
	down = `node 1\b.*(does not answer|refused)|no node (leads|answers)`
)

// Every command that reaches the hosts works as the first one after deploy: over real ssh,
// as a user other than root, on empty hosts. A cluster that it starts ends with it.
func TestFirstCommand(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]firstCommand{
		"demo":       {args: "demo" + brief, want: "^demo: .* verified"},
		"choose":     {args: "choose,PRODUCTS=hashiraft,SLO=p99<1s,ELECTION_TIMEOUT=500ms,DURABLE=written", ending: ctrlC, want: "interrupted"},
		"figures":    {args: "figures,PRODUCTS=hashiraft,ONLY=throughput,ELECTION_TIMEOUT=500ms", ending: makeKilled},
		"reproduce":  {args: "reproduce,PRODUCTS=hashiraft,ONLY=sweep,SCALE=0.01" + endless, ending: disconnected, want: "^hashiraft failed: "},
		"operations": {args: "operations,PRODUCTS=hashiraft,ONLY=spike,STATE=1M,RATE=100,ELECTION_TIMEOUT=500ms", nodes: 3, ending: ctrlC, want: "interrupted"},
		"faults":     {args: "faults,PRODUCTS=hashiraft,REPEATS=1,RATE=100,FAULTS=0s kill follower for 100ms" + brief, nodes: 3, want: "^kill follower for 100ms"},
		"calm":       {args: "calm" + endless, ending: ctrlC, idle: true},
		"power":      {args: "power,PRODUCTS=hashiraft", ending: killed, idle: true},
		"node-rtt":   {args: "node-rtt", nodes: 3, want: "^pinging between 3 nodes"},
		"clean":      {args: "hashiraft.clean", want: "^node 1 not running"},

		"ab":              {args: "hashiraft.ab,B=-max-append 64,MODE=open,RATE=100" + endless, ending: killed},
		"restart":         {args: "hashiraft.restart,hashiraft.stop,ELECTION_TIMEOUT=500ms", want: "^node 1 leads"},
		"status":          {args: "hashiraft.status", ending: fails, want: "^1 .* down"},
		"client":          {args: "hashiraft.client,THREADS=2" + brief, want: startsTemporary + "\n^record: \n" + stopsTemporary},
		"sweep":           {args: "hashiraft.sweep,RATES=100,SETTLE=0", ending: fails, want: down},
		"edge":            {args: "hashiraft.edge,SETTLE=0", ending: fails, want: down},
		"agree":           {args: "hashiraft.agree,SETTLE=0", ending: fails, want: down},
		"stall":           {args: "hashiraft.stall,SETTLE=0", ending: fails, want: down},
		"leader":          {args: "hashiraft.leader", ending: fails, want: down},
		"transfer-leader": {args: "hashiraft.transfer-leader,TO=1", ending: fails, want: down},
		"verify":          {args: "hashiraft.verify", ending: fails, want: "record"},
		"signal":          {args: "hashiraft.signal,SIG=STOP", ending: fails, want: "not started"},
		"logs":            {args: "hashiraft.logs", ending: fails, want: "not started"},
		"stop":            {args: "hashiraft.stop", want: "^node 1 not running"},
		"pull":            {args: "hashiraft.pull"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if name == "node-rtt" {
				capability.Ordinary.Require(t, capability.Ping)
			}
			f := newEmptyFleet(t, cmp.Or(c.nodes, 1), true)
			f.try(c)
			if name == "power" { // it runs on this host, whatever .env says
				return
			}
			agents, _ := filepath.Glob(f.sshd.Home("*") + "/raftrig/bin/fleet")
			for _, file := range agents {
				if info, err := os.Stat(file); err != nil || info.Sys().(*syscall.Stat_t).Uid == 0 {
					t.Errorf("%s was written as root (%v)", file, err)
				}
			}
			if len(agents) == 0 {
				t.Error("no host was reached")
			}
		})
	}
}

// The endings that TestFirstCommand does not cover.
func TestClusterEndsWithItsCommand(t *testing.T) {
	t.Parallel()
	failure := firstCommand{args: "demo" + endless + ",FLAGS=-no", ending: fails, want: "^node 1 started\n flag provided but not defined"}
	for name, c := range map[string]firstCommand{
		"ssh-failure":              failure,
		"local-failure":            failure,
		"local-success":            {args: "demo" + brief + ",DURABLE=written", want: "^demo: .* verified"},
		"local-ctrl-c":             {args: "demo" + endless, ending: ctrlC},
		"local-killed":             {args: "demo,FRONTEND=common" + endless, ending: killed, nodes: 3},
		"local-client-ctrl-c":      {args: "hashiraft.client,THREADS=2" + endless, ending: ctrlC, after: "t=1s", want: "^record: \n" + stopsTemporary},
		"local-client-make-killed": {args: "-C,hashiraft,client,THREADS=2" + endless, ending: makeKilled},
		"local-make-killed":        {args: "demo" + endless, ending: makeKilled},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			newEmptyFleet(t, cmp.Or(c.nodes, 1), strings.HasPrefix(name, "ssh")).try(c)
		})
	}
}

// A host without Java gets a message that says what to do.
func TestHostWithoutJava(t *testing.T) {
	t.Parallel()
	f := newEmptyFleet(t, 1, false)
	cmd := exec.Command(f.path("bin/fleet"), "start", "-product", "aeron", "--", "java", "-version")
	cmd.Dir, cmd.Env = f.dir, []string{"PATH=" + f.path("path")}
	if out, _ := cmd.CombinedOutput(); !bytes.Contains(out, []byte("node 1: java is not on this host's PATH: install it there (raftrig aeron provision does)")) {
		t.Errorf("%s", out)
	}
}

// The study, scaled down, on namespaces in three zones. It is interrupted once and resumes.
func TestReproduce(t *testing.T) {
	t.Parallel()
	capability.Require(t, capability.Network)
	f := newEmptyFleet(t, 3, false)
	const study = "make reproduce 'PRODUCTS=braft hashiraft' BRAFT_SERVER=absent ONLY=agree,sweep SCALE=0.002 POINTS=2 WARMUP=0 MEASURE=1s PAUSE=0 ELECTION_TIMEOUT=1s"
	cmd, out := f.command()
	cmd.Path, cmd.Dir = f.path("bin/fleet"), f.dir
	cmd.Args = []string{"fleet", "alone", "-rtt", "390us", "--", "sh", "-c",
		study + ` & until grep -qs '"record"' results/reproduce/*.journal || ! kill -0 $!; do sleep 0.05; done; kill $!; wait; ` + study}
	if err := cmd.Run(); err != nil && !noValidRun(out.String()) {
		t.Fatalf("%v: %s", err, out)
	}
	matches(t, out.String(), `^SKIP braft: .*no such file
		^4 runs to make, 0 done: about
		interrupted: run the same command to resume
		^[1-3] runs to make, [1-3] done: about
		^topology +netns \(emulated: RTT=390us .*\) +multi_az +all$
		^Rate sweep of hashiraft, BURST=10:$
		^400 +\d+ 
		^Cross-mode agreement:$
		^INCOMPLETE: the study lacks braft: 
		^braft: 4 of 4 runs; `)
	if strings.Contains(out.String(), "outside the client's zone") {
		t.Errorf("the leader was not moved to node 1:\n%s", out)
	}
	if files, _ := filepath.Glob(f.path("results/reproduce/reproduce-2*")); len(files) != 2 {
		t.Errorf("expected one report and one sweep: %v", files)
	}
}

func matches(t *testing.T, out, want string) {
	t.Helper()
	for line := range strings.SplitSeq(want, "\n") {
		if line = strings.TrimSpace(line); !regexp.MustCompile("(?m)" + line).MatchString(out) {
			t.Errorf("no %q in\n%s", line, out)
		}
	}
}

// emptyFleet is a root whose hosts have neither programs nor data.
type emptyFleet struct {
	*root
	sshd *fleettest.SSHD // nil for a local fleet
	// top contains the root and the hosts' folders.
	top string
}

func newEmptyFleet(t *testing.T, nodes int, overSSH bool) *emptyFleet {
	short.Skip(t, "a real cluster")
	if err := programs(); err != nil {
		t.Fatal(err)
	}
	f := new(emptyFleet)
	inventory, hosts := onThisHost(nodes + 1)
	if inventory, _, _ = strings.Cut(inventory, "NODE"+string(rune('1'+nodes))); overSSH {
		ports, err := fleet.FreePorts(1, hosts...)
		if err != nil {
			t.Fatal(err)
		}
		f.sshd = fleettest.StartSSHD(t, ports[0], hosts...)
		f.sshd.RemoteDir = "raftrig"
		f.sshd.Unprivileged(t)
		inventory = f.sshd.Env()
	}
	f.root = newRoot(t, inventory)
	f.top = filepath.Dir(f.dir)
	if err := os.Mkdir(f.path("sweep"), 0o755); err != nil {
		t.Fatal(err)
	}
	f.link("bin", "sweep/published")
	t.Cleanup(func() {
		if t.Failed() {
			if err := f.hashiraftNodes().Stop(context.Background(), control.StopRequest{}); err != nil {
				t.Error(err)
			}
		}
		f.disconnect()
	})
	return f
}

// processes counts those of this fleet whose command line contains text.
func (f *emptyFleet) processes(text string) (n int) {
	files, _ := filepath.Glob("/proc/[0-9]*/cmdline")
	for _, file := range files {
		if argv, _ := os.ReadFile(file); bytes.HasPrefix(argv, []byte(f.top+"/")) && bytes.Contains(argv, []byte(text)) {
			n++
		}
	}
	return n
}

// data lists the folders of clusters that a command has started, and their front-end marker.
func (f *emptyFleet) data() []string {
	root := f.dir
	if f.sshd != nil {
		root = f.sshd.Home("*") + "/raftrig"
	}
	found, _ := filepath.Glob(root + "/run/hashiraft/node?/data.fresh-*")
	marker, _ := filepath.Glob(f.path("run/hashiraft/common-frontend"))
	return append(found, marker...)
}

func eventually(condition func() bool) bool { return within(90*time.Second, condition) }

func within(limit time.Duration, condition func() bool) bool {
	for deadline := time.Now().Add(limit); time.Now().Before(deadline); time.Sleep(50 * time.Millisecond) {
		if condition() {
			return true
		}
	}
	return false
}

// try runs a command to its ending, after which nothing of it may remain.
func (f *emptyFleet) try(c firstCommand) {
	t := f.t
	cmd, _ := f.command(strings.Split(c.args, ",")...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	log, err := os.Create(f.path("out"))
	if err == nil {
		defer log.Close()
		cmd.Stdout, cmd.Stderr = log, log
		err = cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	said := func() string {
		text, _ := os.ReadFile(log.Name())
		return string(text)
	}
	ended := make(chan error, 1)
	go func() { ended <- cmd.Wait() }()
	if c.ending > fails {
		// make test-slow can slow the first push to a fleet to minutes.
		within(10*time.Minute, func() bool {
			partial, _ := filepath.Glob(f.top + "/*/results/hashiraft/*.partial.json")
			if f.sshd != nil {
				partial, _ = filepath.Glob(f.sshd.Home("*") + "/raftrig/results/hashiraft/*.partial.json")
			}
			return len(ended) > 0 || (c.idle || partial != nil) && strings.Contains(said(), c.after) && f.processes(server) > 0
		})
		switch {
		case strings.HasPrefix(said(), "SKIP power"):
			t.Skip(said())
		case f.processes(server) == 0:
			t.Errorf("no cluster came to run:\n%s", said())
		case !c.idle && strings.Contains(c.args, "DURABLE=written") && f.data() == nil:
			t.Error("the cluster has no data whose removal could be checked")
		}
	}
	switch pid := cmd.Process.Pid; c.ending {
	case ctrlC:
		_ = syscall.Kill(-pid, syscall.SIGINT) // an early end is reported above
	case killed:
		_ = syscall.Kill(-pid, syscall.SIGKILL)
	case makeKilled:
		_ = cmd.Process.Kill()
	case disconnected:
		defer f.sshd.Outage(t)()
	}
	if err := <-ended; (err == nil || noValidRun(said())) != (c.ending == succeeds) {
		t.Errorf("make %s: %v\n%s", c.args, err, said())
	}
	// Only a command that is killed or disconnected cannot wait for its nodes to stop.
	late := c.ending <= ctrlC && f.processes(server) > 0
	if late || !eventually(func() bool { return f.processes("") == 0 && f.data() == nil }) {
		t.Errorf("%d processes and the data %v outlive the command:\n%.4000s", f.processes(""), f.data(), said())
	}
	matches(t, said(), c.want)
	if hidden := regexp.MustCompile(`fork/exec|raftrig \S+ push|[Pp]ermission denied`).FindString(said()); hidden != "" {
		t.Errorf("%q reveals a missing step:\n%s", hidden, said())
	}
}
