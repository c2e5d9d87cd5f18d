// Package cli is the command line of every product's client: flags, the checks
// before a run, the run itself with its live line, summary and record, and the
// small commands beside it. A product's main is one call of Main.
package cli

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
	"text/tabwriter"
	"time"

	"raftrig/internal/load/monitor"
	"raftrig/internal/system/hosterror"
	"raftrig/internal/text/terminal"
	"raftrig/internal/text/typed/typedflag"
	"raftrig/loadgen"
	"raftrig/loadgen/faults"
	"raftrig/record"
)

// Exit statuses.
const (
	exitOK      = 0
	exitFailure = 1
	exitUsage   = 2
	exitInvalid = 3
	exitMissed  = 4
)

// statusTimeout bounds one question to all nodes.
const statusTimeout = 2 * time.Second

// command is one invocation.
type command struct {
	product        loadgen.Product
	stdout, stderr io.Writer
	jsonResult     bool
	result         io.Writer // with jsonResult, the standard output; stdout is then the standard error
	summary        func(io.Writer, *record.Run) error
	flags          *flag.FlagSet
	ctx            context.Context // ends with an interrupt
	lockDir        string
	hosts          string
	endpoints      string
	members        []string // as discovered from endpoints
	voters, spares string   // the flags -members and -spares
	nonVoters      string   // the flag -non-voters
	roster         *faults.Roster
	changes        *faults.MemberWatch // nil outside a run
	topology       string
	zones          string
	rtt, machines  string
	own            []string // the product's flags
	knobNames      []string // of a run, as variables of make; nil for the other verbs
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
	"knobs":    {"list the knobs as make variables, and check that the arguments are among them", (*command).knobs},
	"check":    {"check the flags of a run, or -to of a transfer, without using the cluster", (*command).checkFlags},
	"lacks":    {"list the given kinds of faults that cannot be injected here, and what they require", (*command).lacks},
	"quiet":    {"wait until this host is idle", (*command).quiet},
	"verify":   {"check a run's acknowledged writes against each node", (*command).verify},

	"add-non-voters": {"start the permanent non-voters and add them to the cluster; up does this", (*command).addNonVoters},
}

// form is the verb of products that have Product.Form.
const form = "init-cluster"

// errInvalid ends a run whose verdict is INVALID; it has been printed.
var errInvalid = errors.New("INVALID")

// errMissed ends a run that has missed its SLO, and for nothing but that or the load is
// INVALID.
var errMissed = errors.New("SLO missed")

// Main runs a product's client and returns its exit status: 0, 1 for a
// failure, 2 for wrong usage, 3 for a run whose verdict is INVALID, 4 for one that has
// missed its SLO.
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
	c.ctx = ctx

	run := (*command).load
	name := ""
	if len(args) > 0 && !strings.HasPrefix(args[0], "-") && !strings.Contains(args[0], "=") {
		name = args[0]
		verb, ok := verbs[name]
		ok = ok && (name != form || p.Form != nil) && (name != cleanup || p.Cleanup != nil)
		if !ok {
			fmt.Fprintf(stderr, "%s-client: unknown command %q: expected flags for a run, or status, leader, transfer, verify, quiet; see -help\n", p.Name, name)
			return exitUsage
		}
		run, args = verb.run, args[1:]
	}
	c.flags = flag.NewFlagSet(name, flag.ContinueOnError)
	c.flags.SetOutput(stderr)
	c.flags.StringVar(&c.hosts, "hosts", "127.0.0.11,127.0.0.12,127.0.0.13", "the nodes' `hosts`, in node order")
	c.flags.StringVar(&c.voters, "members", os.Getenv("RAFTRIG_MEMBERS"), "`numbers` of the hosts that are members, with commas; fleet sets it if not all are")
	c.flags.StringVar(&c.spares, "spares", os.Getenv("RAFTRIG_SPARES"), "`numbers` of the hosts that add and replace steps may start; fleet sets it")
	c.flags.StringVar(&c.nonVoters, "non-voters", os.Getenv("RAFTRIG_NON_VOTERS"), "`numbers` of the hosts that are permanent non-voters; fleet sets it")
	c.flags.StringVar(&c.topology, "topology", "local", "the fleet's topology, for the record")
	c.flags.StringVar(&c.zones, "zones", "", "the nodes' availability `zones` in the order of -hosts, for the record")
	c.flags.StringVar(&c.rtt, "rtt", "", "round trips between the nodes, the `JSON` of fleet rtt, for the record")
	c.flags.StringVar(&c.machines, "machines", "", "the nodes' hosts, where they are not this one: a `JSON` array of what fleet host prints on each, for the record")
	c.flags.BoolVar(&c.jsonResult, resultFlag, false, "print the result as JSON, and all other output on standard error")
	if p.Discover != nil {
		c.flags.StringVar(&c.endpoints, "endpoints", "", "`host:port` of one or more members of an existing cluster, separated by commas; the others are discovered, and -hosts is ignored")
	}
	shared := map[string]bool{}
	c.flags.VisitAll(func(f *flag.Flag) { shared[f.Name] = true })
	if p.Flags != nil {
		p.Flags(c.flags)
	}
	c.flags.VisitAll(func(f *flag.Flag) {
		if !shared[f.Name] && f.Name != monitor.Flag { // which changes no figure
			c.own = append(c.own, f.Name)
		}
	})
	err := run(c, ctx, args)
	status := exitFailure
	switch {
	case err == nil:
		return exitOK
	case errors.Is(err, flag.ErrHelp):
		c.help(name)
		return exitOK
	case errors.Is(err, errInvalid):
		return exitInvalid
	case errors.Is(err, errMissed):
		return exitMissed
	case errors.As(err, new(*loadgen.UsageError)) && !hosterror.Is(err):
		status = exitUsage
	}
	fmt.Fprintln(record.Printable(stderr), terminal.Error(stderr, p.Name+"-client", err.Error()))
	return status
}

