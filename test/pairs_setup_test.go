package test

import (
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"raftrig/etcd/etcdtest"
	"raftrig/internal/dev/pairs"
	"raftrig/internal/system/capability"
	"raftrig/loadgen/clustertest"
	"raftrig/record"
)

// netnsRTT is the round trip of a netns fleet.
const netnsRTT = 4 * time.Millisecond

// pairSetup is a root with the fleet and the cluster that some features require.
type pairSetup struct {
	*root
	features pairs.Set
	product  string
	options  []string
}

// newPairSetup only describes the hosts and the existing cluster unless they must be real.
func newPairSetup(t *testing.T, features pairs.Set, real bool) *pairSetup {
	s := &pairSetup{features: features, product: "etcdraft", options: features.Options()}
	capability.Require(t, capability.Network)
	inventory, nodes := onThisHost(3)
	switch {
	case features.Has(pairs.SSH) && real:
		s.root = newEmptyFleet(t, 3, true).root
		if features.Has(pairs.Clients) {
			s.addClientHost()
		}
	case features.Has(pairs.SSH):
		s.root = newEmptyFleet(t, 3, false).root
		s.write(".env", inventory+"TRANSPORT=ssh\nSSH_OPTS=-p 1\n", 0o644)
	case features.Has(pairs.Netns):
		capability.Require(t, capability.Root)
		s.root = newEmptyFleet(t, 3, false).root
		s.write(".env", "", 0o644)
		t.Cleanup(func() { s.raftrig(0, "", "destroy") })
		env := []string{"env", "TOPOLOGY=netns", fmt.Sprint("RTT=", netnsRTT), fmt.Sprintf("NETNS=p%x", rand.Uint32())}
		if features.Has(pairs.Clients) { // each client has a namespace
			env = append(env, pairs.Set{pairs.Clients}.Options()...)
		}
		s.raftrig(0, "", env...)
	default:
		s.root = newEmptyFleet(t, 3, false).root
	}
	if features.Has(pairs.Existing) {
		if err := systems(); err != nil {
			t.Fatal(err)
		}
		if real {
			nodes = startExisting(t)
		}
		s.product, s.options = "etcd", append(s.options, "ENDPOINTS="+nodes[0]+":2379", "FOREIGN=1")
	}
	return s
}

// addClientHost puts a second client on the host of node 3.
func (s *pairSetup) addClientHost() {
	text, err := os.ReadFile(s.path(".env"))
	if err != nil {
		s.t.Fatal(err)
	}
	s.write(".env", string(text)+"CLIENT2="+string(regexp.MustCompile(`NODE3=(.*)`).FindSubmatch(text)[1])+"\n", 0o644)
}

// startExisting starts an etcd cluster that raftrig does not know, and returns its nodes' addresses.
func startExisting(t *testing.T) []string {
	c := clustertest.Start(t, etcdtest.Product(clustertest.Bin(t, "etcd-server")), "--initial-cluster-token", "production")
	c.Local.Grace = time.Millisecond
	return c.Hosts
}

// pairOutcome is that of a command line.
type pairOutcome struct {
	args   []string
	status int
	text   string
}

func (o pairOutcome) String() string {
	return fmt.Sprintf("%q exited with %d:\n%s", o.args, o.status, o.text)
}

// run runs a command with the features. It interrupts the command once enough, if there is one, is true.
func (s *pairSetup) run(command pairCommand, enough func() bool) pairOutcome {
	up, stop := "up ", " stop"
	if s.features.Has(pairs.Existing) {
		up, stop = "", ""
	}
	line := strings.NewReplacer("PRODUCT ", s.product+" ", "=PRODUCT", "="+s.product, "[", up, "]", stop).Replace(command.line)
	cmd, out := s.command()
	cmd.Path, cmd.Args, cmd.Dir = s.path("bin/raftrig"), slices.Concat([]string{"raftrig"}, strings.Fields(line), command.options, s.options), s.dir
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} // Ctrl-C goes to a group
	if err := cmd.Start(); err != nil {
		s.t.Fatal(err)
	}
	ended := make(chan error, 1)
	go func() { ended <- cmd.Wait() }()
	within(5*time.Minute, func() bool { return len(ended) > 0 || enough != nil && enough() })
	if len(ended) == 0 {
		_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGINT) // it may have ended just now
	}
	<-ended
	return pairOutcome{cmd.Args, cmd.ProcessState.ExitCode(), out.String()}
}

// records returns those of the finished runs, by path.
func (s *pairSetup) records() map[string]*record.Run {
	runs := map[string]*record.Run{}
	// The folder may not exist yet, and also holds JSON files that are no records.
	_ = filepath.WalkDir(s.path("results"), func(path string, _ fs.DirEntry, err error) error {
		if recordNameRE.MatchString(path) {
			if run, err := record.Read(path); err == nil && !run.Rig.Interrupted {
				runs[path] = run
			}
		}
		return err
	})
	return runs
}

// traces lists the files of nodes and runs.
func (s *pairSetup) traces() []string {
	nodes, _ := filepath.Glob(s.path("run/*/node*"))
	results, _ := filepath.Glob(s.path("results/*/*"))
	return append(nodes, results...)
}
