package raftrigcmd

import (
	"context"
	"maps"
	"slices"
	"sync"

	"raftrig/internal/option"
	"raftrig/internal/render"
	"raftrig/internal/system/capability"
	"raftrig/internal/system/exit"
	"raftrig/rig"
)

type needs = []capability.Need

// features are what raftrig can do only where the host has certain things.
var features = []struct {
	name  string
	needs needs
}{
	{"network faults", needs{capability.Namespaces, capability.IP, capability.NFT, capability.Filter}},
	{"delay faults", needs{capability.Namespaces, capability.IP, capability.NFT, capability.Filter, capability.TUN}},
	{"disk faults", needs{capability.Namespaces, capability.Trace}},
	{"power", needs{capability.Namespaces, capability.FUSE, capability.IP}},
	{"IDLE=poll", needs{capability.CPULatency}},
	{"TOPOLOGY=netns", needs{capability.Root, capability.Namespaces, capability.IP, capability.Network}},
	{"RTT", needs{capability.Namespaces, capability.IP, capability.Network}},
	{"ssh fleets", needs{capability.SSH}},
	{"node-rtt", needs{capability.Ping}},
	{"deploy", needs{capability.Terraform, capability.SSH}},
}

// checkup is the result of doctor: what is missing, by name. An empty list means nothing.
type checkup struct {
	Required []string            `json:"required"`
	Products map[string][]string `json:"products"`
	Features map[string][]string `json:"features"`
	// OrdinaryUser is what a user without root also lacks.
	OrdinaryUser map[string][]string `json:"ordinary_user,omitempty"`
}

// doctor finds what this host lacks for each product and feature.
type doctor struct {
	installed bool // raftrig is an installation, which requires no compiler
	products  productOpener
	options   option.Set
	out       console
}

// run fails only if something that every command requires is missing.
func (d doctor) run(ctx context.Context) error {
	result, err := d.checkup(ctx)
	if err != nil {
		return err
	}
	err = d.out.writeAny(d.options, result, nil)
	if err == nil && len(result.Required) > 0 {
		return rig.ExitError(exit.Failure)
	}
	return err
}

func (d doctor) checkup(ctx context.Context) (*checkup, error) {
	basics := needs{capability.Debian("make", "make")}
	if !d.installed {
		basics = append(basics, capability.Program("go", "install Go 1.27 or newer from https://go.dev/dl"))
	}
	c := &checkup{Products: map[string][]string{}, Features: map[string][]string{}, OrdinaryUser: map[string][]string{}}
	c.Required = lacking(capability.Self.Missing(basics...)...)
	if len(c.Required) > 0 {
		return c, nil
	}
	products, err := d.products.configured(ctx, d.options)
	if err != nil {
		return nil, err
	}
	var asking sync.WaitGroup // both loops mostly wait for programs
	defer asking.Wait()
	asking.Go(func() {
		for _, p := range products {
			missing, err := p.LacksForBuild(ctx)
			if err != nil {
				missing = err.Error()
			}
			c.Products[p.Name] = lacking(missing, p.LacksMemory(ctx))
		}
	})
	for _, f := range features {
		c.Features[f.name] = lacking(capability.Self.Missing(f.needs...)...)
		if capability.Ordinary.Credential() == nil {
			continue
		}
		more := slices.DeleteFunc(capability.Ordinary.Missing(f.needs...), func(why string) bool { return slices.Contains(c.Features[f.name], why) })
		if len(more) > 0 {
			c.OrdinaryUser[f.name] = lacking(more...)
		}
	}
	return c, nil
}

// lacking returns the reasons that are not empty, as a list that is never nil.
func lacking(reasons ...string) []string {
	return slices.DeleteFunc(append([]string{}, reasons...), func(why string) bool { return why == "" })
}

// Document implements render.Result.
func (c *checkup) Document() (d render.Document) {
	section := func(title render.Heading, names []string, missing map[string][]string) {
		var rows render.Table
		for _, name := range names {
			reasons, checked := missing[name]
			if checked && len(reasons) == 0 {
				reasons = []string{"ok"}
			}
			for _, why := range reasons {
				rows, name = append(rows, []string{"  " + name, why}), ""
			}
		}
		if rows != nil {
			d = append(d, title, rows)
		}
	}
	var featureNames []string
	for _, f := range features {
		featureNames = append(featureNames, f.name)
	}
	section("raftrig", []string{"all commands"}, map[string][]string{"all commands": c.Required})
	section("Products", slices.Sorted(maps.Keys(c.Products)), c.Products)
	section("Features", featureNames, c.Features)
	section("What an ordinary user also lacks", featureNames, c.OrdinaryUser)
	return d
}
