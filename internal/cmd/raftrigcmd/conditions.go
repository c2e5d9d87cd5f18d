package raftrigcmd

import (
	"cmp"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"

	"raftrig/internal/emulation/conditions"
	"raftrig/internal/fleet/control"
	"raftrig/internal/option"
	"raftrig/internal/system/capability"
	"raftrig/internal/system/exit"
	"raftrig/internal/system/osfile"
	"raftrig/record"
	"raftrig/rig"
)

// conditions returns what the command line asks to have emulated, or nil. The RTT of .env describes a
// fleet that exists, so it counts only beside other conditions.
func (s *session) conditions(goals []goal) (*record.Conditions, error) {
	emulating := func(g goal) bool { return option.EMULATE.Row().AppliesTo(g.command) }
	if !slices.ContainsFunc(goals, emulating) {
		return nil, nil
	}
	if voters, err := votersByZones(s.options); err != nil {
		return nil, err
	} else if voters > 0 {
		s.options = s.options.Without(option.CLUSTER).With(option.CLUSTER.Is(voters))
	}
	nodes, err := s.voters()
	if err != nil {
		return nil, nil // fleet reports it
	}
	given := s.options.From(option.CommandLine)
	if slices.ContainsFunc(goals, writesEnv) { // RTT is then that of the fleet to create
		given = given.Without(option.RTT)
	}
	compares := slices.ContainsFunc(goals, func(g goal) bool { return g.command == "compare" })
	here := !s.remote() && !s.onNetns() || s.options.On(option.EMULATE) && !s.inPrivateFleet()
	sizes := slices.Contains(goals, goal{command: "choose"}) && option.SizesNodes(s.options.For("choose"))
	if (sizes || compares && option.ComparesGroups(s.options.For("compare"))) && here && capability.PrivateFleet() == "" {
		given = s.forGroups(given)
	}
	if compares && !givesDistance(given) && here {
		if why := capability.PrivateFleet(); why != "" {
			s.say("comparing on loopback, which shows only CPU cost, because conditions cannot be emulated: %s", why)
		} else {
			given = given.With(option.CONDITIONS.Is(given.For("compare").OrDefault(option.CONDITIONS)))
		}
	}
	if s.repeatsFleet(given) {
		given = given.Without(option.RTT)
	}
	given = s.withDisk(given, goals, nodes)
	members := nodes + max(0, s.options.Int(option.NON_VOTERS))
	inherited := s.inherited(given, members)
	c, err := conditions.Parse(given.With(inherited...).ByName, members)
	switch {
	case err != nil:
		return nil, rig.UsageError{Err: err}
	case c == nil:
		return nil, s.precheckZones(goals, nil)
	case slices.ContainsFunc(goals, writesEnv):
		return nil, exit.Usagef("%s: conditions have a fleet of their own: create or measure this one in a separate command", c)
	case slices.Contains(goals, goal{command: "predict"}):
		return nil, exit.Usagef("%s: predict emulates nothing: run it in a separate command", c)
	case slices.Contains(goals, goal{command: "clean"}) && s.Root == s.Home && !s.Installed(): // it would remove the mounted run/
		return nil, exit.Usagef("%s: conditions have a fleet of their own, which leaves no data: run raftrig clean in a separate command", c)
	case s.options.Has(option.ENDPOINTS) || s.options.On(option.FOREIGN):
		return nil, exit.Usagef("%s: an existing cluster has its own network and disks: remove the conditions", c)
	case c.Disk != nil && given.Text(option.DURABLE) == record.Written:
		return nil, exit.Usagef("DISK=%s limits only what is synced: remove DURABLE=written, or use a real disk with DATA_DIR", given.Text(option.DISK))
	case s.remote() && !s.options.On(option.EMULATE):
		return nil, exit.Usagef("%s: .env describes a real fleet: remove the conditions, or add EMULATE=1 to run on this host instead", c)
	}
	return c, cmp.Or(selfContained(goals), s.precheckZones(goals, c))
}

// forGroups adds the conditions under which designs for many groups differ, and nodes are sized. A long round trip would
// hide their costs, and without a queue at the disk a log per group costs no more than a shared one.
func (s *session) forGroups(given option.Set) option.Set {
	if !givesDistance(given) {
		given = given.With(option.CONDITIONS.Is("cross-zone"))
	}
	ownDisk := slices.ContainsFunc([]option.Key{option.DISK, option.SYNC_LATENCY, option.DATA_DIR}, s.options.Has)
	if durable := s.options.Text(option.DURABLE); !ownDisk && (durable == "" || durable == record.Synced) {
		given = given.With(option.DISK.Is("gp3"))
	}
	return given
}

func givesDistance(options option.Set) bool {
	return slices.ContainsFunc([]option.Key{option.CONDITIONS, option.ZONES, option.RTT}, options.Has)
}

// choosesDurability reports whether the user's DURABLE overrides the one that an emulated disk
// implies. A disk on the command line overrides .env, but that of a default preset does not.
func (s *session) choosesDurability() bool {
	if s.options.Given(option.DURABLE) {
		return true
	}
	stored := s.options.Get(option.DURABLE)
	return stored.Value != "" && stored.Err == nil && !slices.ContainsFunc([]option.Key{option.CONDITIONS, option.SYNC_LATENCY, option.DISK}, s.options.Has)
}

