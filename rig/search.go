package rig

import (
	"cmp"
	"path/filepath"
	"slices"
	"strings"

	"raftrig/fleet"
	"raftrig/internal/option"
)

// searches reports whether faults is to generate its scripts.
func (c *call) searches() bool { return option.IsSearch(c.value("FAULTS")) }

// sharedByRounds returns what keeps the rounds of a search from running at once, or "".
func (c *call) sharedByRounds() string {
	switch {
	case !exists(filepath.Join(c.Root, fleet.AloneEnv)):
		return "the hosts, which are not private namespaces"
	case c.value("DATA_DIR") != "" || c.movesData():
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
	given, err := c.knobs(append([]string{"FAULTS"}, ofPoint...)...)
	if err != nil {
		return nil, err
	}
	file, _, _ := option.Product{Name: c.Name, Uses: c.uses}.ReadEnv(filepath.Join(c.Root, ".env")) // make has reported a bad file
	hosts, _, _ := option.Product{Name: c.Name, Uses: c.uses}.ReadEnv(c.EnvFiles()...)
	emulated := slices.ContainsFunc(hosts, func(v option.Var) bool { return v.Name == "EMULATION" })
	unset := func(name string) bool {
		value, _ := c.explicit(name)
		if option.IsKnob(name) { // a Makefile may set one too
			value = c.value(name)
		}
		return value+option.Getenv(name) == "" && !slices.ContainsFunc(file, func(v option.Var) bool { return v.Name == name })
	}
	for _, name := range []string{"RATE", "BURST", "MAX_INFLIGHT", "WARMUP", "WARM_JIT", "MEASURE", "DRAIN_TIMEOUT", "LEADER", "PACE", "IDLE"} {
		if unset(name) && slices.Contains(knobs, name) {
			names = append(names, name)
		}
	}
	for _, sample := range [][]string{{"KEYS=10"}, {"SIZE=4096"}, {"READS=0.5"}, {"READ_FROM=all", "READS=0.5"}, {"WORKLOAD=kubernetes"}} {
		name, _, _ := strings.Cut(sample[0], "=")
		if unset(name) && option.Lookup(name).Of(c.Name) && c.loadsWith(sample, knobs, given) {
			names = append(names, name)
		}
	}
	for _, samples := range [][2]string{{"DURABLE=written", "DURABLE=synced"}, {"ELECTION_TIMEOUT=500ms", "ELECTION_TIMEOUT=2s"}, {"SNAPSHOT_EVERY=50", "SNAPSHOT_EVERY=300"}} {
		name, _, _ := strings.Cut(samples[0], "=")
		// These fix the servers' timing, or require a timeout that suits the distance.
		if stock, _ := c.on("STOCK"); !unset(name) || stock || c.ignores(name) || name == "ELECTION_TIMEOUT" && (c.value("PROFILE") == "stock" || emulated || c.value("HEARTBEAT") != "") {
			continue
		}
		if a, b := c.supported(samples[0]), c.supported(samples[1]); a != nil && b != nil && a.word("server") != b.word("server") {
			names = append(names, name)
		}
	}
	// A client that was built against an older release has neither this option nor the newer steps.
	if c.pushTo(c.quiet(), "client", c.fields["client-files"]...) == nil && c.askCheck([]string{"-untimed", "MODE=open", "RATE=100", "FAULTS=1s wait"}) == nil {
		names = append(names, "UNTIMED")
	}
	// Conditions may be given per node.
	if unset("CLUSTER") && unset("SPARES") && !c.wantsNonVoters() && !emulated && cmp.Or(c.value("LEADER"), "0") <= "1" {
		names = append(names, "CLUSTER")
	}
	return names, nil
}

// supported returns the call with further options, or nil if the product refuses them.
func (c *call) supported(options ...string) *call {
	p, err := c.With(options...)
	if err != nil || p.Supports(c.ctx) != nil {
		return nil
	}
	with, err := p.call(c.ctx, c.Streams)
	if err != nil || with.fields == nil {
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
		if with.word("client-flags") == c.word("client-flags") {
			return false
		}
		options = nil // the Makefile passes it on
	}
	return c.pushTo(c.quiet(), "client", c.fields["client-files"]...) == nil &&
		with.askCheck(slices.Concat(strings.Fields(c.value("FLAGS")), options, given, []string{"MODE=open", "RATE=100"})) == nil
}
