package raftrigcmd

import (
	"fmt"
	"slices"

	"raftrig/internal/emulation/conditions"
	"raftrig/internal/host/inventory"
	"raftrig/internal/option"
	"raftrig/internal/system/exit"
	"raftrig/internal/text/plural"
	"raftrig/record"
)

// sizeByZones gives the command line the CLUSTER that its ZONES imply.
func (s *session) sizeByZones() error {
	if !s.options.Has(option.ZONES) {
		return nil
	}
	given := s.options.Get(option.ZONES)
	zones, err := conditions.ParseZones(given.Value)
	if err != nil {
		return exit.Usagef("%s: %v", given, err)
	}
	nonVoters := max(0, s.options.Int(option.NON_VOTERS))
	voters, places := fmt.Sprint(len(zones)-nonVoters), fmt.Sprintf("%s places %s", given, plural.Count(len(zones), "node"))
	if nonVoters > 0 {
		places += fmt.Sprintf(", including NON_VOTERS=%d", nonVoters)
	}
	size := s.options.From(option.CommandLine).Text(option.CLUSTER)
	if size != "" && size != voters {
		return exit.Usagef("%s, but CLUSTER=%s: give a zone per node, or remove CLUSTER", places, size)
	}
	if _, err := inventory.ParseSize(voters); err != nil {
		return exit.Usagef("%s: %v that vote, as in ZONES=a,a,b,b,c", places, err)
	}
	if size == "" {
		s.options = s.options.With(option.CLUSTER.Is(voters))
	}
	return nil
}

// precheckZones refuses a fault script that names a zone which the emulated or local nodes lack.
// The client checks those of a fleet.
func (s *session) precheckZones(goals []goal, c *record.Conditions) error {
	scripted := slices.ContainsFunc(goals, func(g goal) bool { return option.FAULTS.Row().AppliesTo(g.command) })
	if !scripted || c == nil && (s.remote() || s.onNetns() || s.options.Has(option.NODE1_ZONE)) {
		return nil
	}
	var zones []string
	if c != nil {
		zones = c.NodeZones
	}
	if _, err := s.Script(s.options).InZones(zones); err != nil {
		return exit.Usagef("FAULTS: %v", err)
	}
	return nil
}
