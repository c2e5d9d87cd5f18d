// Package benchcmd is the command line of bin/bench.
package benchcmd

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"raftrig/internal/dev/bench"
	"raftrig/internal/option"
	"raftrig/internal/render"
	"raftrig/internal/system/exit"
	"raftrig/internal/system/interrupt"
	"raftrig/internal/text/typed"
	"raftrig/internal/text/typed/typedflag"
	"raftrig/rig"
)

// Main prints the table and exits.
func Main() {
	// Neither make's command line nor the user's options may change a row.
	for _, name := range append(option.Names(), "MAKEFLAGS", "MAKELEVEL", option.WorkdirEnv) {
		os.Unsetenv(name)
	}
	err := run(os.Args[1:], os.Stdout, os.Stderr)
	if err == nil {
		return
	}
	fmt.Fprintln(os.Stderr, "bench:", err)
	if errors.As(err, new(exit.UsageError)) {
		os.Exit(exit.Usage)
	}
	os.Exit(exit.Failure)
}

func run(args []string, stdout, stderr io.Writer) error {
	f := flag.NewFlagSet("bench", flag.ContinueOnError)
	only := f.String("only", "", "`rows` to measure, with commas, such as keys or keys/large (default all)")
	rounds := f.Int("rounds", 1, "interleaved rounds of each row")
	prefix := f.String("prefix", "", "time the installation below this absolute `path`, such as an earlier release (default a new one)")
	list := f.Bool("list", false, "print the rows and their commands, and run nothing")
	format := f.String("format", "text", "text, md, csv or json")
	err := typedflag.Parse(f, args)
	if errors.Is(err, flag.ErrHelp) {
		fmt.Fprintln(stdout, "bench [flags]: time each feature on a small and a large input, beside a floor or a peer")
		f.SetOutput(stdout)
		f.PrintDefaults()
		return nil
	}
	switch {
	case err != nil:
	case f.NArg() > 0:
		err = fmt.Errorf("%q: select rows with -only", f.Arg(0))
	case *prefix != "" && !filepath.IsAbs(*prefix):
		err = fmt.Errorf("-prefix %s: expected an absolute path", *prefix)
	case *rounds < 1:
		err = errors.New("-rounds must be positive")
	default:
		err = render.Write(io.Discard, *format, bench.Table{})
	}
	if err != nil {
		return exit.Usagef("%v (see -help)", err)
	}
	rows, err := bench.Select(typed.List(*only))
	if err != nil {
		return err
	}
	if *list {
		return render.Write(stdout, *format, bench.List(rows))
	}
	w, err := rig.Find()
	if err != nil {
		return err
	}
	if w.Home == "" || w.Installed() {
		return errors.New("it installs raftrig from source: run make bench in a checkout")
	}
	ctx, _ := interrupt.Watch()
	table, err := bench.Run(ctx, bench.Programs{Checkout: w.Home, Prefix: *prefix}, rows, *rounds, stderr)
	if len(table) > 0 {
		err = errors.Join(render.Write(stdout, *format, table), err)
	}
	return err
}
