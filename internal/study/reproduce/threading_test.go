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

func TestEmulatedRoundTripIsListed(t *testing.T) {
	run := &record.Run{Conditions: &record.Conditions{NodeZones: []string{"a", "b", "c"}, MeasuredRTTUS: []float64{450, 430, 440}}}
	if got := roundTrip(run); got != "440 us" {
		t.Error(got)
	}
}

func TestUnstatedTuningIsListed(t *testing.T) {
	settings := Settings{Parts: []string{partClosed}, Scale: 0.01, Measure: time.Second}
	got := carryOut(t.Context(), t, t.TempDir()+"/journal", settings, &simulated{name: "aeron", capacity: 1200, after: func(r *record.Run) {
		r.Environment.Tuned = map[string]string{"busy_poll": "50", "busy_read": "0", "rx-usecs": "0"}
		for i := range r.Cluster.Nodes {
			r.Cluster.Nodes[i].Settings = map[string]string{"pin-cpus": "7,6,5,4,0,1"}
		}
	}})
	for row, listed := range map[string]bool{"busy_poll|50|not stated": true, "busy_read": false, "(rx-usecs)|0|": true, "threads|7,6,5,4,0,1|": true} {
		if got.err != nil || strings.Contains(got.report, row) != listed {
			t.Errorf("%s: %v\n%s", row, got.err, got.report)
		}
	}
}
