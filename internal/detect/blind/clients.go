package blind

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"raftrig/internal/option"
	"raftrig/record"
	"raftrig/rig"
)

// knobs are common to all loads. An overloaded cluster would take long to drain and to check.
func knobs(measure time.Duration) []string {
	return []string{"WARMUP=" + warmup.String(), "MEASURE=" + measure.String(), "DRAIN_TIMEOUT=300ms", "HISTORY=0", "LEADER=0"}
}

// foreignClient is the command line of the product's client for an existing cluster.
func (c *cluster) foreignClient(verb ...string) []string {
	argv := slices.Concat([]string{c.product.Bin(c.Case.Product + "-client")}, verb, []string{"-endpoints", c.endpoint()})
	if c.Case.Product == nats {
		argv = append(argv, "-monitor-at", "8222")
	}
	return argv
}

func (c *cluster) foreignLoad(measure time.Duration) []string {
	return slices.Concat(c.foreignClient(), []string{"-json", "FOREIGN=1"}, c.Case.options(option.IsKnob), knobs(measure))
}

// measure runs the client, whose record has the diagnosis.
func (c *cluster) measure(ctx context.Context) error {
	p := c.product
	recipe := []string{"make", "-root", p.Root, "-folder", p.Folder, "-goals", "none", "client", "JSON=1"}
	cmd := exec.CommandContext(ctx, p.Bin("raftrig"), slices.Concat(recipe, c.Case.options(notCondition), knobs(window))...)
	if c.Case.Access == existing {
		cmd = c.remote(ctx, c.foreignLoad(window)...)
	}
	return c.load(cmd, recordFile, func() error { return c.disturb(ctx, window, cmd.Process) })
}

// watch runs diagnose while another client writes.
func (c *cluster) watch(ctx context.Context) error {
	traffic := c.onClient(ctx, c.foreignLoad(10*window)...)
	return c.load(traffic, trafficFile, func() error {
		defer traffic.Process.Signal(os.Interrupt)
		var document bytes.Buffer
		cmd := c.remote(ctx, append(c.foreignClient("diagnose"), "-measure", window.String(), "-json-result")...)
		cmd.Stdout, cmd.Stderr = &document, os.Stderr
		if err := cmd.Start(); err != nil {
			return err
		}
		if err := errors.Join(c.disturb(ctx, window, nil), cmd.Wait()); err != nil {
			return fmt.Errorf("diagnose: %w", err)
		}
		return record.WriteFile(filepath.Join(c.Dir, recordFile), document.Bytes())
	})
}

// load runs a client, calls during when its warm-up has ended, and keeps its record as file.
func (c *cluster) load(cmd *exec.Cmd, file string, during func() error) error {
	var (
		path   string
		once   sync.Once
		beside sync.WaitGroup
		failed error
	)
	said := rig.Capture{Progress: func(p record.Progress) {
		if path = cmp.Or(p.Record, path); p.Second != nil { // the warm-up is one second
			once.Do(func() { beside.Go(func() { failed = during() }) })
		}
	}}
	cmd.Stdout, cmd.Stderr = os.Stdout, io.MultiWriter(os.Stderr, said.Streams(nil).Stderr)
	exit := cmd.Run() // most plants make a run INVALID
	if beside.Wait(); path == "" {
		return fmt.Errorf("the client wrote no record (%v): %s", exit, said.Message)
	}
	run, err := record.Read(path)
	if err != nil {
		return err
	}
	if c.Case.Access != own && (!run.Cluster.Foreign || run.Conditions != nil || run.Emulation != nil) {
		failed = errors.New("the client has recognized the cluster as raftrig's own")
	}
	return errors.Join(failed, record.Write(filepath.Join(c.Dir, file), run))
}

// checkPerf runs etcdctl check perf, which writes 150 keys per second for a minute.
func (c *cluster) checkPerf(ctx context.Context) (string, error) {
	var out bytes.Buffer
	cmd := c.remote(ctx, c.Etcdctl, "--endpoints", c.endpoint(), "check", "perf")
	cmd.Stdout, cmd.Stderr = &out, &out
	if err := cmd.Start(); err != nil {
		return "", err
	}
	err, exit := c.disturb(ctx, time.Minute, nil), cmd.Wait() // FAIL has exit status 1
	fmt.Print(out.String())
	answer := perfAnswer(out.String())
	if answer == "" {
		return "", fmt.Errorf("etcdctl printed no verdict (%v)", exit)
	}
	return answer, err
}

var perfLineRE = regexp.MustCompile(`(PASS|FAIL|Slowest request|Stddev)[^\r\n]*`)

// perfAnswer returns etcdctl's verdict and then its findings, or "" if there is no verdict.
func perfAnswer(output string) string {
	lines := perfLineRE.FindAllString(output, -1)
	last := len(lines) - 1
	if last < 0 || lines[last] != "PASS" && lines[last] != "FAIL" {
		return ""
	}
	return fmt.Sprintf("%s (%s)", lines[last], strings.ReplaceAll(strings.Join(lines[:last], "; "), "PASS: ", ""))
}
