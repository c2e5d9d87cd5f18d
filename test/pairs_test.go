package test

import (
	"cmp"
	"flag"
	"slices"
	"strings"
	"testing"

	"raftrig/internal/dev/pairs"
	"raftrig/internal/system/capability"
	"raftrig/internal/system/exit"
	"raftrig/record"
)

var (
	pairsSeed = flag.Uint64("pairs.seed", 1, "seed that decides which features TestPairs combines")
	pairsSize = flag.Int("pairs.size", 0, "largest number of features that TestPairs combines; 2 runs each pair alone")
)

// pairCommand is a command that puts load on a cluster.
type pairCommand struct {
	// line has PRODUCT for the product's name. A command on a running cluster is in brackets.
	line string
	// options are further ones that contain spaces. Those of a feature override them.
	options []string
	// refuses lists the features that it does not take, beside the conflicts.
	refuses pairs.Set
	// conflict is a further pair that it refuses.
	conflict pairs.Set
	// cutsPower is set if its runs end with all nodes down. They are on this host, whatever fleet .env describes.
	cutsPower bool
	// ends is set if it is short enough to finish. Any other is interrupted once a record shows every feature.
	ends bool
	// late are features that only its last runs show. TestPairs of internal/study/commands covers those.
	late pairs.Set
}

const pairWindow = " WARMUP=0s MEASURE=500ms"

var pairCommands = map[string]pairCommand{
	"client": {line: "PRODUCT client MODE=open RATE=200 PAUSE=0s" + pairWindow, ends: true},
	"sweep":  {line: "PRODUCT [sweep] RATES=200 PAUSE=0s" + pairWindow, late: pairs.Set{pairs.Repeats}},
	"edge":   {line: "PRODUCT [edge] START=200 QUICK=1" + pairWindow, late: pairs.Set{pairs.Repeats}},
	"agree":  {line: "PRODUCT [agree] THREADS=2" + pairWindow, refuses: pairs.Set{pairs.Repeats, pairs.Faults}},
	"stall":  {line: "PRODUCT [stall] WARMUP=0s MEASURE=8.5s RATE=100", refuses: pairs.Set{pairs.Repeats, pairs.Groups, pairs.Existing}},
	"ab":     {line: "PRODUCT ab B=SNAPSHOT_EVERY=5000 MODE=open RATE=200" + pairWindow, refuses: pairs.Set{pairs.Repeats, pairs.Existing}},
	"tune": {line: "PRODUCT tune TRY=SNAPSHOT_EVERY=5000,6000 QUICK=1 MODE=open RATE=200 WARMUP=0s MEASURE=1s",
		refuses: pairs.Set{pairs.Repeats, pairs.Faults, pairs.Existing}},
	"faults": {line: "PRODUCT faults RATE=200" + pairWindow, options: []string{"FAULTS=200ms pause leader for 100ms"},
		refuses: pairs.Set{pairs.Existing}, late: pairs.Set{pairs.Repeats}},
	"compare": {line: "compare PRODUCTS=PRODUCT RATE=200 WINDOW=1s",
		refuses: pairs.Set{pairs.SLO, pairs.Faults, pairs.Existing}, conflict: pairs.Set{pairs.Repeats, pairs.Groups}, late: pairs.Set{pairs.Repeats}},
	"compare-rates": {line: "compare PRODUCTS=PRODUCT RATES=200,300" + pairWindow,
		refuses: pairs.Set{pairs.Faults, pairs.Existing}, late: pairs.Set{pairs.Repeats}},
	"choose":      {line: "choose PRODUCTS=PRODUCT QUICK=1 SLO=p50<9s", refuses: pairs.Set{pairs.Repeats, pairs.Faults, pairs.Existing}},
	"choose-rate": {line: "choose PRODUCTS=PRODUCT QUICK=1 SLO=p50<9s RATE=200 WINDOW=1s ONLY=healthy", refuses: pairs.Set{pairs.Repeats, pairs.Faults, pairs.Existing}},
	"operations": {line: "operations PRODUCTS=PRODUCT ONLY=spike STATE=64k RATE=100 QUICK=1",
		refuses: pairs.Set{pairs.Repeats, pairs.Groups, pairs.Faults, pairs.Existing}},
	"reproduce": {line: "reproduce PRODUCTS=PRODUCT ONLY=sweep SCALE=0.001 POINTS=2 WARMUP=0s MEASURE=1s",
		refuses: pairs.Set{pairs.Repeats, pairs.Groups, pairs.Apply, pairs.Faults, pairs.Existing}},
	"power": {line: "PRODUCT power ROUNDS=1", cutsPower: true,
		refuses: pairs.Set{pairs.Repeats, pairs.SLO, pairs.Groups, pairs.Zones, pairs.Disk, pairs.Faults, pairs.Existing}},
	"demo": {line: "demo" + pairWindow, refuses: pairs.Set{pairs.Repeats, pairs.Faults, pairs.Existing}},
}

