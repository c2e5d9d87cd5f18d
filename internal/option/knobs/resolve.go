package knobs

import (
	"cmp"
	"math/rand/v2"
	"slices"

	"raftrig/internal/host/cpuidle"
	"raftrig/internal/text/about"
	"raftrig/internal/text/listing"
	"raftrig/internal/text/typed"
	"raftrig/loadgen"
	"raftrig/record"
)

// Resolve interprets the parsed flags, fills in the defaults that depend on other flags, and
// returns a usage error for a run that is not possible.
func (k *Knobs) Resolve() error {
	set := k.given()
	for _, step := range []func(set map[string]bool) error{k.resolveChoices, k.resolveRequests, k.resolveDefaults, k.resolveGroups} {
		if err := step(set); err != nil {
			return err
		}
	}
	if k.MetricsPort < 0 || k.MetricsPort > 65535 {
		return about.Option("METRICS", loadgen.Usagef("METRICS=%d: expected a port from 1 to 65535, or 0 for none", k.MetricsPort))
	}
	if k.Leader < 0 {
		return about.Option("LEADER", loadgen.Usagef("LEADER=%d: expected a node number, or 0 for any node", k.Leader))
	}
	if err := cmp.Or(k.Validate(), k.checkSLO()); err != nil || k.product.Check == nil {
		return err
	}
	return k.product.Check(k.Config)
}

// resolveChoices interprets the flags that take one of several words.
func (k *Knobs) resolveChoices(set map[string]bool) error {
	k.checkReads = cmp.Or(k.checkReads, "auto")
	if err := cmp.Or(
		k.resolveWorkload(set),
		chooseValue("mode", &k.Mode, k.mode, loadgen.Closed, loadgen.Open),
		choose("pace", &k.WantPace, "spin", "park", "auto"),
		choose("check-reads", &k.checkReads, "auto", loadgen.Linearizable.String()),
		choose("idle", &k.WantIdle, cpuidle.Kernel, cpuidle.Polling, "auto"),
		chooseValue("arrival", &k.Arrival, k.arrival, loadgen.Uniform, loadgen.Poisson),
		chooseValue("key-dist", &k.KeyDist, cmp.Or(k.keyDist, "uniform"), loadgen.UniformKeys, loadgen.Zipf),
		chooseValue("read-from", &k.ReadFrom, cmp.Or(k.readFrom, "leader"), loadgen.FromLeader, loadgen.FromNearest, loadgen.FromAll),
	); err != nil {
		return err
	}
	k.StrictReads = k.checkReads != "auto"
	switch {
	case k.Mode == loadgen.Closed && set["rate"]:
		return about.Option("RATE", loadgen.Usagef("RATE=%d: a rate requires MODE=open; in a closed loop the rate is a result", k.Rate))
	case k.Mode == loadgen.Open && !set["rate"]:
		return about.Option("RATE", about.Option("MODE", loadgen.Usagef("RATE is missing: MODE=open needs a rate in requests per second (RATE=5000)")))
	}
	if p := k.product; len(p.Reads) > 0 && chooseValue("consistency", &k.Consistency, k.consistency, p.Reads...) != nil {
		return about.Option("CONSISTENCY", loadgen.Usagef("CONSISTENCY=%s: %s supports %s", k.consistency, p.Name, levels(p)))
	}
	if on, err := typed.Bool(k.history); err == nil && !on {
		k.history = loadgen.NoHistory.String()
	}
	if err := chooseValue("history", &k.History, k.history, loadgen.SomeHistory, loadgen.WholeHistory, loadgen.NoHistory); err != nil {
		return err
	}
	k.SkipSafety = k.History == loadgen.NoHistory
	if k.WantDurable == "" {
		return nil
	}
	return choose("want-durable", &k.WantDurable, record.Memory, record.Written, record.Synced)
}

