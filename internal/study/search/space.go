package search

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"raftrig/internal/fault"
	"raftrig/internal/option"
	"raftrig/internal/text/typed"
	"raftrig/record"
)

// Kinds of faults, by their part in a schedule.
var (
	// degradations leave a node running, but slow or hard to reach.
	degradations = []fault.Kind{fault.Delay, fault.Cut, fault.Lose, fault.Slow, fault.SlowDisk, fault.StallDisk}
	crashes      = []fault.Kind{fault.Kill, fault.PowerOff, fault.Restart}
	maintenance  = []fault.Kind{fault.Compact, fault.Defragment}
	changes      = []fault.Kind{fault.Add, fault.Remove, fault.Replace}
	// optIn kinds exceed what Raft promises to survive.
	optIn = []fault.Kind{fault.FillDisk, fault.Corrupt}

	defaultKinds = slices.Concat(crashes, []fault.Kind{fault.Pause, fault.Transfer}, degradations, changes, []fault.Kind{fault.Return}, maintenance)
	allKinds     = slices.Concat(defaultKinds, optIn)
)

// ParseKinds reads a list of fault kinds and their groups. "default" is all that are not opt-in.
func ParseKinds(text string) ([]fault.Kind, error) {
	kinds, err := parseList(text, allKinds, "default", map[string][]fault.Kind{
		"default": defaultKinds, "all": allKinds, "crash": {fault.Kill, fault.PowerOff}, "partition": {fault.Cut},
		"membership": append([]fault.Kind{fault.Return}, changes...),
	})
	if slices.Contains(kinds, fault.Return) && !slices.ContainsFunc(kinds, fault.Kind.Removes) {
		return nil, errors.New("return needs a removed node: also select remove or replace")
	}
	return kinds, err
}

// parseList returns the members of all that text names, directly or by a group.
func parseList[T ~string](text string, all []T, otherwise string, groups map[string][]T) ([]T, error) {
	words := typed.List(strings.ToLower(text))
	if len(words) == 0 {
		words = []string{otherwise}
	}
	var named []T
	for _, word := range words {
		if groups[word] == nil && !slices.Contains(all, T(word)) {
			return nil, fmt.Errorf("unknown name %q: use %s, %s", word, join(sortedKeys(groups)), join(all))
		}
		named = append(append(named, T(word)), groups[word]...)
	}
	return among(all, named), nil
}

// Space is what the rounds of a search are drawn from.
type Space struct {
	// Kinds are the faults that may be injected.
	Kinds []fault.Kind
	// Varies names the options that the product takes and the user has not set.
	Varies []string
	// Nodes, Durable and Election apply where the option does not vary.
	Nodes    int
	Durable  string
	Election time.Duration
	// MinNodes and Hosts limit the nodes of a round. Hosts includes its spares.
	MinNodes, Hosts int
	// Groups is the number of Raft groups; 0 is one.
	Groups int
	// MaxNodes is the largest cluster that the product supports, or 0 for any.
	MaxNodes int
	// ValueBytes is the size of the largest value if SIZE does not vary.
	ValueBytes int
	// Watches means that the user has selected the Kubernetes workload.
	Watches bool
}

func (s Space) varies(k option.Key) bool { return slices.Contains(s.Varies, k.String()) }

func (s Space) tooLarge(nodes int) bool { return s.MaxNodes > 0 && nodes > s.MaxNodes }

// Excludes returns why no round can have a kind of fault, or "".
func (s Space) Excludes(kind fault.Kind) string {
	nodes, durable := s.Nodes, s.Durable
	if s.varies(option.CLUSTER) && s.Hosts >= 3 {
		nodes = 3
	}
	if s.varies(option.DURABLE) {
		durable = record.Synced
	}
	return s.excludes(kind, nodes, durable)
}

// Unpromised returns why a kind of fault exceeds what a durability promises, or cannot affect it.
// Otherwise it returns "".
func Unpromised(kind fault.Kind, durable string) string {
	switch onDisk := durable == record.Written || durable == record.Synced; {
	case needsSync(kind) && durable != record.Synced:
		return "requires DURABLE=synced"
	case !onDisk && (kind.Kills() || kind == fault.Return || kind == fault.StallDisk || kind == fault.FillDisk):
		return "requires DURABLE=written or synced"
	}
	return ""
}

// excludes keeps a round within what its cluster promises, and to faults that can have an effect.
func (s Space) excludes(kind fault.Kind, nodes int, durable string) string {
	switch why := Unpromised(kind, durable); {
	case why != "":
		return why
	case nodes < 3 && (kind == fault.Transfer || kind == fault.Corrupt || kind == fault.Return || kind.ChangesMembers()):
		return "requires three nodes"
	case kind.Adds() && nodes >= s.Hosts:
		return "requires a spare host"
	}
	return ""
}

func needsSync(kind fault.Kind) bool { return kind == fault.PowerOff || kind == fault.SlowDisk }
