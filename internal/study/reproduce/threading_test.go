package reproduce

import (
	"strings"
	"testing"
	"time"

	"raftrig/record"
)

func TestThreadingIsCompared(t *testing.T) {
	settings := Settings{Parts: []string{partClosed}, Scale: 0.01, Measure: time.Second}
	for threading, listed := range map[string]bool{"shared": true, "dedicated": false} {
		got := carryOut(t.Context(), t, t.TempDir()+"/journal", settings, &simulated{name: "aeron", capacity: 1200, after: func(r *record.Run) {
			for i := range r.Cluster.Nodes {
				r.Cluster.Nodes[i].Settings = map[string]string{"spin": "1", "threading": threading}
			}
		}})
		if got.err != nil || strings.Contains(got.report, "\nTHREADING|"+threading+"|dedicated|") != listed {
			t.Errorf("%s: %v\n%s", threading, got.err, got.report)
		}
	}
}
