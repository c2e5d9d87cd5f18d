package conditions

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"raftrig/internal/text/lazyre"
)

var zoneName = lazyre.New(`^[a-z]([a-z0-9_.-]{0,30}[a-z0-9])?$`)

// reservedNames mean something else in CLIENT_AT or in a fault script.
var reservedNames = []string{"leader", "follower", "nodes", "client", "zone", "zones", "for", "from", "until"}

// ParseZones reads ZONES, the zone of each node. Commas or spaces separate the names, and case
// does not matter.
func ParseZones(s string) (zones []string, err error) {
	for part := range strings.SplitSeq(strings.ToLower(s), ",") {
		names := strings.Fields(part)
		if len(names) == 0 {
			return nil, fmt.Errorf("node %d has no zone: give a name per node, as in a,a,b,b,c", len(zones)+1)
		}
		zones = append(zones, names...)
	}
	for _, name := range zones {
		if !zoneName.MatchString(name) {
			return nil, fmt.Errorf("%q: expected a name per node, as in a,a,b,b,c: a letter and up to 31 more letters or digits, which -, _ or . may separate", name)
		}
		if slices.Contains(reservedNames, name) {
			return nil, fmt.Errorf("%q is a word of fault scripts: choose another name, such as a", name)
		}
	}
	return zones, nil
}

// nodeZones is ParseZones for a cluster of so many nodes.
func nodeZones(s string, nodes int) ([]string, error) {
	zones, err := ParseZones(s)
	switch {
	case err != nil:
		return nil, err
	case len(zones) != nodes:
		return nil, fmt.Errorf("expected a name for each of the %d nodes", nodes)
	case !slices.ContainsFunc(zones, func(name string) bool { return name != zones[0] }):
		return nil, errors.New("all nodes are in one zone: remove ZONES, and give their round trip as RTT")
	}
	return zones, nil
}

// pairsText lists the pairs of zones in the order of RTT.
func pairsText(zones []string) string {
	var pairs []string
	for i, a := range zones {
		for _, b := range zones[i+1:] {
			pairs = append(pairs, a+" to "+b)
		}
	}
	return strings.Join(pairs, ", ")
}