// selfContained refuses goals that need a cluster from before, or leave one for later. The
// emulated hosts last only as long as the command line.
func selfContained(goals []goal) error {
	up := map[string]bool{}
	for i, g := range goals {
		if g.product == nil {
			continue
		}
		name := g.product.Name
		starts := slices.Contains([]string{"up", "start", "restart"}, g.command)
		ownCluster := g.command == "client" || option.DATA_DIR.Row().AppliesTo(g.command)
		needsCluster := option.CONDITIONS.Row().AppliesTo(g.command) && !ownCluster
		if up[name] = up[name] || starts; needsCluster && !up[name] || starts && i == len(goals)-1 {
			return exit.Usagef("conditions last for one command line: start, load and stop together, as in raftrig %s up client stop RTT=20ms", g.product.Argument())
		}
	}
	return nil
}

// emulate runs a command line again, in a private fleet with the conditions.
func (s *session) emulate(c *record.Conditions, goals []goal, words []string) error {
	emulated := []option.Key{option.EMULATE}
	for _, name := range conditions.Names {
		emulated = append(emulated, option.Named(name))
		if warning := conditions.Warning(name, s.options.ByName(name)); warning != "" {
			s.say("warning: %s", warning)
		}
	}
	if slices.Contains(goals, goal{command: "clean"}) {
		s.say("warning: under conditions, clean sees only this command's own fleet: run it separately to clean this host")
	}
	if rtt, isNetns := s.netnsRTT(); isNetns && rtt > 0 {
		s.say("the netns fleet cannot change its conditions, so this command has a private one: %s", c)
	}
	built, err := s.buildFor(goals)
	if err != nil {
		return err
	}
	var own []string
	if len(c.SyncUS) > 0 && !s.choosesDurability() && s.impliesSynced(goals) {
		own = append(own, "DURABLE="+record.Synced)
	}
	here, err := os.Getwd()
	if err != nil {
		return err
	}
	var size []string
	for _, k := range []option.Key{option.CLUSTER, option.NON_VOTERS, option.SPARES, option.CLIENTS, option.NODE_DISK} {
		if value := s.options.Text(k); value != "" {
			size = append(size, k.Is(value))
		}
	}
	args := control.AloneRequest{Conditions: c, Command: []string{"env", "-C", here, "RAFTRIG_ROOT=" + s.Root, s.Bin("raftrig")}}.Args()
	return s.Exec(s.ctx, s.ToResult(), append(size, rig.BuiltEnv(built), rig.OwnEnv(own...)), "fleet", slices.Concat(args, words, s.passed(emulated...), own)...)
}

// buildFor builds what the goals need, because the private fleet cannot download anything. It returns the
// folders of the products that need no further build there.
func (s *session) buildFor(goals []goal) (complete []string, err error) {
	if s.Home != "" { // otherwise only the product's Makefile knows raftrig's folder
		if err := s.Build(s.ctx, s.Streams, "raftrig", "fleet", "common-client"); err != nil {
			return nil, err
		}
	}
	var versions []string
	for _, v := range s.given() {
		if o := option.Lookup(v.Name); o != nil && o.Group == option.Build {
			versions = append(versions, v.String())
		}
	}
	quiet := s.aside()
	quiet.Stdout = io.Discard // what is skipped is named again inside
	built := map[string]bool{}
	for _, g := range goals {
		products, err := s.productsOf(g)
		if err != nil {
			return nil, err
		}
		for _, p := range products {
			if s.ruledOut(p, g.command) != "" { // it is refused or skipped inside
				continue
			}
			if p, err = p.With(versions...); err == nil && !built[p.Folder] {
				built[p.Folder], err = true, p.Do(s.ctx, quiet, "buildable")
				if err == nil && s.isComplete(p, g) {
					complete = append(complete, p.Folder)
				}
			}
			if err == nil && g.command == "ab" {
				err = s.buildSides(p, quiet)
			}
			if err != nil && (g.product != nil || s.ctx.Err() != nil) { // a comparison goes on with the others
				return nil, err
			}
		}
	}
	return complete, nil
}

// isComplete reports whether a product's build was the one that a goal needs. A product of a
// comparison was built without most options, on which a user's Makefile or the client may depend.
func (s *session) isComplete(p *rig.Product, g goal) bool {
	missing, err := p.Missing(s.ctx)
	return err == nil && missing == "" && (g.product != nil || p.Uses() == nil && !s.options.Given(option.FRONTEND))
}

func (s *session) buildSides(p *rig.Product, streams rig.Streams) error {
	for _, side := range []option.Key{option.A, option.B} {
		of := s.options.Text(side)
		flags, settings, _ := option.ParseSide(of) // the option's type has checked it
		if of == "" || flags != "" || settings != nil || osfile.IsRegular(s.path(of)) {
			continue
		}
		if info, err := os.Stat(s.path(of)); err == nil && info.IsDir() {
			of = filepath.Clean(s.path(of))
		} else if of == record.Stock || of == record.Tuned {
			continue // a profile needs no build
		}
		variant, err := s.Product(p.Folder, append(s.passed(), "OF="+of, "AS="+side.String())...)
		if err == nil {
			if _, err = variant.Side(s.ctx, of); err != nil {
				return fmt.Errorf("%s=%s: %w", side, of, err)
			}
			err = variant.Do(s.ctx, streams, option.VariantTarget(p.Name, of))
		}
		if err != nil {
			return err
		}
	}
	return nil
}
