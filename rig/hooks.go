package rig

import (
	"slices"

	"raftrig/rig/internal/describe"
)

// hooks finds what a product's Makefile has changed in the commands of common.mk. It may add
// prerequisites to a command or replace its recipe, and the command then has to run through make.
type hooks struct {
	targets describe.Targets
	// needsForming is set if started nodes are no cluster until the client has formed one.
	needsForming bool
}

func hooksOf(desc *describe.Description) hooks {
	return hooks{targets: desc.Targets, needsForming: desc.Client.Form != nil}
}

// changes reports whether the Makefile has changed a command, or one that runs before it.
func (h hooks) changes(command string) bool {
	rule := h.targets[command]
	if rule.RecipeFile != "" && !rule.HasCommonRecipe() {
		return true
	}
	return slices.ContainsFunc(rule.Prerequisites, func(target string) bool {
		if slices.Contains(h.commandsBefore(command), target) {
			return h.changes(target)
		}
		return !slices.Contains(buildTargets, target)
	})
}

// changesStart reports whether the Makefile takes part in a start, and so may prepare the nodes' folders.
func (h hooks) changesStart() bool { return h.changes("start") || h.changes("up") }

// ownsClient reports whether the Makefile has replaced the command client, or starts a cluster for it.
func (h hooks) ownsClient() bool {
	visited := map[string]bool{}
	var startsCluster func(target string) bool
	startsCluster = func(target string) bool {
		if target == "up" || target == "start" {
			return true
		}
		if visited[target] {
			return false
		}
		visited[target] = true
		return slices.ContainsFunc(h.targets[target].Prerequisites, startsCluster)
	}
	return !h.targets["client"].HasCommonRecipe() || startsCluster("client")
}

// commandsBefore lists the commands that common.mk runs before one. Where nodes form a cluster by
// themselves, up is start.
func (h hooks) commandsBefore(command string) []string {
	if command == "up" && !h.needsForming {
		return []string{"start"}
	}
	return steps[command].after
}
