package raftrigcmd

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"raftrig/internal/emulation/conditions"
	"raftrig/internal/option"
	"raftrig/internal/system/capability"
	"raftrig/record"
	"raftrig/rig"
)

// comparePreset is what compare emulates if it is given neither a preset nor an RTT.
const comparePreset = "cross-region"

// conditions returns what the command line asks to have emulated, or nil. They are not read
// from .env, whose RTT describes a fleet that exists.
func (s *session) conditions(goals []goal) (*record.Conditions, error) {
	emulating := func(g goal) bool { return option.Lookup("EMULATE").AppliesTo(g.command) }
	if !slices.ContainsFunc(goals, emulating) {
		return nil, nil
	}
	nodes, err := strconv.Atoi(cmp.Or(s.value("CLUSTER"), "3"))
	if err != nil {
		return nil, nil // fleet reports it
	}
	if nonVoters, err := strconv.Atoi(s.value("NON_VOTERS")); err == nil && nonVoters > 0 {
		nodes += nonVoters
	}
	given := map[string]string{}
	for _, v := range s.given {
		given[v.Name] = v.Value
	}
	if slices.ContainsFunc(goals, writesEnv) { // RTT is then that of the fleet to create
		delete(given, "RTT")
	}
	local := cmp.Or(strings.ToLower(s.value("TRANSPORT")), "local") == "local"
	compares := slices.ContainsFunc(goals, func(g goal) bool { return g.command == "compare" })
	if compares && given["CONDITIONS"]+given["RTT"] == "" && (local && s.value("TOPOLOGY") != netns || s.value("EMULATE") == "1") {
		if why := capability.PrivateFleet(); why != "" {
			s.say("comparing on loopback, which shows only CPU cost, because conditions cannot be emulated: %s", why)
		} else {
			given["CONDITIONS"] = comparePreset
		}
	}
	c, err := conditions.Parse(func(name string) string { return given[name] }, nodes)
	switch {
	case err != nil:
		return nil, rig.UsageError{Err: err}
	case c == nil || s.describesFleet(c):
		return nil, nil
	case slices.ContainsFunc(goals, writesEnv):
		return nil, usagef("%s: conditions have a fleet of their own: create or measure this one in a separate command", c)
	case slices.Contains(goals, goal{command: "predict"}):
		return nil, usagef("%s: predict emulates nothing: run it in a separate command", c)
	case slices.Contains(goals, goal{command: "clean"}) && s.Root == s.Home && !s.Installed(): // it would remove the mounted run/
		return nil, usagef("%s: conditions have a fleet of their own, which leaves no data: run raftrig clean in a separate command", c)
	case s.value("ENDPOINTS") != "" || s.value("FOREIGN") == "1":
		return nil, usagef("%s: an existing cluster has its own network and disks: remove the conditions", c)
	case c.Disk != nil && strings.EqualFold(given["DURABLE"], record.Written):
		return nil, usagef("DISK=%s limits only what is synced: remove DURABLE=written, or use a real disk with DATA_DIR", given["DISK"])
	case !local && s.value("EMULATE") != "1":
		return nil, usagef("%s: .env describes a real fleet: remove the conditions, or add EMULATE=1 to run on this host instead", c)
	}
	return c, selfContained(goals)
}

// describesFleet reports whether the conditions only repeat the RTT with which make env created
// the namespaces, as scripts do that give every command the same options.
func (s *session) describesFleet(c *record.Conditions) bool {
	topology, _ := last(s.file, "TOPOLOGY")
	rtt, _ := last(s.file, "RTT")
	return strings.EqualFold(topology, netns) && slices.Equal(c.Options(), []string{"RTT=" + rtt})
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
		ownCluster := g.command == "client" || option.Lookup("DATA_DIR").AppliesTo(g.command)
		needsCluster := option.Lookup("CONDITIONS").AppliesTo(g.command) && !ownCluster
		if up[name] = up[name] || starts; needsCluster && !up[name] || starts && i == len(goals)-1 {
			return usagef("conditions last for one command line: start, load and stop together, as in raftrig %s up client stop RTT=20ms", g.product.Argument())
		}
	}
	return nil
}

// emulate runs a command line again, in a private fleet with the conditions.
func (s *session) emulate(c *record.Conditions, goals []goal, words []string) error {
	s.exportWords(goals[0])
	for _, name := range conditions.Names {
		value, _ := last(s.given, name)
		if warning := conditions.Warning(name, value); warning != "" {
			s.say("warning: %s", warning)
		}
	}
	if slices.Contains(goals, goal{command: "clean"}) {
		s.say("warning: under conditions, clean sees only this command's own fleet: run it separately to clean this host")
	}
	if err := s.buildFor(goals); err != nil {
		return err
	}
	options := s.options(append([]string{"EMULATE"}, conditions.Names...)...)
	durable := func(v option.Var) bool {
		return slices.Contains([]string{"DURABLE", "DATA", "SYNC", "FSYNC", "KEEP", "ARCHIVE_DIR"}, v.Name)
	}
	if len(c.SyncUS) > 0 && !slices.ContainsFunc(s.given, durable) && s.impliesSynced(goals) {
		options = append(options, "DURABLE="+record.Synced)
	}
	document, err := json.Marshal(c)
	if err != nil {
		return err
	}
	here, err := os.Getwd()
	if err != nil {
		return err
	}
	var size []string
	for _, name := range []string{"CLUSTER", "NON_VOTERS", "SPARES", "CLIENTS"} {
		if value := s.value(name); value != "" {
			size = append(size, name+"="+value)
		}
	}
	args := []string{"alone", "-conditions", string(document), "--", "env", "-C", here, "RAFTRIG_ROOT=" + s.Root, s.Bin("raftrig")}
	return s.Exec(s.ctx, s.ToResult(), size, "fleet", slices.Concat(args, words, options)...)
}

// buildFor builds what the goals need, because the private fleet cannot download anything.
func (s *session) buildFor(goals []goal) error {
	if s.Home != "" { // otherwise only the product's Makefile knows raftrig's folder
		if err := s.Build(s.ctx, s.Streams, "raftrig", "fleet", "sweep", "common-client"); err != nil {
			return err
		}
	}
	var versions []string
	for _, v := range s.given {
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
			return err
		}
		for _, p := range products {
			if p, err = p.With(versions...); err == nil && !built[p.Folder] {
				built[p.Folder], err = true, p.Do(s.ctx, quiet, "buildable")
			}
			if err == nil && g.command == "ab" {
				err = s.buildSides(p, quiet)
			}
			if err != nil && (g.product != nil || s.ctx.Err() != nil) { // a comparison goes on with the others
				return err
			}
		}
	}
	return nil
}

func (s *session) buildSides(p *rig.Product, streams rig.Streams) error {
	for _, side := range []string{"A", "B"} {
		of := s.value(side)
		if of == "" || strings.HasPrefix(of, "-") || isFile(s.path(of)) {
			continue
		}
		if info, err := os.Stat(s.path(of)); err == nil && info.IsDir() {
			of = filepath.Clean(s.path(of))
		} else if of == record.Stock || of == record.Tuned {
			continue // a profile needs no build
		}
		variant, err := s.Product(p.Folder, append(s.options(), "OF="+of, "AS="+side)...)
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
