package rig

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"raftrig/internal/catalog"
	"raftrig/internal/fault"
	"raftrig/internal/fleet/control"
	"raftrig/internal/option"
	"raftrig/internal/system/exit"
	"raftrig/internal/system/osfile"
	"raftrig/internal/text/typed"
	"raftrig/record"
	"raftrig/rig/internal/describe"
)

// faultLogSeconds of load are kept in the log, or twice as much, so that a follower
// that is down for 10 s catches up from the log, and one that is down for 30 s from a
// snapshot.
const faultLogSeconds = 12

// Script returns the steps of FAULTS, whose file counts from the root. The client reports a script
// that is malformed.
func (w Workspace) Script(options option.Set) fault.Script {
	text := options.Text(option.FAULTS)
	if file, ok := strings.CutPrefix(text, "@"); ok {
		text = "@" + osfile.From(w.Root, osfile.ExpandHome(file))
	}
	script, _ := fault.Read(text, fault.AnyNode)
	return script
}

// faultSetup chooses the cluster that the command faults requires for its script.
type faultSetup struct {
	product identity
	desc    *describe.Description
	options option.Set
	script  fault.Script
	// searches is set if the command generates its scripts. It then runs again for each round.
	searches bool
}

func newFaultSetup(d *described) faultSetup {
	return faultSetup{
		product: d.identity, desc: d.desc, options: d.options,
		script: d.workspace.Script(d.options), searches: option.IsSearch(d.options.Text(option.FAULTS)),
	}
}

// checkMembersChange returns an error if the product's members are known to be static.
func checkMembersChange(product string, can catalog.Capabilities) error {
	if can.FixedMembers {
		return exit.Usagef("%s cannot change its members: remove SPARES and the add, remove and replace steps", product)
	}
	return nil
}

// checkSteps refuses a script with a step that the product cannot take.
func (f faultSetup) checkSteps() error {
	name, can := f.product.name, f.desc.Capabilities
	if f.script.ChangesMembers() {
		if f.script.Has(fault.Return) && can.NoReturn {
			return exit.Usagef("%s does not allow a removed node to start again: remove the return step", name)
		}
		if err := checkMembersChange(name, can); err != nil {
			return err
		}
	}
	if f.script.Has(fault.Transfer) && !f.script.IsDefault() && can.NoTransfer {
		return option.About(option.FAULTS, exit.Usagef("FAULTS: %s cannot transfer its leadership: remove that step, or pause the leader instead", name))
	}
	return nil
}

// checkDisks refuses a fault of the disks if the log is elsewhere.
func (f faultSetup) checkDisks(servers serverOptions) error {
	for _, kind := range []fault.Kind{fault.PowerOff, fault.Corrupt} {
		switch {
		case !f.script.Has(kind):
		case servers.movesData():
			return option.About(option.FAULTS, exit.Usagef("FAULTS: %s requires a log on the temporary disks of local nodes: remove the servers' own data directory or configuration file", kind))
		case f.options.Has(option.DATA_DIR) || f.options.Text(option.DURABLE) == record.Memory:
			return option.About(option.FAULTS, exit.Usagef("FAULTS: %s requires a log on the temporary disks of local nodes: remove DATA_DIR and DURABLE=memory", kind))
		}
	}
	return nil
}

// privateFleet returns the kind of fleet that the script requires.
func (f faultSetup) privateFleet() control.AloneRequest {
	if f.script.Has(fault.PowerOff) {
		return control.AloneRequest{PowerDisks: true}
	}
	// Otherwise a single node keeps the host's disk, whose syncs are real.
	return control.AloneRequest{Single: f.searches || f.options.Has(option.FAIL_ON)}
}

