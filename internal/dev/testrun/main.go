package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"runtime"
	"syscall"

	"raftrig/internal/system/exit"
	"raftrig/internal/system/parent"
)

func main() {
	superviseIfAsked()
	r := &runner{dir: ".", binaries: "bin/test", out: os.Stdout}
	// Cluster tests spend about half of their time waiting, so they can share cores.
	flag.IntVar(&r.parallel, "p", runtime.NumCPU()+2, "packages to test at the same time")
	flag.StringVar(&r.pattern, "packages", "./...", "packages to test, separated by spaces")
	flag.IntVar(&r.rounds, "rounds", 100, "faults per product, for soak")
	flag.Parse()
	suite := map[string]func(context.Context, []string) error{"short": r.short, "ci": r.ci, "prebuild": r.prebuild, "slow": r.slow, "soak": r.soak}[flag.Arg(0)]
	if suite == nil || r.parallel < 1 || r.rounds < 1 {
		fmt.Fprintln(os.Stderr, "usage: testrun [-p N] [-packages PATTERNS] [-rounds N] short | ci [STAGE...] | prebuild | slow [PRODUCT...] | soak PRODUCT...")
		os.Exit(2)
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	parent.Follow() // make forwards SIGTERM to go run, which exits without forwarding it
	err := suite(ctx, flag.Args()[1:])
	stop()
	if err == nil {
		return
	}
	if err != errFailed {
		fmt.Fprintln(os.Stderr, "testrun:", err)
	}
	if errors.As(err, new(exit.UsageError)) {
		os.Exit(2)
	}
	os.Exit(1)
}
