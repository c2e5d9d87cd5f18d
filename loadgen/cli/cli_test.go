package cli

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/testscript"

	"raftrig/loadgen"
	"raftrig/record"
)

// The commands run in processes of their own: this binary, started anew under
// the name rig-client.
func TestMain(m *testing.M) {
	testscript.Main(m, map[string]func(){
		"rig-client": func() { os.Exit(Main(product(), os.Args[1:], os.Stdout, os.Stderr)) },
		"rig-traced": tracedMain,
		// The same with limits that no busy machine breaks: the scripts are
		// about what is printed.
		"rig-lenient": func() {
			args := append([]string{"-max-lag-p50", "1", "-max-lag-p99", "1", "-max-little", "1", "-max-off", "1", "-max-queue", "1", "-max-dropped", "1",
				"-max-others", "1", "-max-stolen", "1", "-max-throttled", "1", "-max-away", "1"}, os.Args[1:]...)
			os.Exit(Main(product(), args, os.Stdout, os.Stderr))
		},
	})
}

func TestScripts(t *testing.T) {
	testscript.Run(t, testscript.Params{
		Dir: "testdata/script",
		Condition: func(cond string) (bool, error) {
			if cond != "mounts" {
				return false, fmt.Errorf("unknown condition %q", cond)
			}
			return exec.Command("unshare", "-m", "true").Run() == nil, nil
		},
		Setup: func(e *testscript.Env) error {
			// The lock of a run lies in the temporary folder: one a script.
			e.Setenv("TMPDIR", e.WorkDir)
			return nil
		},
	})
}

// product is a cluster in the client's own process whose faults are flags. It
// answers at the next poll.
func product() loadgen.Product {
	f := &faulty{}
	return loadgen.Product{
		Name: "rig",
		Flags: func(fs *flag.FlagSet) {
			fs.IntVar(&f.down, "down", 0, "node that does not answer")
			fs.BoolVar(&f.dozes, "dozes", false, "node 3 is too slow for the first question")
			fs.BoolVar(&f.leaderless, "leaderless", false, "no node leads")
			fs.IntVar(&f.stuck, "stuck", 0, "node that leads and cannot be moved")
			fs.BoolVar(&f.grows, "grows", false, "a learner joins when the run begins")
			fs.BoolVar(&f.flips, "flips", false, "the term grows with each question")
			fs.BoolVar(&f.forgets, "forgets", false, "node 2 has applied one request less")
			fs.StringVar(&f.digest, "digest", "d1", "the others' digest")
			fs.BoolVar(&f.differs, "differs", false, "node 3 has another digest")
			fs.IntVar(&f.applied, "applied", 0, "applied requests")
			fs.IntVar(&f.replays, "replays", 0, "questions for which a new leader and its followers have applied nothing")
			fs.BoolVar(&f.mute, "mute", false, "no request is answered")
			fs.BoolVar(&f.others, "others", false, "the cluster is somebody else's")
			fs.BoolVar(&f.freezes, "freezes", false, "node 3 no longer answers once the run has begun")
			fs.BoolVar(&f.lags, "lags", false, "node 3 applies nothing once the run has begun")
			fs.StringVar(&f.durable, "durable", record.Memory, "what the nodes say of their logs")
			fs.StringVar(&f.jit, "jit", "", "the nodes' compiler: optimizing or quick")
			fs.BoolVar(&f.breaks, "breaks", false, "the first reply is wrong")
		},
		Open: func(_ context.Context, hosts []string) (loadgen.System, error) {
			f.hosts, f.lead = hosts, 2
			if f.stuck > 0 {
				f.lead = f.stuck
			}
			return loadgen.Declare(f, loadgen.Capabilities{PrimingRequests: f.PrimingRequests}), nil
		},
	}
}

type faulty struct {
	mu                         sync.Mutex // a script of faults asks and transfers at once
	down, stuck, applied, lead int
	leaderless, flips, dozes   bool
	forgets, differs           bool
	digest, durable, jit       string
	mute, breaks, others       bool
	freezes, lags, began       bool
	grows                      bool
	replays                    int
	hosts                      []string
	term                       uint64
	acked                      atomic.Uint64 // by this process
}

