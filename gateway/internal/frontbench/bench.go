// Package frontbench measures the server CPU per request of the common front ends with no
// Raft behind them, interleaved with a bare socket echo. With -groups, it measures the client's
// CPU per request with one Raft group and with many.
package frontbench

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"
	"time"

	"raftrig/internal/render"
	"raftrig/internal/text/typed/typedflag"
	"raftrig/loadgen"
)

const (
	size        = 64
	outstanding = 100

	pipelinedTargetUS = 1.0
	ratioTarget       = 1.5
)

// shapes are the numbers of connections.
var shapes = [...]int{1, outstanding}

// Main runs the benchmark, or one of its own servers, and returns the exit status.
func Main(args []string, stdout, stderr io.Writer) int {
	if status, ok := serveOwn(args, stdout, stderr); ok {
		return status
	}
	f := flag.NewFlagSet("frontbench", flag.ContinueOnError)
	rounds := f.Int("rounds", 9, "interleaved rounds")
	window := f.Duration("window", 500*time.Millisecond, "measurement window per server, shape and round")
	groups := f.Int("groups", 0, "instead, compare the client's CPU per request with one Raft group and with this `number`")
	err := typedflag.Parse(f, args)
	if errors.Is(err, flag.ErrHelp) {
		fmt.Fprintln(stdout, "frontbench [flags] [NAME=PROGRAM ...]: each PROGRAM is a null server that takes --addr and --port")
		f.SetOutput(stdout)
		f.PrintDefaults()
		return 0
	}
	servers := ownServers()
	for _, arg := range f.Args() {
		name, program, ok := strings.Cut(arg, "=")
		if !ok {
			err = fmt.Errorf("%q: expected NAME=PROGRAM", arg)
		}
		servers = append(servers, &server{name: name, argv: []string{program}})
	}
	if err == nil && (*rounds < 1 || *window <= 0) {
		err = errors.New("-rounds and -window must be positive")
	}
	if err == nil && *groups != 0 && (*groups < 2 || *groups > loadgen.MaxGroups || f.NArg() > 0) {
		err = fmt.Errorf("-groups requires 2 to %d, and no PROGRAM", loadgen.MaxGroups)
	}
	if err != nil {
		fmt.Fprintf(stderr, "frontbench: %v (see -help)\n", err)
		return 2
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if *groups > 0 {
		err = compareGroups(ctx, stdout, *groups, *rounds, *window)
	} else {
		err = measure(ctx, servers, *rounds, *window)
		report(stdout, servers)
	}
	if err != nil {
		fmt.Fprintf(stderr, "frontbench: %v\n", err)
		return 1
	}
	return 0
}

// measure adds a sample per round to each server. Only complete rounds are kept.
func measure(ctx context.Context, servers []*server, rounds int, window time.Duration) error {
	for _, s := range servers {
		stop, err := s.start(ctx)
		if err != nil {
			return fmt.Errorf("%s: %w", s.name, err)
		}
		defer stop()
	}
	for round := range rounds {
		samples := make([][len(shapes)]sample, len(servers))
		for shape, conns := range shapes {
			for turn := range servers {
				i := (turn + round) % len(servers)
				var err error
				if samples[i][shape], err = servers[i].load(ctx, conns, window); err != nil {
					return fmt.Errorf("%s on %d connections: %w", servers[i].name, conns, err)
				}
			}
		}
		for i, s := range servers {
			s.samples = append(s.samples, samples[i])
		}
	}
	return nil
}

// report prints medians over the rounds. The first server is the echo, to which each
// round's ratio refers.
func report(out io.Writer, servers []*server) {
	echo := servers[0].samples
	if len(echo) == 0 {
		return
	}
	fmt.Fprintf(out, "server CPU per request (user + system), %d B, %d outstanding; median (min-max) of %d interleaved rounds\n", size, outstanding, len(echo))
	rows := render.Table{{"server", "1 connection, us", fmt.Sprintf("target %g us", pipelinedTargetUS), "100 connections, us", "req/s", "ratio to echo", fmt.Sprintf("target %g", ratioTarget)}}
	for i, s := range servers {
		one, oneText := spread(len(echo), func(r int) float64 { return s.samples[r][0].cpuUS })
		_, manyText := spread(len(echo), func(r int) float64 { return s.samples[r][1].cpuUS })
		rate, _ := spread(len(echo), func(r int) float64 { return s.samples[r][1].rate })
		ratio, ratioText := spread(len(echo), func(r int) float64 { return s.samples[r][1].cpuUS / echo[r][1].cpuUS })
		oneMet, ratioMet := met(one <= pipelinedTargetUS), met(ratio <= ratioTarget)
		if i == 0 {
			oneMet, ratioText, ratioMet = "-", "-", "-"
		}
		rows = append(rows, []string{s.name, oneText, oneMet, manyText, fmt.Sprintf("%.0fk", rate/1e3), ratioText, ratioMet})
	}
	fmt.Fprint(out, rows.Document().Text(0))
}

func spread(n int, value func(round int) float64) (median float64, text string) {
	all := make([]float64, n)
	for i := range all {
		all[i] = value(i)
	}
	slices.Sort(all)
	median = (all[(n-1)/2] + all[n/2]) / 2
	return median, fmt.Sprintf("%.2f (%.2f-%.2f)", median, all[0], all[n-1])
}

func met(ok bool) string {
	if ok {
		return "met"
	}
	return "MISSED"
}