// resolveRequests settles the schedule's spikes, the size of requests and the share of reads.
func (k *Knobs) resolveRequests(set map[string]bool) error {
	p := k.product
	injects, err := k.resolveSpikes()
	if err != nil {
		return err
	}
	if k.Sizes != nil && !p.MixedSizes {
		return about.Option("SIZE", loadgen.Usagef("SIZE=%s: the client of %s sends requests of one size: give a single size or, for a library, use FRONTEND=common", k.Sizes, p.Name))
	}
	if p.Size > 0 {
		if set["size"] && k.Size != p.Size {
			return about.Option("SIZE", loadgen.Usagef("SIZE=%d: the protocol of %s fixes the request size at %d bytes", k.Size, p.Name, p.Size))
		}
		k.Size = p.Size
	}
	if n := cmp.Or(p.NumberLen, loadgen.NumberLen); k.Size < n {
		if k.Reads > 0 {
			return about.Option("SIZE", loadgen.Usagef("SIZE=%d: reads require values of at least %d bytes, which identify the write", k.Size, n))
		}
		k.History = loadgen.NoHistory // the writes cannot be told apart
	} else if injects && !set["reads"] && slices.Contains(p.Reads, k.Consistency) {
		k.Reads = 0.1 // only reads reveal a deposed leader that still answers
	}
	return nil
}

// resolveDefaults fills in the flags whose defaults depend on the rest.
func (k *Knobs) resolveDefaults(set map[string]bool) error {
	p := k.product
	if !set["max-inflight"] {
		k.MaxInflight = loadgen.DefaultMaxInflight(k.PeakRate(), k.Burst, k.MeanSize(), p.MaxInflight)
		// Every lane has to hold a burst.
		k.MaxInflight = max(k.MaxInflight, min(k.Burst*max(k.Lanes, 1), loadgen.MaxSlots))
	}
	switch {
	case p.Keyless && !k.WantPreload:
		k.Keys = 0
	case !set["keys"]:
		k.Keys = loadgen.FitKeys(k.MeanSize())
	case k.Keys < 1:
		return about.Option("KEYS", loadgen.Usagef("KEYS=%d: expected 1 or more", k.Keys))
	}
	if k.Settle = k.warmJIT.on; !k.warmJIT.given {
		k.Settle = !set["warmup"]
	}
	if k.Untimed && !set["observe"] { // the signals cost CPU time, and explain only latencies
		k.Observe = false
	}
	if k.Foreign && !set["leader"] {
		k.Leader = 0
	}
	switch {
	case set["conns"]:
		if k.Conns < 1 {
			return about.Option("CONNS", loadgen.Usagef("CONNS=%d: expected at least one per lane", k.Conns))
		}
	case p.OneRequest:
		k.Conns = min(k.Outstanding(), max(cmp.Or(p.MaxConns, k.Outstanding()), k.Lanes))
	default:
		k.Conns = k.Lanes
	}
	for k.Seed == 0 {
		k.Seed = rand.Uint64() >> 32 // short enough to type again
	}
	return nil
}

// checkSLO refuses an SLO that the load cannot meet on any system.
func (k *Knobs) checkSLO() error {
	for _, b := range k.SLO {
		if b.Of == record.OfReads && len(k.product.Reads) == 0 {
			return about.Option("SLO", loadgen.Usagef("SLO=%s: %s has no reads: remove %s", k.SLO, k.product.Name, b))
		}
	}
	if err := k.SLO.AppliesTo(k.Workload, k.Reads); err != nil {
		return about.Option("SLO", loadgen.Usagef("SLO: %v", err))
	}
	if floor := k.SLO.Floor(k.Reads); k.Mode == loadgen.Open && float64(k.PeakRate()) <= floor {
		return about.Option("SLO", loadgen.Usagef("SLO: %s requires more than %.0f req/s, but only %d are offered: raise RATE, or lower that bound", k.SLO.Rates(), floor, k.PeakRate()))
	}
	return nil
}

// levels lists the read consistencies of a product.
func levels(p loadgen.Product) string {
	return listing.Join(p.Reads, ", ")
}
