package safety

import (
	"testing"
	"time"

	"raftrig/loadgen"
)

func TestProbeLeavesRestingGroupsAlone(t *testing.T) {
	const groups, active = 12, 2
	p, _ := NewProbe(nil, 0, loadgen.Config{Groups: groups, ActiveGroups: active, Keys: 1001})
	p.origin = time.Now()
	for resting, want := range map[bool]int{true: active, false: slidingKeys} {
		p.Reserved = func(group int) bool { return resting && group >= active }
		seen := map[int]bool{}
		for range 200 {
			op, _ := p.next(&probed{node: 1})
			seen[loadgen.GroupOf(op.Key, groups)] = true
		}
		if len(seen) < want || resting && (len(seen) > active || !seen[0] || !seen[1]) {
			t.Errorf("resting %t: groups %v", resting, seen)
		}
	}
}
