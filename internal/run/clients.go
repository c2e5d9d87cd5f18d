package run

import (
	"context"
	"time"

	"raftrig/internal/host/cputime"
	"raftrig/internal/run/join"
	"raftrig/loadgen"
	"raftrig/record"
)

// clients are the further clients that share a run with this one, which is the first. They run Join.
type clients struct {
	clock  loadgen.Clock
	shared *join.Run   // nil if this client is alone
	beside join.Beside // this client's place among those on its host
}

// gatherClients has fleet start the other clients, and waits for them.
func (r *Run) gatherClients(ctx context.Context) error {
	addrs, c := r.options.Clients, &r.clients
	if c.clock = loadgen.NewSystemClock(); len(addrs) < 2 {
		return nil
	}
	fleet, err := r.fleet()
	if err != nil {
		return err
	}
	if c.shared, err = join.Listen(addrs[0], len(addrs), join.Program(), c.clock); err != nil {
		return err
	}
	r.onClose(func() { // returns when all others have ended
		c.shared.Close()
		_ = fleet.Close()
	})
	return c.shared.Gather(ctx, fleet.Clients(join.Env+"="+c.shared.Invitation()))
}

// assignClients gives the other clients their parts of the load.
func (r *Run) assignClients(context.Context) (err error) {
	if c, k := &r.clients, r.knobs; c.shared != nil {
		c.beside, err = c.shared.Assign(join.Task{Config: r.load(), Pace: k.WantPace, Idle: k.WantIdle, Boot: cputime.Boot()})
	}
	return err
}

// share makes the rig start together with the other clients, and collect their results.
func (c *clients) share(o *loadgen.Options) {
	o.Clock = c.clock
	if c.shared != nil {
		o.Origin, o.Others = c.shared.Origin, c.shared.Others()
	}
}

// endWarmup is loadgen.Rig.EndWarmup for the other clients.
func (c *clients) endWarmup(at time.Duration) {
	if c.shared != nil {
		c.shared.EndWarmup(at)
	}
}

// observeClients describes all clients in the record, and passes on the counters of their hosts.
func (r *Run) observeClients(context.Context) (observer, error) {
	if r.clients.shared == nil {
		return observer{}, nil
	}
	return observer{annotate: func(run *record.Run) {
		run.Clients[0].Addr, run.Clients[0].Rig.RealTime = r.options.Clients[0], run.Rig.RealTime
		r.clients.shared.Describe(run, func(member int, e join.Ending) { r.usage.clients[member] = e.Counters })
	}}, nil
}
