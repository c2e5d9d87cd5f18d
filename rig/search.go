package rig

import (
	"context"
	"path/filepath"
	"slices"
	"strings"

	"raftrig/internal/host/netem"
	"raftrig/internal/option"
	"raftrig/internal/system/osfile"
	"raftrig/internal/workload"
	"raftrig/record"
)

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
	a, err := p.assemble(ctx, "faults")
	if err != nil {
		return SearchSpace{}, err
	}
	d := a.described
	space := SearchSpace{Shared: sharedByRounds(ctx, d), MinNodes: 1}
	if supportedWith(ctx, d, option.CLUSTER.Is(1)) == nil {
		space.MinNodes = 3
	}
	if supportedWith(ctx, d, option.CLUSTER.Is(5)) == nil {
		space.MaxNodes = 3
	}
	probe := optionProbe{start: d, clientOf: func(d *described) client { return a.of(d).client() }}
	if probe.clientKnobs, err = a.knobs().supported(ctx); err != nil {
		return space, err
	}
	if probe.givenKnobs, err = a.knobs().values(ctx, append(option.PerRun(), option.FAULTS)...); err != nil {
		return space, err
	}
	space.Varies = slices.Concat(probe.loadOptions(ctx), probe.serverOptions(ctx), []string{option.UNTIMED.String()})
	if probe.sizeMayVary() {
		space.Varies = append(space.Varies, option.CLUSTER.String())
	}
	return space, nil
}

// sharedByRounds returns what keeps the rounds of a search from running at once, or "".
func sharedByRounds(ctx context.Context, d *described) string {
	switch {
	case !osfile.Exists(filepath.Join(d.workspace.Root, netem.AloneEnv)):
		return "the hosts, which are not private namespaces"
	case d.options.Has(option.DATA_DIR) || newServerOptions(ctx, d).movesData():
		return "the nodes' data directories"
	}
	return ""
}

// optionProbe finds the options that a search may set: those that the user has not, and that have
// an effect on the product. It tries sample values.
type optionProbe struct {
	start *described
	// clientKnobs are the names of the client's knobs, and givenKnobs the user's as NAME=value.
	clientKnobs, givenKnobs []string
	clientOf                func(*described) client
}

func (p optionProbe) unset(k option.Key) bool {
	options := p.start.options
	if option.IsKnob(k.String()) && options.Has(k) { // a Makefile may set one too
		return false
	}
	return !options.From(option.CommandLine, option.EnvFile, option.Environment).Has(k)
}

func (p optionProbe) emulated() bool {
	return p.start.options.From(option.PrivateFleet, option.EnvFile).Has(option.EMULATION)
}

func (p optionProbe) loadOptions(ctx context.Context) (names []string) {
	for _, k := range []option.Key{option.RATE, option.BURST, option.MAX_INFLIGHT, option.WARMUP, option.WARM_JIT, option.MEASURE, option.DRAIN_TIMEOUT, option.LEADER, option.PACE, option.IDLE} {
		if p.unset(k) && slices.Contains(p.clientKnobs, k.String()) {
			names = append(names, k.String())
		}
	}
	// A client may have one of these knobs, and still refuse it for this product.
	for _, sample := range []struct {
		key      option.Key
		value    string
		requires []string
	}{
		{key: option.KEYS, value: "10"},
		{key: option.SIZE, value: "4096"},
		{key: option.READS, value: "0.5"},
		{key: option.READ_FROM, value: "all", requires: []string{option.READS.Is("0.5")}},
		{key: option.WORKLOAD, value: workload.Kubernetes},
	} {
		name := sample.key.String()
		needsOneGroup := option.In(name, option.READ_FROM)
		if !p.unset(sample.key) || !sample.key.Row().Of(p.start.name) || needsOneGroup && mostGroups(p.start.options) > 1 {
			continue
		}
		if p.clientAccepts(ctx, name, append([]string{sample.key.Is(sample.value)}, sample.requires...)) {
			names = append(names, name)
		}
	}
	return names
}

// clientAccepts reports whether a sample of the option with that name reaches the client, which accepts it
// together with the user's knobs.
func (p optionProbe) clientAccepts(ctx context.Context, name string, sample []string) bool {
	variant := supportedWith(ctx, p.start, sample...)
	if variant == nil {
		return false
	}
	if !slices.Contains(p.clientKnobs, name) {
		if slices.Equal(variant.desc.Client.Flags, p.start.desc.Client.Flags) {
			return false
		}
		sample = nil // the Makefile passes it on
	}
	if p.clientOf(p.start).push(ctx, Streams{}) != nil {
		return false
	}
	flags := strings.Fields(p.start.options.Text(option.FLAGS))
	return p.clientOf(variant).check(ctx, slices.Concat(flags, sample, p.givenKnobs, []string{"MODE=open", "RATE=100"})) == nil
}

// serverOptions returns those of which two values give the servers different commands.
func (p optionProbe) serverOptions(ctx context.Context) (names []string) {
	options, servers := p.start.options, newServerOptions(ctx, p.start)
	if options.On(option.STOCK) {
		return nil
	}
	// These fix the servers' timing, or require a timeout that suits the distance.
	fixedTiming := options.Text(option.PROFILE) == record.Stock || p.emulated() || options.Has(option.HEARTBEAT)
	for _, sample := range []struct {
		key        option.Key
		one, other string
	}{
		{option.DURABLE, record.Written, record.Synced},
		{option.ELECTION_TIMEOUT, "500ms", "2s"},
		{option.SNAPSHOT_EVERY, "50", "300"},
	} {
		name := sample.key.String()
		if !p.unset(sample.key) || servers.ignores(name) || fixedTiming && option.In(name, option.ELECTION_TIMEOUT) {
			continue
		}
		one, other := supportedWith(ctx, p.start, sample.key.Is(sample.one)), supportedWith(ctx, p.start, sample.key.Is(sample.other))
		if one != nil && other != nil && !slices.Equal(one.desc.Server.Command, other.desc.Server.Command) {
			names = append(names, name)
		}
	}
	return names
}

// sizeMayVary reports whether no option depends on the number of nodes. Emulated conditions may be given per node.
func (p optionProbe) sizeMayVary() bool {
	options := p.start.options
	return p.unset(option.CLUSTER) && p.unset(option.SPARES) && options.Int(option.NON_VOTERS) == 0 && !p.emulated() && options.Int(option.LEADER) <= 1
}