// parse the flags; what is wrong is one line.
func (c *command) parse(args []string) error {
	// Every command once took -keys, and scripts pass the same flags to a run and to verify.
	if c.flags.Lookup("keys") == nil && c.knobNames == nil && !c.product.Keyless {
		c.flags.Int64("keys", 0, "ignored; only a run uses it")
	}
	if err := typedflag.Parse(c.flags, args); err != nil {
		if errors.Is(err, flag.ErrHelp) {
			return err
		}
		// The package says: invalid value "x" for flag -f: why.
		return loadgen.Usagef("%v (see -help)", err)
	}
	c.separateResult()
	for _, arg := range c.flags.Args() {
		name, value, ok := strings.Cut(arg, "=")
		if !ok || c.knobNames == nil {
			return loadgen.Usagef("unexpected argument %q: flags only (see -help)", arg)
		}
		if err := c.known(name); err != nil {
			return err
		}
		if err := typedflag.Set(c.flags, flagOf(name), name, value); err != nil {
			return loadgen.Usagef("%s=%s: %v", name, value, err)
		}
	}
	return nil
}

// A knob of a run is a flag and a variable of make: -max-inflight, MAX_INFLIGHT.
func variableOf(flag string) string { return strings.ToUpper(strings.ReplaceAll(flag, "-", "_")) }
func flagOf(variable string) string { return strings.ToLower(strings.ReplaceAll(variable, "_", "-")) }

// known says what is wrong with a name that no knob has.
func (c *command) known(name string) error {
	if slices.Contains(c.knobNames, name) {
		return nil
	}
	hint := "make help lists them"
	for _, knob := range c.knobNames {
		// Letters left out, doubled, swapped or added.
		a, b := []byte(knob), []byte(name)
		slices.Sort(a)
		slices.Sort(b)
		if string(slices.Compact(a)) == string(slices.Compact(b)) {
			hint = "is it " + knob + "?"
		}
	}
	return loadgen.Usagef("%s: there is no such variable: %s", name, hint)
}

// knobs lists them.
func (c *command) knobs(_ context.Context, args []string) error {
	verb := c.flags
	var k knobs
	c.flags = flag.NewFlagSet("", flag.ContinueOnError)
	c.register(&k)
	if err := typedflag.Parse(verb, args); errors.Is(err, flag.ErrHelp) {
		w := tabwriter.NewWriter(c.stdout, 0, 0, 2, ' ', 0)
		for _, name := range c.knobNames {
			f := c.flags.Lookup(flagOf(name))
			_, usage := flag.UnquoteUsage(f)
			if f.DefValue != "" && f.DefValue != "0" && f.DefValue != "false" {
				name += "=" + f.DefValue
			}
			fmt.Fprintf(w, "    %s\t%s\n", name, usage)
		}
		return w.Flush()
	} else if err != nil {
		return loadgen.Usagef("%v", err)
	}
	for _, name := range verb.Args() {
		if err := c.known(name); err != nil {
			return err
		}
	}
	_, err := fmt.Fprintln(c.stdout, strings.Join(c.knobNames, " "))
	return err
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
	fmt.Fprintln(c.stdout, "\nExit status: 0; 1 failure; 2 usage; 3 the run's verdict is INVALID; 4 it has missed its SLO.")
}

// hostList splits and checks -hosts.
func (c *command) hostList() ([]string, error) {
	if c.endpoints != "" {
		return c.discover()
	}
	hosts := strings.Split(c.hosts, ",")
	for i, h := range hosts {
		hosts[i] = strings.TrimSpace(h)
		if hosts[i] == "" {
			return nil, loadgen.Usagef("-hosts %q: expected one host per node, separated by commas", c.hosts)
		}
	}
	return hosts, c.readRoster(len(hosts))
}

// open the cluster.
func (c *command) open(ctx context.Context) (loadgen.System, error) {
	hosts, err := c.hostList()
	if err != nil {
		return nil, err
	}
	sys, err := c.product.Open(ctx, hosts)
	if setter, ok := sys.(loadgen.MemberSetter); ok && err == nil && c.roster.Members() != nil {
		setter.SetMembers(c.roster.Members())
	}
	if setter, ok := sys.(loadgen.NonVoterSetter); ok && err == nil {
		setter.SetNonVoters(c.roster.NonVoters())
	}
	return sys, err
}
