package run

import (
	"context"
	"time"

	"raftrig/internal/host/cputime"
	"raftrig/internal/host/hostlock"
	"raftrig/internal/run/join"
	"raftrig/loadgen"
	"raftrig/record"
)

// Join sends this client's part of the load of another client's run. That client has started this
// one with an invitation, supplies the knobs, and checks and writes the run. usage is the error
// in this client's own command line, if any, which the first client reports.
func Join(ctx context.Context, o Options, invitation string, usage error) error {
	clock := loadgen.NewSystemClock()
	joined, err := join.Join(ctx, invitation, join.Program(), cputime.Boot(), clock, usage)
	if err != nil {
		return err
	}
	cleanups := new(cleanupStack)
	client, err := prepareJoinedClient(ctx, o, joined.Task, cleanups)
	if err == nil {
		err = client.measure(ctx, joined, clock)
	}
	cleanups.run()
	if err != nil {
		joined.Refuse(err) // it has no effect if the run is over
	}
	return err
}

// joinedClient is a client that is ready to send its part of another client's load.
type joinedClient struct {
	conn  *connection
	load  loadgen.Config
	lanes *lanes
	host  record.Environment
}

// prepareJoinedClient is the part of the preparation that every client needs.
func prepareJoinedClient(ctx context.Context, o Options, task join.Task, cleanups *cleanupStack) (*joinedClient, error) {
	k, spareWarmup := o.Knobs, task.Config.SpareWarmup
	k.Config, k.WantPace, k.WantIdle = task.Config, task.Pace, task.Idle
	k.Warmup -= spareWarmup          // the knobs have the shortest warm-up, as on the first client
	if task.Boot != cputime.Boot() { // otherwise the first client holds this host's lock
		unlock, err := hostlock.Share(o.LockDir)
		if err != nil {
			return nil, err
		}
		cleanups.add(unlock)
	}
	if check := o.Target.Product.Check; check != nil {
		if err := check(task.Config); err != nil {
			return nil, err
		}
	}
	hosts, err := o.Target.Hosts(ctx)
	if err != nil {
		return nil, err
	}
	conn, err := connect(ctx, o.Target, hosts)
	if err != nil {
		return nil, err
	}
	cleanups.add(func() { conn.closeAfterLoad(k.Config, newConsole(o)) })
	if err := conn.reserve(ctx, k.Config, func(string) {}); err != nil { // the first client prints the estimate
		return nil, err
	}
	emulation, err := openEmulation()
	if err != nil {
		return nil, err
	}
	host := record.HostEnvironment()
	lanes, err := placeLanes(k, conn, task.Beside, emulation.conditions != nil, host.Virtual(), cleanups)
	if err != nil {
		return nil, err
	}
	return &joinedClient{conn: conn, load: withSpareWarmup(k.Config, spareWarmup), lanes: lanes, host: host}, nil
}

// measure applies the load as the first client directs, and sends it the results.
func (c *joinedClient) measure(ctx context.Context, joined *join.Joined, clock loadgen.Clock) error {
	ending := join.Ending{Host: c.host, Pace: c.lanes.placement.Pace.String()}
	var here localHost
	read := func(end int) func() {
		return func() { ending.Counters[end] = here.read(c.conn.target.Product.Name, end) }
	}
	rig, err := loadgen.New(c.load, c.conn.cluster.System.Dial, loadgen.Options{
		Setup: c.lanes.setUp, Clock: clock, Origin: joined.Origin, Hand: joined.Hand,
		BeforeMeasure: read(opening), AfterMeasure: read(closing),
	})
	if err != nil {
		return err
	}
	defer context.AfterFunc(ctx, rig.Abort)()
	go joined.AwaitWarmup(func(at time.Duration) { rig.EndWarmup(at) })
	go func() {
		for abort := range joined.Stops() {
			if abort {
				rig.Abort()
			} else {
				rig.Stop()
			}
		}
	}()
	c.lanes.placement.ConfineProcess()
	limitMemory()
	res, err := rig.Run()
	if err != nil {
		return err
	}
	res.Run.Rig.RealTime, ending.Counters = c.lanes.placement.RealTime(), placeLocal(ending.Counters, &res.Run)
	return joined.End(ending, res)
}
