// Package cli is the command line of every product's client. It dispatches the commands, prints
// their results and chooses the exit status; internal/run conducts a run. A product's main is
// one call of Main.
package cli

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"

	"raftrig/internal/cluster"
	"raftrig/internal/cluster/monitor"
	"raftrig/internal/option/knobs"
	"raftrig/internal/render/terminal"
	"raftrig/internal/run"
	"raftrig/internal/run/clienterror"
	"raftrig/internal/run/target"
	"raftrig/internal/system/exit"
	"raftrig/internal/system/hosterror"
	"raftrig/internal/text/about"
	"raftrig/internal/text/secret"
	"raftrig/loadgen"
	"raftrig/record"
)

// command is one invocation.
type command struct {
	product        loadgen.Product
	stdout, stderr io.Writer
	jsonResult     bool
	result         io.Writer // with jsonResult, the standard output; stdout is then the standard error
	summary        func(io.Writer, *record.Run) error
	lockDir        string

	flags        *flag.FlagSet
	target       *target.Target
	knobs        *knobs.Knobs // nil unless the command takes the flags of a run
	productFlags []string     // the names of the product's own flags
}

// verbs beside the run itself, by name.
var verbs = map[string]struct {
	summary string
	run     func(*command, context.Context, []string) error
}{
	form:       {"form a cluster from the started nodes", (*command).form},
	cleanup:    {"remove only what runs have written", (*command).cleanup},
	diagnose:   {"watch the cluster and say why it is slow", (*command).diagnose},
	"status":   {"print each node's status", (*command).status},
	"leader":   {"wait for a leader and print it", (*command).leader},
	"transfer": {"make a node the leader", (*command).transfer},
	"knobs":    {"list the knobs as make variables", (*command).listKnobs},
	"check":    {"check the flags of a run, or -to of a transfer, without using the cluster", (*command).check},
	"lacks":    {"list the given kinds of faults that cannot be injected here, and what they require", (*command).lacks},
	"quiet":    {"wait until this host is idle", (*command).quiet},
	"verify":   {"check a run's acknowledged writes against each node", (*command).verify},

	"add-non-voters": {"start the permanent non-voters and add them to the cluster; up does this", (*command).addNonVoters},
}

// form is the verb of products that have Product.Form.
const form = "init-cluster"

// errInvalid ends a run whose verdict is INVALID, or whose SLO is not decided; it has been printed.
var errInvalid = errors.New("INVALID")

// errMissed ends a run that proves a miss of its SLO.
var errMissed = about.Option("SLO", errors.New("SLO missed"))

// Main runs a product's client and returns its exit status: 0, 1 for a failure or a safety
// violation, 2 for wrong usage, 3 for a run that is INVALID or does not decide its SLO, 4 for one
// that has missed its SLO.
func Main(p loadgen.Product, args []string, stdout, stderr io.Writer) int {
	return MainWithLockDir("", p, args, stdout, stderr)
}

// MainWithLockDir is Main with the host lock in dir instead of the temporary directory. Runs
// that use different directories do not wait for each other, which lets tests overlap.
func MainWithLockDir(dir string, p loadgen.Product, args []string, stdout, stderr io.Writer) int {
	if isRun := len(args) == 0 || args[0] == diagnose || verbs[args[0]].run == nil; isRun && stdout == os.Stdout && stderr == os.Stderr {
		asJSON := slices.ContainsFunc(args, func(arg string) bool { return strings.HasPrefix(strings.TrimLeft(arg, "-"), resultFlag) })
		defer terminal.Open("running "+p.Name+"-client", asJSON)()
		stdout, stderr = os.Stdout, os.Stderr
	}
	c := &command{product: p, stdout: record.Printable(stdout), stderr: stderr, lockDir: dir}
	c.summary = c.summaryFor(stdout)
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()

	do, name := (*command).load, ""
	if len(args) > 0 && !strings.HasPrefix(args[0], "-") && !strings.Contains(args[0], "=") {
		name = args[0]
		verb, ok := verbs[name]
		ok = ok && (name != form || p.Form != nil) && (name != cleanup || p.Cleanup != nil)
		if !ok {
			fmt.Fprintf(stderr, "%s-client: unknown command %q: expected flags for a run, or status, leader, transfer, verify, quiet; see -help\n", p.Name, name)
			return exit.Usage
		}
		do, args = verb.run, args[1:]
	}
	c.registerFlags(name)
	err := do(c, ctx, args)
	if ctx.Err() != nil && errors.Is(err, loadgen.ErrNoLeader) { // the wait for the leader was cut short
		err = run.ErrInterrupted
	}
	return c.exitStatus(name, err)
}

