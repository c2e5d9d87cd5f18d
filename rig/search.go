package rig

import (
	"context"
	"path/filepath"
	"slices"
	"strings"

	"raftrig/internal/fleet/control"
	"raftrig/internal/host/netem"
	"raftrig/internal/option"
	"raftrig/internal/system/osfile"
)

// searches reports whether faults is to generate its scripts.
func (c *call) searches() bool { return option.IsSearch(c.options.Text(option.FAULTS)) }

// SearchSpace is what the rounds of a random search may vary on a product.
type SearchSpace struct {
	// Varies names the options that a round may set.
	Varies []string
	// Shared is what keeps rounds from running at once, or "".
	Shared string
	// MinNodes and MaxNodes limit the cluster's size. A MaxNodes of 0 is no limit.
	MinNodes, MaxNodes int
}

// SearchSpace finds it by describing the product with other options, and by asking its client.
func (p *Product) SearchSpace(ctx context.Context) (SearchSpace, error) {
	c, err := p.callFor(ctx, Streams{}, "faults")
	if err != nil {
		return SearchSpace{}, err
	}
	s := SearchSpace{Shared: c.sharedByRounds(), MinNodes: 1}
	if c.supported("CLUSTER=1") == nil {
		s.MinNodes = 3
	}
	if c.supported("CLUSTER=5") == nil {
		s.MaxNodes = 3
	}
	s.Varies, err = c.variable()
	return s, err
}

// sharedByRounds returns what keeps the rounds of a search from running at once, or "".
func (c *call) sharedByRounds() string {
	switch {
	case !osfile.Exists(filepath.Join(c.Root, netem.AloneEnv)):
		return "the hosts, which are not private namespaces"
	case c.options.Has(option.DATA_DIR) || c.movesData():
		return "the nodes' data directories"
	}
	return ""
}

// variable returns the options that a search may set: those that the user has not, and that
// have an effect on this product.
func (c *call) variable() (names []string, err error) {
	knobs, err := c.knobNames()
	if err != nil {
		return nil, err
	}
	given, err := c.knobs(append(option.PerRun(), option.FAULTS)...)
	if err != nil {
		return nil, err
	}
	emulated := c.options.From(option.PrivateFleet, option.EnvFile).Has(option.EMULATION)
	unset := func(k option.Key) bool {
		if option.IsKnob(k.String()) && c.options.Has(k) { // a Makefile may set one too
			return false
		}
		return !c.options.From(option.CommandLine, option.EnvFile, option.Environment).Has(k)
	}
	for _, k := range []option.Key{option.RATE, option.BURST, option.MAX_INFLIGHT, option.WARMUP, option.WARM_JIT, option.MEASURE, option.DRAIN_TIMEOUT, option.LEADER, option.PACE, option.IDLE} {
		if unset(k) && slices.Contains(knobs, k.String()) {
			names = append(names, k.String())
		}
	}
	for _, sample := range [][]string{{"KEYS=10"}, {"SIZE=4096"}, {"READS=0.5"}, {"READ_FROM=all", "READS=0.5"}, {"WORKLOAD=kubernetes"}} {
		name, _, _ := strings.Cut(sample[0], "=")
		if unset(option.Named(name)) && option.Lookup(name).Of(c.Name) && (c.groups() == 1 || !option.In(name, option.READ_FROM)) && c.loadsWith(sample, knobs, given) {
			names = append(names, name)
		}
	}
	// These fix the servers' timing, or require a timeout that suits the distance.
	fixedTiming := c.options.Text(option.PROFILE) == "stock" || emulated || c.options.Has(option.HEARTBEAT)
	for _, samples := range [][2]string{{"DURABLE=written", "DURABLE=synced"}, {"ELECTION_TIMEOUT=500ms", "ELECTION_TIMEOUT=2s"}, {"SNAPSHOT_EVERY=50", "SNAPSHOT_EVERY=300"}} {
		name, _, _ := strings.Cut(samples[0], "=")
		if !unset(option.Named(name)) || c.options.On(option.STOCK) || c.ignores(name) || fixedTiming && option.In(name, option.ELECTION_TIMEOUT) {
			continue
		}
		if a, b := c.supported(samples[0]), c.supported(samples[1]); a != nil && b != nil && !slices.Equal(a.desc.Server.Command, b.desc.Server.Command) {
			names = append(names, name)
		}
	}
	names = append(names, option.UNTIMED.String())
	// Conditions may be given per node.
	if unset(option.CLUSTER) && unset(option.SPARES) && !c.wantsNonVoters() && !emulated && c.options.Int(option.LEADER) <= 1 {
		names = append(names, option.CLUSTER.String())
	}
	return names, nil
}

// supported returns the call with further options, or nil if the product refuses them.
func (c *call) supported(options ...string) *call {
	with, err := c.with(options...)
	if err != nil || with.Supports(c.ctx) != nil {
		return nil
	}
	return with
}

// loadsWith reports whether the client, which has these knobs, accepts options beside the given ones.
func (c *call) loadsWith(options, knobs, given []string) bool {
	with := c.supported(options...)
	if with == nil {
		return false
	}
	if name, _, _ := strings.Cut(options[0], "="); !slices.Contains(knobs, name) {
		if slices.Equal(with.desc.Client.Flags, c.desc.Client.Flags) {
			return false
		}
		options = nil // the Makefile passes it on
	}
	return c.pushTo(c.quiet(), control.Clients, c.desc.Client.Files...) == nil &&
		with.askCheck(slices.Concat(strings.Fields(c.options.Text(option.FLAGS)), options, given, []string{"MODE=open", "RATE=100"})) == nil
}
