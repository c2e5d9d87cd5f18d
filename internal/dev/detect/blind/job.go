package blind

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"runtime"
	"strconv"
	"syscall"
	"time"

	"raftrig/internal/emulation/conditions"
	"raftrig/internal/fleet/control"
	"raftrig/record"
)

// role is the first argument with which this program runs a job inside a private fleet.
const role = "internal-case"

// timeout is several times the longest job, which is etcdctl's minute or a JIT warm-up.
func (c Case) timeout() time.Duration { return 3 * (time.Minute + c.jitWarmup()) }

// Files in a job's directory. The outcome is written last, and marks the job as done.
const (
	outcomeFile = "outcome.json"
	recordFile  = "record.json"
	trafficFile = "traffic.json" // the record of the other client in a passive case
	logFile     = "run.log"
)

// job is one run on a fresh cluster.
type job struct {
	Case          Case
	Checkout, Dir string
	// Data is the directory for logs on a real disk. It reaches the record, so it must not name the cause.
	Data string
	// Capacity is that of the case's setting, in requests per second, if its load is a share.
	Capacity float64
	// Etcdctl is the program to run instead of raftrig's client, if any.
	Etcdctl string
}

// outcome is how a job ended.
type outcome struct {
	Case   Case
	Commit string
	// Lacks says why this host cannot plant the case, and Err why the job failed.
	Lacks, Err string `json:",omitzero"`
	// Answer is etcdctl's.
	Answer string `json:",omitzero"`
	// Replaced counts the earlier runs of the job.
	Replaced int `json:",omitzero"`

	// run has the diagnosis, and load what the writing client measured. They differ in a passive case.
	run, load *record.Run
}

// lacksError means that the host cannot plant a cause.
type lacksError string

func (e lacksError) Error() string { return string(e) }

func (c Case) conditions() (*record.Conditions, error) {
	voters, _ := strconv.Atoi(cmp.Or(c.Options["CLUSTER"], "3"))
	nonVoters, _ := strconv.Atoi(c.Options["NON_VOTERS"])
	return conditions.Parse(func(name string) string { return c.Options[name] }, voters+nonVoters)
}

// execute runs the job once, unless ctx ends. A failed run is an outcome, not an error.
func (j job) execute(ctx context.Context) (*outcome, error) {
	if err := errors.Join(os.RemoveAll(j.Dir), os.RemoveAll(j.Data), os.MkdirAll(j.Dir, 0o755)); err != nil {
		return nil, err
	}
	defer os.RemoveAll(j.Data)
	// The workspace's path reaches the record, so it must not name the cause.
	root, err := os.MkdirTemp("", "raftrig-case-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(root)
	if err := j.Case.link(j.Checkout, root); err != nil {
		return nil, err
	}
	o := new(outcome)
	if err = j.spawn(ctx, root); err == nil {
		err = readJSON(filepath.Join(root, outcomeFile), o)
	}
	if err != nil {
		o.Err = err.Error()
	}
	o.Case, o.Commit = j.Case, record.Commit
	return o, ctx.Err()
}

// spawn runs this program in a private fleet with the case's conditions, as raftrig does.
func (j job) spawn(ctx context.Context, root string) error {
	ctx, cancel := context.WithTimeout(ctx, j.Case.timeout())
	defer cancel()
	emulated, err := j.Case.conditions()
	text, err2 := json.Marshal(j)
	self, err3 := os.Executable()
	if err := errors.Join(err, err2, err3); err != nil {
		return err
	}
	log, err := os.Create(filepath.Join(j.Dir, logFile))
	if err != nil {
		return err
	}
	defer log.Close()
	alone := control.AloneRequest{Conditions: emulated, Command: []string{self, role, string(text)}}
	cmd := exec.CommandContext(ctx, filepath.Join(root, "bin/fleet"), alone.Args()...)
	// Options in the caller's environment must not reach the cluster.
	cmd.Env = j.Case.options(func(name string) bool { return name == "CLUSTER" || name == "NON_VOTERS" })
	cmd.Env = append(cmd.Env, "PATH="+os.Getenv("PATH")+":/usr/sbin:/sbin", "HOME="+os.Getenv("HOME"), "TMPDIR="+root,
		"RAFTRIG_BUILT="+filepath.Join(j.Checkout, j.Case.Product), j.Case.Slowness.Env())
	cmd.Dir, cmd.Stdout, cmd.Stderr = root, log, log
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Pdeathsig: syscall.SIGTERM}
	cmd.Cancel, cmd.WaitDelay = func() error { return cmd.Process.Signal(syscall.SIGTERM) }, 30*time.Second
	runtime.LockOSThread() // Pdeathsig fires when the thread ends
	defer runtime.UnlockOSThread()
	return cmd.Run()
}

// Child runs a job and exits, if the process's arguments name one. A program that calls
// Trial.Run has to call it first.
func Child() {
	if len(os.Args) != 3 || os.Args[1] != role {
		return
	}
	// A CPU quota would outlive the namespaces, so a signal has to undo it.
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	var j job
	var o outcome
	err := json.Unmarshal([]byte(os.Args[2]), &j)
	if err == nil {
		o.Answer, err = j.inside(ctx)
	}
	stop()
	if lacks, ok := errors.AsType[lacksError](err); ok {
		o.Lacks = string(lacks)
	} else if err != nil {
		o.Err = err.Error()
	}
	if err := writeJSON(outcomeFile, o); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	os.Exit(0)
}

// saved returns the outcome in a job's directory, or nil if the job is not done.
func saved(dir string) (*outcome, error) {
	o := new(outcome)
	err := readJSON(filepath.Join(dir, outcomeFile), o)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	return o, o.readRecords(dir)
}

func (o *outcome) readRecords(dir string) error {
	if o.Lacks+o.Err+o.Answer != "" {
		return nil
	}
	o.run = new(record.Run) // a watch lacks the load that record.Read requires
	err := readJSON(filepath.Join(dir, recordFile), o.run)
	if o.load = o.run; err == nil && o.Case.Access == passive {
		o.load, err = record.Read(filepath.Join(dir, trafficFile))
	}
	return err
}

func readJSON(path string, v any) error {
	data, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	if err := json.Unmarshal(data, v); err != nil {
		return fmt.Errorf("%s: %w: remove its directory to run the case again", path, err)
	}
	return nil
}

func writeJSON(path string, v any) error {
	data, err := json.MarshalIndent(v, "", " ")
	if err != nil {
		return err
	}
	return record.WriteFile(path, append(data, '\n'))
}
