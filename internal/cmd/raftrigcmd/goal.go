package raftrigcmd

import (
	"slices"

	"raftrig/internal/option"
	"raftrig/rig"
)

// goal is a command, of a product or else of the root.
type goal struct {
	product *rig.Product
	command string
}

// ownCluster are the root commands that start and stop their own clusters.
var ownCluster = []string{"compare", "choose", "operations", "reproduce", "figures", "recheck", "faults", "power", "demo", "calm"}

// cleansUp reports whether a goal has to finish even if nobody reads its output.
func (g goal) cleansUp() bool {
	return slices.Contains([]string{"stop", "clean", "clean-memory", "destroy"}, g.command)
}

// emulates reports whether a goal can run under emulated conditions.
func (g goal) emulates() bool { return option.EMULATE.Row().AppliesTo(g.command) }

func (g goal) writesEnv() bool {
	return g.product == nil && slices.Contains([]string{"env", "deploy", "node-rtt"}, g.command)
}

// isFleetCommand reports whether a root command is also a target in a product's folder.
func isFleetCommand(command string) bool { return option.Deploys(command) || command == "node-rtt" }
