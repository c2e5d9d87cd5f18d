package rig

import (
	"context"
	"strings"

	"raftrig/internal/option"
	"raftrig/internal/option/derive"
	"raftrig/internal/system/exit"
	"raftrig/record"
	"raftrig/rig/internal/describe"
	"raftrig/rig/internal/linked"
)

// applyRules completes a description with the settings that the product in a folder derives in Go.
func applyRules(ctx context.Context, folder string, desc *describe.Description, options option.Set) error {
	if desc.Rules == "" {
		return nil
	}
	rules := linked.Rules[desc.Rules]
	if rules == nil {
		return exit.Usagef("%s/Makefile: rig-rules names %s, which this raftrig lacks: list it in rig/internal/linked, and run make bin/raftrig", folder, desc.Rules)
	}
	cluster := derive.NewCluster(options)
	// The rules must agree with the flags that the Makefile has chosen.
	cluster.Stock, cluster.Version = desc.Profile == record.Stock, desc.Version
	if options.Given(option.SERVER_BIN) {
		cluster.Accepts = func(flag string) bool {
			help, err := output(ctx, command{argv: []string{options.Text(option.SERVER_BIN), "--help"}, dir: folder})
			return err != nil || strings.Contains(help, flag) // a start reports a server that does not run
		}
	}
	desc.AddDerived(rules(cluster), options)
	return ctx.Err()
}
