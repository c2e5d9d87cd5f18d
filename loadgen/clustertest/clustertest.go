// Package clustertest runs a product's real servers on this host for its tests,
// and holds the tests that every product has to pass with its client. A product
// describes itself once; what it says nothing of, or that it cannot do it, skips
// the tests that need it, by name.
//
//	func TestProduct(t *testing.T) {
//		clustertest.Build(t, "openraft")
//		clustertest.Run(t, clustertest.Product{...})
//	}
package clustertest

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"raftrig/internal/fleet"
	"raftrig/internal/report/summary"
	"raftrig/internal/testkit/keep"
	"raftrig/internal/testkit/short"
	"raftrig/loadgen"
	"raftrig/loadgen/cli"
	"raftrig/loadgen/clienttest"
	"raftrig/loadgen/conformance"
	"raftrig/record"
)

// Nodes is how many a cluster has; they count from 1.
const Nodes = 3

// Patience is far more than anything here takes; tests wait for events.
const Patience = 90 * time.Second

// Product says what a test has to know of a product.
type Product struct {
	// Client makes the product as its client program does, anew for each use.
	Client func() loadgen.Product
	// Argv starts a server, with the placeholders of wire.Command. The nodes'
	// addresses are their cluster's own, so ports may be fixed.
	Argv []string
	// PeerPort is where nodes listen for each other, when clients have another.
	PeerPort int
	// Flags are the client's, beside -hosts.
	Flags []string
	// QuickElections are more arguments of the server, with which a follower
	// stands for election within a second or so of its leader's end.
	QuickElections []string
	// Knob are arguments of the server, and Settings what its status then says of
	// them.
	Knob     []string
	Settings map[string]string
	// Keeps are the arguments for that of servers which are not raftrig's, and have no
	// -durable and -data.
	Keeps func(word, dir string) []string
	// Snapshots are arguments with which a node makes a snapshot every few hundred
	// requests, and keeps few of them behind it.
	Snapshots []string
	// SnapshotLoop describes a known bug with which a node that has received a snapshot stays
	// behind until it restarts. If it is set, a soak gives such a node that restart.
	SnapshotLoop string
	// Forgets are arguments with which a node answers for its 100th request, and
	// forgets it.
	Forgets []string
	// Form makes a cluster of nodes that have been started, where that is a
	// step of its own, and again after a node has been started anew. It may be
	// nil.
	Form func(*Cluster)
	// Cannot has what the product cannot do, by the name of the test that it would
	// fail, the word that it refuses for -durable, or that flag, and why. The key
	// ReportSnapshots is for a product that sets Snapshots, and whose status omits them.
	Cannot map[string]string
	// FollowerReads are the levels beside Local that followers serve.
	FollowerReads []loadgen.Consistency
	// FixedLeader says that no other node takes over from the leader, so that tests
	// which kill it are skipped.
	FixedLeader bool
	// Campaigns says that the servers hold a new cluster's first election on request.
	Campaigns bool
	// Conformance is given on to the suite; the hooks are set here.
	Conformance conformance.Target
	// Overlap lets scenarios that mostly wait run beside others. Set it if clusters share no
	// files or ports, and the functions above are safe for concurrent use.
	Overlap bool
	// BulkServer names a build of Argv[0] without the race detector, which Build puts into
	// bin/. Scenarios that write hundreds of MiB use it. It may be empty.
	BulkServer string
}

// Bulk returns the product with its BulkServer, if it has one.
func (p Product) Bulk(tb testing.TB) Product {
	tb.Helper()
	if p.BulkServer != "" {
		Build(tb, p.Client().Name)
		p.Argv = slices.Concat([]string{Bin(tb, p.BulkServer)}, p.Argv[1:])
	}
	return p
}

// Durable are the arguments with which a server keeps its log as a word says, in dir
// where that is not in memory. It skips the test where the product cannot.
func (p Product) Durable(tb testing.TB, word, dir string) []string {
	tb.Helper()
	if why := p.Cannot[word]; why != "" {
		tb.Skip(why)
	}
	if p.Keeps != nil {
		return p.Keeps(word, dir)
	}
	if word == record.Memory {
		return []string{"--durable", word}
	}
	return []string{"--durable", word, "--data", dir}
}

