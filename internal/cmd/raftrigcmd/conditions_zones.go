package raftrigcmd

import (
	"fmt"
	"slices"
	"strconv"

	"raftrig/internal/emulation/conditions"
	"raftrig/internal/host/inventory"
	"raftrig/internal/option"
	"raftrig/internal/system/exit"
	"raftrig/internal/text/plural"
	"raftrig/record"
)

// votersByZones returns the CLUSTER that ZONES implies, or 0 without that option. It overrides a
// CLUSTER of .env, and must agree with one on the command line.
func votersByZones(options option.Set) (int, error) {
	given := options.Get(option.ZONES)
	if given.Value == "" {
		return 0, nil
	}
	zones, err := conditions.ParseZones(given.Value)
	if err != nil {
		return 0, exit.Usagef("%s: %v", given, err)
	}
	nonVoters := max(0, options.Int(option.NON_VOTERS))
	size, places := strconv.Itoa(len(zones)-nonVoters), fmt.Sprintf("%s places %s", given, plural.Count(len(zones), "node"))
	if nonVoters > 0 {
		places += fmt.Sprintf(", including NON_VOTERS=%d", nonVoters)
	}
	if own := options.From(option.CommandLine).Text(option.CLUSTER); own != "" && own != size {
		return 0, exit.Usagef("%s, but CLUSTER=%s: give a zone per node, or remove CLUSTER", places, own)
	}
	voters, err := inventory.ParseSize(size)
	if err != nil {
		return 0, exit.Usagef("%s: %v that vote, as in ZONES=a,a,b,b,c", places, err)
	}
	return voters, nil
}

// sizedByZones returns the options with that CLUSTER.
func sizedByZones(options option.Set) (option.Set, error) {
	voters, err := votersByZones(options)
	if voters == 0 {
		return options, err
	}
	return options.Without(option.CLUSTER).With(option.CLUSTER.Is(voters)), nil
}

// checkZones refuses a fault script that names a zone which the emulated or local nodes lack.
// The client checks those of a fleet.
func (r conditionResolver) checkZones(goals []goal, c *record.Conditions) error {
	scripted := slices.ContainsFunc(goals, func(g goal) bool { return option.FAULTS.Row().AppliesTo(g.command) })
	if !scripted || c == nil && !r.fleet.loopback() {
		return nil
	}
	var zones []string
	if c != nil {
		zones = c.NodeZones
	}
	if _, err := r.workspace.Script(r.options).InZones(zones); err != nil {
		return option.About(option.FAULTS, exit.Usagef("FAULTS: %v", err))
	}
	return nil
}
