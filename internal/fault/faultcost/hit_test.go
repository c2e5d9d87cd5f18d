package faultcost

import (
	"regexp"
	"strings"
	"testing"

	"raftrig/internal/render"
	"raftrig/record"
)

// A zone without the leader costs almost nothing, which says nothing about the product.
func TestStepsThatMissedTheLeaderStandApart(t *testing.T) {
	product := func(name string, outages ...float64) *Product {
		var runs []*record.Run
		for _, s := range outages {
			f := record.Fault{Line: "calm kill zone a for 5s", OutageS: s, LeaderNotHit: s < 1}
			runs = append(runs, &record.Run{Product: name, Verdict: record.Verdict{Valid: true}, Faults: []record.Fault{f}})
		}
		return Of(runs, make([]string, len(runs)))
	}
	result := Report([]*Product{product("lucky", 0.08), product("mixed", 3.5, 0.05, 0.07)})
	for format, want := range map[string]string{
		"text": `\nkill zone a for 5s, leader not hit +0.08 / -, n=1 +0.06 / - \(0.07\), n=2\nkill zone a for 5s +- +3.50 / -, n=1\n`,
		"csv":  `\nmixed,.*,kill zone a for 5s,1,3.50,.*\nmixed,.*,"kill zone a for 5s, leader not hit",2,0.06,`,
		"json": `"leader_not_hit": ?true`,
	} {
		var out strings.Builder
		if err := render.Write(&out, format, result); err != nil || !regexp.MustCompile(want).MatchString(out.String()) {
			t.Errorf("%v: no %q in\n%s", err, want, &out)
		}
	}
}