// Build makes the product's server as make does, or skips the test when the
// product's Makefile says what this host lacks for it. The test is in the
// product's folder, or below it. With -short it skips the test, and builds nothing.
func Build(tb testing.TB, product string) { tb.Helper(); BuildTarget(tb, product, "server") }

// BuildTarget is Build for another target than the server.
func BuildTarget(tb testing.TB, product, what string) {
	tb.Helper()
	short.Skip(tb, "builds a server")
	folder := filepath.Dir(above(tb, "Makefile"))
	build, _ := builds.LoadOrStore([2]string{folder, what}, sync.OnceValues(func() (missing string, err error) {
		for _, target := range []string{"missing", what} {
			out, err := exec.Command("make", "--no-print-directory", "-s", "-C", folder, target).CombinedOutput()
			if err != nil {
				return "", fmt.Errorf("make -C %s %s: %w: %s", product, target, err, out)
			}
			if why := strings.TrimSpace(string(out)); target == "missing" && why != "" {
				return why, nil
			}
		}
		return "", nil
	}))
	if missing, err := build.(func() (string, error))(); err != nil {
		tb.Fatal(err)
	} else if missing != "" {
		tb.Skip(missing)
	}
}

// builds makes each target once per process, by folder and target.
var builds sync.Map

// Bin is the path of a program or jar that Build has put into bin/.
func Bin(tb testing.TB, name string) string {
	tb.Helper()
	return above(tb, filepath.Join("bin", name))
}

// above finds a file in the test's folder, or in the next above that has it.
func above(tb testing.TB, name string) string {
	tb.Helper()
	dir, err := os.Getwd()
	if err != nil {
		tb.Fatal(err)
	}
	for ; ; dir = filepath.Dir(dir) {
		path := filepath.Join(dir, name)
		if _, err := os.Stat(path); err == nil {
			return path
		}
		if dir == filepath.Dir(dir) {
			tb.Fatalf("no %s above the test", name)
		}
	}
}

// Cluster is three server processes on loopback addresses of their own. What it
// waits for and does not get fails the test.
type Cluster struct {
	TB    testing.TB
	Sys   loadgen.System
	Hosts []string
	Local fleet.Local // its processes

	product Product
	argv    []string
	lockDir string // of its runs, which need not wait for those of other clusters
}

// Start starts a cluster with more arguments for its servers, and returns when
// it has a leader. It ends with the test.
func Start(tb testing.TB, p Product, args ...string) *Cluster {
	tb.Helper()
	c := New(tb, p, args...)
	c.start()
	return c
}

func (c *Cluster) start() {
	c.TB.Helper()
	c.Must(c.Local.StartAll())
	c.product.Form(c)
	c.Leader()
}

// New is Start without the start: no node runs. With -short it skips the test.
func New(tb testing.TB, p Product, args ...string) *Cluster {
	tb.Helper()
	return newCluster(tb, p, 0, args)
}

func newCluster(tb testing.TB, p Product, spares int, args []string) *Cluster {
	tb.Helper()
	short.Skip(tb, "a real cluster")
	if p.Form == nil {
		p.Form = func(*Cluster) {}
	}
	c := &Cluster{TB: tb, product: p, argv: slices.Concat(p.Argv, args), lockDir: tb.TempDir()}
	prefix := claimNetwork(tb)
	for id := 1; id <= Nodes+spares; id++ {
		c.Hosts = append(c.Hosts, fmt.Sprintf("%s.%d", prefix, 10+id))
	}
	c.Local = fleet.Local{Dir: tb.TempDir(), Hosts: c.Hosts, Spares: spares, Argv: c.argv}
	tb.Cleanup(keep.Files(tb)) // after the nodes have stopped
	tb.Cleanup(func() {
		c.Local.Grace = cmp.Or(c.Local.Grace, time.Second) // a leader may try to hand over for longer
		if err := c.Local.StopAll(); err != nil {
			tb.Error(err)
		}
		for id := 1; id <= Nodes+spares; id++ {
			c.checkRaces(id)
		}
		if tb.Failed() {
			for id := 1; id <= Nodes+spares; id++ {
				if text, err := c.Local.Log(id, 50); err == nil {
					tb.Logf("node %d said:\n%s", id, text)
				}
			}
		}
	})

	// As the client program does, flags included.
	client, flags := p.Client(), flag.NewFlagSet("", flag.PanicOnError)
	if client.Flags != nil {
		client.Flags(flags)
	}
	flags.Parse(p.Flags)
	sys, err := client.Connect(context.Background(), c.Hosts)
	c.Must(err)
	tb.Cleanup(func() { sys.Close() })
	c.Sys = sys
	return c
}

