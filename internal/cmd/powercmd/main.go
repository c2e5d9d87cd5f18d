// Package powercmd is the command line of bin/power.
package powercmd

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"io/fs"
	"math/rand/v2"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
	"golang.org/x/text/language"
	"golang.org/x/text/message"

	"raftrig/internal/check"
	"raftrig/internal/emulation/outage"
	"raftrig/internal/load/safety"
	"raftrig/internal/results/proof"
	"raftrig/internal/system/nodelog"
	"raftrig/internal/text/terminal"
	"raftrig/power"
	"raftrig/record"
	"raftrig/sweep/engine"
)

const usage = `power simulates a power failure of all nodes of a product under load.

usage: power -product NAME [flags] -- KNOB=VALUE...

Each node has an in-memory disk that loses whatever was not synced. With DURABLE=synced,
every acknowledged write must survive. With DURABLE=written, some must be lost, which
shows that the test can detect a loss. The rounds vary which disks are slow, and the
nodes take a snapshot every 1000 entries, or every SNAPSHOT_EVERY.
Unless -rounds, CLUSTER or a knob that selects nodes is given, a cluster of one node
loses power as well.
KNOB is a variable of make client, such as SIZE=1k.

exit status: 0 success or SKIP, 1 failure, 2 usage error

`

// What a run is, when the knobs do not say otherwise. It lasts until the nodes have
// power again, or its proof waits for them.
var load = []string{"MODE=closed", "THREADS=50", "WARMUP=0", "MEASURE=4s", "DRAIN_TIMEOUT=1s", "LEADER=0"}

const (
	// cutSecond of a run is the last one that the power lasts.
	cutSecond = 2
	// oneNodeRounds allows for failures that find the node waiting for the sync of another file.
	oneNodeRounds = 3
	// snapshotEvery is about half a second of entries while a majority has slow disks.
	snapshotEvery = "1000"
	// electionLimit is how long the nodes that restart first may take to elect a leader. The
	// client's safety check waits 30 s for one.
	electionLimit = 20 * time.Second
)

// Main runs the command with the process's arguments, and exits on failure.
func Main() {
	finish := terminal.Open("running power", false)
	status := run(os.Args[1:], os.Stdout, os.Stderr)
	finish()
	os.Exit(status)
}

func run(args []string, stdout, stderr io.Writer) int {
	t := trial{stdout: stdout, stderr: stderr, eng: &engine.Engine{Load: true, Built: true, Screen: stderr}}
	f := flag.NewFlagSet("power", flag.ContinueOnError)
	f.SetOutput(io.Discard)
	t.eng.Flags(f)
	_ = f.Set("pause", "0s") // nothing is measured
	f.IntVar(&t.rounds, "rounds", outage.Rounds, "`number` of power failures with DURABLE=synced")
	f.Uint64Var(&t.seed, "seed", 0, "random `seed` for which unsynced pages survive and for disk speed; 0 picks one")
	format := f.String("format", "text", "text or json")
	err := f.Parse(args)
	if errors.Is(err, flag.ErrHelp) {
		fmt.Fprint(stdout, usage)
		f.SetOutput(stdout)
		f.PrintDefaults()
		return 0
	}
	if err == nil {
		err = t.eng.Open(f.Args())
	}
	if err == nil {
		t.runDir, err = filepath.Abs(filepath.Join(f.Lookup("root").Value.String(), "run"))
	}
	t.addsOneNode = os.Getenv("CLUSTER")+os.Getenv("NON_VOTERS") == "" && !slices.ContainsFunc(f.Args(), selectsNodes)
	f.Visit(func(given *flag.Flag) { t.addsOneNode = t.addsOneNode && given.Name != "rounds" })
	var asJSON io.Writer
	if *format == "json" {
		asJSON, t.stdout = stdout, stderr
	} else if err == nil && *format != "text" {
		err = fmt.Errorf("-format %q: use text or json", *format)
	}
	if err == nil && t.rounds < 1 {
		err = fmt.Errorf("-rounds %d: expected 1 or more", t.rounds)
	}
	if err != nil {
		fmt.Fprintln(stderr, terminal.Error(stderr, "power", err.Error()))
		return 2
	}
	if why := power.Lacks(); why != "" {
		fmt.Fprintf(t.stdout, "SKIP power of %s: %s\n", t.eng.Product, why)
		if t.writeResult(asJSON, why, nil) != nil {
			return 1
		}
		return 0
	}
	status, done, err := power.Alone()
	if err == nil && !done {
		ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
		defer stop()
		err = t.run(ctx)
		err = cmp.Or(err, t.writeResult(asJSON, "", err))
	}
	if err != nil {
		fmt.Fprintf(stderr, "power: %s: %v\n", t.eng.Product, err)
		return 1
	}
	return status
}

