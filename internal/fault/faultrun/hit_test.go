package faultrun

import (
	"slices"
	"testing"
)

func TestTheRecordSaysWhenTheLeaderWasNotHit(t *testing.T) {
	_, all, _ := carry(t, "calm kill zone b for 3s; calm kill zone leader for 3s; calm kill zone b for 3s; calm kill follower for 3s", func(o *Options, _ func()) {
		o.Script, _ = o.Script.InZones([]string{"a", "b", "c"})
	})
	var events []string
	for _, f := range all {
		events = append(events, f.Event())
	}
	if want := []string{"kill zone b for 3s, leader not hit", "kill zone leader for 3s", "kill zone b for 3s", "kill follower for 3s"}; !slices.Equal(events, want) {
		t.Errorf("%q, want %q", events, want)
	}
}