func (f *faulty) Status(ctx context.Context) []loadgen.NodeStatus {
	f.mu.Lock()
	defer f.mu.Unlock()
	dozes := f.dozes
	if f.dozes = false; dozes {
		<-ctx.Done()
	}
	if f.flips {
		f.term++
	}
	if f.began && f.lags {
		f.applied++
	}
	nodes := make([]loadgen.NodeStatus, len(f.hosts))
	for i := range nodes {
		n := &nodes[i]
		*n = loadgen.NodeStatus{
			Node: i + 1, Addr: f.hosts[i] + ":1", Leads: f.lead == i+1 && !f.leaderless, Leader: f.lead, Term: 7 + f.term,
			Applied: uint64(f.applied), Count: uint64(f.applied) + f.acked.Load(), Digest: f.digest, Version: "rig 1.0",
			Durable: f.durable, Settings: map[string]string{record.ElectionTimeout: "2s"},
		}
		if f.jit != "" {
			n.JIT = &loadgen.JITStatus{Optimizing: f.jit == "optimizing"}
		}
		if f.others {
			*n = loadgen.NodeStatus{Node: n.Node, Addr: n.Addr, Leads: n.Leads, Leader: n.Leader, Term: n.Term, Foreign: true}
		}
		if f.replays > 0 {
			n.Term, n.Applied, n.Count = n.Term+1, 0, 0
			f.replays -= i / 2
		}
		if f.grows {
			n.Voters, n.Learners = []int{1, 2, 3}, map[bool][]int{true: {4}}[f.began]
		}
		switch {
		case f.began && f.lags && i == 2:
			n.Applied = 0
		case f.down == i+1 || dozes && i == 2 || f.began && f.freezes && i == 2:
			n.Err = errors.New("node " + f.hosts[i] + " does not answer")
		case f.forgets && i == 1:
			n.Count--
		case f.differs && i == 2:
			n.Digest = "d2"
		}
	}
	return nodes
}

func (f *faulty) TransferLeader(_ context.Context, node int) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.stuck > 0 {
		return errors.ErrUnsupported
	}
	f.lead = node
	return nil
}

func (f *faulty) Close() error { return nil }

func (f *faulty) Dial(w loadgen.Wiring) (loadgen.Client, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.began = true
	return &echo{w: w, acked: &f.acked, mute: f.mute, breaks: f.breaks}, nil
}

// echo answers a request 2 ms after it was sent.
type echo struct {
	w     loadgen.Wiring
	sent  []sent
	acked *atomic.Uint64

	mute, breaks bool
}

type sent struct {
	id uint32
	at int64
}

const delay = int64(2 * time.Millisecond)

func (c *echo) Ready() bool { return true }
func (c *echo) Submit(id uint32, _ loadgen.Operation) bool {
	c.sent = append(c.sent, sent{id, c.w.Clock.Now()})
	return true
}
func (c *echo) Flush() {}
func (c *echo) Poll() (n int) {
	now := c.w.Clock.Now()
	for len(c.sent) > 0 && !c.mute && c.sent[0].at+delay <= now {
		id := c.sent[0].id
		c.sent = c.sent[1:]
		if c.breaks {
			c.w.Event(record.Event{Kind: record.Refused, Node: 1, Text: "a wrong reply"})
			c.w.Fail(errors.New("the reply to request 7 is of another request"))
		}
		c.acked.Add(1)
		c.w.Complete(id, loadgen.Completion{Outcome: loadgen.OK, At: now})
		n++
	}
	return n
}
func (c *echo) Wait(until int64) int {
	if len(c.sent) > 0 && !c.mute {
		until = min(until, c.sent[0].at+delay)
	}
	time.Sleep(time.Duration(until - c.w.Clock.Now()))
	return c.Poll()
}
func (c *echo) Close() error {
	for _, s := range c.sent {
		c.w.Complete(s.id, loadgen.Completion{Outcome: loadgen.Unknown, At: c.w.Clock.Now()})
	}
	c.sent = nil
	return nil
}

// PrimingRequests makes the JIT warm-up begin as Aeron's does.
func (*faulty) PrimingRequests(int) int64 { return 50_000 }
