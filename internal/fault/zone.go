package fault

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"raftrig/internal/text/lazyre"
	"raftrig/internal/text/listing"
)

// zonePrefix begins the name of a zone among a step's nodes.
const zonePrefix = "zone "

// The zones that depend on who leads when a step begins. A zone that really has such a name goes first.
const (
	leadersZone   = zonePrefix + "leader"
	followersZone = zonePrefix + "follower" // that of the next voter outside the leader's zone
)

var (
	// endsInLetter matches zones that have a letter of their own, such as b and us-east-1b.
	endsInLetter = lazyre.New(`(?:^|[^a-z])([a-z])$`)
	numbered     = lazyre.New(`^zone \d+$`)

	errNoZones = errors.New("the nodes have no zones: add ZONES=a,b,c, or for a fleet NODE1_ZONE and so on in .env")
)

// nodeList takes the next list of nodes, in which a zone has two words.
func (w *words) nodeList() string {
	list := w.next()
	for strings.HasSuffix(","+list, ",zone") && len(*w) > 0 && !slices.Contains([]string{"for", "until", "from"}, (*w)[0]) {
		list += " " + w.next()
	}
	return list
}

// zoneMistake explains an item of a list that is meant as a zone, but is none. previous is the item before it.
func zoneMistake(previous, one string) error {
	switch {
	case one == "zone" || one == zonePrefix:
		return errors.New(`"zone": expected a zone's name after it, as in zone a`)
	case numbered.MatchString(previous) && numbered.MatchString(zonePrefix+one):
		return fmt.Errorf("%q: ambiguous after %s: write zone %s, or put that node first", one, previous, one)
	}
	return nil
}

// namedZones returns the zones that the step names.
func (s Step) namedZones() (names []string) {
	for _, one := range slices.Concat(s.who, s.from) {
		if strings.HasPrefix(one, zonePrefix) {
			names = append(names, one)
		}
	}
	return names
}

// InZones returns the script for nodes that are in these zones, from node 1. An unknown zone is "".
func (s Script) InZones(zones []string) (Script, error) {
	s = slices.Clone(s)
	for i, step := range s {
		s[i].zones, s[i].zoneOf = map[string][]int{}, zones
		for _, name := range step.namedZones() {
			nodes, err := nodesIn(name, zones)
			if err != nil {
				return nil, fmt.Errorf("%q: %w", step.Text, err)
			}
			s[i].zones[name] = nodes
		}
	}
	return s, nil
}

// inZone returns the nodes of one of the step's zones, members or not, while a node leads.
func (s Step) inZone(name string, voters []int, leader int) ([]int, error) {
	if s.zones == nil || s.zones[name] != nil {
		return s.zones[name], nil
	}
	at := slices.Index(voters, leader)
	if at < 0 {
		return nil, errNoLeader
	}
	beside := func(node int) (nodes []int) {
		for i, zone := range s.zoneOf {
			if strings.EqualFold(zone, s.zoneOf[node-1]) {
				nodes = append(nodes, i+1)
			}
		}
		return nodes
	}
	if name == leadersZone {
		return beside(leader), nil
	}
	outside := Without(slices.Concat(voters[at:], voters[:at]), beside(leader))
	if len(outside) == 0 {
		return nil, errors.New("every voter is in the leader's zone")
	}
	return beside(outside[0]), nil
}

// nodesIn returns the nodes of a zone as a script names it: in full, or by a letter. If no zone has a
// letter of its own, as with EC2's use1-az4, then a is the zone of node 1, b the next one, and so on.
// So one script serves every deployment.
func nodesIn(name string, zones []string) ([]int, error) {
	var known, lettered []string
	nodes := map[string][]int{}
	for i, zone := range zones {
		if zone == "" && slices.ContainsFunc(zones, func(z string) bool { return z != "" }) {
			return nil, fmt.Errorf("the zone of node %d is unknown: set NODE%[1]d_ZONE in .env", i+1)
		} else if zone == "" {
			break
		}
		if zone = canonical(zonePrefix + zone); nodes[zone] == nil {
			known = append(known, zone)
		}
		nodes[zone] = append(nodes[zone], i+1)
	}
	hasLetters := slices.ContainsFunc(known, endsInLetter.MatchString)
	for i, zone := range known {
		if m := endsInLetter.FindStringSubmatch(zone); m != nil && name == zonePrefix+m[1] || !hasLetters && name == zonePrefix+string(rune('a'+i)) {
			lettered = append(lettered, zone)
		}
	}
	switch {
	case known == nil:
		return nil, errNoZones
	case nodes[name] != nil:
		return nodes[name], nil
	case name == leadersZone || name == followersZone:
		return nil, nil // see inZone
	case len(lettered) == 1:
		return nodes[lettered[0]], nil
	case len(lettered) > 1:
		return nil, fmt.Errorf("%s is ambiguous: write %s", name, strings.Join(lettered, " or "))
	}
	return nil, fmt.Errorf("there is no %s: the nodes are in %s", name, listing.And(known))
}
