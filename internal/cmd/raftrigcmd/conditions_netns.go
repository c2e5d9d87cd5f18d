package raftrigcmd

import (
	"slices"
	"strings"

	"raftrig/internal/emulation/conditions"
	"raftrig/internal/host/netem"
	"raftrig/internal/option"
	"raftrig/internal/text/typed"
)

// givenConditions returns the names of the conditions that have a value.
func givenConditions(given option.Set) []string {
	return slices.DeleteFunc(slices.Clone(conditions.Names), func(name string) bool { return given.ByName(name) == "" })
}

// repeatsRTT reports whether the only condition is the RTT with which env created the namespaces, as
// in scripts that give every command the same options.
func (k fleetKind) repeatsRTT(given option.Set) bool {
	rtt, err := typed.Duration(given.Text(option.RTT))
	return k.netnsExists && err == nil && rtt == k.netnsRTT && len(givenConditions(given)) == 1
}

// inherited returns the options that carry the network of a netns fleet over to the private fleet of the
// given conditions. Each given option overrides the fleet's. A preset, a list of round trips between
// nodes, or RTT=0 describes a whole network, and so replaces the fleet's.
func (k fleetKind) inherited(given option.Set, nodes int) (options []string) {
	rtt := k.netnsRTT
	// The zones of a private fleet without a delay are nobody's choice.
	if !k.netnsExists || len(givenConditions(given)) == 0 || nodes < 2 || rtt == 0 && k.private || replacesNetwork(given) {
		return nil
	}
	if !given.Has(option.ZONES) {
		var zones []string
		for _, host := range netem.Hosts(nodes, 1)[1:] {
			zones = append(zones, host.Zone)
		}
		options = append(options, option.ZONES.Is(strings.Join(zones, ",")))
	}
	if !given.Has(option.RTT) && (rtt > 0 || !given.Has(option.ZONES)) { // given zones have a default distance
		options = append(options, option.RTT.Is(netem.DurationText(rtt)))
	}
	if !given.Has(option.CLIENT_AT) {
		options = append(options, option.CLIENT_AT.Is(1))
	}
	return options
}

func replacesNetwork(given option.Set) bool {
	rtt, err := typed.Duration(given.Text(option.RTT))
	ownRTT := len(typed.Values(given.Text(option.RTT))) > 1 || given.Has(option.RTT) && err == nil && rtt == 0
	return given.Has(option.CONDITIONS) || ownRTT && !given.Has(option.ZONES)
}