// defaults returns RATE, SNAPSHOT_EVERY and DURABLE as NAME=value, as far as the user has not set them
// and the usual ones do not suit faults. rate is the user's or the usual one.
func (f faultSetup) defaults(rate int64, durabilities []string) (options []string, err error) {
	anyCommand := f.options.For("")
	if !f.options.Has(option.RATE) && (!f.searches || applyFaultsRate(f.options) > 0) {
		lower, err := faultsRate(f.desc.FaultsRate, anyCommand)
		if err != nil {
			return nil, err
		}
		if lower > 0 {
			rate = lower
			options = append(options, option.RATE.Is(rate))
		}
	}
	// A Makefile without DURABILITIES may read the option in a file that it includes.
	can := f.desc.Capabilities
	takesSnapshots := f.product.hasOption(option.SNAPSHOT_EVERY) || can.Durabilities == nil || can.Library
	if takesSnapshots && !f.options.Has(option.SNAPSHOT_EVERY) && !f.searches {
		entriesPerGroup := faultLogSeconds * rate / int64(mostGroups(f.options))
		options = append(options, option.SNAPSHOT_EVERY.Is(max(1, entriesPerGroup)))
	}
	if durability := f.durability(durabilities); durability != "" {
		options = append(options, option.DURABLE.Is(durability))
	}
	return options, nil
}

// durability returns the one of those offered that the command has to set, or "". It prefers a log
// on disk: a node that loses its log also loses its vote, which Raft does not tolerate.
func (f faultSetup) durability(offered []string) string {
	searchVariesIt := f.searches && slices.Contains(offered, record.Written) && slices.Contains(offered, record.Synced)
	if f.options.Has(option.DURABLE) || searchVariesIt {
		return ""
	}
	preferred := []string{record.Written, record.Synced, record.Memory}
	if f.script.Has(fault.PowerOff) { // only synced writes have to survive it
		preferred = []string{record.Synced, record.Written, record.Memory}
	}
	for _, durability := range preferred {
		if slices.Contains(offered, durability) {
			return durability
		}
	}
	return ""
}

// prepareFaults returns the product with the options that its fault script requires, and the
// private fleet for it.
func prepareFaults(ctx context.Context, d *described) (_ *described, private control.AloneRequest, err error) {
	rate, err := typed.Rate(d.options.OrDefault(option.RATE))
	if err != nil {
		return nil, private, option.About(option.RATE, exit.Usagef("RATE=%s: %v", d.options.Text(option.RATE), err))
	}
	setup := newFaultSetup(d)
	if err := setup.checkSteps(); err != nil {
		return nil, private, err
	}
	if setup.script.ChangesMembers() && !d.options.Has(option.SPARES) {
		if d, err = d.with(ctx, option.SPARES.Is(setup.script.Spares())); err != nil {
			return nil, private, err
		}
		setup = newFaultSetup(d)
	}
	if err := cmp.Or(setup.checkDisks(newServerOptions(ctx, d)), checkDurability(ctx, d)); err != nil {
		return nil, private, err
	}
	defaults, err := setup.defaults(rate, d.offeredDurabilities(ctx))
	if err != nil {
		return nil, private, err
	}
	line, err := d.line.withAutomatic(d.forOptions(), defaults...)
	if err != nil {
		return nil, private, err
	}
	return d.withLine(line), setup.privateFleet(), nil
}

// checkPowerDurabilities refuses a product that lacks one of the two with which the command power runs.
func checkPowerDurabilities(product string, offered []string) error {
	switch {
	case len(offered) == 0:
		return nil
	case !slices.Contains(offered, record.Synced):
		return UnsupportedError{product, "power requires DURABLE=synced: without it, no write has to survive"}
	case !slices.Contains(offered, record.Written):
		return UnsupportedError{product, "power requires DURABLE=written as its control: use faults FAULTS=random ONLY=power-off"}
	}
	return nil
}

// powerOptions returns the command line of power inside its namespaces, which hide .env because of
// its hosts. The server must still be the one that .env selects.
func powerOptions(d *described, knobs []string) (options []string) {
	for _, v := range d.options.Written(option.EnvFile) {
		o := option.Lookup(v.Name)
		ofServer := o != nil && o.Of(d.name) && slices.Contains([]*option.Group{option.Server, option.Products, option.Build}, o.Group)
		if ofServer || o == nil && d.refersTo(v.Name) {
			options = append(options, v.String())
		}
	}
	options = slices.Concat(options, option.Strings(d.line.canonical), knobs)
	for _, k := range []option.Key{option.ROUNDS, option.SETTLE, option.PAUSE} {
		options = append(options, k.Is(d.options.Text(k)))
	}
	return options
}