// Must ends the test on an error.
func (c *Cluster) Must(err error) {
	c.TB.Helper()
	if err != nil {
		c.TB.Fatal(err)
	}
}

// checkRaces fails the test if the race detector has reported in node id's log, which the
// node's next start replaces.
func (c *Cluster) checkRaces(id int) {
	c.TB.Helper()
	text, _ := c.Local.Log(id, -1) // a node that never ran has none
	if i := bytes.Index(text, []byte("WARNING: DATA RACE")); i >= 0 {
		c.TB.Errorf("node %d: %s", id, text[i:min(len(text), i+16<<10)])
	}
}

// StartNode starts node id, with more arguments than the others have, and forms the
// cluster again where the product wants that and the node has lost its log.
func (c *Cluster) StartNode(id int, args ...string) {
	c.TB.Helper()
	c.checkRaces(id)
	c.Local.Argv = slices.Concat(c.argv, args)
	c.Must(c.Local.Start(id))
	if !slices.Contains(c.Local.Argv, "--data") {
		c.product.Form(c)
	}
}

// RestartAll kills all nodes before it starts any, so each has only its own disk to recover from.
func (c *Cluster) RestartAll() {
	c.TB.Helper()
	for id := 1; id <= Nodes; id++ {
		c.Kill(id)
		c.checkRaces(id)
	}
	c.start()
}

// Kill ends node id by SIGKILL.
func (c *Cluster) Kill(id int) {
	c.TB.Helper()
	c.Signal(id, unix.SIGKILL)
}

// Signal sends sig to node id.
func (c *Cluster) Signal(id int, sig unix.Signal) {
	c.TB.Helper()
	c.Must(c.Local.Signal(id, sig))
}

// Until calls f until it says "". It polls less often as the wait goes on, because a status
// request costs as much CPU as dozens of writes.
func (c *Cluster) Until(what string, f func() string) {
	c.TB.Helper()
	for began := time.Now(); ; {
		why := f()
		if why == "" {
			return
		}
		waited := time.Since(began)
		if waited > Patience {
			c.TB.Fatalf("waited in vain for %s: %s", what, why)
		}
		time.Sleep(min(20*time.Millisecond+waited/8, 200*time.Millisecond))
	}
}

// Eventually calls f until it succeeds.
func (c *Cluster) Eventually(what string, f func() error) {
	c.TB.Helper()
	c.Until(what, func() string {
		if err := f(); err != nil {
			return err.Error()
		}
		return ""
	})
}

// Await waits until done accepts the status of the nodes, and returns that status.
func (c *Cluster) Await(what string, done func([]loadgen.NodeStatus) bool) (nodes []loadgen.NodeStatus) {
	c.TB.Helper()
	c.Until(what, func() string {
		if nodes = c.Status(); !done(nodes) {
			return fmt.Sprintf("%+v", nodes)
		}
		return ""
	})
	return nodes
}

// Status asks all nodes.
func (c *Cluster) Status() []loadgen.NodeStatus {
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Second)
	defer cancel()
	return c.Sys.Status(ctx)
}

func allAnswer(nodes []loadgen.NodeStatus) bool {
	return !slices.ContainsFunc(nodes, func(n loadgen.NodeStatus) bool { return n.Err != nil })
}

// Term waits for a leader, and returns its term. A test that requires a stable leader
// compares two of them, because a busy host causes elections.
func (c *Cluster) Term() uint64 { c.TB.Helper(); return c.Leading().Term }

// Leading waits until a node says that it leads, and returns its status.
func (c *Cluster) Leading() *loadgen.NodeStatus {
	c.TB.Helper()
	nodes := c.Await("a leader", func(nodes []loadgen.NodeStatus) bool { return loadgen.Leading(nodes) != nil })
	return loadgen.Leading(nodes)
}

