package run

import (
	"testing"
	"time"

	"raftrig/loadgen"
	"raftrig/record"
)

func TestOnlyIdleGroupsThatQuiesceAreAwaited(t *testing.T) {
	for _, c := range []struct {
		after  string
		active int
		want   time.Duration
	}{{"44s", 1, 49 * time.Second}, {"44s", 0, 0}, {"44s", 16, 0}, {"", 1, 0}} {
		nodes := []loadgen.NodeStatus{{Node: 1}, {Node: 2, Settings: map[string]string{record.QuiesceAfter: c.after}}}
		if got := timeToQuiesce(loadgen.Config{Groups: 16, ActiveGroups: c.active}, nodes); got != c.want {
			t.Errorf("%+v: %v", c, got)
		}
	}
}
