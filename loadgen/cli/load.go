package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"raftrig/internal/host/hostlock"
	"raftrig/internal/option/knobs"
	"raftrig/internal/render/terminal"
	"raftrig/internal/report/summary"
	"raftrig/internal/results/proof"
	"raftrig/internal/run"
	"raftrig/internal/run/join"
	"raftrig/internal/text/typed"
	"raftrig/record"
)

const lockTimeoutFlag = "lock-timeout"

// load is the client's main command: one run, from its flags to its summary.
func (c *command) load(ctx context.Context, args []string) error {
	options, err := c.parseRun(args)
	if invitation := os.Getenv(join.Env); invitation != "" {
		return run.Join(ctx, options, invitation, err)
	} else if err != nil {
		return err
	}

	return run.Run(ctx, options, func(r run.Result) error {
		if err := c.printRun(r.Record, r.Files, r.WriteErr); err != nil {
			return err
		}
		return outcome(r.Record)
	})
}

// parseRun parses the command line of a run. The options are usable even after an error.
func (c *command) parseRun(args []string) (run.Options, error) {
	c.knobs = knobs.Register(c.flags, c.product)
	asJSON := c.flags.Bool("json", false, "report each second and the record's path on stderr as JSON")
	clients := c.flags.String("clients", "", "private `addresses` of all clients that share the run, this one's first; fleet client starts the others")
	var limit hostlock.Limit
	c.flags.Func(lockTimeoutFlag, "longest `duration` to wait for another run on this host (default no limit)", func(text string) (err error) {
		limit.Set = true
		limit.Longest, err = typed.Duration(text)
		return err
	})
	err := c.parse(args)
	return run.Options{
		Target: c.target, Knobs: c.knobs, Clients: strings.Split(*clients, ","), ProductFlags: c.productFlagValues,
		LockDir: c.lockDir, LockLimit: limit, Stderr: c.stderr, JSON: *asJSON,
	}, err
}

func (c *command) productFlagValues() map[string]string {
	values := map[string]string{}
	for _, name := range c.productFlags {
		values[name] = c.flags.Lookup(name).Value.String()
	}
	return values
}

// printRun prints the summary and the files' paths. It returns writeErr, or else its own failure.
func (c *command) printRun(result *record.Run, files run.Files, writeErr error) error {
	err := c.summary(c.stdout, result)
	line := func(wanted bool, text string) {
		if wanted && err == nil {
			_, err = fmt.Fprintln(c.stdout, text)
		}
	}
	line(files.Record != "" && c.flags.Name() == "", "single run; use REPEATS=5 to measure run-to-run variation") // not within diagnose
	line(files.Record != "", terminal.RecordLabel+files.Record)
	line(files.Diagram != "", "linearizability violation diagram: "+files.Diagram)
	line(files.Evidence != "", "evidence: "+files.Evidence)
	err = cmp.Or(c.writeResult(result), err)
	switch {
	case writeErr != nil && files.Record == "" && c.result == nil:
		// No folder has taken the record, so it is printed rather than lost.
		return errors.Join(writeErr, record.Print(c.stdout, result))
	case writeErr != nil:
		return writeErr
	case err != nil:
		return fmt.Errorf("the summary could not be printed: %w; the record is %s", err, files.Record)
	}
	return nil
}

// outcome returns the error that gives a finished run its exit status.
func outcome(result *record.Run) error {
	if result.Rig.Fault != "" {
		return errors.New(result.Rig.Fault)
	}
	if err := cmp.Or(result.Unrecovered(), proof.LivenessViolation(result)); err != nil {
		return err
	}
	switch {
	case proof.Violated(result):
		return errors.New("safety violation: " + result.Proof.Text)
	case result.Missed():
		return errMissed
	case !result.Verdict.Valid, result.SLO != nil && result.Evidence() != record.ProvenMet:
		return errInvalid
	}
	return nil
}

// summaryFor selects the summary for a person or for a script. It reads the flags only when it prints.
func (c *command) summaryFor(out io.Writer) func(io.Writer, *record.Run) error {
	if !terminal.Is(out) {
		return summary.Summary
	}
	return func(w io.Writer, r *record.Run) error {
		if f := c.flags.Lookup(knobs.FullSummaryFlag); f != nil && f.Value.String() == "true" {
			return summary.TerminalSummary(w, r)
		}
		return summary.ShortSummary(w, r)
	}
}
