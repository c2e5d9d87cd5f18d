package commoncmd

import (
	"cmp"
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

	"raftrig/gateway/internal/conform"
	"raftrig/internal/emulation/emulator"
	"raftrig/internal/render"
	"raftrig/internal/system/capability"
	"raftrig/internal/text/about"
	"raftrig/internal/text/typed"
	"raftrig/internal/text/typed/typedflag"
	"raftrig/loadgen"
	"raftrig/loadgen/sock"
	"raftrig/record"
)

const conformanceUsage = "common-client conformance [flags]: test a running server or cluster against docs/frontend.md\n"

// conformance returns an error if a rule fails.
func conformance(args []string, stdout, stderr io.Writer) error {
	f := flag.NewFlagSet("conformance", flag.ContinueOnError)
	hosts := f.String("hosts", "127.0.0.11,127.0.0.12,127.0.0.13", "the nodes' `hosts`, in the order of their numbers")
	port := f.Int("port", defaultPort, "the front end's `port` on every node")
	only := f.String("rules", "", "`names` of the rules to test, with commas (default all)")
	asJSON := f.Bool("json-result", false, "print the result as JSON, and all other output on standard error")
	var o conform.Options
	f.DurationVar(&o.Timeout, "timeout", time.Minute, "time allowed for each rule")
	if err := typedflag.Parse(f, args); errors.Is(err, flag.ErrHelp) {
		fmt.Fprint(stdout, conformanceUsage+"It writes to the cluster and moves the leader; restart the cluster before measuring.\n\n")
		f.SetOutput(stdout)
		f.PrintDefaults()
		return nil
	} else if err != nil {
		return loadgen.Usagef("%v (see -help)", err)
	}
	if f.NArg() > 0 {
		return loadgen.Usagef("unexpected argument %q: flags only (see -help)", f.Arg(0))
	}
	if o.Timeout <= 0 {
		return loadgen.Usagef("-timeout %v: expected a positive duration", o.Timeout)
	}
	for _, name := range typed.List(*only) {
		if !slices.Contains(conform.Names(), name) {
			return about.Option("RULES", loadgen.Usagef("RULES: unknown rule %q: use some of %s", name, strings.Join(conform.Names(), ", ")))
		}
		o.Only = append(o.Only, name)
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	addrs, err := sock.Resolve(ctx, strings.Split(*hosts, ","), *port)
	if err != nil {
		return err
	}
	if o.Emulation, err = emulation(); err != nil {
		return err
	}
	o.Version = new(string)
	var rules []conform.Outcome
	o.Tested = func(x conform.Outcome) { rules = append(rules, x) }
	text := stdout
	if *asJSON {
		text = stderr
	}
	err = conform.Run(ctx, addrs, o, record.Printable(text))
	if err == nil && !slices.ContainsFunc(rules, func(x conform.Outcome) bool { return x.Result != "n/a" }) {
		err = about.Option("RULES", loadgen.Usagef("RULES=%s: no selected rule applies to this cluster, so nothing was checked: provide what it requires, or select another", *only))
	}
	if !*asJSON && *o.Version != "" {
		fmt.Fprintln(record.Printable(stdout), "server:", *o.Version)
	}
	if !*asJSON || rules == nil {
		return err
	}
	return cmp.Or(err, render.JSON(stdout, map[string]any{"passed": err == nil, "rules": rules, "version": *o.Version}))
}

// emulation returns what fleet emulates for the cluster, or why it could not; otherwise nil.
func emulation() (*conform.Emulation, error) {
	conditions, dir, err := emulator.FromEnv()
	if err != nil && dir != "" {
		return nil, err
	}
	if conditions == nil || dir == "" {
		if why := capability.PrivateFleet(); why != "" {
			return &conform.Emulation{Missing: why}, nil
		}
		return nil, nil
	}
	return &conform.Emulation{Conditions: *conditions, Syncs: func() ([]int64, error) {
		r, err := emulator.Read(dir)
		return r.Syncs[:], err
	}}, nil
}
