package rig

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"raftrig/internal/catalog"
	"raftrig/internal/fleet"
	"raftrig/internal/host/hostlock"
	"raftrig/internal/option"
	"raftrig/internal/results/proof"
	"raftrig/internal/run/clienterror"
	"raftrig/internal/system/exit"
	"raftrig/internal/system/osfile"
	"raftrig/record"
)

// Config is one complete run.
type Config struct {
	// Root is a checkout of raftrig, or the working directory of an installed one.
	// By default it is found from the working directory. Outside a checkout, the raftrig
	// on the PATH provides the products; see docs/install.md.
	Root string
	// Product is a name, such as "hashiraft", or a folder.
	Product string
	// Options are those of the commands up and client, by name; see docs/options.md.
	Options map[string]string
	// Progress is called for each second of the run. It may be nil.
	Progress func(record.Progress)
	// Notice gets what delays the load, such as a wait for another run on this host, which
	// the option LOCK_TIMEOUT limits. It may be nil.
	Notice func(line string)
}

// Run builds the product, starts a cluster on empty data, loads it, stops it, and
// returns the run's record, which is also written to the results folder. An INVALID
// verdict or a missed SLO is in the record and is not an error. A safety violation is an error,
// and the record is returned with it. When ctx ends, the load stops and the record covers what was measured.
func Run(ctx context.Context, cfg Config) (run *record.Run, err error) {
	w, err := Find()
	if cfg.Root != "" {
		w, err = At(cfg.Root)
	}
	if err != nil {
		return nil, err
	}
	if w.Home == "" && catalog.Find(cfg.Product).Class != "" && !osfile.Exists(filepath.Join(w.Root, cfg.Product, "Makefile")) {
		return nil, errNoHome
	}
	var options []string
	for name, value := range cfg.Options {
		if o := option.Lookup(name); o != nil && o.Group == option.Conditions && value != "" {
			return nil, exit.Usagef("%s: only raftrig's command line emulates conditions: remove the option", name)
		}
		options = append(options, name+"="+value)
	}
	slices.Sort(options)
	p, err := w.Product(cfg.Product, options...)
	if err != nil {
		return nil, err
	}
	if err := p.Check([]string{"up", "client"}); err != nil {
		return nil, err
	}
	if p, err = p.With(option.Set{}.With(options...).RunName(p.uses)...); err != nil {
		return nil, err
	}
	report := func(x record.Progress) {
		if x.Second != nil && cfg.Progress != nil {
			cfg.Progress(x)
		} else if x.Second == nil && cfg.Notice != nil {
			cfg.Notice(x.Line)
		}
	}
	said := Capture{Progress: report}
	if err := p.precheckRun(ctx, said.Streams(nil)); err != nil { // before any wait for another run
		return nil, said.Explain(err)
	}
	if err := p.Free(ctx); err != nil {
		return nil, err
	}
	err = p.Fresh(ctx, said.Streams(nil), func(p *Product) (err error) {
		run, _, err = p.Watch(ctx, nil, report)
		return err
	})
	err = said.Explain(err)
	if run != nil && proof.Violated(run) {
		err = errors.Join(errors.New("safety violation: "+run.Proof.Text), err)
	}
	return run, err
}

// precheckRun refuses a run of the client that would fail on a fresh cluster.
func (p *Product) precheckRun(ctx context.Context, s Streams) error {
	if err := p.Supports(ctx); err != nil {
		return err
	}
	if err := p.Precheck(ctx, "client"); err != nil {
		return err
	}
	return p.PrecheckClient(ctx, s, "client", false)
}

// Free fails if a node of the product is running.
func (p *Product) Free(ctx context.Context) error {
	q, err := p.With(option.JSON.Is(1), "NODES=")
	if err != nil {
		return err
	}
	a, err := q.assemble(ctx, "")
	if err != nil {
		return err
	}
	reserver := a.reserver()
	reserver.removeAbandoned(ctx, Streams{})
	var said Capture
	err = q.Do(ctx, said.Streams(nil), "status")
	if err := reserver.checkVacant(ctx); err != nil {
		return err
	}
	var nodes []nodeReply
	// The status is 1 when a node is down.
	if json.Unmarshal(said.Stdout.Bytes(), &nodes) != nil {
		return errors.Join(said.Explain(err), fmt.Errorf("the state of the %s nodes is unknown", p.Name))
	}
	for _, n := range nodes {
		if n.Err == "" {
			return reserver.runningError(n.Node)
		}
	}
	return nil
}