// conflicts are the pairs that every command refuses.
var conflicts = []pairs.Set{
	{pairs.Zones, pairs.SSH}, {pairs.Disk, pairs.SSH},
	{pairs.Groups, pairs.Existing}, {pairs.Apply, pairs.Existing}, {pairs.Zones, pairs.Existing}, {pairs.Disk, pairs.Existing}, {pairs.Faults, pairs.Existing},
	{pairs.Netns, pairs.Existing},
}

// refusals returns the smallest combinations that the command refuses.
func (c pairCommand) refusals() (sets []pairs.Set) {
	for _, f := range c.refuses {
		sets = append(sets, pairs.Set{f})
	}
	if c.conflict != nil {
		sets = append(sets, c.conflict)
	}
	for _, pair := range conflicts {
		if !slices.ContainsFunc(pair, func(f pairs.Feature) bool { return c.refuses.Has(f) }) {
			sets = append(sets, pair)
		}
	}
	return sets
}

// takes reports whether the command must run with the features. One .env describes one fleet.
func (c pairCommand) takes(features pairs.Set) bool {
	return !features.Has(pairs.SSH, pairs.Netns) && !slices.ContainsFunc(c.refusals(), func(s pairs.Set) bool { return features.Has(s...) })
}

// A feature or a pair that a command does not take is refused before anything starts.
func TestPairsAreRefused(t *testing.T) {
	t.Parallel()
	for name, command := range pairCommands {
		for _, features := range command.refusals() {
			t.Run(name+"/"+features.String(), func(t *testing.T) {
				t.Parallel()
				refusedEarly(t, command, features)
			})
		}
	}
}

// Every other pair of features is in effect and in the record, in every command.
func TestPairs(t *testing.T) {
	t.Parallel()
	for name, command := range pairCommands {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			size := len(pairs.All)
			if command.ends { // a third feature can hide a fault of two, as ZONES hides a fleet's lost round trip
				size = 4
			}
			for _, features := range pairs.Cover(*pairsSeed, cmp.Or(*pairsSize, size), command.takes) {
				t.Run(features.String(), func(t *testing.T) {
					t.Parallel()
					inEffect(t, command, features)
				})
			}
		})
	}
}

// Too few hosts are a mistake in the command line, and no failure of the product.
func TestFleetTooSmall(t *testing.T) {
	t.Parallel()
	s := newPairSetup(t, pairs.Set{pairs.SSH}, false)
	for _, line := range []string{"etcdraft up sweep stop RATES=100", "etcdraft ab B=stock", "etcdraft faults", "compare PRODUCTS=etcdraft", "demo"} {
		s.raftrig(exit.Usage, `\Araftrig: 2 clients: the inventory names 1: .*\n\z`, append(strings.Fields(line), "CLIENTS=2")...)
		s.raftrig(exit.Usage, `\Araftrig: a cluster of 5 nodes: the inventory names 3: .*\n\z`, append(strings.Fields(line), "CLUSTER=5")...)
	}
}

func refusedEarly(t *testing.T, command pairCommand, features pairs.Set) {
	s := newPairSetup(t, features, false)
	got := s.run(command, nil)
	if got.status != exit.Usage || strings.Count(got.text, "\n") != 1 {
		t.Errorf("expected status 2 and one line: %s", got)
	}
	if left := s.traces(); left != nil {
		t.Errorf("the refusal came after a start, which left %q: %s", left, got)
	}
}

func inEffect(t *testing.T, command pairCommand, features pairs.Set) {
	s := newPairSetup(t, features, true)
	early := features.Without(command.late...)
	if command.cutsPower {
		capability.Require(t, capability.FUSE)
		early = early.Without(pairs.SSH, pairs.Netns)
	}
	var enough func() bool
	if !command.ends {
		enough = func() bool { return unrecorded(s.records(), early) == nil }
	}
	got := s.run(command, enough)
	runs := s.records()
	if missing := unrecorded(runs, early); missing != nil {
		t.Fatalf("%d records, and the best one lacks %s: %s", len(runs), missing, got)
	}
	for _, run := range runs {
		unexpected := slices.DeleteFunc(defects(run.Verdict), func(r record.Reason) bool { return command.cutsPower && r.Code == "node" })
		if len(unexpected) > 0 {
			t.Errorf("%+v: %s", unexpected, got)
		}
	}
	if shares := pairs.ExcessiveShares(got.text); shares != nil {
		t.Errorf("shares above 100%%: %q: %s", shares, got)
	}
	if command.ends {
		s.checkFigures(runs, got)
		s.checkVerdict(runs, got)
	}
}
