package rig

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"raftrig/internal/option"
	"raftrig/internal/option/knobs"
	"raftrig/internal/system/exit"
	"raftrig/internal/workload"
	"raftrig/record"
	"raftrig/rig/internal/describe"
)

// required is the option without which a command cannot run, with an example.
var required = map[string]struct {
	key     option.Key
	example string
}{"signal": {option.SIG, "STOP"}, "transfer-leader": {option.TO, "2"}}

// Precheck returns the usage error that a command would end with, as far as that is known
// without a build or a cluster. The error may name flags of the client.
func (p *Product) Precheck(ctx context.Context, command string) error {
	need, needs := required[command]
	starts := p.uses != nil && (command == "up" || command == "start") // a description may be wrong
	if !needs && !starts && command != "conformance" && !makesRuns(command) && !readsRecord(command) {
		return nil
	}
	d, err := p.describe(ctx)
	if err != nil {
		return err
	}
	d = d.forCommand(command)
	switch {
	case hooksOf(d.desc).changes(command): // the Makefile decides what it accepts
		return checkMakefileLines(d.identity, d.desc, d.template)
	case needs && !d.options.Has(need.key):
		return option.About(need.key, exit.Usagef("%s is missing: %s requires it, as in %s", need.key, command, need.key.Is(need.example)))
	case command == "conformance":
		err = checkConformance(d.name, d.desc, d.options)
	case command == "tune":
		err = newTuning(d).check(ctx)
	}
	if makesRuns(command) {
		err = cmp.Or(checkServerRequirements(d), err)
	}
	if err := cmp.Or(err, checkMakefile(d.identity, d.desc, d.template), checkPaths(d.identity, d.options, d.outFolder())); err != nil {
		return err
	}
	// A Makefile may set knobs in the client's flags.
	if slices.ContainsFunc(d.desc.Client.ClusterFlags, func(word string) bool {
		name, _, _ := strings.Cut(word, "=")
		return strings.HasPrefix(name, "-") && option.IsKnob(strings.TrimLeft(name, "-"))
	}) {
		return nil
	}
	return d.withOrigins(PrecheckLoad(d.options))
}

var errNotCommon = exit.Usagef("conformance tests the common front end of a library: give FRONTEND=common to up and to conformance")

// checkConformance refuses a product or options to which the command conformance does not apply.
func checkConformance(product string, desc *describe.Description, options option.Set) error {
	switch {
	case !desc.HTTP && desc.Capabilities.DefaultReads == "":
		return exit.Usagef("conformance does not apply to %s, which has a client of its own: it tests only the common front end and HTTP descriptions", product)
	case !desc.HTTP && desc.Capabilities.Frontend != record.Common:
		return errNotCommon
	case desc.HTTP && options.Has(option.RULES):
		return option.About(option.RULES, exit.Usagef("RULES applies to the common front end only: omit it"))
	case desc.HTTP && existingCluster(options):
		return exit.Usagef("conformance writes, so it tests only a cluster that up has started: omit ENDPOINTS")
	}
	return nil
}

// PrecheckCommand returns a usage error if a word is neither a command nor a target of the Makefile.
func (p *Product) PrecheckCommand(ctx context.Context, name string) error {
	if _, native := steps[name]; native {
		return nil
	}
	d, err := p.describe(ctx)
	if err != nil {
		return err
	}
	if _, known := d.desc.Targets[name]; !known {
		return exit.Usagef("%s has no command %q: raftrig %s help lists them", p.Name, name, p.Name)
	}
	return nil
}

// PrecheckLoad returns the usage error with which every product would refuse the runs of the options' command.
func PrecheckLoad(options option.Set) error { return refusedLoad(options, knobs.Check) }

func makesRuns(command string) bool {
	return option.ComparisonNamed(command) != nil || slices.Contains([]string{"client", "agree", "stall", "faults", "power", "demo", "calm"}, command)
}

// knowsGroups reports whether the options alone say how many Raft groups a command's runs will find.
func knowsGroups(options option.Set) bool {
	x := option.ComparisonNamed(options.Command())
	varied := strings.Contains(options.Text(option.A)+options.Text(option.B)+options.Text(option.TRY), option.RAFT_GROUPS.String())
	return options.Has(option.RAFT_GROUPS) || x != nil && x.Scope != option.RunningCluster && !varied
}

