// Package pairs lists the features that a user can combine, and selects combinations that contain
// every pair of them. Most wrong results arise where two features meet, each of which works alone.
//
// Two tests use it. The one in internal/study/commands runs every plan to its end on fake products,
// and the one in test runs the real programs.
package pairs

import (
	"math/rand/v2"
	"slices"
	"strings"
	"time"
)

// Feature is an option, or a kind of fleet or cluster.
type Feature string

const (
	Repeats  Feature = "repeats"
	SLO      Feature = "slo"
	Reads    Feature = "reads"
	Groups   Feature = "groups"
	Apply    Feature = "apply"
	Zones    Feature = "zones"
	Disk     Feature = "disk"
	Faults   Feature = "faults"
	Clients  Feature = "clients"
	SSH      Feature = "ssh"
	Netns    Feature = "netns"
	Existing Feature = "existing"
)

// All lists the features.
var All = Set{Repeats, SLO, Reads, Groups, Apply, Zones, Disk, Faults, Clients, SSH, Netns, Existing}

// The values of the features' options. None is a default, so a command that drops an option cannot pass.
const (
	RepeatCount = 2
	Objective   = "p50<7s"
	ReadShare   = 0.3
	GroupCount  = 4
	ApplyCost   = 50 * time.Microsecond
	ZoneNames   = "x,y,z"
	ZoneRTT     = 6 * time.Millisecond
	DiskIOPS    = 2900
	Script      = "200ms pause follower for 100ms"
	ClientCount = 2
)

// Set is a combination of features, in the order of All.
type Set []Feature

// Has reports whether the set contains all of these features.
func (s Set) Has(features ...Feature) bool {
	return !slices.ContainsFunc(features, func(f Feature) bool { return !slices.Contains(s, f) })
}

// Without returns the other features.
func (s Set) Without(features ...Feature) Set {
	return slices.DeleteFunc(slices.Clone(s), func(f Feature) bool { return slices.Contains(features, f) })
}

// String is a name for a subtest, such as reads+disk.
func (s Set) String() string {
	names := make([]string, len(s))
	for i, f := range s {
		names[i] = string(f)
	}
	return strings.Join(names, "+")
}

// Pairs returns every two of the set's features.
func (s Set) Pairs() (pairs []Set) {
	for i, first := range s {
		for _, second := range s[i+1:] {
			pairs = append(pairs, Set{first, second})
		}
	}
	return pairs
}

// Cover returns combinations of at most size features that together contain every pair which is
// allowed. It is a greedy covering array, and the seed decides which features meet in one combination.
func Cover(seed uint64, size int, allowed func(Set) bool) (combinations []Set) {
	random := rand.New(rand.NewPCG(seed, 0))
	missing := slices.DeleteFunc(All.Pairs(), func(pair Set) bool { return !allowed(pair) })
	random.Shuffle(len(missing), func(i, j int) { missing[i], missing[j] = missing[j], missing[i] })
	for len(missing) > 0 {
		var combination Set
		for _, pair := range missing {
			larger := slices.DeleteFunc(slices.Clone(All), func(f Feature) bool { return !combination.Has(f) && !pair.Has(f) })
			if len(larger) <= size && allowed(larger) {
				combination = larger
			}
		}
		missing = slices.DeleteFunc(missing, func(pair Set) bool { return combination.Has(pair...) })
		combinations = append(combinations, combination)
	}
	return combinations
}