// trial of a product.
type trial struct {
	stdout io.Writer
	stderr io.Writer
	eng    *engine.Engine
	runDir string
	rounds int
	seed   uint64

	random *rand.Rand
	nodes  []string // variables of make, by which nodes are started
	disks  []*power.Disk
	// snapshots says that a node has restarted with a snapshot.
	snapshots bool
	outcomes  []outcome
	version   string // of the server

	addsOneNode bool
	oneNode     *outcome
}

// selectsNodes reports whether a knob may require several nodes.
func selectsNodes(knob string) bool {
	name, _, _ := strings.Cut(knob, "=")
	return name == "LEADER" || name == "READ_FROM" || name == "FAULTS"
}

func (t *trial) run(ctx context.Context) error {
	t.eng.Out = filepath.Join(t.eng.Out, "power") // they are no results
	t.eng.Knobs = slices.Concat(load, t.eng.Knobs)
	t.seed = cmp.Or(t.seed, rand.Uint64())
	t.random = rand.New(rand.NewPCG(t.seed, 0))
	// The fleet is this host's, whatever .env says, and its run directory is new.
	err := os.MkdirAll(t.runDir, 0o755)
	if err == nil {
		err = power.Cover(t.runDir)
	}
	if err == nil {
		err = hideEnv(filepath.Join(t.runDir, "../.env"))
	}
	if err == nil {
		err = os.Setenv("TMPDIR", t.runDir) // nothing is measured: it need not wait for who does
	}
	for _, durable := range []string{"synced", "written"} {
		if err == nil {
			err = t.cuts(ctx, durable, false)
		}
	}
	if err == nil && t.addsOneNode { // no other node's sync hides an early acknowledgement
		t.rounds = oneNodeRounds
		if err = t.cuts(ctx, "synced", true); err != nil {
			err = fmt.Errorf("CLUSTER=1, %w", err)
		}
	}
	return err
}

// hideEnv covers a .env file with an empty one. A directory of that name sets nothing.
func hideEnv(path string) error {
	if info, err := os.Stat(path); errors.Is(err, fs.ErrNotExist) || err == nil && info.IsDir() {
		return nil
	}
	return unix.Mount("/dev/null", path, "", unix.MS_BIND, "")
}

