package blind

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	"raftrig/rig"
)

func TestSeedDecidesTheCases(t *testing.T) {
	if !reflect.DeepEqual(Generate(1), Generate(1)) {
		t.Error("one seed gives different cases")
	}
	other := Generate(4)
	for i, c := range Generate(1) {
		if reflect.DeepEqual(c.Options, other[i].Options) {
			t.Errorf("%s is the same for two seeds", c.name())
		}
	}
}

func TestCoverage(t *testing.T) {
	want := strings.Fields(`disk-latency disk-throughput disk-stalls round-trip placement tcp-window bandwidth
		replication-window concurrency server-cpu pauses snapshots slow-apply lagging-replica load-generator
		etcd nats hashiraft etcdraft dragonboat own existing passive`)
	for seed := range uint64(3) {
		var alone []string
		var healthy, double, elections tally
		advised := map[string]bool{}
		for _, c := range Generate(seed) {
			if len(c.Causes) == 1 {
				alone = append(alone, c.words()...)
			}
			healthy.add(true, c.healthy())
			double.add(!c.healthy(), len(c.Causes) == 2)
			elections.add(true, c.Election)
			if c.Advice {
				if advised[c.Causes[0]] = true; remedies[c.Causes[0]].change == nil {
					t.Errorf("%s has no remedy", c.name())
				}
			}
		}
		for _, word := range want {
			if !slices.Contains(alone, word) {
				t.Errorf("seed %d: no case with one cause has %s", seed, word)
			}
		}
		if healthy.hits != 10 || double.of < 40 || double.hits < 3 || elections.hits < 3 || len(advised) < minRemedies {
			t.Errorf("seed %d: healthy %v, two causes %v, elections %v, advice for %v", seed, healthy, double, elections, advised)
		}
	}
}

func TestEverySeedIsRunnable(t *testing.T) {
	w, err := rig.At("../../..")
	if err != nil {
		t.Fatal(err)
	}
	for seed := range uint64(3) {
		for _, c := range Generate(seed) {
			p, err := w.Product(c.Product, append(c.options(notCondition), knobs(window)...)...)
			if err == nil {
				err = p.Check([]string{"up", "client"})
			}
			if err == nil {
				_, err = c.conditions()
			}
			if err != nil {
				t.Fatalf("seed %d, %s: %v", seed, c.name(), err)
			}
			if d := c.Disturbance; d.Every > 0 && len(d.starts(window)) < 2 {
				t.Errorf("seed %d: %v does not repeat within the window", seed, d)
			}
		}
	}
}
