package rig

import (
	"context"
	"strings"

	"raftrig/internal/option"
	"raftrig/internal/option/derive"
	"raftrig/internal/system/exit"
	"raftrig/record"
	"raftrig/rig/internal/linked"
)

// applyRules completes a description with the settings that the product derives in Go.
func (p *Product) applyRules(ctx context.Context, d *description, options option.Set) error {
	name := d.desc.Rules
	if name == "" {
		return nil
	}
	rules := linked.Rules[name]
	if rules == nil {
		return exit.Usagef("%s/Makefile: rig-rules names %s, which this raftrig lacks: list it in rig/internal/linked, and run make bin/raftrig", p.Folder, name)
	}
	cluster := derive.NewCluster(options)
	// The rules must agree with the flags that the Makefile has chosen.
	cluster.Stock, cluster.Version = d.desc.Profile == record.Stock, d.desc.Version
	if options.Given(option.SERVER_BIN) {
		cluster.Accepts = func(flag string) bool {
			help, err := output(ctx, command{argv: []string{options.Text(option.SERVER_BIN), "--help"}, dir: p.Folder})
			return err != nil || strings.Contains(help, flag) // a start reports a server that does not run
		}
	}
	d.desc.AddDerived(rules(cluster), options)
	return ctx.Err()
}
