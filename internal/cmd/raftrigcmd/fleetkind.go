package raftrigcmd

import (
	"strings"
	"time"

	"raftrig/internal/option"
)

const netns = "netns"

// fleetKind is what the options say about the hosts on which a command would run.
type fleetKind struct {
	// remote hosts are other machines.
	remote bool
	// netns means that TOPOLOGY selects network namespaces, wherever it is set.
	netns bool
	// netnsExists means that the files describe such a fleet, and netnsRTT is then the round trip between its zones.
	netnsExists bool
	netnsRTT    time.Duration
	// private means that this process already runs in a [privateFleet].
	private bool
}

func fleetKindOf(options option.Set) fleetKind {
	files := options.From(option.PrivateFleet, option.EnvFile) // whether or not the command reads them
	remote := options.OrDefault(option.TRANSPORT) != "local"
	rtt, _ := time.ParseDuration(files.Text(option.RTT)) // fleet reports a malformed one
	return fleetKind{
		remote:      remote,
		netns:       strings.EqualFold(options.From().Text(option.TOPOLOGY), netns),
		netnsExists: strings.EqualFold(files.Text(option.TOPOLOGY), netns) && !remote,
		netnsRTT:    rtt,
		private:     options.From(option.PrivateFleet).Has(option.TOPOLOGY),
	}
}

// loopback reports whether all nodes share this host's own network.
func (k fleetKind) loopback() bool { return !k.remote && !k.netns }

// usesExistingCluster reports whether raftrig starts no nodes.
func usesExistingCluster(options option.Set) bool {
	return options.Has(option.ENDPOINTS) || options.On(option.FOREIGN)
}
