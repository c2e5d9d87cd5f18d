package record

import (
	"testing"
	"time"
)

const ms = time.Millisecond

func TestRTTByPair(t *testing.T) {
	c := Conditions{RTTUS: []float64{12e3, 13e3, 14e3, 15e3, 23e3, 24e3, 25e3, 34e3, 35e3, 45e3}}
	for a := 1; a <= 6; a++ {
		for b := 1; b <= 6; b++ {
			want := time.Duration(10*min(a, b)+max(a, b)) * ms
			if a == b {
				want = 0
			} else if max(a, b) == 6 { // a spare is as far as the farthest
				want = 45 * ms
			}
			if got := c.RTT(a, b); got != want {
				t.Errorf("%d to %d: %v, want %v", a, b, got, want)
			}
		}
	}
	if zoned := (Conditions{RTTUS: []float64{1e3}, Zones: 3}); zoned.RTT(1, 4) != 0 || zoned.RTT(2, 4) != ms {
		t.Errorf("zones: %v and %v", zoned.RTT(1, 4), zoned.RTT(2, 4))
	}
}

func TestRoundTripsFollowTheZones(t *testing.T) {
	c := Conditions{NodeZones: []string{"b", "a", "b", "c", "a"}, RTTUS: []float64{2e3, 30e3, 60e3}}
	between := map[string]time.Duration{"ab": 2 * ms, "bc": 30 * ms, "ac": 60 * ms}
	const zones = "babcaba" // with two spares
	for a := range zones {
		for b := range zones {
			if got, want := c.RTT(a+1, b+1), between[string([]byte{min(zones[a], zones[b]), max(zones[a], zones[b])})]; got != want {
				t.Errorf("%d to %d: %v, want %v", a+1, b+1, got, want)
			}
		}
	}
}

func TestFloor(t *testing.T) {
	unequal := []float64{2e3, 60e3, 60e3}
	for name, c := range map[string]struct {
		Conditions
		leader int
		synced bool
		want   time.Duration
	}{
		"equal":                 {Conditions{RTTUS: []float64{20e3}, SyncUS: []float64{4e3}}, 1, true, 24 * ms},
		"not synced":            {Conditions{RTTUS: []float64{20e3}, SyncUS: []float64{4e3}}, 1, false, 20 * ms},
		"near quorum":           {Conditions{RTTUS: unequal}, 1, true, 2 * ms},
		"far leader":            {Conditions{RTTUS: unequal}, 3, true, 60 * ms},
		"far leader and client": {Conditions{RTTUS: unequal, ClientAt: 1}, 3, true, 120 * ms},
		"slow near follower":    {Conditions{RTTUS: unequal, SyncUS: []float64{1e3, 100e3, 1e3}}, 1, true, 61 * ms},
		"slow leader":           {Conditions{RTTUS: []float64{2e3}, SyncUS: []float64{50e3, 1e3, 1e3}}, 1, true, 3 * ms},
		"quorum in one zone":    {Conditions{NodeZones: []string{"a", "a", "b"}, RTTUS: []float64{5e3}, SyncUS: []float64{2e3}}, 2, true, 2 * ms},
		"leader outside it":     {Conditions{NodeZones: []string{"a", "a", "b"}, RTTUS: []float64{5e3}, SyncUS: []float64{2e3}}, 3, true, 7 * ms},
		"client in its zone":    {Conditions{NodeZones: []string{"a", "a", "b"}, RTTUS: []float64{5e3}, ClientAt: 1}, 2, true, 0},
		"no leader":             {Conditions{RTTUS: unequal}, 0, true, 0},
	} {
		if got := c.Floor(c.leader, []int{1, 2, 3}, c.synced); got != c.want {
			t.Errorf("%s: %v, want %v", name, got, c.want)
		}
	}
}

// Requested conditions tell runs apart, and measured ones and the preset's name do not.
func TestConditionsInIdentity(t *testing.T) {
	identity := func(c *Conditions) Identity {
		return (&Run{Cluster: Cluster{Topology: "netns", Emulated: true}, Conditions: c}).Identity()
	}
	all := []*Conditions{nil, {}, {RTTUS: []float64{40e3}}, {RTTUS: []float64{40e3}, Zones: 3}, {RTTUS: []float64{40e3}, JitterUS: 1}, {Loss: 1e-4},
		{BitsPerS: 1e8}, {SyncUS: []float64{1, 2, 1}}, {SyncUS: []float64{2, 1, 1}}, {NodeZones: []string{"a", "a", "b"}}, {NodeZones: []string{"a", "b", "b"}},
		{ClientAt: 2}, {Congestion: "reno"}}
	for i, a := range all {
		if unknown := identity(a).ConditionsUnknown(); unknown != (a == nil) {
			t.Errorf("%v: unknown is %v", a, unknown)
		}
		for _, b := range all[:i] {
			if identity(a).Differences(identity(b)) == nil {
				t.Errorf("%v and %v have one identity", a, b)
			}
		}
	}
	if d := identity(all[2]).Differences(identity(&Conditions{Preset: "x", RTTUS: []float64{40e3}, MeasuredRTTUS: []float64{40.1e3}})); d != nil {
		t.Error(d)
	}
}