// cuts the power of a new cluster, and says how many writes are lost.
func (t *trial) cuts(ctx context.Context, durable string, oneNode bool) error {
	size, err := strconv.Atoi(os.Getenv("CLUSTER"))
	if err != nil {
		size = 3
	}
	dir := filepath.Join(t.runDir, durable)
	if oneNode {
		size, dir = 1, dir+"-1"
	}
	t.disks = nil
	for id := range size {
		node := filepath.Join(dir, fmt.Sprint("node", id+1))
		if err := os.MkdirAll(node, 0o755); err != nil {
			return err
		}
		d, err := power.Mount(node)
		if err != nil {
			return err
		}
		t.disks = append(t.disks, d)
	}
	t.nodes = []string{"DURABLE=" + durable, "DATA_DIR=" + dir}
	if durable == "synced" && os.Getenv("SNAPSHOT_EVERY") == "" {
		t.nodes = append(t.nodes, "SNAPSHOT_EVERY="+snapshotEvery)
	}
	if oneNode {
		t.nodes = append(t.nodes, "CLUSTER=1")
	}
	t.eng.Started, t.eng.Runs = t.nodes, t.rounds
	if err := t.eng.Make(ctx, "up", t.nodes...); err != nil {
		if oneNode && ctx.Err() == nil { // not every product can run alone
			fmt.Fprintf(t.stderr, "power: %s: not covered: a cluster of one node, which did not start: %v\n", t.eng.Product, err)
			return nil
		}
		return fmt.Errorf("DURABLE=%s: %w", durable, err)
	}
	var cuts int // after which all was as it should be
	var acked, lost int64
	var over chan error
	_, err = t.eng.Run(ctx, func(done []engine.Result) (*engine.Point, error) {
		n := len(done)
		if n > 0 {
			t.noteVersion(done[0].Run)
			if over == nil {
				return nil, errors.New("the run ended before the power failure: raise MEASURE")
			}
			r, err := done[n-1], <-over
			if durable == "written" && errors.Is(err, errStart) {
				// A product may refuse what is left of its files: all is lost then.
				cuts, acked, lost = cuts+1, acked+r.AckedTotal, lost+r.AckedTotal
				return nil, nil
			}
			if err != nil {
				return nil, fmt.Errorf("the nodes did not restart: %w", err)
			}
			if err := t.judge(ctx, durable, r); err != nil {
				return nil, err
			}
			cuts, acked, lost = cuts+1, acked+r.AckedTotal, lost+int64(r.Proof.Lost)
			if n == t.rounds || lost > 0 {
				return nil, nil
			}
		}
		over = nil
		measured := 0
		var setting outage.Round
		return &engine.Point{
			Progress: fmt.Sprintf("%s, %s, power failure %d of %d, %s  ", t.eng.Product, durable, n+1, t.rounds, t.eng.Ends(t.rounds-n)),
			Ready: func(nodes []engine.Node) error {
				if oneNode {
					setting = outage.Round{SyncTimes: []time.Duration{time.Millisecond}, Stall: []int{1}}
				} else if durable == "written" {
					setting = outage.ControlRound(n, size, engine.Leader(nodes), t.random)
				} else {
					setting = outage.NewRound(n, size, engine.Leader(nodes), t.random)
				}
				for i, d := range t.disks {
					d.SetSyncTime(setting.SyncTimes[i])
				}
				return nil
			},
			Second: func(s record.Second) {
				if s.Phase != "measure" {
					return
				}
				if measured++; measured == cutSecond {
					over = make(chan error, 1)
					go func() { over <- t.outage(ctx, setting, durable) }()
				} else if measured < cutSecond && durable == "written" {
					for _, d := range t.disks {
						d.WriteBack()
					}
				}
			},
		}, nil
	})
	if cuts > 0 {
		t.report(outcome{durable, cuts, acked, lost}, oneNode)
	}
	if errors.Is(err, engine.ErrInterrupted) {
		return err
	}
	if err != nil {
		logs := filepath.Join(t.eng.Out, time.Now().Format("20060102-150405")+"-nodes")
		err = errors.Join(err, nodelog.Save(filepath.Join(t.runDir, t.eng.Product), logs))
		return fmt.Errorf("DURABLE=%s, power failure %d (-seed %d): %w; the nodes' logs: %s", durable, cuts+1, t.seed, err, logs)
	}
	if durable == "synced" && !t.snapshots && !oneNode {
		fmt.Fprintf(t.stderr, "power: %s: %s\n", t.eng.Product, safety.NoSnapshot)
	}
	if durable == "written" && lost == 0 {
		return errors.New("nothing was lost with DURABLE=written: the test cannot detect a loss here, so the result for synced is inconclusive")
	}
	return t.eng.Make(ctx, "clean")
}

// errStart: nodes that have power again do not start.
var errStart = errors.New("the nodes did not start")

