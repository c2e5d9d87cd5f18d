package run

import (
	"context"
	"slices"
	"time"

	"raftrig/internal/host/cpuidle"
	"raftrig/internal/host/hostlock"
	"raftrig/internal/host/started"
	"raftrig/internal/render/terminal"
	"raftrig/internal/run/placement"
	"raftrig/internal/run/safety"
	"raftrig/internal/run/target"
	"raftrig/internal/system/cores"
	"raftrig/internal/text/hint"
	"raftrig/internal/text/secret"
	"raftrig/loadgen"
	"raftrig/record"
)

// preparation lists the steps before the load. The first that fails refuses the run.
var preparation = []func(*Run, context.Context) error{
	// The command line and this host.
	(*Run).resolveKnobs,
	(*Run).adoptExisting, // before findHosts, because it may change which servers are the nodes
	(*Run).findHosts,
	(*Run).findEmulation,
	(*Run).readScript,
	(*Run).findInjector,
	(*Run).lockHost,

	// The cluster.
	(*Run).connect,
	(*Run).awaitLeader,
	(*Run).checkApply,
	(*Run).checkScript,
	(*Run).testClient,
	(*Run).checkMembership, // after testClient, which names the mistakes of a description
	(*Run).chooseReaders,
	(*Run).checkStateFits,
	(*Run).reserveStorage,
	(*Run).preload,
	(*Run).checkDurability,
	(*Run).reachNodeHosts,
	(*Run).warmCompilers,
	(*Run).awaitQuiescence, // after the last step that writes to every group
	(*Run).gatherClients,

	// From here on, r.nodes is the status from which the run starts.
	(*Run).watchMembers,
	(*Run).beginRecord,
	(*Run).checkLogSpace,
	(*Run).measureDisks,
	(*Run).markLogs,
	(*Run).numberWrites,
	(*Run).allowSettling,
	(*Run).assignClients, // after the last change to the Config that the other clients need
	(*Run).placeLanes,    // late, so that the servers' start no longer counts as load on the host
}

// Prepare checks everything that can be checked before the first measured request, and preloads
// and warms up the cluster.
func (r *Run) Prepare(ctx context.Context) error {
	for _, step := range preparation {
		if err := step(r, ctx); ctx.Err() != nil {
			return ErrInterrupted
		} else if err != nil {
			r.console.refusal(err)
			return err
		}
	}
	return nil
}

func (r *Run) resolveKnobs(ctx context.Context) error {
	clients := len(r.options.Clients)
	// A later step reports an error in the hosts.
	if hosts, err := r.target.Hosts(ctx); err == nil && r.target.OnFleet() && r.target.ServersHere(hosts) == 0 {
		r.knobs.DefaultLanesFor(cores.Available(), clients)
	}
	if err := r.knobs.ShareAmong(clients); err != nil {
		return err
	}
	if err := r.knobs.Resolve(); err != nil {
		return err
	}
	r.onClose(terminal.Begin("preparing the run"))
	return nil
}

func (r *Run) findHosts(ctx context.Context) (err error) {
	if r.hosts, err = r.target.Hosts(ctx); err != nil {
		return err
	}
	return r.target.CheckNonVoters(r.knobs.Leader)
}

func (r *Run) lockHost(ctx context.Context) error {
	take := hostlock.Take
	if r.knobs.Untimed && !r.target.OnFleet() { // on a fleet, another run would use the same nodes
		take = hostlock.TakeUntimed
	}
	unlock, err := take(ctx, r.options.LockDir, r.console.noteWait)
	if err == nil {
		r.onClose(unlock)
	}
	return err
}

func (r *Run) connect(ctx context.Context) (err error) {
	if r.cluster, err = r.target.Open(ctx); err != nil {
		return err
	}
	r.can = loadgen.CapabilitiesOf(r.cluster.System)
	r.onClose(func() {
		// Only a workload, or a run on an existing cluster, leaves something behind if that fails.
		if err := r.cluster.System.Close(); err != nil && (r.knobs.Workload != "" || r.knobs.Foreign) {
			r.console.note(err.Error())
		}
	})
	return nil
}

func (r *Run) testClient(ctx context.Context) error {
	if r.can.Safety.SelfTest == nil {
		return nil
	}
	config := r.knobs.Config
	if r.wantsProbe() {
		config.Conns += safety.ProbeConns
	}
	return r.can.Safety.SelfTest(ctx, config)
}

// reserveStorage checks the run against the cluster's storage, if the product can.
func (r *Run) reserveStorage(ctx context.Context) error {
	r.knobs.Preload = r.knobs.WantPreload
	return r.reserve(ctx, r.console.note)
}

