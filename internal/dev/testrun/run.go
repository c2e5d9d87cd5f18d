package main

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"raftrig/internal/testkit/noise"
)

// By default the race detector sleeps for a second whenever a process exits. It also remaps the
// shadow memory of each large allocation, and the page faults can double a test's CPU time.
const raceOptions = "atexit_sleep_ms=0 clear_shadow_mmap_threshold=16777216"

type runner struct {
	dir       string
	binaries  string // keeps the test binaries, so that a second suite or a rerun links nothing
	out       io.Writer
	pattern   string
	parallel  int
	rounds    int
	env       []string
	reruns    int              // of all stages so far
	failed    []byte           // the output of the jobs that have failed so far
	test2json string           // the program
	expected  []*regexp.Regexp // the skips that are no failure; nil for all
}

// goFlags keeps those of scripts/go-env.sh, with which make starts this program, so that all builds share one cache.
func goFlags() string { return "GOFLAGS=" + os.Getenv("GOFLAGS") + " -trimpath" }

// command runs in a process group of its own, which gets SIGTERM when ctx ends. Its leader also
// gets SIGTERM if this program is killed.
func (r *runner) command(ctx context.Context, argv ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, argv[0], argv[1:]...)
	cmd.Dir = r.dir
	// make exports these, which would apply to the commands under test.
	inherited := slices.DeleteFunc(os.Environ(), func(v string) bool {
		name, _, _ := strings.Cut(v, "=")
		return slices.Contains([]string{"PRODUCTS", "ROUNDS", "RAFTRIG_WORKDIR"}, name)
	})
	cmd.Env = slices.Concat(inherited, r.env, []string{"CGO_ENABLED=0", "MAKEFLAGS=", "MAKELEVEL=", noise.FileVariable + "=",
		goFlags(), "GORACE=" + raceOptions + " " + os.Getenv("GORACE")})
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGTERM}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGTERM) }
	cmd.WaitDelay = 10 * time.Second
	return cmd
}

func (r *runner) goCommand(ctx context.Context, race bool, args ...string) ([]byte, error) {
	cmd := r.command(ctx, append([]string{"go"}, args...)...)
	if race {
		cmd.Args = slices.Insert(cmd.Args, 2, "-race")
		cmd.Env = append(cmd.Env, "CGO_ENABLED=1")
	}
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("go %s: %w\n%s", args[0], err, &stderr)
	}
	return out, nil
}

// runAll runs the jobs in order, several at a time, and then reruns the tests that met host noise.
func (r *runner) runAll(ctx context.Context, jobs []*job) error {
	if err := r.compile(ctx, jobs); err != nil {
		return err
	}
	var running sync.WaitGroup
	var printing sync.Mutex
	slots := make(chan struct{}, r.parallel)
	for _, j := range jobs {
		taken := min(max(1, j.slots), r.parallel)
		if j.background {
			taken = 0
		}
		for range taken {
			slots <- struct{}{}
		}
		running.Go(func() {
			defer func() {
				for range taken {
					<-slots
				}
			}()
			r.run(ctx, j)
			printing.Lock()
			defer printing.Unlock()
			if ctx.Err() == nil {
				r.progress(j)
			}
		})
	}
	running.Wait()
	if ctx.Err() == nil {
		r.rerun(ctx, jobs)
	}
	return context.Cause(ctx)
}

func (r *runner) run(ctx context.Context, j *job) {
	j.began = time.Now()
	cmd := r.supervised(ctx, j.argv...)
	cmd.Env = append(cmd.Env, j.env...)
	if j.background {
		cmd.Args[1] = backgroundArg
	}
	if j.pkg != nil {
		// test2json ignores SIGINT. Tests that send Ctrl-C must not inherit that.
		cmd.Args = slices.Concat(cmd.Args, []string{r.test2json, "-t", "env", "--default-signal=INT,QUIT",
			j.binary, "-test.v=test2json", "-test.paniconexit0"}, j.flags)
		if j.want != nil {
			cmd.Args = append(cmd.Args, "-test.run="+exactly(j.want...))
		}
		cmd.Dir = j.pkg.Dir
	}
	marks := ""
	if !j.final {
		f, err := os.CreateTemp("", "raftrig-noise-")
		if j.err = err; err != nil {
			return
		}
		f.Close()
		marks = f.Name()
		defer os.Remove(marks)
		defer j.readNoise(marks)
	}
	cmd.Env = append(cmd.Env, noise.FileVariable+"="+marks)
	cmd.Stdout, cmd.Stderr = j, j
	j.err = cmd.Run()
	j.wall = time.Since(j.began)
	j.readPrintedSkips()
	if absent := j.absent(); j.err == nil && len(absent) > 0 {
		j.err = fmt.Errorf("there is no test %s", strings.Join(absent, ", "))
	}
	if s := cmd.ProcessState; s != nil {
		j.cpu = s.UserTime() + s.SystemTime()
	}
}

// supervised is command for a job.
func (r *runner) supervised(ctx context.Context, argv ...string) *exec.Cmd {
	return r.command(ctx, append([]string{"/proc/self/exe", superviseArg}, argv...)...)
}
