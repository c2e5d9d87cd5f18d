package fault

import (
	"strings"
	"testing"
)

func TestWhichLeadersAStepHits(t *testing.T) {
	voters := []int{1, 2, 3, 4, 5}
	for step, c := range map[string]struct {
		hits       string // x for each leader, from node 1
		byPosition bool
	}{
		"kill zone a":                   {"xx---", true},
		"pause 5":                       {"----x", true},
		"cut zone b":                    {"--xx-", true},
		"cut zone b from nodes":         {"--xx-", true},
		"cut zone a,zone b from zone c": {"----x", true},
		"cut zone a,zone b":             {"xxxxx", true},
		"cut zone a from zone c":        {"xx--x", true},
		"cut 1 from client":             {"x----", true},
		"transfer to zone c":            {"xxxxx", true},
		"kill zone leader":              {"xxxxx", false},
		"kill zone follower":            {"-----", false},
		"cut follower from nodes":       {"-----", false},
		"cut nodes from nodes":          {"xxxxx", false},
	} {
		s, _ := Parse("0s "+step, 5)
		s, _ = s.InZones(strings.Fields("a a b b c"))
		hits := ""
		for _, leader := range voters {
			f, err := s[0].Resolve(voters, nil, leader)
			if err != nil {
				t.Fatal(err)
			}
			hits += map[bool]string{true: "x", false: "-"}[f.Hits(leader, voters)]
		}
		if hits != c.hits || s[0].ByPosition() != c.byPosition {
			t.Errorf("%s: hits %s, by position %t; want %+v", step, hits, s[0].ByPosition(), c)
		}
	}
}