func (r *Run) reserve(ctx context.Context, note func(string)) error {
	if r.can.Storage.Reserver == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, target.AdminTimeout)
	defer cancel()
	estimate, err := r.can.Storage.Reserver.Reserve(ctx, r.knobs.Config)
	if estimate != "" {
		note(estimate)
	}
	return err
}

func (r *Run) checkDurability(context.Context) error {
	want, have := r.knobs.WantDurable, r.target.Reported(r.nodes).Durable
	if want != "" && have == "" && r.target.Reported(r.nodes).Setting(record.Profile) == record.Custom {
		r.console.note("warning: DURABLE=" + want + " was not checked, because the nodes have settings that raftrig cannot read: move them to SERVER_CONFIG")
	}
	if want != "" && have != "" && want != have {
		if r.target.Reported(r.nodes).Setting(started.ConfigHash) != "" {
			return loadgen.Usagef("the nodes run with DURABLE=%s, not %s: give DURABLE=%[1]s, or change how SERVER_CONFIG syncs and start them with DURABLE=%[2]s", have, want)
		}
		if slices.Contains(r.target.Reported(r.nodes).Options, "DURABLE="+want) { // a restart would change nothing
			return loadgen.Usagef("the nodes run with DURABLE=%s, not %s: remove what overrides it from SERVER_FLAGS or the environment, and start them again", have, want)
		}
		return loadgen.Usagef("the nodes run with DURABLE=%s, not %s: run %s DURABLE=%[2]s", have, want, hint.Command("stop up"))
	}
	return nil
}

// beginRecord describes the cluster as the run finds it.
func (r *Run) beginRecord(context.Context) (err error) {
	r.base = record.Run{Schema: record.Schema, Product: r.product, Started: time.Now(), Script: r.script.text()}
	c := &r.base.Cluster
	if *c, err = r.target.Describe(r.nodes, len(r.hosts)); err != nil {
		return err
	}
	if len(r.hosts) > len(r.nodes) {
		c.Addresses = len(r.hosts)
	}
	if r.knobs.WantPreload {
		c.StateBytes = r.knobs.StateBytes()
	}
	if leader := loadgen.Leading(r.nodes); leader != nil {
		r.base.AppliedBefore = leader.Count
	}
	r.base.Environment = record.HostEnvironment()
	r.base.Knobs.Product = secret.Settings(r.options.ProductFlags())
	r.noteTrafficCost()
	r.base.Conditions = r.emulation.conditions
	return nil
}

// noteTrafficCost prints the cost of an open loop's cross-zone traffic before it is incurred.
func (r *Run) noteTrafficCost() {
	k := r.knobs
	if k.Mode != loadgen.Open {
		return
	}
	length := k.Warmup + k.Measure
	if text := r.base.Cluster.TrafficCost(k.Scheduled(0, length)/length.Seconds()*(1-k.Reads), k.MeanSize()); text != "" {
		r.console.note(text)
	}
}

// numberWrites chooses the numbers that identify the run's writes, and whether to keep a history.
func (r *Run) numberWrites(context.Context) error {
	r.knobs.First = firstWrite(r.base.Started)
	if r.can.Safety.Inspector == nil && r.knobs.Reads == 0 && len(safety.Levels(r.target.Product)) == 0 {
		r.knobs.History = loadgen.NoHistory // there is nothing to compare it with
	}
	return nil
}

// firstWrite returns a number below those of a run's writes and above those of all earlier runs.
// Its upper 40 bits count milliseconds since 2026, and the rest exceeds any millisecond's requests.
func firstWrite(now time.Time) uint64 {
	return uint64(max(1, now.UnixMilli()-time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC).UnixMilli())) << 24
}

// placeLanes chooses the lanes' cores and pacing, and sets the CPUs' idle policy.
func (r *Run) placeLanes(context.Context) error {
	k := r.knobs
	urgent := placement.IsUrgent(k.Config, r.emulation.conditions != nil, k.Faults != "")
	r.placement = placement.Choose(k.WantPace, urgent, k.Lanes/max(1, k.Clients), r.target.ServersHere(r.hosts), r.clients.beside)
	k.Pace, r.base.Knobs.PaceReason = r.placement.Pace, r.placement.Reason
	policy, release, err := cpuidle.Set(k.WantIdle, r.base.Environment.Virtual())
	if err == nil {
		r.base.Knobs.Idle = policy
		r.onClose(release)
	}
	return err
}
