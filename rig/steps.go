package rig

import (
	"slices"

	"raftrig/internal/option"
)

// step is a command of a product. Its rule in common.mk has the same prerequisites.
type step struct {
	build string   // the target that builds what it needs
	after []string // commands that run first
	run   func(*call) error
}

// buildTargets of common.mk build programs and do nothing else.
var buildTargets = []string{"build", "buildable", "measurer", "programs", "known", "asker", "rig-tools", "lacking"}

// again is set during a restart, in which stop keeps the size of the cluster.
var again = option.Named("RAFTRIG_AGAIN")

var steps map[string]step

func init() {
	steps = map[string]step{
		"known":           {build: "programs", run: (*call).known},
		"push":            {build: "build", run: (*call).push},
		"start":           {after: []string{"push"}, run: (*call).start},
		"up":              {after: []string{"push"}, run: (*call).up},
		"stop":            {build: "rig-tools", run: (*call).stop},
		"restart":         {after: []string{"stop", "start"}},
		"clean":           {build: "rig-tools", run: (*call).clean},
		"clean-memory":    {build: "rig-tools", run: (*call).cleanMemory},
		"beside-start":    {build: "build", run: (*call).startBeside},
		"beside-stop":     {build: "rig-tools", run: (*call).stopBeside},
		"beside-logs":     {build: "rig-tools", run: (*call).logsBeside},
		"status":          {build: "asker", run: (*call).status},
		"leader":          {build: "asker", run: func(c *call) error { return c.answer("leader") }},
		"transfer-leader": {build: "asker", run: func(c *call) error { return c.answer("transfer", "-to", c.options.Text(option.TO)) }},
		"signal":          {build: "rig-tools", run: (*call).signal},
		"logs":            {build: "rig-tools", run: (*call).logs},
		"client":          {build: "measurer", run: (*call).client},
		"diagnose":        {build: "programs", run: (*call).diagnose},
		"verify":          {build: "asker", run: (*call).verify},
		"conformance":     {build: "programs", run: (*call).conformance},
		"cleanup":         {build: "asker", run: (*call).cleanup},
		"pull":            {build: "rig-tools", run: (*call).pull},
		"lacks":           {build: "asker", run: (*call).lacks},
		"agree":           {build: "measurer", run: (*call).onRunningCluster},
		"stall":           {build: "build", run: (*call).onRunningCluster},
		"faults":          {build: "build", run: (*call).faults},
		"power":           {build: "buildable", run: (*call).power},
		"inject":          {run: (*call).inject},
		"power-off":       {run: (*call).powerOff},
		"timeline":        {build: "rig-tools", run: (*call).timeline},
	}
	for _, x := range option.Comparisons {
		switch x.Scope {
		case option.RunningCluster:
			steps[x.Name] = step{build: "measurer", run: (*call).onRunningCluster}
		case option.FreshClusters:
			steps[x.Name] = step{build: "measurer", run: (*call).onFreshClusters}
		}
	}
}

// after lists the commands that run before one. Where nodes form a cluster by
// themselves, up is start.
func (d *description) after(command string) []string {
	if command == "up" && d.desc.Client.Form == nil {
		return []string{"start"}
	}
	return steps[command].after
}

// buildFor is the target that builds all that a command and its predecessors need.
func (d *description) buildFor(command string) string {
	if slices.Contains([]string{"start", "up", "restart"}, command) {
		return "build"
	}
	return steps[command].build
}
