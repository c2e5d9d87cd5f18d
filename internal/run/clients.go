package run

import (
	"context"
	"time"

	"raftrig/internal/host/cputime"
	"raftrig/internal/run/join"
	"raftrig/loadgen"
	"raftrig/record"
)

// clients coordinates the other clients that share a run with this one, which is the first. They run Join.
type clients struct {
	addr   string // this client's private address
	clock  loadgen.Clock
	shared *join.Run // nil if this client is alone
}

// gatherClients has fleet start the other clients, and waits for them. addrs begins with this client's.
func gatherClients(ctx context.Context, addrs []string, dial fleetDialer, cleanups *cleanupStack) (*clients, error) {
	clock := loadgen.NewSystemClock()
	if len(addrs) < 2 {
		return &clients{clock: clock}, nil
	}
	fleet, err := dial()
	if err != nil {
		return nil, err
	}
	shared, err := join.Listen(addrs[0], len(addrs), join.Program(), clock)
	if err != nil {
		return nil, err
	}
	cleanups.add(func() { // returns when all others have ended
		shared.Close()
		_ = fleet.Close()
	})
	if err := shared.Gather(ctx, fleet.Clients(join.Env+"="+shared.Invitation())); err != nil {
		return nil, err
	}
	return &clients{addr: addrs[0], clock: clock, shared: shared}, nil
}

// assign gives the other clients their parts of the load, and the wanted pacing and idle policy. It
// returns this client's place among those on its host.
func (c *clients) assign(load loadgen.Config, pace, idle string) (join.Beside, error) {
	if c.shared == nil {
		return join.Beside{}, nil
	}
	return c.shared.Assign(join.Task{Config: load, Pace: pace, Idle: idle, Boot: cputime.Boot()})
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

// observer describes all clients in the record, and passes the counters of their hosts to addCounters.
func (c *clients) observer(addCounters func(member int, readings [2]cputime.Counters)) observer {
	if c.shared == nil {
		return observer{}
	}
	return observer{annotate: func(run *record.Run) {
		run.Clients[0].Addr, run.Clients[0].Rig.RealTime = c.addr, run.Rig.RealTime
		c.shared.Describe(run, func(member int, e join.Ending) { addCounters(member, e.Counters) })
	}}
}
