// Package knobs declares the flags of a run, and validates them. It needs no cluster.
package knobs

import (
	"cmp"
	"errors"
	"flag"
	"fmt"
	"slices"
	"strings"
	"time"

	"raftrig/internal/text/about"
	"raftrig/internal/text/typed"
	"raftrig/internal/text/typed/typedflag"
	"raftrig/loadgen"
	"raftrig/record"
)

// Knobs are the settings of a run. Most are valid only after Resolve. A field whose name begins
// with Want is what the user asked for; the run finds out what is in effect.
type Knobs struct {
	loadgen.Config

	WantPace    string         // spin, park or auto
	WantIdle    string         // kernel, poll or auto
	WantDurable string         // the durability that the cluster must have; empty for any
	WantGroups  int            // the Raft groups that the cluster must have; 0 for any number
	WantApply   *time.Duration // the APPLY that the cluster must have; nil for any
	WantPreload bool
	Settle      bool
	StillWarm   bool // the cluster's previous run had this load, and was warm
	Leader      int  // the node that must lead; 0 for any
	Degraded    bool // run even if a node is down
	Faults      string
	Untimed     bool // the run looks only for violations

	Observe    bool
	Inspect    bool // download the data of an existing cluster
	SkipSafety bool // HISTORY=0; Config.History is also NoHistory if none can be kept
	SLO        record.SLO
	EndMissed  bool // end the run when the SLO can no longer be met
	Limits     loadgen.Limits
	MinSync    time.Duration
	Window     struct { // a summary.Window
		Writes   int
		Settings string
	}

	Out, HDROut string
	MetricsPort int

	flags   *flag.FlagSet
	product loadgen.Product
	names   []string // of the knobs, as make variables

	// These flags are kept as they were given, until Resolve interprets them.
	mode, arrival, keyDist, consistency, history, readFrom string
	checkReads                                             string
	wantActive                                             int
	warmJIT                                                autoBool
	workload                                               workloadFlag
}

// Register adds the flags of a product's run to f.
func Register(f *flag.FlagSet, p loadgen.Product) *Knobs {
	k := &Knobs{flags: f, product: p}
	before := map[string]bool{}
	f.VisitAll(func(x *flag.Flag) { before[x.Name] = true })
	k.registerKnobs()
	f.VisitAll(func(x *flag.Flag) {
		if !before[x.Name] {
			k.names = append(k.names, Variable(x.Name))
		}
	})
	k.registerControls()
	k.registerLimits()
	return k
}

// AnyProduct has every knob except WORKLOAD.
var AnyProduct = loadgen.Product{
	Name:       "PRODUCT",
	MixedSizes: true,
	Reads:      []loadgen.Consistency{loadgen.Linearizable, loadgen.Lease, loadgen.Local, loadgen.VerifyLeader},
}

// Flags returns the flags of AnyProduct that are also make variables.
func Flags() *flag.FlagSet {
	k, set := Register(flag.NewFlagSet("", flag.ContinueOnError), AnyProduct), flag.NewFlagSet("", flag.ContinueOnError)
	for _, name := range k.names {
		f := k.flags.Lookup(Flag(name))
		set.Var(f.Value, f.Name, f.Usage)
	}
	return set
}

// Variable returns the make variable of a flag: MAX_INFLIGHT for max-inflight.
func Variable(flag string) string { return strings.ToUpper(strings.ReplaceAll(flag, "-", "_")) }

// Flag is the inverse of Variable.
func Flag(variable string) string { return strings.ToLower(strings.ReplaceAll(variable, "_", "-")) }

// Names returns the make variables, in the order of their flags' names.
func (k *Knobs) Names() []string { return k.names }

// Parse parses flags, which may be followed by knobs in the form NAME=VALUE.
func (k *Knobs) Parse(args []string) error { return parse(k.flags, args, k.assign) }

// ParseFlags is Parse for a command that has no knobs.
func ParseFlags(f *flag.FlagSet, args []string) error { return parse(f, args, nil) }

func parse(f *flag.FlagSet, args []string, assign func(name, value string) error) error {
	if err := typedflag.Parse(f, args); errors.Is(err, flag.ErrHelp) {
		return err
	} else if err != nil {
		return loadgen.Usagef("%v (see -help)", err)
	}
	for _, arg := range f.Args() {
		name, value, ok := strings.Cut(arg, "=")
		if !ok || assign == nil {
			return loadgen.Usagef("unexpected argument %q: flags only (see -help)", arg)
		}
		if err := assign(name, value); err != nil {
			return err
		}
	}
	return nil
}

func (k *Knobs) assign(name, value string) error {
	if !slices.Contains(k.names, name) {
		hint := "raftrig help client lists them"
		if near := typed.Nearest(name, k.names); near != "" {
			hint = "did you mean " + near + "?"
		}
		return loadgen.Usagef("%s: there is no such variable: %s", name, hint)
	}
	if err := typedflag.Set(k.flags, Flag(name), name, value); err != nil {
		return about.Option(name, loadgen.Usagef("%s=%s: %v", name, value, err))
	}
	return nil
}

// given returns the names of the flags that the user has set.
func (k *Knobs) given() map[string]bool {
	set := map[string]bool{}
	k.flags.Visit(func(f *flag.Flag) { set[f.Name] = true })
	return set
}

// Writes describes for the user what a run writes to.
func (k *Knobs) Writes() string {
	p := k.product
	n, what := k.Keys, "keys that begin with "+loadgen.KeyPrefix
	if k.Workload != "" {
		what += ", and to one more with a lease for every tenth request"
	}
	if p.Keyless && strings.HasPrefix(p.Writes, "stream ") { // there is only one
		return p.Writes
	}
	if p.Keyless { // each slot has its own
		n = int64(k.MaxInflight)
		if k.Mode == loadgen.Closed {
			n = int64(k.Threads)
		}
	}
	return fmt.Sprintf("%d %s", n, cmp.Or(p.Writes, what))
}