// Leader waits until the nodes that answer, a majority, agree on a leader that
// says so itself.
func (c *Cluster) Leader() (leader int) {
	c.TB.Helper()
	c.Until("a leader", func() string {
		answers, leads := 0, false
		leader = 0
		for _, n := range c.Status() {
			if n.Err != nil {
				continue
			}
			if n.Leader == 0 || leader != 0 && n.Leader != leader || n.Leads != (n.Leader == n.Node) {
				return fmt.Sprintf("%+v", n)
			}
			answers++
			leader, leads = n.Leader, leads || n.Leads
		}
		if answers < Nodes/2+1 || !leads {
			return fmt.Sprintf("%d nodes answer, and follow node %d", answers, leader)
		}
		return ""
	})
	return leader
}

// Agreed waits until all nodes answer, have a leader and the same state, and
// returns it.
func (c *Cluster) Agreed() loadgen.NodeStatus {
	c.TB.Helper()
	return c.Await("agreement", func(nodes []loadgen.NodeStatus) bool {
		first := nodes[0]
		differs := func(n loadgen.NodeStatus) bool {
			return n.Leader != first.Leader || n.Applied != first.Applied || n.Count != first.Count || n.Digest != first.Digest
		}
		return allAnswer(nodes) && first.Leader != 0 && !slices.ContainsFunc(nodes, differs)
	})[0]
}

// Reaches waits until node id has applied so many requests.
func (c *Cluster) Reaches(id int, count uint64) {
	c.TB.Helper()
	c.Await(fmt.Sprintf("node %d to apply %d requests", id, count), func(nodes []loadgen.NodeStatus) bool {
		return nodes[id-1].Err == nil && nodes[id-1].Count >= count
	})
}

// Transfer makes node to lead, or skips the test where the product cannot. A
// transfer may fail, and another node be elected.
func (c *Cluster) Transfer(to int) {
	c.TB.Helper()
	c.Until(fmt.Sprintf("node %d to lead", to), func() string {
		ctx, cancel := context.WithTimeout(context.Background(), Patience)
		defer cancel()
		err := c.Sys.TransferLeader(ctx, to)
		if errors.Is(err, errors.ErrUnsupported) {
			c.TB.Skip(err)
		}
		if leader := c.Leader(); leader != to {
			return fmt.Sprintf("node %d leads, %v", leader, err)
		}
		return ""
	})
}

// Load keeps so many requests of size bytes outstanding until it is ended, which
// tells how they did.
func (c *Cluster) Load(outstanding, size int) (end func() conformance.Tally) {
	c.TB.Helper()
	return c.load(outstanding, size, 0)
}

// load is Load with at most one batch of outstanding requests per interval. A paced load
// leaves the CPU to the nodes while the test waits for one to start.
func (c *Cluster) load(outstanding, size int, interval time.Duration) (end func() conformance.Tally) {
	c.TB.Helper()
	l := clienttest.NewClosedLoop(c.TB, outstanding, size, c.Sys.Dial)
	var over atomic.Bool
	said := make(chan conformance.Tally, 1)
	go func() {
		for left, next := 0, time.Now(); !over.Load(); {
			if now := time.Now(); !now.Before(next) {
				left, next = outstanding, now.Add(interval)
			}
			left -= l.Turn(left, 0, 1e7)
		}
		l.Client.Close()
		said <- l.Ends
	}()
	end = sync.OnceValue(func() conformance.Tally {
		over.Store(true)
		return <-said
	})
	c.TB.Cleanup(func() { end() })
	return end
}

// Holds waits until all nodes hold what was acknowledged since they had applied
// before, and nothing that failed or twice, and returns how many requests they have
// applied.
func (c *Cluster) Holds(before uint64, said conformance.Tally) (count uint64) {
	c.TB.Helper()
	c.Eventually("what was acknowledged", func() error {
		count = c.Agreed().Count
		return said.Audit(before, count)
	})
	return count
}

// Client runs the product's client program in this process.
func (c *Cluster) Client(verb string, args ...string) (status int, stdout, stderr string) {
	var out, errs bytes.Buffer
	all := append([]string{"-hosts", strings.Join(c.Hosts, ",")}, c.product.Flags...)
	if verb != "" {
		all = append([]string{verb}, all...)
	}
	status = cli.MainWithLockDir(c.lockDir, c.product.Client(), append(all, args...), &out, &errs)
	if verb == "" { // a run: tests match the summary's messages whole
		return status, summary.Unwrap(out.String()), errs.String()
	}
	return status, out.String(), errs.String()
}
