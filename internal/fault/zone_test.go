package fault

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"raftrig/internal/emulation/conditions"
)

// inZones resolves a step while node 1 leads, and returns its nodes and others, or the error.
func inZones(step string, zones []string, nonVoters ...int) string {
	s, err := Parse("0s "+step, AnyNode)
	if err == nil {
		s, err = s.InZones(zones)
	}
	var f Fault
	if err == nil {
		f, err = s[0].Resolve([]int{1, 2, 3, 4, 5, 6, 7}[:len(zones)], nonVoters, 1)
	}
	if err != nil {
		return err.Error()
	}
	return fmt.Sprint(f.Nodes, f.Others)
}

func TestZones(t *testing.T) {
	for step, want := range map[string]string{
		"kill zone a":                      "[1 2] []",
		"KILL  Zone B for 1s":              "[3 4] []",
		"pause zone c , zone a":            "[1 2 5] []",
		"slow 20% zones b, zone c":         "[3 4 5] []",
		"kill 5,zone b,4":                  "[3 4 5] []",
		"kill zone a,follower":             "[1 2 3] []",
		"cut zone a":                       "[1 2] [0 3 4 5]", // its nodes still reach each other
		"cut zone a in until served":       "[1 2] [0 3 4 5]",
		"cut zone a from nodes":            "[1 2] [3 4 5]",
		"delay 5ms zone a out from zone b": "[1 2] [3 4]",
		"cut leader from zone a,client":    "[1] [0 2]",
		"transfer to zone a":               "[2] []",
		"transfer to zone b":               "[3] []",
		"kill zone leader":                 "[1 2] []",
		"kill Zone Follower for 1s":        "[3 4] []",
		"cut zone leader from zone c":      "[1 2] [5]",
		"transfer to zone follower":        "[3] []",
		"kill leader's zone":               "or zone leader",

		"kill zone d":            `"0s kill zone d": there is no zone d: the nodes are in zone a, zone b and zone c`,
		"kill zone":              "expected a zone's name",
		"kill zone for 5s":       "expected a zone's name",
		"cut 1 from zone, 2":     "expected a zone's name",
		"kill zone a,b":          `"b": each zone requires the word zone, as in zone a,zone b`,
		"kill zone a b":          `"b": unexpected word`,
		"kill zone a,":           `"": expected node numbers`,
		"kill zome a":            "did you mean zone?",
		"kill zone 1,2":          "ambiguous after zone 1",
		"cut zone a from zone a": "partitioned from itself",
		"replace zone c":         "expected one node per step",
	} {
		if got := inZones(step, strings.Fields("a a b b c")); !strings.Contains(got, want) || strings.Contains(got, "\n") {
			t.Errorf("%s: %s, want %s", step, got, want)
		}
	}
	if got := inZones("transfer to zone b", strings.Fields("a b b a"), 2); got != "[3] []" {
		t.Errorf("a non-voter cannot lead: %s", got)
	}
}

func TestZonesOfAFleet(t *testing.T) {
	for _, c := range []struct{ zones, name, want string }{
		{"use1-az4,use1-az6,use1-az1,use1-az4", "use1-az4", "[1 4]"},
		{"use1-az4,use1-az6,use1-az1,use1-az4", "a", "[1 4]"},
		{"use1-az4,use1-az6,use1-az1,use1-az4", "c", "[3]"},
		{"use1-az4,use1-az4,use1-az4", "b", "there is no zone b: the nodes are in zone use1-az4"},
		{"us-east-1c,us-east-1a,us-east-1d", "a", "[2]"}, // their own letters count, not their order
		{"us-east-1c,us-east-1a,us-east-1d", "b", "there is no zone b"},
		{"b,c,d", "a", "there is no zone a"},
		{"us-east-1a,us-west-2a,us-west-2b", "a", "write zone us-east-1a or zone us-west-2a"},
		{"East,West,EAST", "east", "[1 3]"},
		{"2,1,2", "2", "[1 3]"},
		{"a,a,a", "follower", "every voter is in the leader's zone"},
		{"a,leader,b", "leader", "[2]"},
		{",,", "leader", "the nodes have no zones"},
		{"a,,a", "a", "the zone of node 2 is unknown: set NODE2_ZONE"},
		{",,", "a", "the nodes have no zones: add ZONES=a,b,c"},
	} {
		if got := inZones("kill zone "+c.name, strings.Split(c.zones, ",")); !strings.Contains(got, c.want) {
			t.Errorf("zone %s of %s: %s, want %s", c.name, c.zones, got, c.want)
		}
	}
}

// A zone means its members at the time: a spare once it has joined, and no removed node.
func TestZonesFollowTheMembers(t *testing.T) {
	s, _ := Parse("0s kill zone a for 1s; calm replace 2; calm kill zone b", AnyNode)
	cluster := Cluster{Members: []int{1, 2, 3}, Spares: []int{4}, Leader: 1}
	if err := s.CheckEffect(cluster, 1); err != nil {
		t.Errorf("before the zones are known: %v", err)
	}
	s, _ = s.InZones(strings.Fields("a b c a"))
	for members, want := range map[[3]int][]int{{1, 2, 3}: {1}, {1, 3, 4}: {1, 4}} {
		if f, err := s[0].Resolve(members[:], nil, 1); err != nil || !slices.Equal(f.Nodes, want) {
			t.Errorf("members %v: %v, %v", members, f.Nodes, err)
		}
	}
	if err := s.Check(cluster); err == nil || !strings.Contains(err.Error(), "zone b has no member by then") {
		t.Error(err)
	}
}

// Whatever names ZONES accepts, a step hits exactly the nodes of the zone that it names.
func TestEveryZoneCanBeNamed(t *testing.T) {
	random, pieces := rand.New(rand.NewPCG(1, 2)), strings.Fields("a b A 1 2 - _ . us in out s ms min node zone zones disk defrag poweroff for")
	accepted := 0
	for range 2000 {
		var names, zones []string
		for range 3 {
			name := ""
			for range 1 + random.IntN(3) {
				name += pieces[random.IntN(len(pieces))]
			}
			names = append(names, name)
		}
		var want []int
		for node := 1; node <= 7; node++ {
			if zones = append(zones, names[random.IntN(3)]); strings.EqualFold(zones[node-1], zones[0]) {
				want = append(want, node)
			}
		}
		parsed, err := conditions.ParseZones(strings.Join(zones, ", "))
		if err != nil {
			continue
		}
		accepted++
		if got := inZones("kill zone "+zones[0]+" for 1s", parsed); got != fmt.Sprint(want, []int{}) {
			t.Errorf("zone %s of %v: %s, want %v", zones[0], zones, got, want)
		}
	}
	if accepted < 100 {
		t.Errorf("only %d lists were accepted", accepted)
	}
}
