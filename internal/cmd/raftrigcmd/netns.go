package raftrigcmd

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"raftrig/internal/emulation/conditions"
	"raftrig/internal/host/inventory"
	"raftrig/internal/host/netem"
	"raftrig/internal/option"
	"raftrig/internal/text/typed"
)

// inPrivateFleet reports whether this process runs inside fleet alone.
func (s *session) inPrivateFleet() bool {
	return s.options.From(option.PrivateFleet).Has(option.TOPOLOGY)
}

// netnsRTT returns the round trip between the zones of the fleet, if that consists of namespaces.
func (s *session) netnsRTT() (rtt time.Duration, isNetns bool) {
	file := s.inFile()
	rtt, _ = time.ParseDuration(file.Text(option.RTT)) // fleet reports a malformed one
	return rtt, strings.EqualFold(file.Text(option.TOPOLOGY), netns) && !s.remote()
}

// voters returns CLUSTER, or else the size of the cluster that the inventory names on this host.
func (s *session) voters() (int, error) {
	file := s.EnvFiles()[0]
	if s.inPrivateFleet() {
		file = s.EnvFiles()[1]
	}
	if !s.options.Has(option.CLUSTER) && !s.remote() && !option.ForeignEnv(file) {
		if inv, err := inventory.Load(file); err == nil { // otherwise fleet reports it
			return inv.Size(), nil
		}
	}
	return strconv.Atoi(s.options.OrDefault(option.CLUSTER))
}

// givenConditions returns the names of the conditions that have a value.
func givenConditions(given option.Set) []string {
	return slices.DeleteFunc(slices.Clone(conditions.Names), func(name string) bool { return given.ByName(name) == "" })
}

// repeatsFleet reports whether the only condition is the RTT with which env created the namespaces, as
// in scripts that give every command the same options.
func (s *session) repeatsFleet(given option.Set) bool {
	own, isNetns := s.netnsRTT()
	rtt, err := typed.Duration(given.Text(option.RTT))
	return isNetns && err == nil && rtt == own && len(givenConditions(given)) == 1
}

// inherited returns the options that carry the network of a netns fleet over to the private fleet of the
// given conditions. Each given option overrides the fleet's. A preset, a list of round trips between
// nodes, or RTT=0 describes a whole network, and so replaces the fleet's.
func (s *session) inherited(given option.Set, nodes int) (options []string) {
	rtt, isNetns := s.netnsRTT()
	// The zones of a private fleet without a delay are nobody's choice.
	if !isNetns || len(givenConditions(given)) == 0 || nodes < 2 || rtt == 0 && s.inPrivateFleet() || replacesNetwork(given) {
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