// outage of all nodes. Those that go on for a moment without their disks must not
// acknowledge anything.
func (t *trial) outage(ctx context.Context, r outage.Round, durable string) error {
	for _, id := range r.Stall {
		t.disks[id-1].SetSyncTime(time.Hour)
	}
	if r.Stall != nil {
		time.Sleep(outage.LastSyncs)
	}
	for _, d := range t.disks {
		d.Cut()
	}
	for _, id := range r.Stall {
		t.disks[id-1].SetSyncTime(outage.SlowDisk) // the restored disk inherits it
	}
	// Who has ended already, as it should, is an error of this.
	_ = t.eng.Make(ctx, "signal", "SIG=KILL")
	nodes, err := t.eng.Nodes(ctx)
	for _, n := range nodes {
		if n.Err == "" {
			return fmt.Errorf("node %d is still running", n.Node)
		}
	}
	if err == nil {
		err = forget("/dev/shm")
	}
	for id := range t.disks { // where only what is lost with them may be
		if err == nil {
			err = forget(filepath.Join(t.runDir, t.eng.Product, fmt.Sprint("node", id+1)))
		}
	}
	for i, d := range t.disks {
		if err == nil {
			t.disks[i], err = d.Restore(r.Share, t.random)
		}
	}
	if err != nil {
		return err
	}
	if r.First != nil {
		t.elect(ctx, r.First)
	}
	if durable == "synced" {
		if err := t.awaitRecovery(ctx); err != nil {
			return err
		}
	}
	if err := t.eng.Make(ctx, "up", t.nodes...); err != nil {
		return fmt.Errorf("%w: %w", errStart, err)
	}
	nodes, err = t.eng.Nodes(ctx)
	t.snapshots = t.snapshots || slices.ContainsFunc(nodes, func(n engine.Node) bool { return n.Snapshot > 0 })
	return err
}

// elect starts some of the nodes and waits until they have a leader. It only notes a failure,
// because some configurations require a particular node; starting all nodes reports the rest.
func (t *trial) elect(ctx context.Context, ids []int) {
	limited, cancel := context.WithTimeout(ctx, electionLimit)
	defer cancel()
	var list []string
	for _, id := range ids {
		list = append(list, strconv.Itoa(id))
	}
	names := strings.Join(list, ",")
	err := t.eng.Make(limited, "start", "NODES="+names)
	for err == nil { // start does not wait where forming the cluster is a step of its own
		var nodes []engine.Node
		if nodes, err = t.eng.Nodes(limited); slices.ContainsFunc(nodes, func(n engine.Node) bool { return n.Leads }) {
			return
		}
		time.Sleep(100 * time.Millisecond)
	}
	if limited.Err() != nil {
		err = fmt.Errorf("no leader within %v", electionLimit)
	}
	if ctx.Err() == nil {
		fmt.Fprintf(t.stderr, "power: %s: not covered: recovery by nodes %s alone: %v\n", t.eng.Product, names, err)
	}
}

// forget what the nodes had in memory. The client's host has power: what is its own, a
// product has in a folder with that name.
func forget(dir string) error {
	var folders []string
	err := filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case !e.IsDir():
			return os.Remove(path)
		case e.Name() == "client":
			return fs.SkipDir
		}
		folders = append(folders, path)
		return nil
	})
	for _, folder := range slices.Backward(folders) {
		_ = os.Remove(folder) // stays where the client has something
	}
	return err
}

// judge a run that had an outage.
func (t *trial) judge(ctx context.Context, durable string, r engine.Result) error {
	if durable == "written" && r.Proof.Lost > 0 {
		return nil
	}
	if r.AckedTotal == 0 {
		return errors.New("no write was acknowledged")
	}
	checks := proof.Safety(r.Run)
	if checks.Corroborated() && checks.Get(proof.Writes).Result == check.Passed {
		return t.eng.Make(ctx, "verify", "RECORD="+r.Row.Record)
	}
	// The run's own check may have met a cluster of which only some nodes had restarted. It is
	// repeated on all of them, and must then identify the writes.
	if checks.Result() == check.NotChecked && durable == "synced" {
		said, err := t.eng.Output(ctx, "verify", "RECORD="+r.Row.Record)
		if err != nil || strings.Contains(said, " acknowledged writes once") && !strings.Contains(said, "OK: "+record.NotChecked) {
			return err
		}
	}
	return fmt.Errorf("%s: %s: %s", r.Proof.State, checks.Reason(), r.Row.Record)
}

// number with a comma for each thousand.
func number(n int64) string { return message.NewPrinter(language.English).Sprintf("%d", n) }