// Watch runs the client once on the running cluster, and returns the record and its path. again is
// as in Streams. progress receives each second, and the client's notices, such as that it waits for
// another run on its host. Those have no Second.
func (p *Product) Watch(ctx context.Context, again <-chan struct{}, progress func(record.Progress)) (*record.Run, string, error) {
	p, err := p.With(option.JSON.Is(1), "REPEATS=")
	if err != nil {
		return nil, "", err
	}
	path := ""
	said := Capture{Progress: func(x record.Progress) {
		if x.Record != "" {
			path = x.Record
		} else if x.Second != nil || x.Line != "" {
			progress(x)
		}
	}}
	err = p.Do(ctx, said.Streams(again), "client")
	if lost := p.held.lost(); lost != nil { // the product is not to blame for nodes that were stopped
		p.held.reported.Store(true)
		if fleet.HasStranded(p.Root) && said.Message != "" { // fleet has said where the record is
			lost = fmt.Errorf("%w; %s", lost, said.Message)
		}
		return nil, "", lost
	}
	switch {
	case path != "":
	case said.Message != "" && (err == nil || errors.As(err, new(ExitError))):
		return nil, "", clienterror.New(said.errorCode, said.Message)
	case err != nil:
		return nil, "", fmt.Errorf("the client ended without a record: %w", err)
	default:
		return nil, "", errors.New("the client ended without a record")
	}
	path = osfile.From(p.Root, path)
	run, err := record.Read(path)
	return run, path, err
}

// Capture collects the output of commands for a program.
type Capture struct {
	Stdout bytes.Buffer
	// Message is the last line on the standard error that is neither progress nor
	// make's own.
	Message string
	// Progress receives what a client reports as JSON. It may be nil.
	Progress func(record.Progress)
	// Warning receives each warning about the product's servers. It may be nil.
	Warning func(line string)

	// errorCode is the kind of error that a client has reported; see package clienterror.
	errorCode string
}

// warningLine is how a warning reaches a Capture, also through make.
type warningLine struct {
	Warning string `json:"warning"`
}

// Streams returns streams that write to the capture.
func (c *Capture) Streams(again <-chan struct{}) Streams {
	return Streams{Stdout: &c.Stdout, Stderr: &Lines{Line: c.read}, Again: again, outlives: true, captured: true}
}

// read takes a line of the standard error.
func (c *Capture) read(line string) {
	var report struct {
		record.Progress
		warningLine
	}
	isReport := strings.HasPrefix(line, "{") && json.Unmarshal([]byte(line), &report) == nil
	line = strings.TrimSpace(line)
	switch {
	case !isReport:
		if line != "" && !makeOwnRE.MatchString(line) {
			c.Message = line
		}
	case report.Warning != "":
		if c.Warning != nil {
			c.Warning(report.Warning)
		}
	case report.ErrorCode != "":
		c.errorCode = report.ErrorCode
	case c.Progress != nil:
		c.Progress(report.Progress)
	}
}

// Explain replaces a bare exit status by the program's message, as an error of the kind that the
// program has reported.
func (c *Capture) Explain(err error) error {
	if errors.As(err, new(ExitError)) && c.Message != "" {
		return clienterror.New(c.errorCode, c.Message)
	}
	return err
}

// RunningError is the error of Free for a node that is running.
type RunningError struct {
	Product string
	Node    int

	argument string
	// owner is the command that uses the node, if it is part of a temporary cluster.
	owner hostlock.Holders
}

func (e RunningError) Error() string {
	if e.owner != nil {
		return fmt.Sprintf("node %d of %s is in use by %s (process %s), and this command starts a cluster of its own: wait for that command to finish", e.Node, e.Product, e.owner[0].Command, e.owner[0].PID)
	}
	return fmt.Sprintf("node %d of %s is running, and this command starts a cluster of its own: run raftrig %s stop", e.Node, e.Product, cmp.Or(e.argument, e.Product))
}
