// Command sizingtrial scores the estimates of raftrig choose with RATE. For each of ten loads, it compares the
// estimate from a quarter of the load with a run of the whole load, and appends the result to the trial's file.
// Run it in the root of a checkout, on an idle host. It uses the raftrig in PATH, which should be this checkout's
// make install: a checkout's own bin/raftrig would check its builds before each of the twenty commands.
//
//	go run ./internal/dev/sizingtrial
//
// The last line of the kind "trial" in that file has the method. -load tries the program on another load, and only prints.
package main

import (
	"bytes"
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"slices"
	"strings"
	"time"

	"raftrig/internal/analysis/sizing"
	"raftrig/internal/study/size"
	"raftrig/internal/system/exit"
	"raftrig/record"
)

const trialFile = "figures/trials/sizing.jsonl"

// method is a line of the kind "trial".
type method struct {
	Kind      string
	Tolerance float64
	// Loads each begin with their product. Their groups divide by 24, so that a quarter and an eighth are exact.
	Loads []string
	// Both sides have the Common options. No run misses their SLO, so none is repeated for that.
	Common, Quarter, Whole string
}

func main() {
	other := flag.String("load", "", "a product and its `options`, to run instead of the ten loads")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	err := run(ctx, strings.TrimSpace(*other))
	if stop(); err != nil {
		fmt.Fprintln(os.Stderr, "sizingtrial:", err)
		os.Exit(exit.Failure)
	}
}

func run(ctx context.Context, other string) error {
	if _, err := exec.LookPath("raftrig"); err != nil {
		return fmt.Errorf("%w: run make install", err)
	}
	f, err := os.OpenFile(trialFile, os.O_RDWR|os.O_APPEND, 0)
	if err != nil {
		return fmt.Errorf("%w: run this in the root of a checkout", err)
	}
	defer f.Close()
	m, err := newestMethod(f)
	if err != nil {
		return fmt.Errorf("%s: %w", trialFile, err)
	}
	out := io.MultiWriter(f, os.Stdout)
	if other != "" {
		m.Loads, out = []string{other}, os.Stdout
	}
	return m.trial(ctx, out)
}

func newestMethod(lines io.Reader) (newest method, err error) {
	for d := json.NewDecoder(lines); d.More(); {
		var line method
		if err := d.Decode(&line); err != nil {
			return newest, err
		}
		if line.Kind == "trial" {
			newest = line
		}
	}
	return newest, nil
}

// trial writes a line for each load, and then the score. A load that fails to run counts as a miss.
func (m method) trial(ctx context.Context, out io.Writer) error {
	dir, err := os.MkdirTemp("", "sizingtrial")
	if err != nil {
		return err
	}
	fmt.Fprintln(os.Stderr, "the records are kept in", dir)
	lines, began := json.NewEncoder(out), time.Now()
	var host record.Environment
	var cases []outcome
	for i, load := range m.Loads {
		estimate, full, err := m.measure(ctx, dir, strings.Fields(load), fmt.Sprint("load-", i+1))
		if ctx.Err() != nil {
			return ctx.Err()
		}
		c := outcome{Kind: "case", Load: load}
		if err != nil {
			c.Failure = err.Error()
		} else {
			c.compare(estimate, sizing.Busiest(full))
			c.WholeInvalid, host = full.Verdict.Codes(), full.Environment
		}
		if err := lines.Encode(c); err != nil {
			return err
		}
		cases = append(cases, c)
	}
	s := scoreOf(cases)
	s.Host, s.Commit, s.Seconds = fmt.Sprintf("%d cores of %s", host.CoresAllowed, host.CPU), host.Commit, int(time.Since(began).Seconds())
	return lines.Encode(s)
}

// measure uses the commands as a user would. name keeps a plan apart from one that has failed.
func (m method) measure(ctx context.Context, dir string, load []string, name string) (estimate sizing.State, full *record.Run, err error) {
	product, options := load[0], slices.Concat(load[1:], strings.Fields(m.Common))
	var report size.Report
	if err := raftrig(ctx, dir, &report, []string{"choose", "PRODUCTS=" + product, "NAME=" + name}, options, strings.Fields(m.Quarter)); err != nil {
		return estimate, nil, err
	}
	full = new(record.Run)
	return report.Products[0].States[0], full, raftrig(ctx, dir, full, []string{product, "client"}, options, strings.Fields(m.Whole))
}

// raftrig decodes a command's result, which an INVALID or undecided one has too.
func raftrig(ctx context.Context, dir string, result any, args ...[]string) error {
	var notes bytes.Buffer
	cmd := exec.CommandContext(ctx, "raftrig", slices.Concat(args...)...)
	cmd.Dir, cmd.Stderr, cmd.Cancel = dir, &notes, func() error { return cmd.Process.Signal(os.Interrupt) }
	out, err := cmd.Output()
	if json.Unmarshal(out, result) != nil {
		_, _ = notes.WriteTo(os.Stderr)
		return fmt.Errorf("%s has no result: %v", strings.Join(args[0][:2], " "), err)
	}
	return nil
}