// refusedLoad checks the client's arguments. Most plans choose their rates themselves, so only
// what is wrong at a low and at a high rate is refused.
func refusedLoad(options option.Set, check func(args []string) error) error {
	command := options.Command()
	if !makesRuns(command) {
		return nil
	}
	x := option.ComparisonNamed(command)
	searches := option.IsSearch(options.Text(option.FAULTS)) || option.IsAll(options.Text(option.FAULTS))
	if searches && command != "faults" {
		return option.About(option.FAULTS, exit.Usagef("%s: %s requires a script: only the command faults takes this value", options.Get(option.FAULTS).Var, command))
	}
	except, loads := option.PerRun(), [][]string{{"MODE=open", "RATE=1"}, {"MODE=open", "RATE=1000"}, {"MODE=open", "RATE=100000"}}
	if command == "client" || command == "power" || x != nil && x.Scope == option.FreshClusters {
		except, loads = nil, [][]string{nil}
	}
	if searches {
		options = options.With(option.FAULTS.Is(""))
	}
	if slo, _ := record.ParseSLO(options.Text(option.SLO)); except != nil && len(slo.Rates()) > 0 { // the plan checks those against its rates
		options = options.With(option.SLO.Is(slo.Latencies()))
	}
	knobs := slices.DeleteFunc(loadKnobs(options, except), func(knob string) bool {
		name, _, _ := strings.Cut(knob, "=")
		return x != nil && (slices.Contains(x.Own, name) || slices.Contains(x.Refuses, name))
	})
	var flags []string
	if options.On(option.UNTIMED) && options.Has(option.FAULTS) { // it allows a script that only waits
		flags = []string{"-untimed"}
	}
	if knowsGroups(options) {
		flags = append(flags, fmt.Sprint("-want-groups=", slices.Max(option.GroupCounts(options))))
	}
	var err error
	for _, load := range loads {
		if err = check(slices.Concat(flags, strings.Fields(options.Text(option.FLAGS)), knobs, load)); err == nil {
			break
		}
	}
	if err == nil && (command == "demo" || command == "calm") { // their first run is a closed loop
		err = check(slices.Concat(strings.Fields(options.Text(option.FLAGS)), knobs, []string{"MODE=closed"}))
	}
	if err != nil {
		return UsageError{Err: err}
	}
	return nil
}

// loadKnobs returns the knobs that are set, as far as all clients have them.
func loadKnobs(options option.Set, except []option.Key) (knobs []string) {
	for _, o := range option.Load.Options {
		if v := options.Text(option.Named(o.Name)); v != "" && option.IsKnob(o.Name) && !option.In(o.Name, except...) {
			knobs = append(knobs, o.Name+"="+v)
		}
	}
	if strings.EqualFold(options.Text(option.WORKLOAD), workload.Kubernetes) { // it decides which others are valid
		knobs = append(knobs, "WORKLOAD="+workload.Kubernetes)
	}
	return knobs
}

// PrecheckClient has the product's client check a command's options, if some of them depend
// on the product or the size of its cluster. That builds the client, unless built is set, and
// starts no node. A remote client is not asked, because it may not have been pushed yet.
func (p *Product) PrecheckClient(ctx context.Context, s Streams, command string, built bool) error {
	if !makesRuns(command) && command != "transfer-leader" || !slices.ContainsFunc(p.line.canonical, func(v option.Var) bool {
		o := option.Lookup(v.Name)
		return v.Value != "" && o != nil && o.ClientChecks
	}) {
		return nil
	}
	a, err := p.assemble(ctx, command)
	if err != nil {
		return err
	}
	options := a.described.options
	if hooksOf(a.described.desc).changes(command) || existingCluster(options) || overSSH(options) {
		return nil
	}
	check := func(args []string) error { return a.client().check(ctx, args) }
	if !built {
		if err := a.build(ctx, s, "programs"); err != nil {
			return err
		}
	}
	if command == "transfer-leader" {
		if err := check(options.Args(option.TO)); err != nil {
			return UsageError{Err: err}
		}
		return nil
	}
	names, err := a.knobs().supported(ctx)
	if err == nil {
		_, err = a.knobs().values(ctx)
	}
	if err != nil {
		return err
	}
	for _, v := range option.ParseVars(loadKnobs(options, nil)) {
		// faults adds spares for its script, and checks it against them.
		if !slices.Contains(names, v.Name) || option.In(v.Name, option.FAULTS) && command == "faults" {
			options = options.With(v.Name + "=")
		}
	}
	return refusedLoad(options, check)
}