// registerFlags declares the flags that all commands have.
func (c *command) registerFlags(name string) {
	c.flags = flag.NewFlagSet(name, flag.ContinueOnError)
	c.flags.SetOutput(c.stderr)
	c.target = target.Register(c.flags, c.product, c.note)
	c.flags.BoolVar(&c.jsonResult, resultFlag, false, "print the result as JSON, and all other output on standard error")
	shared := map[string]bool{}
	c.flags.VisitAll(func(f *flag.Flag) { shared[f.Name] = true })
	if c.product.Flags != nil {
		c.product.Flags(c.flags)
	}
	c.flags.VisitAll(func(f *flag.Flag) {
		if !shared[f.Name] && f.Name != monitor.Flag { // which changes no figure
			c.productFlags = append(c.productFlags, f.Name)
		}
	})
}

// exitStatus reports how the named command has ended.
func (c *command) exitStatus(name string, err error) int {
	status := exit.Failure
	switch {
	case err == nil:
		return exit.OK
	case errors.Is(err, flag.ErrHelp):
		c.help(name)
		return exit.OK
	case errors.Is(err, errInvalid):
		return exit.Invalid
	case errors.Is(err, errMissed):
		return exit.Missed
	case errors.Is(err, run.ErrInterrupted):
		status = exit.Interrupted
	case isUsageError(err):
		status = exit.Usage
	}
	if code := clienterror.Code(err); code != "" && exit.Reports() {
		_ = json.NewEncoder(c.stderr).Encode(record.Progress{ErrorCode: code})
	}
	fmt.Fprintf(record.Printable(c.stderr), "%s-client: %s\n", c.product.Name, describeError(err))
	return status
}

// describeError returns an error's message without secrets, and with the origins of its options.
func describeError(err error) string {
	return secret.Message(terminal.InheritedOrigins().Locate(err).Error())
}

func isUsageError(err error) bool {
	return errors.As(err, new(*loadgen.UsageError)) && !hosterror.Is(err)
}

// parse parses the command's arguments. An error is one line.
func (c *command) parse(args []string) (err error) {
	if c.knobs != nil {
		err = c.knobs.Parse(args)
	} else {
		err = knobs.ParseFlags(c.flags, args)
	}
	if err == nil {
		c.separateResult()
	}
	return err
}

// open parses the command's arguments and connects to the cluster. The caller closes its System.
func (c *command) open(ctx context.Context, args []string) (*cluster.Cluster, error) {
	if err := c.parse(args); err != nil {
		return nil, err
	}
	return c.target.Open(ctx)
}

func (c *command) note(text string) {
	fmt.Fprintf(record.Printable(c.stderr), "%s-client: %s\n", c.product.Name, secret.Hide(text))
}

func (c *command) help(verb string) {
	if verb == "" {
		fmt.Fprintf(c.stdout, "%s-client [flags]: run the load and print a summary\n", c.product.Name)
		for _, name := range []string{"status", "leader", "transfer", "verify", "quiet", diagnose} {
			fmt.Fprintf(c.stdout, "%s-client %s [flags]: %s\n", c.product.Name, name, verbs[name].summary)
		}
		if c.product.Cleanup != nil {
			fmt.Fprintf(c.stdout, "%s-client %s [flags]: %s\n", c.product.Name, cleanup, verbs[cleanup].summary)
		}
		if c.product.Form != nil {
			fmt.Fprintf(c.stdout, "%s-client %s [flags]: %s\n", c.product.Name, form, verbs[form].summary)
		}
	} else {
		fmt.Fprintf(c.stdout, "%s-client %s [flags]: %s\n", c.product.Name, verb, verbs[verb].summary)
	}
	fmt.Fprintln(c.stdout)
	c.flags.SetOutput(c.stdout)
	c.flags.PrintDefaults()
	fmt.Fprintln(c.stdout, "\nExit status: 0; 1 failure or safety violation; 2 usage; 3 the run is INVALID or its SLO is not decided; 4 it has missed its SLO.")
}
